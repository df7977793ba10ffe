// The clauses on what consumers fetched, for their lines in `summary`. A flow holds the counts of one client's reads of one topic. A
// position says how far one client has fetched one partition.

import { groupBy, maxOf, sumOf } from '../../../base/collections.ts';
import type { Clause } from '../../../contract/block-rows.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { isAfter } from '../../../request/instants.ts';
import type { Client } from '../../../request/request-info.ts';
import { literal, message } from '../../../wording/message.ts';
import { brokerAt } from '../../entities/brokers.ts';
import { memberships } from '../../entities/memberships.ts';
import type { FetchPosition } from '../../entities/positions.ts';
import type { Flow } from '../../entities/topics.ts';
import { type ActivitySubject, blindSpotOf, hasDroppedAtLimit } from '../../inference/blind-spots.ts';
import { capturedPartOfCluster, onlyClientHost } from '../../inference/capture-point.ts';
import { OLD_RECORD_MILLIS } from '../../model/details/record-times.ts';
import { ageWhenSentMillis } from '../../model/producers.ts';
import { secondsAt, secondsOf } from '../../model/series.ts';
import * as say from '../../wording/say.ts';
import { flowKey } from '../flow-totals.ts';
import { rereadCounter, volumeOf } from '../shared/flow-counts.ts';
import { offsetsByFlow, oncePerCapture } from '../shared/lookups.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import { type Clauses, clause, hidesRequests, recordsText, unusualClause } from './clauses.ts';
import { logsOfTopics } from './partitions.ts';

/** Records that were written this shortly before the capture ended may still be on their way to a consumer that keeps up. */
const IN_FLIGHT_SECONDS = 1;
/** A log end that no response has confirmed for this long may be out of date. By default, a Fetch of KafkaJS or franz-go waits for 5 s. */
const CONFIRMED_SECONDS = 7;

/**
 * How far a consumer has fetched a partition.
 * - `uncertain`: the known log end may be out of date, or the reading may have continued outside the capture.
 * - `unmeasured`: the capture lacks the consumer's offset or the log end. Such a partition doesn't affect the verdict on its topic.
 */
type FetchProgress = 'at-log-end' | 'behind' | 'uncertain' | 'unmeasured';

/** What some consumers fetched from one topic. Each flow has the reads of one client. */
export function fetchClauses(facts: ScopeFacts, flows: readonly Flow[], style: { readonly maySayUpToLogEnd: boolean }): Clauses {
  const records = volumeOf(facts, flows, 'consumer', 'records');
  if (records === null) return [clause(literal('fetched records not counted'))];

  const isAtLogEnd = hasReachedLogEnd(facts, flows);
  const rereadCount = sumOf(flows, (flow) => rereadCounter(facts)(flow) ?? 0);

  const subject = hidesRequests(facts) ? 'the selected requests ' : '';
  const extent = isAtLogEnd && style.maySayUpToLogEnd ? ' up to the log end' : '';
  return [
    clause(message`${subject}fetched ${recordsText(facts, records)}${extent}`),
    records.value === 0 && errorClause(flows),
    rereadCount > 0 && clause(message`${say.number(rereadCount)} of them were fetched again`),
    isAtLogEnd === false && clause(literal('has not fetched up to the log end')),
    oldRecordClause(facts, flows),
  ];
}

function errorClause(flows: readonly Flow[]): Clause | null {
  const errorCodes = flows.flatMap((flow) => [...(flow.errors?.keys() ?? [])]);
  return errorCodes.length > 0 ? clause(message`a Fetch failed with ${say.list(errorCodes.map(say.error))}`) : null;
}

function oldRecordClause(facts: ScopeFacts, flows: readonly Flow[]): Clause | null {
  const reads = flows.flatMap((flow) => offsetsByFlow(facts).get(flowKey(flow)) ?? []);
  const ageMillis = maxOf(reads, ({ request, times }) => ageWhenSentMillis(request, times.oldest));
  return ageMillis > OLD_RECORD_MILLIS ? unusualClause(message`its oldest record was ${say.duration(ageMillis)} old`) : null;
}

/**
 * `no fetch seen`, for a group or a member without reads of a topic. Null if the filter or the capture may hide such reads. If the capture
 * has only some brokers or one client host, the clause says so, because the other clauses of the line hold for the whole cluster.
 */
export function noFetchClause(facts: ScopeFacts, subject: ActivitySubject, isUnusual = false): Clause | null {
  const { model } = facts;
  if (hidesRequests(facts) || blindSpotOf(model, 'reads', subject) !== null) return null;

  const brokers = capturedPartOfCluster(model);
  if (brokers.length > 0) return clause(message`no fetch seen at ${brokers.length === 1 ? 'this broker' : 'these brokers'}`);
  return clause(message`no fetch seen${onlyClientHost(model) === null ? '' : ' from this host'}`, isUnusual);
}

/** Whether the consumers of a topic had fetched all records when they disconnected, or else at the end. Null if that isn't known. */
export function hasReachedLogEnd(facts: ScopeFacts, flows: readonly Flow[]): boolean | null {
  // Fetch positions are known only for the end of the capture, not for an earlier `--until`.
  if (facts.scope.filter?.options.until !== undefined) return null;

  const positions = latestPositions(facts, flows);
  const states = positions.map((position) => progressOf(facts, position));
  if (states.includes('behind')) return false;
  if (states.includes('uncertain') || !states.includes('at-log-end')) return null;
  if (positions.some(({ errorCode }) => errorCode !== 0)) return null;

  // A stuck member may not fetch its partitions at all, so every written partition must have a position.
  const fetchedPartitions = new Set(positions.map(({ partition }) => partition));
  const writtenLogs = logsOfTopics(facts, [flows[0]?.topic]).filter(({ recordsProduced }) => recordsProduced);
  return writtenLogs.every(({ partition }) => fetchedPartitions.has(partition)) ? true : null;
}

/**
 * Compares the consumer's offset with the log end shortly before the consumer disconnected or the capture ended. For example, if the
 * capture ends at 60 s, the consumer must have reached the high watermark of 59 s, and a response must have confirmed the high watermark at
 * 53 s or later.
 */
function progressOf(facts: ScopeFacts, position: FetchPosition): FetchProgress {
  const { offset, deliveredTo, partition, request, run: fetchSession } = position;
  // `offset` is the latest fetch offset, and `deliveredTo` is the offset after the latest batch received. Each is -1 if it wasn't seen.
  const reachedOffset = Math.max(offset, deliveredTo);
  const endSeconds = secondsAt(disconnectionOf(facts, request.client) ?? facts.end);
  const highWatermark = partition.log?.highWatermark;
  const logEndOffset = highWatermark?.at(endSeconds - IN_FLIGHT_SECONDS) ?? null;

  if (reachedOffset < 0 || logEndOffset === null) return 'unmeasured';
  if (reachedOffset < logEndOffset) return mayFetchElsewhere(facts, position) ? 'uncertain' : 'behind';

  // A response in a fetch session omits only unchanged partitions, so it confirms their high watermarks too (KIP-227).
  const confirmedAtSeconds = Math.max(secondsAt(highWatermark?.lastSeenAt), secondsAt(fetchSession?.last));
  return endSeconds - confirmedAtSeconds <= CONFIRMED_SECONDS ? 'at-log-end' : 'uncertain';
}

/** Whether the reading of a partition may have continued outside the capture. */
function mayFetchElsewhere({ model }: ScopeFacts, position: FetchPosition): boolean {
  const { partition, request, group, deliveredTo } = position;

  // A consumer that got no records may be reading from a follower: a leader that refers it to one returns no records (KIP-392).
  const hasReceivedNothing = deliveredTo < 0;
  if (hasReceivedNothing) return true;

  // In a capture of one client host, a later rebalance may have given the partition to a member on another host.
  if (onlyClientHost(model) !== null) {
    const lastRebalance = group && memberships(model).get(group)?.rebalances?.last;
    return secondsAt(lastRebalance) > lastActiveSeconds(position);
  }

  // If another broker reported a high watermark after the consumer's first Fetch here, the leadership may have moved. A capture at the old
  // leader would then lack the consumer's fetches from the new leader.
  const broker = brokerAt(model, request.server);
  const logsOfOtherBrokers = partition.logsByServer.filter(({ server }) => brokerAt(model, server) !== broker);
  return logsOfOtherBrokers.some(
    ({ highWatermark }) => highWatermark.lastSeenAt !== null && isAfter(highWatermark.lastSeenAt, request.sentAt),
  );
}

const positionsByFlow = oncePerCapture(({ positions }) => groupBy([...positions.values()].flat(), flowKey));

/** The latest position of some consumers in each partition that they fetched. Empty if the model dropped positions at its limit. */
export function latestPositions(facts: ScopeFacts, flows: readonly Flow[]): FetchPosition[] {
  if (hasDroppedAtLimit(facts.model, 'positions')) return [];

  const positions = flows.flatMap((flow) => positionsByFlow(facts).get(flowKey(flow)) ?? []);
  const positionsByPartition = groupBy(positions, ({ partition }) => partition);
  return Array.from(positionsByPartition.values(), (candidates) =>
    candidates.reduce((latest, each) => (lastActiveSeconds(each) >= lastActiveSeconds(latest) ? each : latest)),
  );
}

/** The time of the last response with records (each of them updates `fetchLag`), or else the time of the first Fetch. */
function lastActiveSeconds({ fetchLag, request }: FetchPosition): number {
  return secondsOf(fetchLag?.lastSeenAt ?? request.sentAt);
}

/** When a client closed its last connection; null if it is still connected. */
export function disconnectionOf({ model }: ScopeFacts, client: Client): PacketPosition | null {
  return model.profiles.of(client)?.lifeCycle.end?.at ?? null;
}
