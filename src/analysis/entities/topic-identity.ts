// When the offsets of a partition go back, either its log was truncated, or the topic was deleted and created again under the same name.
// Only the first is a loss of records. This file tells the two apart, in the terms of truncations.ts:
//
// - A "leadership" is what one broker appended while it led the partition. `truncated.leadership` is the one whose records are gone.
// - `successor` is the later leadership whose log lacks the records. It is null if, instead, a leader reported where the old epoch ends.
// - `former` is the last leadership that the successor truncated. If A, B and C led in turn, and C lacks records of both A and B, it is B.
// - `proof` is the exchange that shows the shorter log, and `offset` is where that log went on.

import { groupBy } from '../../base/collections.ts';
import { hidesTraffic } from '../../contract/unread.ts';
import { FETCH } from '../../protocol/schema/api-keys.ts';
import { UNKNOWN_TOPIC } from '../../protocol/schema/error-codes.ts';
import { elapsed, isAfter } from '../../request/instants.ts';
import type { RequestInfo } from '../../request/request-info.ts';
import { IDLE_MILLIS } from '../../request/timings.ts';
import type { Leadership } from '../model/leadership.ts';
import { type Model, memoized } from '../model/model.ts';
import { ACKS_ALL } from '../model/traffic.ts';
import { type Broker, brokerAt } from './brokers.ts';
import { operationsOnTopic } from './operations.ts';
import { historiesOf } from './replicas.ts';
import { idChangesOf, type Partition } from './topics.ts';
import type { TruncatedLeadership, Truncation } from './truncations.ts';

/** Whether the log that went on after a truncation is of the same topic, or of a new one with its name. */
export type TopicIdentity = 'same' | 'new' | 'unknown';

/** Weighs the evidence for the same topic and for a new one, the strongest first. */
export function topicIdentityAfter(model: Model, truncated: TruncatedLeadership, truncation: Truncation): TopicIdentity {
  if (isCertainlySameTopic(model, truncated, truncation)) return 'same';
  if (isNewTopic(model, truncated, truncation)) return 'new';
  return isExplainedByFailover(model, truncated, truncation) ? 'same' : 'unknown';
}

function isCertainlySameTopic(model: Model, truncated: TruncatedLeadership, { proof, former, successor }: Truncation): boolean {
  if (successor !== null) return continuesEpochs(successor.epoch, former, truncated);

  // A leader reported the end of the epoch, in its response to either Fetch or OffsetForLeaderEpoch. A Fetch is trusted to be about the
  // same topic (from version 13 it has the topic's id). OffsetForLeaderEpoch never has the id, so it needs a further check.
  return proof.apiKey === FETCH || isTopicIdUnchanged(model, truncated, proof);
}

/** Whether an epoch is later than that of `former`, in a topic whose id is known. The epochs of a new topic would begin at 0 again. */
function continuesEpochs(epoch: number, former: Leadership, { leadership }: TruncatedLeadership): boolean {
  const formerEpoch = highestEpochOf(former);
  return leadership.topicId !== null && formerEpoch >= 0 && epoch > formerEpoch;
}

/** The higher of a leadership's own epoch and the one that Metadata had last listed when it began; -1 if neither is known. */
function highestEpochOf({ epoch, listedEpoch }: Leadership): number {
  return Math.max(epoch, listedEpoch);
}

/**
 * OffsetForLeaderEpoch has only a topic's name, so its response may be about a new topic whose id the capture lacks. That is ruled out
 * if the old id was still in use afterwards, or if a complete capture lists a later epoch under it.
 */
function isTopicIdUnchanged(model: Model, { partition, leadership, nearby }: TruncatedLeadership, proof: RequestInfo): boolean {
  const { topicId } = leadership;
  if (topicId === null) return true;

  const isIdStillUsed = nearby.some((each) => each.topicId === topicId && isAfter(each.lastRequest.sentAt, proof.sentAt));
  if (isIdStillUsed) return true;

  const { topic, index } = partition;
  const latestEpoch = topic.stateOf(index)?.leaderEpoch ?? -1;
  return !mayLackMessages(model) && topic.id === topicId && latestEpoch > leadership.epoch;
}

const idChangesByTopic = memoized((model) => groupBy(idChangesOf(model), ({ topic }) => topic));

/** Whether the capture shows that the topic was deleted, or that the successor is the first leader of its topic. */
function isNewTopic(model: Model, { partition: { topic }, leadership }: TruncatedLeadership, { proof, successor }: Truncation): boolean {
  const { topicId, firstRequest, end } = leadership;
  // `topic.id` is the latest id of the topic's name, so the records were written to an earlier topic of that name.
  if (topicId !== null && topicId !== topic.id) return true;

  // Without an id to compare, a deletion shows in a leader that suddenly doesn't know the topic, although it has not stopped.
  const isUnknownToRunningBroker = topicId === null && end?.errorCode === UNKNOWN_TOPIC && !hasBrokerStopped(leadership, proof);
  if (isUnknownToRunningBroker) return true;

  // Only a topic's first leader has epoch 0. If another broker led the partition before, that was in an earlier topic.
  const hasOtherFirstLeader = successor?.epoch === 0 && brokerAt(model, proof.server) !== brokerAt(model, firstRequest.server);
  if (hasOtherFirstLeader) return true;

  // Look for the end of the old topic between the first write and the proof. The end is a request that deleted the topic or, where the
  // topic's id changed, the last request that showed the old id (`from`).
  const deletions = operationsOnTopic(model, topic, 'topic-deleted');
  const idChanges = topicId === null ? (idChangesByTopic(model).get(topic) ?? []) : [];
  const topicEndTimes = [...deletions.map(({ request }) => request.sentAt), ...idChanges.map(({ from }) => from.sentAt)];
  return topicEndTimes.some((at) => isAfter(at, firstRequest.sentAt) && isAfter(proof.answeredAt, at));
}

/** Whether a stopped broker or a leader change explains why the successor's log is shorter. */
function isExplainedByFailover(model: Model, truncated: TruncatedLeadership, { offset, proof, former, successor }: Truncation): boolean {
  if (successor === null) return false;
  if (continuesEpochs(successor.listedEpoch, former, truncated) || hasBrokerStopped(former, proof)) return true;

  const newLeader = brokerAt(model, proof.server);
  if (newLeader === brokerAt(model, former.firstRequest.server)) return false;
  // An unclean election, which chooses a replica outside the ISR, can lose any records.
  if (wasOutsideIsr(model, truncated.partition, newLeader, proof)) return true;

  // A clean leader change can lose only what was written with acks=1, and only at the end of the log.
  const hasLostAcksAll = ({ ranges }: Leadership) => ranges.some(({ acks, to }) => acks === ACKS_ALL && to > offset);
  if (hasLostAcksAll(former) || hasLostAcksAll(truncated.leadership)) return false;

  // A new topic would begin again at epoch 0 and offset 0, so either a later epoch or a long log suggests the same topic. Half is a
  // heuristic: after a log that ended at 1,000, going on at 990 looks like a failover, and going on at 3 like a new topic.
  const hasLaterEpoch = successor.epoch > Math.max(highestEpochOf(former), 0);
  const hasHalfOfLog = 2 * offset >= former.to;
  return hasLaterEpoch || hasHalfOfLog;
}

/** Whether the broker closed a producer's connection between the last write and the proof, and not because it was idle. */
function hasBrokerStopped({ ranges, lastRequest }: Leadership, proof: RequestInfo): boolean {
  return ranges.some(({ connection }) => {
    if (connection?.closing?.by !== 'server') return false;

    const closedAt = connection.closing.at;
    const wasIdle = elapsed(connection.lastRequestAt, closedAt) >= IDLE_MILLIS;
    return !wasIdle && isAfter(closedAt, lastRequest.sentAt) && isAfter(proof.answeredAt, closedAt);
  });
}

/**
 * Whether a broker was a replica outside the ISR in the last state that was listed before it became the leader. `servedAsLeader` is any
 * request that the broker served as the new leader.
 */
export function wasOutsideIsr(model: Model, partition: Partition, { nodeId }: Broker, servedAsLeader: RequestInfo): boolean {
  const states = historiesOf(model, partition).flatMap((history) => history.states);
  const stateBefore = states.findLast(
    ({ leader, isr, since }) => leader !== nodeId && isr.length > 0 && isAfter(servedAsLeader.answeredAt, since),
  );
  if (stateBefore === undefined || nodeId === null) return false;

  return stateBefore.replicas.includes(nodeId) && !stateBefore.isr.includes(nodeId);
}

/** Whether the capture may lack requests or responses that were delivered. Data that wasn't recognised as Kafka doesn't count. */
export function mayLackMessages({ capture }: Model): boolean {
  return capture.record?.unread.some((each) => hidesTraffic(each) && each.diagnostic !== 'not-kafka') === true;
}
