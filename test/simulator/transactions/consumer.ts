import { heartbeat, join, offsetFetch, sync } from '../../helpers/group-lab.ts';
import { commit } from '../../helpers/traffic-lab.ts';
import { AUTO_COMMIT_INTERVAL_SECONDS, HEARTBEAT_INTERVAL_SECONDS } from '../client-models.ts';
import type { Connection } from '../network.ts';
import * as messages from './messages.ts';
import type { World } from './world.ts';

export const CONSUMER_HOST = 5;

/** The only member of group "billing". It reads with read_committed, and is always healthy. */
export class Consumer {
  /** When the application last got a record of a committed transaction. */
  lastTransactionAt: number | null = null;
  readonly #world: World;
  readonly #toCoordinator: Connection;
  readonly #toLeader: Connection;
  #position = 0;

  constructor(world: World) {
    const { network } = world;
    this.#world = world;
    this.#toCoordinator = network.connect(CONSUMER_HOST, 'reader');
    this.#toLeader = network.connect(CONSUMER_HOST, 'reader');
    network.send(this.#toLeader, messages.metadata());
    for (const exchange of [join(0, 1), sync(0, 'member-1', [0]), offsetFetch(0, 0)]) network.send(this.#toCoordinator, exchange);
  }

  tick(): void {
    const { network, log, story } = this.#world;
    if (network.now % HEARTBEAT_INTERVAL_SECONDS === 0) network.send(this.#toCoordinator, heartbeat(0));

    const response = log.readCommitted(this.#position);
    const heldUntil = response.entries.length === 0 ? network.now + 1 : null;
    network.send(this.#toLeader, messages.committedFetch(this.#position, log, response), heldUntil);
    this.#position += response.entries.length;

    const records = response.entries.filter(({ kind, isAborted }) => kind !== 'marker' && !isAborted);
    if (records.some(({ kind }) => kind === 'transactional')) this.lastTransactionAt = network.now;

    const isCommitDue = story.commitsAutomatically ? network.now % AUTO_COMMIT_INTERVAL_SECONDS === 0 : records.length > 0;
    if (isCommitDue) network.send(this.#toCoordinator, commit(0, 'billing', { 'orders-0': { committedOffset: this.#position } }));
  }
}
