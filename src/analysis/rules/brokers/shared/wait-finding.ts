// A "wait" is a client's wait for one slow or missing response. Its `delayMillis` is the whole delay, and its `millis` counts only from the
// time at which the response was due.

import { isNonEmpty, maxOf, type NonEmpty, unique } from '../../../../base/collections.ts';
import { apiKeysOf, FETCH } from '../../../../protocol/schema/api-keys.ts';
import { isAfter, spanOf } from '../../../../request/instants.ts';
import { Server } from '../../../../request/server.ts';
import { RECOVERY_MILLIS, TIMEOUT_MILLIS } from '../../../../request/timings.ts';
import { type Message, message } from '../../../../wording/message.ts';
import { type LinkSubject, senderFields } from '../../../findings/rule.ts';
import { cutOffOnlyOneFetch, outageAt, waitsByCause } from '../../../inference/brokers/outages.ts';
import { hasFollowers } from '../../../inference/brokers/replica-counts.ts';
import { shutdownBehind } from '../../../inference/brokers/slow-episodes.ts';
import { type DelayedResponse, type ResponseWait, waitsByFault } from '../../../inference/brokers/waits.ts';
import { lacksTcpEvidence } from '../../../inference/coverage.ts';
import type { Model } from '../../../model/model.ts';
import { instantAt, secondsOf } from '../../../model/series.ts';
import * as say from '../../../wording/say.ts';

/** Up to this many client ids are named with their hosts. With more, the hosts would make a sentence too long. */
const MAX_CLIENT_IDS_WITH_HOSTS = 2;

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

/**
 * Returns the phrases for a group of waits, and the fields of their finding. `counted` has all responses that the finding counts, which may
 * include those that queued behind the waits.
 */
export function describeWaits(model: Model, waits: NonEmpty<ResponseWait>, counted: readonly DelayedResponse[] = waits) {
  const about = partiesOf(waits);
  const words = wordsFor(model, waits, counted);
  const millis = maxOf(waits, (wait) => wait.millis);

  const fields = {
    count: waits.length,
    ...spanOf(waits.map(({ request }) => request.sentAt)),
    ...senderFields(waits[0].request),
    about,
    evidence: evidenceOf(waits, counted),
    harm: millis >= TIMEOUT_MILLIS ? ({ kind: 'blocked', clients: about.clients.length, millis, effect: words.effect } as const) : null,
  };
  return { words, fields };
}

function partiesOf(waits: readonly ResponseWait[]) {
  return {
    brokers: unique(waits, ({ broker }) => broker),
    servers: unique(waits, ({ request }) => request.server),
    clients: unique(waits, ({ request }) => request.client),
  };
}

function wordsFor(model: Model, waits: NonEmpty<ResponseWait>, counted: readonly DelayedResponse[]) {
  const { brokers, servers, clients } = partiesOf(waits);
  const clientIdCount = unique(clients, ({ id }) => id).length;
  const senders = clientIdCount > MAX_CLIENT_IDS_WITH_HOSTS ? say.clientIds(clients) : say.clients(clients);

  const apiNames = unique(waits, ({ request }) => request.apiKey).map(say.api);
  const apis = say.list(apiNames);
  const isOne = counted.length === 1;
  const longestDelay = say.duration(maxOf(counted, ({ delayMillis }) => delayMillis));
  const duration = isOne ? longestDelay : message`up to ${longestDelay}`;

  return {
    /** `3 Produce requests of client "shop"` */
    requests: message`${isOne ? 'one' : say.number(waits.length)} ${apis} ${say.plural(waits.length, 'request')} of ${senders}`,
    /** `Produce requests of client "shop" waited up to 10 s` */
    effect: message`${isOne ? 'one ' : ''}${apis} ${say.plural(counted.length, 'request')} of ${senders} waited ${duration}`,
    apis: say.list(apiNames, /* maxListed: the default */ undefined, 'other APIs'),
    clients: senders,
    /** The brokers with their addresses. */
    listeners: say.list(servers.map((server) => say.listener(model, server))),
    /** `10 s`; `up to 10 s` for several waits. */
    duration,
    titleBrokers: brokers.length > 1 ? say.pluralize(brokers.length, 'broker') : say.brokers(brokers),
    titleClients: say.clientOrCount(clients),
  };
}

function evidenceOf(waits: NonEmpty<ResponseWait>, counted: readonly DelayedResponse[]) {
  const [{ outcome }] = waits;
  const { servers, clients } = partiesOf(waits);
  const server = servers.length === 1 ? servers[0] : undefined;
  const evidence = { view: 'lines', server, outcome, counted: counted.map(({ request }) => request) } as const;
  if (outcome !== 'given-up') return evidence;

  // For requests that a client gave up, the suggested command filters by the status `unanswered`. Every Produce with acks=0 has that status
  // too, so the command must also filter by API and client.
  return { ...evidence, apis: unique(waits, ({ request }) => request.apiKey), clients };
}

/** Where to look if no outage or network fault explains the waits: at whatever all their requests depend on. */
export function waitAdvice(model: Model, waits: NonEmpty<ResponseWait>): Message {
  const brokers = say.brokers(waits.map(({ broker }) => broker));

  const allNeedController = waits.every(({ request, broker }) => controllerApis.has(request.apiKey) && !broker.isController);
  if (allNeedController)
    return message`check that the controller is running and that ${brokers} can reach it, since such a request waits for the controller`;

  // `hasFollowers` is null if the capture doesn't show whether there are any.
  const allMayNeedFollowers = waits.every(({ needsIsr, request }) => needsIsr && hasFollowers(model, request) !== false);
  if (allMayNeedFollowers) return message`check the disks and CPU of ${brokers}, and whether a follower is slow or down`;

  const mayBeNetwork = lacksTcpEvidence(model, waits[0].request.server);
  return message`check the disks, CPU and request queue of ${brokers}${mayBeNetwork ? ', and the network to it' : ''}`;
}

/** Describes the waits that got no response within TIMEOUT_MILLIS, grouped by cause: an outage, a network fault, or else their server. */
export function* unansweredWaits(model: Model, outcome: 'overdue' | 'given-up') {
  for (const [cause, waitsOfCause] of [...waitsByCause(model), ...waitsByFault(model)]) {
    const waits = waitsOfCause.filter((wait) => wait.millis >= TIMEOUT_MILLIS && wait.outcome === outcome);
    if (!isNonEmpty(waits)) continue;
    // A Fetch that is still pending at the end proves nothing by itself: the capture of its server may simply have ended.
    if (outcome === 'overdue' && waits.every(({ request }) => request.apiKey === FETCH)) continue;

    const { words, fields } = describeWaits(model, waits);
    const isOutage = 'stops' in cause;
    const harm = isOutage && cutOffOnlyOneFetch(model, cause) ? null : fields.harm;
    const links = cause instanceof Server ? linksAtServer(model, waits, waitsOfCause) : { explainedBy: [cause] };
    yield { cause, server: waits[0].request.server, words, fields: { ...fields, ...links, harm, action: waitAdvice(model, waits) } };
  }
}

/**
 * The fields through which a cause is found for waits that no outage or network fault explains directly. If the shutdown of another broker
 * explains the waits, that shutdown is the cause. Otherwise the cause may be a finding about the same server or broker (`subjects`) that
 * began before the last wait ended (`beganBy`).
 */
function linksAtServer(model: Model, waits: NonEmpty<ResponseWait>, allWaitsAtServer: readonly ResponseWait[]) {
  const shutdown = shutdownBehind(model, waits, allWaitsAtServer);
  if (shutdown !== null) return { explainedBy: [shutdown] };

  const endOfWaits = instantAt(maxOf(waits, ({ request, millis }) => secondsOf(request.sentAt) + millis / 1000));
  return { subjects: subjectsOf(model, waits[0]), beganBy: endOfWaits };
}

/**
 * Usually the server and its broker. The finding about an outage also has the server as a subject, and so becomes the cause of the wait.
 * The server is left out if the request was sent after the outage had ended, since the outage can't have delayed that request.
 */
function subjectsOf(model: Model, { request: { server, sentAt }, broker }: ResponseWait): LinkSubject[] {
  const recentOutage = outageAt(model, server, sentAt, ({ servers }) => servers.includes(server), RECOVERY_MILLIS);
  const recoveredAt = recentOutage?.back;
  return recoveredAt && isAfter(sentAt, recoveredAt) ? [broker] : [server, broker];
}
