// A partition's log can become shorter through a failover, or because its topic was deleted and created again. This file looks for a
// failover. A "leadership" is what one broker appended while it led the partition.

import { elapsed, isAfter, isBefore } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { IDLE_MILLIS } from '../../../request/timings.ts';
import type { Model } from '../../model/model.ts';
import type { Leadership } from '../../model/replication/leadership.ts';
import { ACKS_ALL } from '../../model/traffic/traffic.ts';
import { type Broker, brokerAt } from '../brokers/brokers.ts';
import type { Partition } from '../topics/topics.ts';
import { historiesOf } from './replicas.ts';
import type { TruncatedLeadership, Truncation } from './truncations.ts';

/**
 * Whether a stopped broker or a leader change explains why the log went on at a lower offset. Up to three leaderships are involved, in this
 * order: `writer` appended the lost records, `predecessor` led last before the truncation (and may be `writer`), and `successor` led next.
 */
export function isExplainedByFailover(model: Model, truncated: TruncatedLeadership, truncation: Truncation): boolean {
  const { leadership: writer, partition } = truncated;
  const { lastTruncated: predecessor, successor, offset, proof } = truncation;
  if (successor === null) return false;

  // A higher epoch in Metadata is enough if the topic id is known, because truncations.ts then accepts no successor with another id.
  if (writer.topicId !== null && continuesEpochsOf(predecessor, successor.listedEpoch)) return true;
  if (hasBrokerStopped(predecessor, proof)) return true;

  const newLeader = brokerAt(model, proof.server);
  const oldLeader = brokerAt(model, predecessor.firstRequest.server);
  if (newLeader === oldLeader) return false;

  // An unclean election can lose any records, but a clean one keeps those that were written with acks=all.
  const wasUncleanElection = wasOutsideIsr(model, partition, newLeader, proof);
  if (wasUncleanElection) return true;
  if (hasAcksAllFrom(predecessor, offset) || hasAcksAllFrom(writer, offset)) return false;

  return looksLikeSameLog(predecessor, successor.epoch, offset);
}

/** Whether a log that goes on at this epoch and offset looks like the predecessor's. A new topic would begin at epoch 0 and offset 0. */
function looksLikeSameLog(predecessor: Leadership, epoch: number, offset: number): boolean {
  const hasLaterEpoch = epoch > 0 && epoch > highestEpochOf(predecessor);
  // A heuristic: after a log that ended at 1,000, going on at 990 looks like a failover, and going on at 3 like a new topic.
  const keptHalfOfLog = offset >= predecessor.to / 2;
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
  const stateBefore = states.findLast(({ leader, isr, since }) => {
    const isBeforeElection = leader !== nodeId && isBefore(since, servedAsLeader.answeredAt);
    const listsIsr = isr.length > 0;
    return isBeforeElection && listsIsr;
  });
  if (stateBefore === undefined || nodeId === null) return false;

  return stateBefore.replicas.includes(nodeId) && !stateBefore.isr.includes(nodeId);
}
