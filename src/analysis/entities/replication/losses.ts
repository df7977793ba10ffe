// Decides which of the truncated records (truncations.ts) are lost. That needs three things: the producer received the response, no retry
// wrote the records again, and the topic was not simply deleted and created again.
//
// A "leadership" is what one broker appended while it led the partition. A "range" spans the offsets `[from, to)`. It is one batch, or
// several batches of one connection that were merged to save memory.

import { isBefore } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { type Model, memoized } from '../../model/model.ts';
import type { Leadership } from '../../model/replication/leadership.ts';
import type { BatchRange } from '../../model/replication/offset-ranges.ts';
import { type Broker, brokerAt } from '../brokers/brokers.ts';
import type { Partition } from '../topics/topics.ts';
import { mayBeRetry, mayHaveTimedOut, possibleRetriesOf } from './retried-batches.ts';
import { mayLackMessages, type TopicIdentity, topicIdentityAfter } from './topic-identity.ts';
import { firstCutOffset, isCutOff, type TruncatedLeadership, truncatedLeaderships } from './truncations.ts';

/** Why a loss is not proven: the topic may have been created again, or a retry may lie in bytes that the capture lacks. */
export type LossDoubt = 'new-topic' | 'retry';

/** Acknowledged records of one connection that are no longer in the log, and that no captured retry wrote again. */
export interface RecordLoss {
  readonly partition: Partition;
  readonly leadership: Leadership;
  /** The Produce request; the last one, if batches were merged. */
  readonly request: RequestInfo;
  readonly isMerged: boolean;
  readonly acks: number;
  /** A lower bound, if the log was truncated within merged batches. */
  readonly records: number;
  readonly firstOffset: number;
  readonly lastOffset: number;
  /** The exchange that shows the loss, and the offset from which the log went on. */
  readonly proof: RequestInfo;
  readonly truncatedAt: number;
  /** The broker that acknowledged the records, and the one whose log lacks them. They may be the same. */
  readonly acknowledgedBy: Broker;
  readonly laterLeader: Broker;
  readonly doubt: LossDoubt | null;
}

const allLosses = memoized((model) => truncatedLeaderships(model).flatMap((each) => lossesIn(model, each)));

/** The proven losses. */
export const lossesOf = memoized((model) => allLosses(model).filter(({ doubt }) => doubt === null));

export function possibleLossesOf(model: Model): RecordLoss[] {
  return allLosses(model).filter(({ doubt }) => doubt !== null);
}

function lossesIn(model: Model, truncated: TruncatedLeadership): RecordLoss[] {
  const { partition, leadership } = truncated;
  const truncations = truncated.truncations.map((each) => ({ ...each, topicIdentity: topicIdentityAfter(model, truncated, each) }));
  const possibleRetries = possibleRetriesOf(truncated);
  const acknowledgedBy = brokerAt(model, leadership.firstRequest.server);

  const losses: RecordLoss[] = [];
  for (const range of leadership.ranges) {
    const truncation = truncations.find((each) => isCutOff(range, each));
    if (truncation === undefined || truncation.topicIdentity === 'new') continue;

    // A mock broker may give every batch the same offset, which looks like a truncation after each batch.
    const mayBeMockBroker = truncation.topicIdentity === 'unknown' && leadership.batchCount === 1;
    if (mayBeMockBroker) continue;
    if (isAbandoned(range) || possibleRetries.some((each) => mayBeRetry(each, range))) continue;

    const firstOffset = firstCutOffset(range, truncation.offset);
    // In a merged range, some of the offsets before the cut may belong to other producers, so these counts are only bounds.
    const maxSurvivingRecords = firstOffset - range.from;
    const minLostRecords = range.records - maxSurvivingRecords;
    if (minLostRecords <= 0) continue;

    losses.push({
      partition,
      leadership,
      request: range.request,
      // Merged batches have no checksum. Neither have the message formats 0 and 1, which therefore count as merged.
      isMerged: range.checksum === null,
      acks: range.acks,
      records: minLostRecords,
      firstOffset,
      lastOffset: range.to - 1,
      proof: truncation.proof,
      truncatedAt: truncation.offset,
      doubt: doubtAbout(model, range, truncation.topicIdentity),
      acknowledgedBy,
      laterLeader: brokerAt(model, truncation.proof.server),
    });
  }
  return losses;
}

function doubtAbout(model: Model, range: BatchRange, topicIdentity: TopicIdentity): LossDoubt | null {
  if (topicIdentity === 'unknown') return 'new-topic';
  return mayHaveTimedOut(range) && mayLackMessages(model) ? 'retry' : null;
}

/** Whether the producer closed the connection before the response, which therefore acknowledged nothing. */
function isAbandoned({ connection, request }: BatchRange): boolean {
  return connection?.closing?.by === 'client' && isBefore(connection.closing.at, request.answeredAt);
}
