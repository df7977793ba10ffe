import { countWhile, grouped, type NonEmpty, sumOf, unique } from '../../../base/collections.ts';
import { type Message, message, plain } from '../../../contract/message.ts';
import { compareTimes, elapsed, inOrder, isAfter, spanOf } from '../../../origin/instants.ts';
import type { Client } from '../../../origin/origin.ts';
import { brokerAt, isController } from '../../entities/brokers.ts';
import { type Connection, isForKafka, isProxyHeader, isTls, resolved } from '../../entities/connections.ts';
import * as say from '../../findings/say.ts';
import type { Event } from './events.ts';
import type { PageFacts } from './page-facts.ts';
import { concerning, type Subjects, soleClient } from './subjects.ts';
import { range } from './table.ts';

/** Connections without a Kafka request have no client id, so only their host relates them to a client. */
export function failedAttempts(facts: PageFacts, subjects: Subjects): Event[] {
  const { cluster } = facts;
  const isConcerned = concerning(subjects);
  const isFailed = (each: Connection) => each.outcome !== 'open' && (each.serverBytes === 0 || each.outcome === 'closed-by-server');
  // A single SYN without an answer proves little, unless the same server has also ignored retransmitted ones.
  const silent = new Set(facts.connections.flatMap(({ outcome, server }) => (outcome === 'unanswered' ? server : [])));
  const isIgnored = (each: Connection) =>
    silent.has(each.server) && each.attempts > 0 && each.answer === null && each.clientBytes + each.serverBytes === 0;
  // Only brokers and controllers connect to a controller, and a client that closes an idle connection has not failed.
  const isOfOtherProcess = (each: Connection) =>
    subjects.brokers.length === 0 &&
    (isController(cluster, brokerAt(cluster, each.server)) || (wasIdle(each) && each.outcome === 'closed-by-client'));
  const failed = facts.connections
    .map((each): Connection => (isIgnored(each) ? { ...each, outcome: 'unanswered' } : each))
    .filter(
      (each) =>
        facts.clientOf(each) === null &&
        isFailed(each) &&
        !isOfOtherProcess(each) &&
        isForKafka(cluster, each.server) &&
        isConcerned({ hosts: [each.host], brokers: [brokerAt(cluster, each.server)] }),
    );
  const own = new Set(subjects.clients);
  const isShared = (host: string) =>
    own.size > 0 && [...cluster.profiles.all()].some(({ client }) => client.host === host && !own.has(client));
  return grouped(failed, (each) => [`${each.server}`, each.outcome, beginningOf(each), subjects.brokers.length > 0 || each.host]).map(
    (alike) => ({
      ...spanOf(alike.map(({ first }) => first)),
      weight: alike.length / 2,
      text: () => {
        const hosts = unique(alike, ({ host }) => host);
        const which = message`${say.counted(alike.length, 'connection')} from ${say.listed(hosts.map(say.host))} to ${say.listener(cluster, alike[0].server)}`;
        return [
          message`${which}: ${outcomeText(alike)}`,
          unlistedSentence(facts, alike[0]),
          nextConnectionSentence(facts, soleClient(subjects), alike),
          hosts.some(isShared) && plain('other clients run on that host too, and may have opened these connections'),
        ];
      },
    }),
  );
}

/** How long a client stayed without any connection while its host retransmitted a SYN. */
function nextConnectionSentence(facts: PageFacts, client: Client | undefined, failed: readonly Connection[]): Message | false {
  const own = inOrder(facts.connections.filter((each) => facts.clientOf(each) === client));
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
function unlistedSentence({ brokers }: PageFacts, { broker }: Connection): Message | false {
  const listed = brokers.members.filter((each) => brokers.listeners.has(each));
  if (broker.nodeId !== null || listed.length === 0 || listed.some(({ servers }) => servers.length === 0)) return false;
  const addresses = listed.flatMap(({ servers }) => servers.map(say.server));
  return message`that address is not one of the brokers that Metadata listed (${say.listed(addresses)}); clients get such an address from bootstrap.servers or from earlier Metadata`;
}

const wasIdle = ({ clientBytes, attempts }: Connection) => clientBytes === 0 && attempts === 0;

function beginningOf(connection: Connection): string {
  const { clientBytes, clientFirstBytes: bytes } = connection;
  if (clientBytes === 0) return wasIdle(connection) ? 'after being idle since the start of the capture' : 'before the client sent anything';
  return isProxyHeader(bytes)
    ? 'after a PROXY protocol header'
    : isTls(bytes)
      ? 'after a TLS ClientHello'
      : 'without a readable Kafka request';
}

function outcomeText(alike: NonEmpty<Connection>): Message {
  const [{ outcome }] = alike;
  if (outcome === 'refused') return plain('refused');
  if (outcome === 'unanswered')
    return message`no answer to ${say.counted(
      sumOf(alike, ({ attempts }) => attempts),
      'SYN',
    )}`;
  const [verb, , closer] = outcome.split('-');
  return plain(`${verb} by ${closer === 'network' ? 'a firewall or proxy' : `the ${closer}`} ${beginningOf(alike[0])}`);
}

export function tlsAlerts({ cluster, scope }: PageFacts, subjects: Subjects): Event[] {
  const isConcerned = concerning(subjects);
  return [...cluster.connections.tls.values()].flatMap(({ facts, connections, last }): Event | [] => {
    const { alert, first, host, server } = resolved(cluster, facts);
    if (!alert || !scope.overlaps(first, last) || !isConcerned({ hosts: [host], brokers: [brokerAt(cluster, server)] })) return [];
    const where = message`${say.counted(connections, 'TLS connection')} to ${say.listener(cluster, server)}`;
    return { first, last, weight: connections, text: () => [message`on ${where}, the ${alert.from} ${plain(alert.words)}`] };
  });
}
