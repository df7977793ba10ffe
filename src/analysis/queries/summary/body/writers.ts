// The lines of a topic's writers in `summary`. A service is the set of clients that are instances of one application. A record is
// unconfirmed if no response shows whether it was written.

import { groupBy } from '../../../../base/collections.ts';
import { millisText } from '../../../../base/text/quantities.ts';
import { PRODUCE } from '../../../../protocol/schema/api-keys.ts';
import { codeName } from '../../../../protocol/schema/enums.ts';
import { errorNames } from '../../../../protocol/schema/error-codes.ts';
import { literal, message } from '../../../../wording/message.ts';
import type { Clause, TopicUser } from '../../../../wording/table-rows/block-rows.ts';
import { keySampleLookup } from '../../../entities/producers/key-samples.ts';
import { type ClientTopicTraffic, clientTopicKey, topicAt } from '../../../entities/topics/topics.ts';
import { sumOfTraffic } from '../../../entities/traffic.ts';
import { TopicWriter } from '../../../model/details/writers.ts';
import { isOffScale } from '../../../model/statistics/histogram-steps.ts';
import { ACKS_ALL } from '../../../model/traffic/traffic.ts';
import * as say from '../../../names/say.ts';
import { type ClientService, serviceCell } from '../../../names/services.ts';
import { oncePerCapture } from '../../shared/lookups.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import { volumeOf } from '../../shared/traffic/traffic-counts.ts';
import { mayOvercountRefusals } from '../../shared/traffic/traffic-totals.ts';
import { batchingClauses } from './batching.ts';
import { type Clauses, clause, recordsText, statement, unusualClause } from './clauses.ts';
import { keyClause } from './keys.ts';

/** A lower median age of the sent records is not printed: such records only waited for their batch to fill (`linger.ms`). */
const NOTABLE_AGE_MILLIS = 100;
/** From this age on, the clause is highlighted. No client's default `linger.ms` explains it, since those are at most about a second. */
const UNUSUAL_AGE_MILLIS = 5000;
/** Unconfirmed records up to this share are not mentioned: a few are always in flight when the capture of a busy producer ends. */
const IN_FLIGHT_SHARE = 0.005;

const writersByClientTopic = oncePerCapture(({ model, details }) =>
  groupBy(details.writers.all(), ({ request, topic }) => clientTopicKey({ request, topic: topicAt(model, topic, request.server) })),
);

const keySamplesOf = oncePerCapture(({ model, details }) => keySampleLookup(model, details.windowKeySamples ?? model.keySamples));

/** What one service wrote to a topic, and how. */
export function writerOf(facts: ScopeFacts, service: ClientService<ClientTopicTraffic>): TopicUser {
  // The `TopicWriter`s of each instance of the service add the details: intervals and record ages.
  const traffic = service.items;
  const writers = traffic.flatMap((each) => writersByClientTopic(facts).get(clientTopicKey(each)) ?? []);
  const total = sumOfTraffic(traffic);

  const clauses = [
    ...volumeClauses(facts, traffic, total),
    refusalClause(total),
    keyClause(traffic.flatMap(keySamplesOf(facts)), total.records),
    ...batchingClauses(facts.model, writers, traffic, total),
    acksClause(total),
    ...ageClauses(facts, writers),
  ];
  return statement(serviceCell(facts.model, service, total.topic.name), clauses, { kind: 'writer', members: [] } as const);
}

function volumeClauses(facts: ScopeFacts, traffic: readonly ClientTopicTraffic[], total: ClientTopicTraffic): Clauses {
  // If all records were refused, `refusalClause` gives their number.
  if (total.records === 0 && total.recordsRefused > 0) return [];

  const records = volumeOf(facts, traffic, 'producer', 'records');
  if (records === null) return [clause(literal('records not counted'))];

  // With acks=0, a producer expects no confirmation, and sends nothing twice.
  const hasNotableUnconfirmed = total.acks !== 0 && total.recordsUnconfirmed > IN_FLIGHT_SHARE * total.records;
  if (!hasNotableUnconfirmed) return [clause(recordsText(facts, records, total.bytes))];

  // Unconfirmed records may be lost or sent again, so the count is an upper bound.
  return [
    clause(recordsText(facts, { ...records, bound: records.bound ?? 'upper' }, total.bytes)),
    clause(message`${say.number(total.recordsUnconfirmed)} of them unconfirmed`),
  ];
}

function refusalClause(clientTraffic: ClientTopicTraffic): Clause | null {
  const { recordsRefused, errors } = clientTraffic;
  if (recordsRefused === 0) return null;

  const errorsByFrequency = [...(errors ?? [])].sort(([, one], [, other]) => other - one);
  const names = errorsByFrequency.map(([code]) => literal(codeName(errorNames, code)));
  const maxListedErrors = 1;
  const reasons = names.length > 0 ? message` (${say.list(names, maxListedErrors)})` : [];
  const bound = mayOvercountRefusals(clientTraffic) ? 'up to ' : '';
  return unusualClause(message`${bound}${say.pluralize(recordsRefused, 'record')} refused${reasons}`);
}

/** `acks=all, median 4 ms` */
function acksClause({ acks, latency }: ClientTopicTraffic): Clause | null {
  if (acks === null) return null;

  const setting = message`acks=${acks === ACKS_ALL ? 'all' : acks}`;
  const medianMillis = latency.percentiles()?.p50;
  if (medianMillis === undefined) return clause(setting);
  return clause(message`${setting}, median ${literal(millisText(medianMillis))}`);
}

/**
 * How old records are when they are sent. A high age alone proves no backlog, since an application may set its own timestamps. So a second
 * clause gives further evidence, if the producer mostly sends requests without waiting for the previous response.
 */
function ageClauses({ model }: ScopeFacts, writers: readonly TopicWriter[]): Clauses {
  const ages = TopicWriter.recordAgesOf(writers);
  if (ages === null || ages.p50 < NOTABLE_AGE_MILLIS) return [];

  const ageMillis = ages.p50;
  const isUnusual = ageMillis >= UNUSUAL_AGE_MILLIS;
  const isPipelining = ({ request }: TopicWriter) => model.profiles.of(request.client)?.timeBreakdowns.get(PRODUCE)?.isMostlyPipelined;
  return [
    clause(
      message`records are ${say.atLeastIf(ages.areLowerBounds || isOffScale(ageMillis), say.duration(ageMillis))} old when sent`,
      isUnusual,
    ),
    isUnusual && writers.every(isPipelining) && clause(literal('most requests are sent before the previous response')),
  ];
}
