import { produce } from '../helpers/traffic-lab.ts';
import { MAX_POLL_RECORDS, METADATA_REFRESH_SECONDS } from './client-models.ts';
import { metadataOf, placesOf, recordsOf } from './messages.ts';
import type { Connection } from './network.ts';
import type { Topic } from './story.ts';
import type { World } from './world.ts';

/** No member runs on this host, so only a capture at the broker has the writes. */
const PRODUCER_HOST = 9;
const BURST_SECONDS = 3;
const SINGLE_BURST_RECORDS = 2 * MAX_POLL_RECORDS;

/** Writes to all topics, at most once a second. */
export class Producer {
  readonly #world: World;
  readonly #connection: Connection;
  readonly #phaseSeconds: number;
  readonly #burstIntervalSeconds: number;
  #isBurstDue = false;

  constructor(world: World) {
    this.#world = world;
    this.#connection = world.network.connect(PRODUCER_HOST, 'writer');
    this.#phaseSeconds = world.dice.below(METADATA_REFRESH_SECONDS);
    this.#burstIntervalSeconds = world.dice.between(20, 90);
  }

  /** Its next write has more records for each partition than one poll returns. */
  writeBurst(): void {
    this.#isBurstDue = true;
  }

  tick(): void {
    const { network, partitions, story } = this.#world;
    if (!Number.isInteger(network.now)) return;
    if (network.now % METADATA_REFRESH_SECONDS === this.#phaseSeconds) network.send(this.#connection, metadataOf(story));

    const counts = new Map(partitions.map((partition) => [partition, this.#drawRecordCount(partition.topic)]));
    this.#isBurstDue = false;
    const written = partitions.filter((partition) => counts.get(partition) !== 0);
    if (written.length === 0) return;

    const places = placesOf(written, (partition) => ({ baseOffset: partition.logEnd, records: recordsOf(counts.get(partition) ?? 0, 0) }));
    const { acks } = story.writing;
    network.send(this.#connection, produce(0, places, { acks: acks === 'all' ? -1 : acks }));
    for (const [partition, count] of counts) partition.logEnd += count;
    if (acks !== 0) network.reveal(this.#connection, 'produce', written);

    const { workload } = story;
    const isInTransaction = workload.kind === 'transactions' && network.now % workload.everySeconds !== 0;
    if (!isInTransaction) for (const partition of partitions) partition.lastStableOffset = partition.logEnd;
  }

  #drawRecordCount({ writes }: Topic): number {
    const { dice, network } = this.#world;
    if (this.#isBurstDue) return SINGLE_BURST_RECORDS;
    if (writes === 'steady') return dice.between(1, 3);
    if (writes === 'rare') return dice.chance(1 / 40) ? 1 : 0;

    const isInBurst = (network.now + this.#phaseSeconds) % this.#burstIntervalSeconds < BURST_SECONDS;
    return isInBurst ? dice.between(10, 30) : 0;
  }
}
