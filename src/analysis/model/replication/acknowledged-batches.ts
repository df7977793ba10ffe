import { elapsed, isAfter } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import type { Produced } from '../traffic/traffic-events.ts';
import { Leadership, type LogHistory, mayBeSameTopic, NEARBY_LEADERSHIPS, NO_ERROR, showsTruncation } from './leadership.ts';
import type { LeadershipStore } from './leadership-store.ts';
import { acknowledgedRange, type BatchRange, isInConflict, type ProducerConnection } from './offset-ranges.ts';
import type { PartitionLookup } from './partition-lookup.ts';

const UNKNOWN_TOPIC_OR_PARTITION = 3;
const NOT_LEADER_OR_FOLLOWER = 6;
/**
 * No broker loses a partition and gets it back this quickly. So for a batch that follows the previous one within this time, the epoch need
 * not be looked up, which saves work for a busy producer.
 */
const SAME_LEADER_MILLIS = 100;

/**
 * Sorts the batches in Produce responses into leaderships. A leadership has what one broker appended while it led a partition, as ranges
 * of offsets `[from, to)`. A history has the leaderships of one partition.
 */
export class AcknowledgedBatches {
  readonly #lookup: PartitionLookup;
  readonly #store: LeadershipStore;

  constructor(lookup: PartitionLookup, store: LeadershipStore) {
    this.#lookup = lookup;
    this.#store = store;
  }

  record(history: LogHistory, event: Produced, connection: ProducerConnection): void {
    const { request, errorCode, baseOffset, batches } = event;
    const current = leadershipOf(history, request);
    const hasLostPartition = errorCode === NOT_LEADER_OR_FOLLOWER || errorCode === UNKNOWN_TOPIC_OR_PARTITION;
    if (current !== undefined && hasLostPartition) current.end = { request, errorCode };

    const hasKnownOffsets = errorCode === 0 && baseOffset >= 0 && batches.records !== 0 && batches.problem === null;
    if (!hasKnownOffsets) return;

    const range = acknowledgedRange(event, connection);

    if (current === undefined) {
      this.#beginLeadership(history, range, event);
      return;
    }

    const verdict = this.#judgeContinuity(history, current, event);
    if (verdict === 'new-leadership') {
      this.#endAndBeginNext(history, current, range, event);
      return;
    }
    if (verdict === 'continues-and-reveals-epoch') {
      current.epoch = this.#lookup.epochAsLeader(event);
      current.topicId ??= this.#lookup.topicIdOf(event);
    }

    if (range.from >= current.to) this.#store.addRange(current, range);
    else this.#addBelowEnd(history, current, range, event);
  }

  /** A server begins a new leadership if it has restarted, the topic was recreated, or it now leads in a later epoch. */
  #judgeContinuity(
    history: LogHistory,
    current: Leadership,
    event: Produced,
  ): 'continues' | 'continues-and-reveals-epoch' | 'new-leadership' {
    const { request, baseOffset } = event;
    const isAdjacent = baseOffset === current.to;
    if (isAdjacent && elapsed(current.lastRequest.sentAt, request.sentAt) < SAME_LEADER_MILLIS) return 'continues';
    if (!isAdjacent && current.mayHaveRestarted(request)) return 'new-leadership';

    const hasSuccessor = current !== history.leaderships.at(-1);
    const offsetsWentBack = baseOffset < current.to;
    const seemsInterrupted = hasSuccessor || offsetsWentBack;
    if (this.#isTopicRecreated(current, event, seemsInterrupted)) return 'new-leadership';

    const hasHigherEpoch = this.#lookup.epochAsLeader(event) > current.epoch;
    if (!hasHigherEpoch) return 'continues';

    // An unknown epoch is negative, so an epoch that has only now become known is higher too. That alone shows no change of leader.
    const wasEpochUnknown = current.epoch < 0;
    if (wasEpochUnknown && !seemsInterrupted) return 'continues-and-reveals-epoch';
    return 'new-leadership';
  }

  /** A recreated topic has a new id. */
  #isTopicRecreated(current: Leadership, event: Produced, seemsInterrupted: boolean): boolean {
    // If the request has only a name, the id that is looked up may belong to a topic that was recreated later. That needs more evidence.
    const hasKnownIdInRequest = this.#lookup.isIdWithKnownName(event.topic);
    if (!hasKnownIdInRequest && !seemsInterrupted) return false;

    return !mayBeSameTopic(current.topicId, this.#lookup.topicIdOf(event));
  }

  /**
   * Adds a batch below the end of the leadership. Its response may have been overtaken on another connection, or it may be a retry that got
   * the same offset. Otherwise the log has become shorter, and a new leadership begins.
   */
  #addBelowEnd(history: LogHistory, current: Leadership, range: BatchRange, event: Produced): void {
    // Some servers that only imitate a broker give every batch the same offset. Such a batch is ignored, or it would look like a
    // truncation.
    const haveAllBatchesSameOffset = current.batchCount === 1 && current.from === range.from;
    if (haveAllBatchesSameOffset) return;

    const existingRange = current.rangeAt(range);
    if (hasLogShrunk(current, range, existingRange)) {
      this.#endAndBeginNext(history, current, range, event);
    } else if (existingRange === undefined) {
      this.#store.addRange(current, range);
    } else if (existingRange.checksum === range.checksum) {
      // This is a retry. The producer may have missed the first response, so this one counts as the acknowledgement.
      existingRange.request = range.request;
      existingRange.connection = range.connection;
    }
  }

  /** `NO_ERROR` marks an end that no error response showed. Here, the first batch of the next leadership shows it. */
  #endAndBeginNext(history: LogHistory, current: Leadership, range: BatchRange, event: Produced): void {
    current.end ??= { request: event.request, errorCode: NO_ERROR };
    this.#beginLeadership(history, range, event);
  }

  #beginLeadership(history: LogHistory, range: BatchRange, event: Produced): void {
    const listedEpoch = this.#lookup.listedEpoch(event);
    const epoch = this.#lookup.epochAsLeader(event);
    this.#store.insert(history, new Leadership(range, this.#lookup.topicIdOf(event), epoch, listedEpoch));
  }
}

/**
 * The leadership to which a response belongs, if that is known already. A gap in a TCP stream delays its exchanges, so the leadership may
 * have ended since, and others may have begun.
 */
function leadershipOf({ leaderships }: LogHistory, request: RequestInfo): Leadership | undefined {
  const oldestIndex = Math.max(0, leaderships.length - NEARBY_LEADERSHIPS);
  for (let i = leaderships.length - 1; i >= oldestIndex; i--) {
    const leadership = leaderships[i] as Leadership;
    if (!leadership.isAcknowledgedBy(request.server)) continue;
    if (leadership.beganAfterResponseTo(request)) continue;
    return lastedBeyond(leadership, request) ? leadership : undefined;
  }
  return undefined;
}

/** Whether a leadership had not yet ended when `request` was answered. */
function lastedBeyond({ end, lastRequest }: Leadership, request: RequestInfo): boolean {
  if (end === null) return true;

  // The exact time of the end is unknown. The refused request stands for it, or else the request with the last batch.
  const wasEndedByError = end.errorCode !== NO_ERROR;
  const endedAt = wasEndedByError ? end.request.sentAt : lastRequest.sentAt;
  return isAfter(endedAt, request.answeredAt);
}

/** Whether a batch below the end of a leadership shows that the log has become shorter. `existing` is the range at its offsets. */
function hasLogShrunk(leadership: Leadership, range: BatchRange, existing: BatchRange | undefined): boolean {
  if (existing === undefined) return showsTruncation(range, leadership);

  // A broker answers a repeated sequence number with the offset of the first batch, whatever the records are (`ProducerStateEntry`).
  const isSameProducer = range.producerId >= 0 && existing.producerId === range.producerId;
  if (isSameProducer && existing.from === range.from && existing.to === range.to) return false;

  return isInConflict(existing, range) || showsTruncation(range, leadership);
}
