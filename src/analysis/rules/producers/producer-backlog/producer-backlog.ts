import { groupByFields, maxOf, type NonEmpty, unique } from '../../../../base/collections.ts';
import { PRODUCE } from '../../../../protocol/schema/api-keys.ts';
import { TIMEOUT_MILLIS } from '../../../../request/timings.ts';
import { type Message, message } from '../../../../wording/message.ts';
import { clusterIdOf } from '../../../entities/brokers/brokers.ts';
import { type Finding, findingFromRequests, type PartialFinding, type Rule } from '../../../findings/rule.ts';
import { networkFindingCodes } from '../../../inference/network/path-faults.ts';
import type { Model } from '../../../model/model.ts';
import type { Point } from '../../../model/statistics/gauge-intervals.ts';
import { instantAt } from '../../../model/statistics/series.ts';
import * as say from '../../../names/say.ts';
import { byService } from '../../../names/services.ts';
import { type Backlog, backlogOf, hasCleared } from './backlogs.ts';

const MAX_NAMED_SERVICES = 5;

export const producerBacklog: Rule = {
  code: 'producer-backlog',
  docs: {
    title: 'Producer backlog',
    what: 'A producer creates records faster than it can send them. The time from the timestamp of a record to its request keeps growing.',
    causes: [
      'A quota throttles the producer.',
      'The brokers or the network are slow.',
      'The batches are too small for the rate of records.',
    ],
    routineWhen: 'A bulk load writes as fast as it can.',
    action:
      'Check quotas and Produce latency. Raise batch.size and linger.ms, or enable compression, before records expire at ' +
      "delivery.timeout.ms. Keep batch.size below the topic's max.message.bytes. The Java producer will not start if its " +
      'delivery.timeout.ms is set lower than linger.ms plus request.timeout.ms.',
  },
  causedBy: ['change-broke-requests', 'throttled', 'broker-unresponsive', 'broker-stopped', ...networkFindingCodes, 'answers-slow'],
  isUnspecific: true,
  *find(model) {
    const backlogs = [...model.producers.connections.values()]
      .flatMap((connection) => backlogOf(connection) ?? [])
      .sort((one, other) => other.growthMillis - one.growthMillis);
    for (const backlogsOfClientId of groupByFields(backlogs, ({ request }) => [clusterIdOf(model, request.server), request.client.id]))
      yield findingOf(backlogsOfClientId);
  },
  sumUp: findingOfTogether,
};

/** The figures are those of the first backlog, which is the largest. */
function findingOf(backlogs: NonEmpty<Backlog>): Finding {
  // The age of the sent records starts to rise at `from`, is high enough to report at `onset`, and is back down at `end`, if ever.
  const [{ request, growthMillis, from, onset, peak, end, latest }] = backlogs;
  const requests = backlogs.map((backlog) => backlog.request);
  const clients = unique(requests, ({ client }) => client);
  // A backlog has cleared only if the age came down and was still low at the last measurement.
  const didAgeComeDown = end !== null;
  const haveAllCleared = didAgeComeDown && backlogs.every(hasCleared);
  const isBelowCommonTimeouts = growthMillis < TIMEOUT_MILLIS;
  const isHarmless = didAgeComeDown || isBelowCommonTimeouts;

  const effect = message`${say.clients(clients)} built up a backlog`;
  return findingFromRequests(requests, {
    title: titleFor(say.client(request.client)),
    text: [
      effect,
      message`the age of the records when they were sent grew by ${say.duration(growthMillis)} within ${timeBetween(from, peak)}`,
      haveAllCleared && message`the backlog cleared ${timeBetween(peak, end)} after its peak`,
    ],
    action: message`send larger batches (batch.size and linger.ms, or your library's equivalents) or compress them, before records expire in the producer. Keep batches below the topic's max.message.bytes`,
    peak: growthMillis,
    first: instantAt(from.time),
    beganBy: instantAt(onset.time),
    last: instantAt((end ?? latest).time),
    course: backlogs.map((each) => ({ confirmedAt: each.end === null ? instantAt(each.peak.time) : null, isOver: hasCleared(each) })),
    proof: request.sentAt,
    evidence: { view: 'lines', apis: [PRODUCE], clients, since: instantAt(onset.time) },
    harm: isHarmless ? null : { kind: 'blocked', clients: backlogs.length, millis: growthMillis, effect },
    subjects: [...clients, ...unique(requests, ({ server }) => server)],
  });
}

function timeBetween(from: Point, to: Point): Message {
  return say.duration((to.time - from.time) * 1000);
}

/** One entry for the findings of several producers. */
function findingOfTogether(findings: readonly Finding[], model: Model): PartialFinding {
  const clients = findings.flatMap(({ about }) => about.clients ?? []).map(({ id, host }) => model.clients.ensure(id, host));
  const services = byService(model, clients, (client) => client);
  const soleService = services.length === 1 ? services[0] : undefined;

  const clientsByService = services.map((service) => service.clients);
  const serviceNames = say.clientList(clientsByService, (_, index) => services[index]?.name ?? [], MAX_NAMED_SERVICES);
  const growth = say.duration(maxOf(findings, ({ peak }) => peak ?? 0));
  return {
    title: titleFor(soleService ? soleService.id : say.pluralize(new Set(clients).size, 'producer')),
    text: [message`the age of the records when they were sent grew by up to ${growth}`, message`this affected ${serviceNames}`],
  };
}

function titleFor(producers: Message): Message {
  return message`${producers} fell behind: records waited longer and longer to be sent`;
}
