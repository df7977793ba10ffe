import { isNonEmpty, maxOf, type NonEmpty, unique } from '../../../../base/collections.ts';
import { literal, message } from '../../../../contract/message.ts';
import { spanOf } from '../../../../request/instants.ts';
import { Server } from '../../../../request/server.ts';
import { TIMEOUT_MILLIS } from '../../../../request/timings.ts';
import { sentBy } from '../../../findings/rule.ts';
import * as say from '../../../findings/say.ts';
import { waitsByCause } from '../../../inference/brokers/outages.ts';
import { type Wait, waitsByFault } from '../../../inference/brokers/waits.ts';
import type { Model } from '../../../model/model.ts';
import { instantAt, secondsOf } from '../../../model/series.ts';

/** A title names at most this many brokers. If there are more, it gives their number. */
const TITLE_BROKERS = 2;
/** With more client ids, their hosts would make a sentence too long. */
const CLIENTS_WITH_HOSTS = 2;

/** Returns the phrases for a group of waits, and the fields of their finding. */
export function describeWaits(model: Model, group: NonEmpty<Wait>) {
  const requests = group.map(({ request }) => request);
  const servers = unique(requests, ({ server }) => server);
  const brokers = unique(group, ({ broker }) => broker);
  const clients = unique(requests, ({ client }) => client);
  const millis = maxOf(group, (wait) => wait.millis);
  const apis = say.list(unique(requests, ({ apiKey }) => apiKey).map(say.api));
  const isOne = group.length === 1;
  const ids = unique(clients, ({ id }) => id);
  const senders = ids.length > CLIENTS_WITH_HOSTS ? say.clientIds(clients) : say.clients(clients);
  const words = {
    /** `3 Produce requests of client "shop"` */
    requests: message`${isOne ? 'one' : say.number(group.length)} ${apis} ${say.plural(group.length, 'request')} of ${senders}`,
    /** `3 responses to Produce` */
    responses: message`${say.pluralize(group.length, 'response')} to ${apis}`,
    were: literal(isOne ? 'was' : 'were'),
    clients: senders,
    /** The brokers with their addresses. */
    listeners: say.list(servers.map((server) => say.listener(model, server))),
    /** `10 s`; `up to 10 s` for several waits. */
    duration: message`${isOne ? '' : 'up to '}${say.duration(millis)}`,
    titleBrokers: brokers.length > TITLE_BROKERS ? say.pluralize(brokers.length, 'broker') : say.brokers(brokers),
    titleClients: say.clientOrCount(clients),
  };
  const effect = message`${isOne ? 'one ' : ''}${apis} ${say.plural(group.length, 'request')} of ${words.clients} waited ${words.duration}`;
  const harm = millis >= TIMEOUT_MILLIS ? ({ kind: 'blocked', clients: clients.length, millis, effect } as const) : null;
  // The evidence is restricted to a server only if all waits were there.
  const server = servers.length === 1 ? servers[0] : undefined;
  const selection = group[0].outcome === 'late' ? { slowerThanSeconds: 1 } : { isUnanswered: true };
  const fields = {
    count: group.length,
    ...spanOf(requests.map(({ sentAt }) => sentAt)),
    ...sentBy(group[0].request),
    about: { brokers, servers, clients },
    evidence: { view: 'lines', server, ...selection } as const,
    harm,
  };
  return { words, fields };
}

/** Describes the waits that got no response within TIMEOUT_MILLIS, grouped by outage, network fault or server. */
export function* unansweredWaits(model: Model, test: (wait: Wait) => boolean) {
  for (const [cause, all] of [...waitsByCause(model), ...waitsByFault(model)]) {
    const group = all.filter((each) => each.millis >= TIMEOUT_MILLIS && test(each));
    if (!isNonEmpty(group)) continue;
    const { words, fields } = describeWaits(model, group);
    // A server is not an event, so only a fault that it had during the waits explains them.
    const end = instantAt(maxOf(group, ({ request, millis }) => secondsOf(request.sentAt) + millis / 1000));
    const link = cause instanceof Server ? { subjects: [cause], beganBy: end } : { explainedBy: [cause] };
    yield { cause, server: group[0].request.server, words, fields: { ...fields, ...link } };
  }
}
