// A partition's log can become shorter through a failover, or because its topic was deleted and created again. This file looks for a
// failover. A "leadership" is what one broker appended while it led the partition. The failover would be from the leadership
// `lastTruncated` to its `successor`, whose log goes on at `offset`, as the exchange `proof` shows.

import { elapsed, isAfter, isBefore } from '../../request/instants.ts';
import type { RequestInfo } from '../../request/request-info.ts';
import { IDLE_MILLIS } from '../../request/timings.ts';
import type { Leadership } from '../model/leadership.ts';
import type { Model } from '../model/model.ts';
import { ACKS_ALL } from '../model/traffic.ts';
import { type Broker, brokerAt } from './brokers.ts';
import { historiesOf } from './replicas.ts';
import type { Partition } from './topics.ts';
import type { TruncatedLeadership, Truncation } from './truncations.ts';

/**
 * Whether a stopped broker or a leader change explains why the successor's log is shorter. `truncated.leadership` wrote the records in
 * question. It is the same as `lastTruncated`, unless the successor also truncated a later leadership.
 */
export function isExplainedByFailover(model: Model, truncated: TruncatedLeadership, truncation: Truncation): boolean {
  const { offset, proof, lastTruncated, successor } = truncation;
  if (successor === null) return false;

  // `listedEpoch` is the epoch that Metadata had last listed when the successor began. With a known topic id, a rise of it is enough.
  const isTopicIdKnown = truncated.leadership.topicId !== null;
  if (isTopicIdKnown && continuesEpochsOf(lastTruncated, successor.listedEpoch)) return true;
  if (hasBrokerStopped(lastTruncated, proof)) return true;

  const newLeader = brokerAt(model, proof.server);
  const oldLeader = brokerAt(model, lastTruncated.firstRequest.server);
  if (newLeader === oldLeader) return false;

  // An unclean election can lose any records, but a clean one keeps those that were written with acks=all.
  const wasUncleanElection = wasOutsideIsr(model, truncated.partition, newLeader, proof);
  if (wasUncleanElection) return true;
  if (hasAcksAllFrom(lastTruncated, offset) || hasAcksAllFrom(truncated.leadership, offset)) return false;

  // What is left is a leader change that lost no acks=all records. A new topic would begin again at epoch 0 and offset 0, so check the
  // successor's own epoch and its offset. Half is a heuristic: after a log that ended at 1,000, going on at 990 looks like a failover, and
  // going on at 3 like a new topic.
  const hasLaterEpoch = successor.epoch > 0 && successor.epoch > highestEpochOf(lastTruncated);
  const keptHalfOfLog = offset >= lastTruncated.to / 2;
  return hasLaterEpoch || keptHalfOfLog;
}

function hasAcksAllFrom({ ranges }: Leadership, offset: number): boolean {
  return ranges.some(({ acks, to }) => acks === ACKS_ALL && to > offset);
}

/** Whether an epoch is known to be later than a leadership's. The epochs of a new topic would begin at 0 again. */
export function continuesEpochsOf(leadership: Leadership, epoch: number): boolean {
  const oldEpoch = highestEpochOf(leadership);
  return oldEpoch >= 0 && epoch > oldEpoch;
}

/** The higher of a leadership's own epoch and the one that Metadata had last listed when it began; -1 if neither is known. */
function highestEpochOf({ epoch, listedEpoch }: Leadership): number {
  return Math.max(epoch, listedEpoch);
}

/** Whether the broker closed a producer's connection between the last write and the proof, and not because it was idle. */
export function hasBrokerStopped({ ranges, lastRequest }: Leadership, proof: RequestInfo): boolean {
  return ranges.some(({ connection }) => {
    if (connection?.closing?.by !== 'server') return false;

    const closedAt = connection.closing.at;
    const wasIdle = elapsed(connection.lastRequestAt, closedAt) >= IDLE_MILLIS;
    return !wasIdle && isAfter(closedAt, lastRequest.sentAt) && isBefore(closedAt, proof.answeredAt);
  });
}

/**
 * Whether a broker was a replica outside the ISR in the last state that was listed before it became the leader. `servedAsLeader` is any
 * request that the broker served as the new leader.
 */
export function wasOutsideIsr(model: Model, partition: Partition, { nodeId }: Broker, servedAsLeader: RequestInfo): boolean {
  const states = historiesOf(model, partition).flatMap((history) => history.states);
  const stateBefore = states.findLast(
    ({ leader, isr, since }) => leader !== nodeId && isr.length > 0 && isBefore(since, servedAsLeader.answeredAt),
  );
  if (stateBefore === undefined || nodeId === null) return false;

  return stateBefore.replicas.includes(nodeId) && !stateBefore.isr.includes(nodeId);
}
