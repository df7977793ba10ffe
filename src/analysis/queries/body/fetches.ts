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
import { blindSpotOf, hasDropped, type Subject } from '../../inference/blind-spots.ts';
import { capturedPartOfCluster, onlyClientHost } from '../../inference/capture-point.ts';
import { OLD_RECORD_MILLIS } from '../../model/details/record-times.ts';
import { ageWhenSentMillis } from '../../model/producers.ts';
import { secondsAt, secondsOf } from '../../model/series.ts';
import * as say from '../../wording/say.ts';
import { rereadCounter, volumeOf } from '../shared/flow-counts.ts';
import { offsetsByFlow, oncePerCapture } from '../shared/lookups.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import { flowKey } from '../traffic.ts';
import { type Clauses, clause, hidesRequests, recordsText } from './clauses.ts';
import { logsOfTopics } from './partitions.ts';

/** Records that were written this shortly before the capture ended may still be on their way to a consumer that keeps up. */
const IN_FLIGHT_SECONDS = 1;
/** A log end that no response has confirmed for this long may be out of date. By default, a Fetch of KafkaJS or franz-go waits for 5 s. */
const CONFIRMED_SECONDS = 7;

/** What some consumers fetched from one topic. Only with `saysUpToLogEnd` are the words "up to the log end" added. */
export function fetchClauses(facts: ScopeFacts, flows: readonly Flow[], saysUpToLogEnd: boolean): Clauses {
  const records = volumeOf(facts, flows, 'consumer', 'records');
  if (records === null) return [clause(literal('fetched records not counted'))];
  const volume = recordsText(facts, records);
  const isAtEnd = hasReachedLogEnd(facts, flows);
  const again = sumOf(flows, (flow) => rereadCounter(facts)(flow) ?? 0);
  const errors = records.value === 0 ? flows.flatMap((flow) => [...(flow.errors?.keys() ?? [])]) : [];
  return [
    clause(
      message`${hidesRequests(facts) ? 'the selected requests ' : ''}fetched ${volume}${isAtEnd && saysUpToLogEnd ? ' up to the log end' : ''}`,
    ),
    errors.length > 0 && clause(message`a Fetch failed with ${say.list(errors.map(say.error))}`),
    again > 0 && clause(message`${say.number(again)} of them were fetched again`),
    isAtEnd === false && clause(literal('has not fetched up to the log end')),
    oldRecordClause(facts, flows),
  ];
}

/** For a group or a member without reads of a topic. The rest of its line is about all brokers and hosts, so this names the captured ones. */
export function noFetchClause(facts: ScopeFacts, subject: Subject, isUnusual = false): Clause | null {
  const { model } = facts;
  if (hidesRequests(facts) || blindSpotOf(model, 'reads', subject) !== null) return null;
  const brokers = capturedPartOfCluster(model);
  if (brokers.length > 0) return clause(message`no fetch seen at ${brokers.length === 1 ? 'this broker' : 'these brokers'}`);
  return clause(message`no fetch seen${onlyClientHost(model) === null ? '' : ' from this host'}`, isUnusual);
}

const positionsByFlow = oncePerCapture(({ positions }) => groupBy([...positions.values()].flat(), flowKey));

function activeAt({ behind, request }: FetchPosition): number {
  return secondsOf(behind?.seen ?? request.sentAt);
}

/** The latest position of some consumers in each partition that they fetched. None if some may have been dropped. */
export function latestPositions(facts: ScopeFacts, flows: readonly Flow[]): FetchPosition[] {
  if (hasDropped(facts.model, 'positions')) return [];
  const positions = flows.flatMap((flow) => positionsByFlow(facts).get(flowKey(flow)) ?? []);
  return Array.from(groupBy(positions, ({ partition }) => partition).values(), (all) =>
    all.reduce((one, other) => (activeAt(other) >= activeAt(one) ? other : one)),
  );
}

/** When a client closed its last connection; null if it is still connected. */
export function disconnectionOf({ model }: ScopeFacts, client: Client): PacketPosition | null {
  return model.profiles.of(client)?.lifeCycle.end?.at ?? null;
}

/** Whether the consumers had fetched all records when they disconnected, or else at the end. Null if that isn't known. */
export function hasReachedLogEnd(facts: ScopeFacts, flows: readonly Flow[]): boolean | null {
  // Fetch positions are as of the capture's end.
  if (facts.scope.filter?.options.until !== undefined) return null;
  const positions = latestPositions(facts, flows);
  const verdicts = positions.flatMap((position) => {
    const { offset, deliveredTo, partition, request, run } = position;
    const reached = Math.max(offset, deliveredTo);
    const until = secondsAt(disconnectionOf(facts, request.client) ?? facts.end);
    const watermark = partition.log?.highWatermark;
    const end = watermark?.at(until - IN_FLIGHT_SECONDS) ?? null;
    if (reached < 0 || end === null) return [];
    if (reached < end) return mayFetchElsewhere(facts, position) ? null : false;
    // A fetch session confirms the high watermarks that its responses omit (KIP-227).
    return until - Math.max(secondsAt(watermark?.seen), secondsAt(run?.last)) <= CONFIRMED_SECONDS ? true : null;
  });
  if (verdicts.includes(false)) return false;
  if (verdicts.length === 0 || verdicts.includes(null) || positions.some(({ errorCode }) => errorCode !== 0)) return null;
  // A stuck member may not fetch its partitions at all.
  const fetched = new Set(positions.map(({ partition }) => partition));
  const written = logsOfTopics(facts, [flows[0]?.topic]).filter(({ recordsProduced }) => recordsProduced);
  return written.every(({ partition }) => fetched.has(partition)) ? true : null;
}

/** Whether the reading of a partition may have continued outside the capture. */
function mayFetchElsewhere({ model }: ScopeFacts, position: FetchPosition): boolean {
  const { partition, request, group, deliveredTo } = position;
  // A leader that refers a consumer to a follower returns no records (KIP-392).
  if (deliveredTo < 0) return true;
  // A rebalance may have given the partition to a member on another host.
  if (onlyClientHost(model) !== null) return secondsAt(group && memberships(model).get(group)?.rebalances?.last) > activeAt(position);
  // A broker's capture has the log end of a later leader, but not its consumers.
  const broker = brokerAt(model, request.server);
  return partition.logsByServer.some(
    ({ server, highWatermark: { seen } }) => brokerAt(model, server) !== broker && seen !== null && isAfter(seen, request.sentAt),
  );
}

function oldRecordClause(facts: ScopeFacts, flows: readonly Flow[]): Clause | null {
  const reads = flows.flatMap((flow) => offsetsByFlow(facts).get(flowKey(flow)) ?? []);
  const ageMillis = maxOf(reads, ({ request, times }) => ageWhenSentMillis(request, times.oldest));
  return ageMillis > OLD_RECORD_MILLIS ? clause(message`its oldest record was ${say.duration(ageMillis)} old`, true) : null;
}
