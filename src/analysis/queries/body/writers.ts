import { groupBy } from '../../../base/collections.ts';
import { millisText } from '../../../base/text/quantities.ts';
import type { Clause, TopicUser } from '../../../contract/block-rows.ts';
import { PRODUCE } from '../../../protocol/schema/api-keys.ts';
import { codeName } from '../../../protocol/schema/enums.ts';
import { errorNames } from '../../../protocol/schema/error-codes.ts';
import { literal, message } from '../../../wording/message.ts';
import { type Flow, topicAt } from '../../entities/topics.ts';
import { sumOfFlows } from '../../entities/traffic.ts';
import { RequestIntervals } from '../../model/details/request-intervals.ts';
import { Writer } from '../../model/details/writers.ts';
import { isOffScale } from '../../model/percentiles.ts';
import { ACKS_ALL } from '../../model/traffic.ts';
import * as say from '../../wording/say.ts';
import { type Service, serviceCell } from '../../wording/services.ts';
import { roughly } from '../shared/figures.ts';
import { volumeOf } from '../shared/flow-counts.ts';
import { oncePerCapture } from '../shared/lookups.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import { flowKey } from '../traffic.ts';
import { type Clauses, clause, recordsText, statement } from './clauses.ts';
import { keyClause } from './keys.ts';

/** Requests follow a timer if 95 % of the intervals are at most this many times the median. */
const STEADY_RATIO = 1.1;
/** An interval of more than this many times the median is a pause. */
const PAUSE_RATIO = 2;
/** The broker's latency can't explain an interval that is this many times as long. */
const WAIT_RATIO = 10;
const MIN_REQUESTS_FOR_STEADY = 10;
/** `linger.ms` is at most about a second in any client's defaults, so a younger record only waited for its batch. */
const NOTABLE_AGE_MILLIS = 100;
const UNUSUAL_AGE_MILLIS = 5000;
/** A few records are always in flight when the capture of a busy producer ends. */
const IN_FLIGHT_SHARE = 0.005;

const writersByFlow = oncePerCapture(({ model, details }) =>
  groupBy(details.writers.all(), ({ request, topic }) => flowKey({ request, topic: topicAt(model, topic, request.server) })),
);

/** What one service wrote to a topic, and how. */
export function writerOf(facts: ScopeFacts, service: Service<Flow>): TopicUser {
  const flows = service.items;
  const sum = sumOfFlows(flows);
  const writers = flows.flatMap((flow) => writersByFlow(facts).get(flowKey(flow)) ?? []);
  const clauses = [
    ...volumeClauses(facts, flows, sum),
    refusalClause(sum),
    keyClause(writers, sum.records),
    ...batchingClauses(writers, sum, flows.length),
    acksClause(sum),
    ...ageClauses(facts, writers),
  ];
  return statement(serviceCell(facts.model, service, sum.topic.name), clauses, { kind: 'writer', members: [] } as const);
}

function volumeClauses(facts: ScopeFacts, flows: readonly Flow[], sum: Flow): Clauses {
  if (sum.records === 0 && sum.recordsRefused > 0) return [];
  const records = volumeOf(facts, flows, 'producer', 'records');
  if (records === null) return [clause(literal('records not counted'))];
  // With acks=0, a producer expects no confirmation, and sends nothing twice.
  if (sum.acks === 0 || sum.recordsUnconfirmed <= IN_FLIGHT_SHARE * sum.records) return [clause(recordsText(facts, records, sum.bytes))];
  return [
    clause(recordsText(facts, { ...records, bound: records.bound ?? 'upper' }, sum.bytes)),
    clause(message`${say.number(sum.recordsUnconfirmed)} of them unconfirmed`),
  ];
}

function refusalClause({ recordsRefused, recordsInRefusedAttempts, errors }: Flow): Clause | null {
  if (recordsRefused === 0) return null;
  const names = [...(errors ?? [])].sort(([, one], [, other]) => other - one).map(([code]) => literal(codeName(errorNames, code)));
  return clause(
    message`${say.pluralize(recordsRefused, 'record')} refused${recordsInRefusedAttempts > recordsRefused ? ' despite retries' : ''}${names.length > 0 ? message` (${say.list(names, 1)})` : ''}`,
    true,
  );
}

/** The records in each request, and the time between requests. */
function batchingClauses(writers: readonly Writer[], sum: Flow, instances: number): Clauses {
  const sent = sum.records + sum.recordsInRefusedAttempts + sum.recordsDeduplicated;
  if (sum.requests < 2 || sent === 0 || sum.uncounted > 0) return [];
  const size = message`${roughly(sent / sum.requests)} per request`;
  const intervals = RequestIntervals.summaryOf(writers.map((each) => each.intervals));
  if (intervals === null) return [clause(size)];
  if (writers.some(({ hasParallelConnections }) => hasParallelConnections))
    return [clause(message`${size}, about ${literal(millisText(Writer.millisPerConnection(writers)))} apart on each connection`)];
  const { p50, p95, max, mean } = intervals;
  // Requests that come in pairs lower only the mean.
  const isEven = p95 <= STEADY_RATIO * p50 && max <= PAUSE_RATIO * p50 && p50 <= STEADY_RATIO * mean;
  const isSteady = isEven && sum.requests >= MIN_REQUESTS_FOR_STEADY * instances;
  const rhythm = message`${isSteady ? 'always' : 'about'} ${literal(millisText(isSteady ? p50 : mean))} apart`;
  const isTimed = isSteady && sent === sum.requests && p50 > WAIT_RATIO * (sum.latency.percentiles()?.p50 ?? 0);
  return [
    clause(message`${size}, ${rhythm}${instances > 1 ? ' in each instance' : ''}`),
    isTimed && clause(literal('the client sets this pace, not the broker')),
  ];
}

function acksClause({ acks, latency }: Flow): Clause | null {
  if (acks === null) return null;
  const median = latency.percentiles()?.p50;
  return clause(message`acks=${acks === ACKS_ALL ? 'all' : acks}${median === undefined ? '' : literal(`, median ${millisText(median)}`)}`);
}

/** Old records alone prove no backlog, since an application may set their timestamps. */
function ageClauses({ model }: ScopeFacts, writers: readonly Writer[]): Clauses {
  const median = Writer.recordAgesOf(writers)?.p50 ?? 0;
  if (median < NOTABLE_AGE_MILLIS) return [];
  const isUnusual = median >= UNUSUAL_AGE_MILLIS;
  const isPipelining = ({ request }: Writer) => model.profiles.of(request.client)?.timeBreakdowns.get(PRODUCE)?.isMostlyPipelined;
  return [
    clause(message`records are ${say.atLeastIf(isOffScale(median), say.duration(median))} old when sent`, isUnusual),
    isUnusual && writers.every(isPipelining) && clause(literal('most requests are sent before the previous response')),
  ];
}
