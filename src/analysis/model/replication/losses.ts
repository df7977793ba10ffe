// Records what each leader of a partition appended, and where leaders said that an epoch ends. Responses may arrive in any order, and a
// server's node and cluster may become known only later. So entities/replication/truncations.ts compares the leaderships after reading.
//
// - A "leadership" has the offsets `[from, to)` that one broker appended while it led a partition.
// - A "history" has the leaderships of one partition.
// - A "log" is the model's entry for a partition at one server.

import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import type { Closing, KafkaConnection } from '../../../pipeline/kafka/exchange.ts';
import type { BatchHeaders } from '../../../protocol/decode/records/batch-headers.ts';
import { isAfter } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import type { Brokers } from '../brokers/brokers.ts';
import { PerClusterStore } from '../memory/per-cluster.ts';
import type { Limits } from '../memory/store-limits.ts';
import type { Topics } from '../topics/topics.ts';
import type { Traffic } from '../traffic/traffic.ts';
import type { StoredPartitionLog } from '../traffic/traffic-entries.ts';
import type { Fetched, Produced } from '../traffic/traffic-events.ts';
import { AcknowledgedBatches } from './acknowledged-batches.ts';
import { isTruncatedBy } from './epoch-ends.ts';
import { FetchedEpochs } from './fetched-epochs.ts';
import { type EpochEnd, type LogHistory, mayBeSameTopic, NEARBY_LEADERSHIPS, NO_ERROR } from './leadership.ts';
import { LeadershipStore } from './leadership-store.ts';
import { LogHistories } from './log-histories.ts';
import type { ProducerConnection } from './offset-ranges.ts';
import { PartitionLookup } from './partition-lookup.ts';

export class Leaderships extends PerClusterStore {
  readonly #connections = new WeakMap<KafkaConnection, ProducerConnection>();
  readonly #lookup: PartitionLookup;
  readonly #histories: LogHistories;
  readonly #acknowledgedBatches: AcknowledgedBatches;
  readonly #fetchedEpochs: FetchedEpochs;

  constructor(limits: Limits, brokers: Brokers, topics: Topics, traffic: Traffic) {
    super(limits, brokers);
    const store = new LeadershipStore(limits);
    this.#lookup = new PartitionLookup(brokers, topics, traffic);
    this.#histories = new LogHistories(this.#lookup);
    this.#acknowledgedBatches = new AcknowledgedBatches(this.#lookup, store);
    this.#fetchedEpochs = new FetchedEpochs(this.#lookup, store);
  }

  get histories(): LogHistory[] {
    return this.#histories.all;
  }

  /** Records a Produce request, and returns the state of its connection. */
  recordProduceRequest(connection: KafkaConnection, { sentAt }: RequestInfo): ProducerConnection {
    const state = this.#connections.get(connection) ?? this.#addConnection(connection, sentAt);
    if (isAfter(sentAt, state.lastRequestAt)) state.lastRequestAt = sentAt;
    return state;
  }

  #addConnection(connection: KafkaConnection, lastRequestAt: PacketPosition): ProducerConnection {
    const state = { lastRequestAt, closing: null };
    this.#connections.set(connection, state);
    return state;
  }

  recordClose(connection: KafkaConnection, closing: Closing): void {
    const state = this.#connections.get(connection);
    if (state !== undefined) state.closing = closing;
  }

  /** Records the result for one partition in a Produce response. */
  recordProduceResult(log: StoredPartitionLog, event: Produced, connection: ProducerConnection): void {
    const history = this.#histories.ensure(log, event);
    if (history !== null) this.#acknowledgedBatches.record(history, event, connection);
  }

  /**
   * Records a partition of a Fetch response, which may show the epoch of the current leadership. Returns whether its batches should be
   * passed to {@link recordFetchedBatches}.
   */
  recordFetch(log: StoredPartitionLog, event: Fetched): boolean {
    const history = this.#histories.findCached(log, event);
    if (history === null) return false;

    const { leaderships } = history;
    const latest = leaderships[leaderships.length - 1];
    const isOngoing = latest?.end === null;
    if (isOngoing && latest.isAcknowledgedBy(event.request.server)) latest.updateEpochFromFetch(event.batches);
    return this.#fetchedEpochs.needsBatches(history, event);
  }

  recordFetchedBatches(history: LogHistory, event: Fetched, headers: BatchHeaders): void {
    this.#fetchedEpochs.record(history, event, headers);
  }

  /**
   * Takes a leader's report of where an epoch ends, and marks the leaderships that went beyond that offset as truncated. Only the latest
   * leaderships are checked, to bound the work.
   */
  recordEpochEnd(report: EpochEnd): void {
    const leaderships = this.#histories.find(report)?.leaderships ?? [];
    const topicId = this.#lookup.topicIdOf(report);

    for (const leadership of leaderships.slice(-NEARBY_LEADERSHIPS)) {
      // Fetches don't show whether the records were acknowledged.
      if (leadership.isKnownFromFetches) continue;

      const endOfSurvivingRecords = leadership.truncation?.endOffset ?? leadership.to;
      if (endOfSurvivingRecords <= report.endOffset) continue;

      if (mayBeSameTopic(leadership.topicId, topicId) && isTruncatedBy(leadership, report, this.brokers)) {
        leadership.truncation = report;
        leadership.end ??= { request: report.request, errorCode: NO_ERROR };
      }
    }
  }
}
