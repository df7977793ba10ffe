import { fetchExchange } from '../helpers/traffic-lab.ts';
import { placesOf, recordsOf } from './messages.ts';
import type { Connection } from './network.ts';
import { FIRST_OFFSET, type Partition } from './partition.ts';
import { TICK_SECONDS } from './story.ts';
import type { World } from './world.ts';

export const FOLLOWER_ID = 2;
/** Stands for the host of broker 2. No member runs on it. */
export const FOLLOWER_HOST = 8;

/** Broker 2, which copies each record from broker 1 before a consumer asks for it. */
export class Follower {
  readonly #world: World;
  readonly #connection: Connection;
  readonly #logEnds = new Map<Partition, number>();

  constructor(world: World) {
    this.#world = world;
    this.#connection = world.network.connect(FOLLOWER_HOST, `broker-${FOLLOWER_ID}-fetcher-0`);
  }

  tick(): void {
    const { network, partitions } = this.#world;
    const hasNewRecords = partitions.some((partition) => partition.logEnd > this.#logEndOf(partition));
    if (hasNewRecords) this.#fetch(null);

    // This Fetch confirms the records, so its response has the new high watermarks.
    this.#fetch(hasNewRecords ? null : network.now + TICK_SECONDS);
    network.reveal(this.#connection, 'produce', partitions);
  }

  #fetch(heldUntil: number | null): void {
    const { network, partitions } = this.#world;
    const requested = placesOf(partitions, (partition) => ({ fetchOffset: this.#logEndOf(partition) }));
    const answered = placesOf(partitions, (partition) => {
      const highWatermark = this.#logEndOf(partition);
      return { highWatermark, records: recordsOf(partition.logEnd - highWatermark, highWatermark) };
    });
    network.send(this.#connection, fetchExchange(0, requested, answered, { fields: { replicaId: FOLLOWER_ID } }), heldUntil);
    for (const partition of partitions) this.#logEnds.set(partition, partition.logEnd);
  }

  #logEndOf(partition: Partition): number {
    return this.#logEnds.get(partition) ?? FIRST_OFFSET;
  }
}
