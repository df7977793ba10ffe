// Decides whether consumers have fetched a topic up to its log end. A position says how far one client has fetched one partition.

import type { PacketPosition } from '../../../../pipeline/capture/packet.ts';
import { isAfter } from '../../../../request/instants.ts';
import type { Client } from '../../../../request/request-info.ts';
import { brokerAt } from '../../../entities/brokers/brokers.ts';
import type { FetchPosition } from '../../../entities/consumers/positions.ts';
import { memberships } from '../../../entities/groups/memberships.ts';
import type { ClientTopicTraffic } from '../../../entities/topics/topics.ts';
import { onlyClientHost } from '../../../inference/capture/capture-point.ts';
import type { Model } from '../../../model/model.ts';
import { secondsAt } from '../../../model/statistics/series.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import { lastActiveSeconds, latestPositions } from './latest-positions.ts';
import { logsOfTopics } from './partitions.ts';

/** Records that were written this shortly before the capture ended may still be on their way to a consumer that keeps up. */
const IN_FLIGHT_SECONDS = 1;
/** A log end that no response has confirmed for this long may be out of date. By default, a Fetch of KafkaJS or franz-go waits for 5 s. */
const MAX_LOG_END_AGE_SECONDS = 7;

/**
 * How far a consumer has fetched a partition.
 * - `uncertain`: the known log end may be out of date, or the reading may have continued outside the capture.
 * - `unmeasured`: the capture lacks the consumer's offset or the log end. Such a partition doesn't affect the verdict on its topic.
 */
type FetchProgress = 'at-log-end' | 'behind' | 'uncertain' | 'unmeasured';

/** Whether the consumers of a topic had fetched all records when they disconnected, or else at the end. Null if that isn't known. */
export function hasReachedLogEnd(facts: ScopeFacts, traffic: readonly ClientTopicTraffic[]): boolean | null {
  // Fetch positions are known only for the end of the capture, not for an earlier `--until`.
  if (facts.scope.filter?.options.until !== undefined) return null;

  const positions = latestPositions(facts, traffic);
  const states = positions.map((position) => progressOf(facts, position));
  if (states.includes('behind')) return false;
  if (states.includes('uncertain') || !states.includes('at-log-end')) return null;
  if (positions.some(({ errorCode }) => errorCode !== 0)) return null;

  // A stuck member may not fetch its partitions at all.
  const topic = traffic[0]?.topic;
  const writtenLogs = logsOfTopics(facts, [topic]).filter(({ recordsProduced }) => recordsProduced);
  const fetchedPartitions = new Set(positions.map(({ partition }) => partition));
  const hasUnfetchedPartition = writtenLogs.some(({ partition }) => !fetchedPartitions.has(partition));
  return hasUnfetchedPartition ? null : true;
}

/** Compares the consumer's offset with the log end shortly before the consumer disconnected or the capture ended. */
function progressOf(facts: ScopeFacts, position: FetchPosition): FetchProgress {
  const endSeconds = secondsAt(disconnectionOf(facts, position.request.client) ?? facts.end);
  const logEndOffset = position.partition.log?.highWatermark?.at(endSeconds - IN_FLIGHT_SECONDS) ?? null;
  const reachedOffset = reachedOffsetOf(position);
  if (reachedOffset === null || logEndOffset === null) return 'unmeasured';
  if (reachedOffset < logEndOffset) return mayFetchElsewhere(facts, position) ? 'uncertain' : 'behind';

  const logEndAgeSeconds = endSeconds - logEndConfirmedAtSeconds(position);
  return logEndAgeSeconds <= MAX_LOG_END_AGE_SECONDS ? 'at-log-end' : 'uncertain';
}

/** The latest fetch offset or the end of the delivered records, whichever is higher. Null if neither was seen. */
function reachedOffsetOf({ offset, deliveredTo }: FetchPosition): number | null {
  const reachedOffset = Math.max(offset, deliveredTo);
  return reachedOffset < 0 ? null : reachedOffset;
}

function logEndConfirmedAtSeconds(position: FetchPosition): number {
  const lastReportedAt = position.partition.log?.highWatermark?.lastSeenAt;
  // A response in a fetch session omits only unchanged partitions, so it confirms their high watermarks too (KIP-227).
  const lastSessionResponseAt = position.sessionRun?.last;
  return Math.max(secondsAt(lastReportedAt), secondsAt(lastSessionResponseAt));
}

/** Whether the reading of a partition may have continued outside the capture. */
function mayFetchElsewhere({ model }: ScopeFacts, position: FetchPosition): boolean {
  const { group, deliveredTo } = position;

  // A consumer that got no records may be reading from a follower: a leader that refers it to one returns no records (KIP-392).
  const hasReceivedNothing = deliveredTo < 0;
  if (hasReceivedNothing) return true;

  // In a capture of one client host, a later rebalance may have given the partition to a member on another host.
  if (onlyClientHost(model) !== null) {
    const lastRebalance = group && memberships(model).get(group)?.rebalances?.last;
    return secondsAt(lastRebalance) > lastActiveSeconds(position);
  }

  // A capture at the old leader lacks the consumer's fetches from a new leader.
  return mayHaveNewLeader(model, position);
}

/** Whether another broker reported a high watermark after the consumer's first Fetch. */
function mayHaveNewLeader(model: Model, { partition, request: firstFetch }: FetchPosition): boolean {
  const broker = brokerAt(model, firstFetch.server);
  return partition.logsByServer
    .filter(({ server }) => brokerAt(model, server) !== broker)
    .some(({ highWatermark: { lastSeenAt } }) => lastSeenAt !== null && isAfter(lastSeenAt, firstFetch.sentAt));
}

/** When a client closed its last connection; null if it is still connected. */
export function disconnectionOf({ model }: ScopeFacts, client: Client): PacketPosition | null {
  return model.profiles.of(client)?.lifeCycle.end?.at ?? null;
}
