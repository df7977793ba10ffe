import { isNonEmpty, maxOf, type NonEmpty, unique } from '../../../../base/collections.ts';
import { apiKeysOf, FETCH } from '../../../../protocol/schema/api-keys.ts';
import { isAfter, spanOf } from '../../../../request/instants.ts';
import { Server } from '../../../../request/server.ts';
import { RECOVERY_MILLIS, TIMEOUT_MILLIS } from '../../../../request/timings.ts';
import { type Message, message } from '../../../../wording/message.ts';
import { type Subject, sentBy } from '../../../findings/rule.ts';
import { hasFollowers } from '../../../inference/brokers/isr.ts';
import { cutOffOnlyOneFetch, outageAt, waitsByCause } from '../../../inference/brokers/outages.ts';
import { shutdownBehind } from '../../../inference/brokers/slow-episodes.ts';
import { type Delayed, type Wait, waitsByFault } from '../../../inference/brokers/waits.ts';
import { lacksTcpEvidence } from '../../../inference/coverage.ts';
import type { Model } from '../../../model/model.ts';
import { instantAt, secondsOf } from '../../../model/series.ts';
import * as say from '../../../wording/say.ts';

/** With more client ids, their hosts would make a sentence too long. */
const CLIENTS_WITH_HOSTS = 2;

/** The common requests that only the controller can complete (`forwardable` in `ApiKeys`). */
const controllerApis = apiKeysOf(
  'CreateTopics',
  'DeleteTopics',
  'CreatePartitions',
  'AlterConfigs',
  'IncrementalAlterConfigs',
  'CreateAcls',
  'DeleteAcls',
  'ElectLeaders',
  'AlterPartitionReassignments',
);

/** Returns the phrases for a group of waits, and the fields of their finding. `counted` adds other responses that the finding counts. */
export function describeWaits(model: Model, group: NonEmpty<Wait>, counted: readonly Delayed[] = group) {
  const requests = group.map(({ request }) => request);
  const servers = unique(requests, ({ server }) => server);
  const brokers = unique(group, ({ broker }) => broker);
  const clients = unique(requests, ({ client }) => client);
  const millis = maxOf(group, (wait) => wait.millis);
  const apiNames = unique(requests, ({ apiKey }) => apiKey).map(say.api);
  const apis = say.list(apiNames);
  const isOne = counted.length === 1;
  const ids = unique(clients, ({ id }) => id);
  const senders = ids.length > CLIENTS_WITH_HOSTS ? say.clientIds(clients) : say.clients(clients);
  const words = {
    /** `3 Produce requests of client "shop"` */
    requests: message`${isOne ? 'one' : say.number(group.length)} ${apis} ${say.plural(group.length, 'request')} of ${senders}`,
    apis: say.list(apiNames, undefined, 'other APIs'),
    clients: senders,
    /** The brokers with their addresses. */
    listeners: say.list(servers.map((server) => say.listener(model, server))),
    /** `10 s`; `up to 10 s` for several waits. */
    duration: message`${isOne ? '' : 'up to '}${say.duration(maxOf(counted, ({ delayMillis }) => delayMillis))}`,
    titleBrokers: brokers.length > 1 ? say.pluralize(brokers.length, 'broker') : say.brokers(brokers),
    titleClients: say.clientOrCount(clients),
  };
  const effect = message`${isOne ? 'one ' : ''}${apis} ${say.plural(counted.length, 'request')} of ${words.clients} waited ${words.duration}`;
  const harm = millis >= TIMEOUT_MILLIS ? ({ kind: 'blocked', clients: clients.length, millis, effect } as const) : null;
  const [{ outcome }] = group;
  // The status `unanswered` also selects every Produce with acks=0, so the command needs the APIs and clients.
  const selection = outcome === 'given-up' && { apis: unique(requests, ({ apiKey }) => apiKey), clients };
  const server = servers.length === 1 ? servers[0] : undefined;
  const fields = {
    count: group.length,
    ...spanOf(requests.map(({ sentAt }) => sentAt)),
    ...sentBy(group[0].request),
    about: { brokers, servers, clients },
    evidence: { view: 'lines', server, outcome, counted: counted.map(({ request }) => request), ...selection } as const,
    harm,
  };
  return { words, fields };
}

/** Where to look if no outage or network fault explains the waits: at whatever all their requests depend on. */
export function waitAdvice(model: Model, group: NonEmpty<Wait>): Message {
  const brokers = say.brokers(group.map(({ broker }) => broker));
  if (group.every(({ request, broker }) => controllerApis.has(request.apiKey) && !broker.isController))
    return message`check that the controller is running and that ${brokers} can reach it, since such a request waits for the controller`;
  if (group.every(({ needsIsr, request }) => needsIsr && hasFollowers(model, request) !== false))
    return message`check the disks and CPU of ${brokers}, and whether a follower is slow or down`;
  return message`check the disks, CPU and request queue of ${brokers}${lacksTcpEvidence(model, group[0].request.server) ? ', and the network to it' : ''}`;
}

/** Describes the waits that got no response within TIMEOUT_MILLIS, grouped by outage, network fault or server. */
export function* unansweredWaits(model: Model, outcome: 'overdue' | 'given-up') {
  for (const [cause, all] of [...waitsByCause(model), ...waitsByFault(model)]) {
    const group = all.filter((each) => each.millis >= TIMEOUT_MILLIS && each.outcome === outcome);
    // A Fetch that is still pending at the end proves nothing by itself: the capture of its server may simply have ended.
    if (!isNonEmpty(group) || (outcome === 'overdue' && group.every(({ request }) => request.apiKey === FETCH))) continue;
    const { words, fields } = describeWaits(model, group);
    // A server is not an event, so only a fault that it had during the waits explains them.
    const end = instantAt(maxOf(group, ({ request, millis }) => secondsOf(request.sentAt) + millis / 1000));
    const event = cause instanceof Server ? shutdownBehind(model, group, all) : cause;
    const link = event === null ? { subjects: suspectsOf(model, group[0]), beganBy: end } : { explainedBy: [event] };
    const harm = 'stops' in cause && cutOffOnlyOneFetch(model, cause) ? null : fields.harm;
    yield { cause, server: group[0].request.server, words, fields: { ...fields, ...link, harm, action: waitAdvice(model, group) } };
  }
}

/** Errors may follow an outage for a while, but an outage doesn't hold up a request that was sent after the broker was back. */
function suspectsOf(model: Model, { request: { server, sentAt }, broker }: Wait): Subject[] {
  const back = outageAt(model, server, sentAt, ({ servers }) => servers.includes(server), RECOVERY_MILLIS)?.back;
  return back && isAfter(sentAt, back) ? [broker] : [server, broker];
}
