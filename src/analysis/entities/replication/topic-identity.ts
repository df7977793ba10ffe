// When the offsets of a partition go back, either its log was truncated, or the topic was deleted and created again under the same name.
// Only the first is a loss of records. This file tells the two apart, in the terms of truncations.ts:
//
// - A "leadership" is what one broker appended while it led the partition. `truncated.leadership` is the one whose records are gone.
// - `successor` is the later leadership whose log lacks the records. It is null if, instead, a leader reported where the old epoch ends.
// - `lastTruncated` is the last of the leaderships that the same successor truncated.
// - `proof` is the exchange that shows the shorter log.

import { groupBy } from '../../../base/collections.ts';
import { hidesTraffic } from '../../../contract/unread.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { FETCH } from '../../../protocol/schema/api-keys.ts';
import { UNKNOWN_TOPIC } from '../../../protocol/schema/error-codes.ts';
import { UNKNOWN_EPOCH } from '../../../protocol/schema/special-values.ts';
import { isAfter, isBefore } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { type Model, memoized } from '../../model/model.ts';
import { brokerAt } from '../brokers/brokers.ts';
import { operationsOnTopic } from '../operations.ts';
import { idChangesOf, type Topic } from '../topics/topics.ts';
import { continuesEpochsOf, hasBrokerStopped, isExplainedByFailover } from './failovers.ts';
import type { TruncatedLeadership, Truncation } from './truncations.ts';

/** Whether the log that went on after a truncation is of the same topic, or of a new one with its name. */
export type TopicIdentity = 'same' | 'new' | 'unknown';

/** Weighs the evidence for the same topic and for a new one, the strongest first. */
export function topicIdentityAfter(model: Model, truncated: TruncatedLeadership, truncation: Truncation): TopicIdentity {
  if (isSameTopic(model, truncated, truncation)) return 'same';
  if (isNewTopic(model, truncated, truncation)) return 'new';
  return isExplainedByFailover(model, truncated, truncation) ? 'same' : 'unknown';
}

function isSameTopic(model: Model, truncated: TruncatedLeadership, { proof, lastTruncated, successor }: Truncation): boolean {
  if (successor === null) return isEpochEndOfSameTopic(model, truncated, proof);

  // If the old topic id is known, truncations.ts accepts no successor with another id.
  const wasTopicIdChecked = truncated.leadership.topicId !== null;
  // The epochs of a new topic would begin at 0 again.
  return wasTopicIdChecked && continuesEpochsOf(lastTruncated, successor.epoch);
}

/** Whether the Fetch or OffsetForLeaderEpoch response that reported the end of the epoch counts as being about the same topic. */
function isEpochEndOfSameTopic(model: Model, truncated: TruncatedLeadership, proof: RequestInfo): boolean {
  // A Fetch is trusted. From version 13, it has the topic's id.
  if (proof.apiKey === FETCH) return true;

  // OffsetForLeaderEpoch has only the topic's name. So if the old id is known, other messages must show that the topic kept that id.
  const { partition, leadership, nearbyLeaderships } = truncated;
  const { topicId } = leadership;
  if (topicId === null) return true;

  const isIdStillUsed = nearbyLeaderships.some((each) => each.topicId === topicId && isAfter(each.lastRequest.sentAt, proof.sentAt));
  if (isIdStillUsed) return true;

  const { topic, index } = partition;
  const latestEpoch = topic.stateOf(index)?.leaderEpoch ?? UNKNOWN_EPOCH;
  const hasLaterEpochUnderOldId = topic.id === topicId && latestEpoch > leadership.epoch;
  return hasLaterEpochUnderOldId && !mayLackMessages(model);
}

const idChangesByTopic = memoized((model) => groupBy(idChangesOf(model), ({ topic }) => topic));

/** Whether the capture shows that the topic was deleted, or that the successor is the first leader of its topic. */
function isNewTopic(model: Model, { partition: { topic }, leadership }: TruncatedLeadership, { proof, successor }: Truncation): boolean {
  const { topicId, firstRequest, end } = leadership;
  const isBetweenWriteAndProof = (at: PacketPosition) => isAfter(at, firstRequest.sentAt) && isBefore(at, proof.answeredAt);

  if (topicId !== null && topic.id !== topicId) return true;

  // Only a topic's first leader has epoch 0. If another broker led the partition before, that was in an earlier topic.
  const hasOtherFirstLeader = successor?.epoch === 0 && brokerAt(model, proof.server) !== brokerAt(model, firstRequest.server);
  if (hasOtherFirstLeader) return true;

  if (topicId === null) {
    const runningLeaderForgotTopic = end?.errorCode === UNKNOWN_TOPIC && !hasBrokerStopped(leadership, proof);
    if (runningLeaderForgotTopic) return true;

    const hasIdChanged = lastUsesOfOldIds(model, topic).some(isBetweenWriteAndProof);
    if (hasIdChanged) return true;
  }

  const deletions = operationsOnTopic(model, topic, 'topic-deleted');
  return deletions.some(({ request }) => isBetweenWriteAndProof(request.sentAt));
}

/** For each change of a topic's id, when the old id was last seen. */
function lastUsesOfOldIds(model: Model, topic: Topic): PacketPosition[] {
  const idChanges = idChangesByTopic(model).get(topic) ?? [];
  return idChanges.map(({ from }) => from.sentAt);
}

/** Whether the capture may lack requests or responses that were delivered. Data that wasn't recognised as Kafka doesn't count. */
export function mayLackMessages({ capture }: Model): boolean {
  return capture.record?.unread.some((each) => hidesTraffic(each) && each.diagnostic !== 'not-kafka') === true;
}
