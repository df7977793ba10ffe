import { changed } from '../helpers/group-lab.ts';
import { type ScriptedExchange, timeAt } from '../helpers/lab.ts';
import { fetchExchange } from '../helpers/traffic-lab.ts';
import type { Application } from './application.ts';
import { type ClientModel, clientModels } from './client-models.ts';
import { placesOf, recordsOf } from './messages.ts';
import type { Connection, Network } from './network.ts';
import type { Partition } from './partition.ts';
import { TICK_SECONDS } from './story.ts';
import type { World } from './world.ts';

/** Keeps a response in one packet, which test/helpers/lab.ts needs to give packets their times. */
const MAX_RECORDS_PER_RESPONSE = 3000;
/** Offsets in a batch header. */
const BASE_TIMESTAMP_OFFSET = 27;
const MAX_TIMESTAMP_OFFSET = 35;

/** Sends the Fetch requests of one consumer. */
export class Fetcher {
  readonly connection: Connection;
  readonly #network: Network;
  readonly #model: ClientModel;
  readonly #sessionId: number;
  readonly #isolationLevel: number;
  readonly #reportedLogEnds = new Map<Partition, number>();
  #sessionEpoch = 0;
  /** The fetch offsets that the broker remembers. Empty without a fetch session. */
  #sessionOffsets = new Map<Partition, number>();

  constructor({ network, story }: World, connection: Connection) {
    this.connection = connection;
    this.#network = network;
    this.#model = clientModels[story.client];
    this.#isolationLevel = story.workload.kind === 'transactions' ? 1 : 0;
    this.#sessionId = network.connections.length;
  }

  fetch(assignment: readonly Partition[], application: Application): void {
    // The Java client doesn't fetch a partition of which it still has records.
    const hasRoom = (partition: Partition) => this.#model.worksInBackground || partition.fetchOffset === partition.position;
    const wanted = assignment.filter((partition) => partition !== application.paused && hasRoom(partition));
    if (wanted.length === 0) return;

    const maxCount = Math.floor(MAX_RECORDS_PER_RESPONSE / wanted.length);
    const countOf = ({ lastStableOffset, fetchOffset }: Partition) => Math.min(lastStableOffset - fetchOffset, maxCount);
    const requested = wanted.filter((partition) => this.#sessionOffsets.get(partition) !== partition.fetchOffset);
    const hasChanged = (partition: Partition) => countOf(partition) > 0 || this.#reportedLogEnds.get(partition) !== partition.logEnd;
    const answered = wanted.filter((partition) => !this.#sessionOffsets.has(partition) || hasChanged(partition));
    const exchange = fetchExchange(
      0,
      placesOf(requested, ({ fetchOffset }) => ({ fetchOffset })),
      placesOf(answered, (partition) => ({
        highWatermark: partition.logEnd,
        lastStableOffset: partition.lastStableOffset,
        records: nextRecordsOf(partition, countOf(partition)),
      })),
      { fields: { isolationLevel: this.#isolationLevel } },
    );

    const heldUntil = wanted.some((partition) => countOf(partition) > 0) ? null : this.#network.now + TICK_SECONDS;
    this.#network.send(this.connection, this.#advanceSession(exchange, wanted), heldUntil);
    this.#network.reveal(this.connection, 'fetch', answered);

    for (const partition of answered) {
      const count = countOf(partition);
      const from = partition.fetchOffset;
      if (count > 0) partition.deliveries.push({ at: this.#network.now, host: this.connection.host, from, to: from + count });
      this.#reportedLogEnds.set(partition, partition.logEnd);
      application.receive(partition, count);
      partition.fetchOffset += count;
    }
  }

  closeSession(): void {
    if (this.#sessionEpoch === 0) return;
    this.#network.send(this.connection, changed(fetchExchange(0, {}, {}), { sessionId: this.#sessionId, sessionEpoch: -1 }));
  }

  /** Returns the exchange with the fields of the fetch session, if the client has one. */
  #advanceSession(exchange: ScriptedExchange, wanted: readonly Partition[]): ScriptedExchange {
    if (!this.#model.hasFetchSession) return exchange;

    const forgotten = [...this.#sessionOffsets.keys()].filter((partition) => !wanted.includes(partition));
    const request = {
      sessionId: this.#sessionEpoch === 0 ? 0 : this.#sessionId,
      sessionEpoch: this.#sessionEpoch,
      forgottenTopicsData: forgotten.map(({ topic, index }) => ({ topic: topic.name, partitions: [index] })),
    };

    this.#sessionEpoch++;
    this.#sessionOffsets = new Map(wanted.map((partition) => [partition, partition.fetchOffset]));
    return changed(exchange, request, { sessionId: this.#sessionId });
  }
}

/** The records at the fetch offset, with their write times in the batch header. */
function nextRecordsOf(partition: Partition, count: number): Buffer[] {
  const timestampOf = (offset: number) => BigInt(Date.parse(timeAt(partition.writeTimeOf(offset))));
  const batches = recordsOf(count, partition.fetchOffset);
  for (const batch of batches) {
    batch.writeBigInt64BE(timestampOf(partition.fetchOffset), BASE_TIMESTAMP_OFFSET);
    batch.writeBigInt64BE(timestampOf(partition.fetchOffset + count - 1), MAX_TIMESTAMP_OFFSET);
  }
  return batches;
}
