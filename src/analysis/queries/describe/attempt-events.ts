import { countWhile, groupByFields, unique } from '../../../base/collections.ts';
import { compareTimes, elapsed, inOrder, isAfter, spanOf } from '../../../request/instants.ts';
import type { Client } from '../../../request/request-info.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import { brokerAt } from '../../entities/brokers.ts';
import { connectionCount, hasDroppedPeers } from '../../entities/connection-counts.ts';
import { brokersOnHost, type Connection, isForKafka, resolved } from '../../entities/connections.ts';
import { attemptsSentence, beginningOf, brokerHostSentence, wasIdle } from '../../findings/wording/attempts.ts';
import { range } from '../../findings/wording/range.ts';
import { failedConnections, isHelloGivenUp } from '../../inference/connections/failed-attempts.ts';
import { lacksOneDirection } from '../../inference/coverage.ts';
import * as say from '../../wording/say.ts';
import { connectionsAbout, lookup, oncePerCapture } from '../shared/lookups.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import { keysOf, type Subjects, soleClient } from '../shared/subjects.ts';
import { hasOtherClients } from './connection-section.ts';
import type { Event } from './events.ts';

/** Connections without a Kafka request have no client id, so only their host relates them to a client. */
const attemptsAbout = lookup(
  (facts) => facts.connections.filter((each) => facts.clientOf(each) === null),
  (each, { model }) => {
    if (failedConnections(model).has(each)) return [each.host, each.broker, ...brokersOnHost(model, each.host)];
    return isForKafka(model, each.server) ? [each.host, each.broker] : [];
  },
);

const silentServers = oncePerCapture(
  ({ connections }) => new Set(connections.flatMap(({ outcome, server }) => (outcome === 'unanswered' ? server : []))),
);

const healthChecksAt = lookup(
  ({ findings }) => findings.filter(({ row, wording }) => row.code === 'health-checks' && wording.routine !== null),
  ({ linked }) => linked.finding.about.servers ?? [],
);

function isHealthCheck(facts: ScopeFacts, { host, server, clientBytes }: Connection): boolean {
  return clientBytes === 0 && healthChecksAt(facts, [server]).some(({ linked }) => linked.finding.about.hosts?.includes(host));
}

export function failedAttempts(facts: ScopeFacts, subjects: Subjects): Event[] {
  const { model } = facts;
  const isFailed = (each: Connection) =>
    each.outcome !== 'open' && (each.serverBytes === 0 || each.outcome === 'closed-by-server' || isHelloGivenUp(each));
  // A single SYN without an answer proves little, unless the same server has also ignored retransmitted ones.
  const silent = silentServers(facts);
  const isIgnored = (each: Connection) =>
    silent.has(each.server) && each.attempts > 0 && each.answer === null && each.clientBytes + each.serverBytes === 0;
  // A client that closes an idle connection has not failed. A broker's page has the health checks among its findings.
  const isRoutine = (each: Connection) =>
    each.outcome === 'closed-by-client' && (wasIdle(each) || (subjects.brokers.length > 0 && isHealthCheck(facts, each)));
  // Only brokers and controllers connect to a controller.
  const isOfOtherProcess = (each: Connection) => subjects.brokers.length === 0 && brokerAt(model, each.server).isController;
  const failed = attemptsAbout(facts, keysOf(subjects))
    .map((each): Connection => (isIgnored(each) ? { ...each, outcome: 'unanswered' } : each))
    .filter((each) => isFailed(each) && !isRoutine(each) && !isOfOtherProcess(each) && !lacksOneDirection(model, each));
  const own = new Set(subjects.clients);
  const isShared = (host: string) => own.size > 0 && hasOtherClients(facts, host, own);
  return groupByFields(failed, (each) => [`${each.server}`, each.outcome, beginningOf(each), subjects.brokers.length > 0 || each.host]).map(
    (alike) => ({
      ...spanOf(alike.map(({ first }) => first)),
      weight: connectionCount(alike) / 2,
      text: () => {
        const hosts = unique(alike, ({ host }) => host);
        return [
          attemptsSentence(model, alike),
          brokerHostSentence(model, alike) || unlistedSentence(facts, alike[0]),
          nextConnectionSentence(facts, soleClient(subjects), alike),
          hosts.some(isShared) && literal('other clients run on that host too, and may have opened these connections'),
        ];
      },
    }),
  );
}

/** How long a client stayed without any connection while its host retransmitted a SYN. */
function nextConnectionSentence(facts: ScopeFacts, client: Client | undefined, failed: readonly Connection[]): Message | false {
  if (failed.some(hasDroppedPeers) || (client && facts.model.network.withDroppedConnections.has(client))) return false;
  const own = inOrder(connectionsAbout(facts, [client]));
  const ends = own.flatMap(({ ended }) => ended ?? []).sort(compareTimes);
  const delays = failed.flatMap(({ first, last, attempts }) => {
    const opened = countWhile(own, (each) => isAfter(first, each.first));
    const next = own[opened];
    const wasDisconnected = opened === countWhile(ends, (end) => isAfter(first, end));
    return attempts > 1 && wasDisconnected && next?.attempts && isAfter(next.first, last) ? elapsed(first, next.first) : [];
  });
  return (
    delays.length > 0 &&
    message`during ${say.number(delays.length)} of these attempts the client had no connection; it reached a broker only ${range(delays, say.duration)} after the attempt began`
  );
}

/** An advertised host name may stand for any address, so this needs brokers that are all advertised by their addresses. */
function unlistedSentence({ brokers }: ScopeFacts, { broker }: Connection): Message | false {
  const listed = brokers.members.filter((each) => brokers.listeners.has(each));
  if (broker.nodeId !== null || listed.length === 0 || listed.some(({ servers }) => servers.length === 0)) return false;
  const addresses = listed.flatMap(({ servers }) => servers.map(say.server));
  return message`that address is not one of the brokers that Metadata listed (${say.list(addresses)}); clients get such an address from bootstrap.servers or from earlier Metadata`;
}

const alertsAbout = lookup(
  ({ model, scope }) =>
    [...model.connections.tls.values()].flatMap(({ facts, connections, last }) => {
      const { alert, first, host, server } = resolved(model, facts);
      return alert && scope.overlaps(first, last) ? { alert, first, last, host, server, connections } : [];
    }),
  ({ host, server }, { model }) => [host, brokerAt(model, server)],
);

export function tlsAlerts(facts: ScopeFacts, subjects: Subjects): Event[] {
  const { model } = facts;
  return alertsAbout(facts, keysOf(subjects)).map(({ alert, first, last, server, connections }) => {
    const where = message`${say.pluralize(connections, 'TLS connection')} to ${say.listener(model, server)}`;
    return { first, last, weight: connections, text: () => [message`on ${where}, the ${alert.from} ${literal(alert.words)}`] };
  });
}
