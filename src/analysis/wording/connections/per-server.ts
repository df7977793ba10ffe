import { groupBy, maxOf, type NonEmpty, sumOf, unique } from '../../../base/collections.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { elapsed, isAfter, spanOf } from '../../../request/instants.ts';
import type { Client } from '../../../request/request-info.ts';
import { type Message, message } from '../../../wording/message.ts';
import { connectionCount } from '../../entities/connections/connection-counts.ts';
import type { CapturedConnection } from '../../entities/connections/connections.ts';
import { type Course, type FaultPart, interrupted, type RepeatedFailure, UNDECIDED } from '../../findings/course.ts';
import { aboutServers, type Finding, type PartialFinding } from '../../findings/rule.ts';
import { clientsOf } from '../../inference/network/paths.ts';
import { hostAndServer, workingConnections } from '../../inference/requests/successes.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../names/say.ts';

/** The phrases for some connections to one server. */
export interface ConnectionWords {
  /** `broker 1 (10.0.0.1:9092)`, `server 10.0.0.1:9093` */
  readonly server: Message;
  /** For titles: `broker 1`, `server 10.0.0.1:9093` */
  readonly briefServer: Message;
  /** `client "a" on 10.0.0.9`; `host 10.0.0.9` where no request could be read. */
  readonly clients: Message;
  /** For titles: `host 10.0.0.9`, `3 hosts` */
  readonly briefHosts: Message;
  /** `3 connections` */
  readonly connections: Message;
}

/**
 * Groups connections by server, and returns one finding for each. Unless `findingOf` overrides them, the harm is that the clients were
 * blocked, and the evidence is their trace.
 */
export function perServer(
  model: Model,
  connections: readonly CapturedConnection[],
  findingOf: (words: ConnectionWords, group: NonEmpty<CapturedConnection>) => PartialFinding,
): Finding[] {
  return [...groupBy(connections, ({ server }) => server)].map(([server, group]) => {
    const [{ client, host }] = group;
    const hosts = unique(group, (each) => each.host);
    const clients = clientsOf(model, group);
    const span = spanOf(group.map(({ first }) => first));

    const words = {
      server: say.listener(model, server),
      briefServer: say.listener(model, server, 'short'),
      clients: clientsAndHosts(clients, hosts),
      briefHosts: say.hostsInBrief(hosts),
      connections: say.connections(group),
    };

    return {
      count: connectionCount(group),
      ...span,
      course: failedConnections(model, group),
      client,
      server,
      about: { ...aboutServers(model, [server]), clients, hosts },
      evidence: { view: 'trace', server, host },
      harm: { kind: 'blocked', clients: hosts.length, millis: elapsed(span.first, span.last) },
      ...findingOf(words, group),
    };
  });
}

/** `clients "a" and "b" on 10.0.0.9`; only the hosts if some of them have no known client. */
export function clientsAndHosts(clients: readonly Client[], hosts: readonly string[]): Message {
  // The snapshot length may have truncated a client id, which is then null.
  const namedClients = clients.filter(({ id }) => id !== null);
  if (unique(namedClients, ({ host }) => host).length < hosts.length) return say.hosts(hosts);
  return message`${say.clientIds(namedClients)} on ${say.list(hosts.map(say.host))}`;
}

/** `client "a"`, `3 clients` */
export function clientIdOrCount(clients: readonly Client[]): Message {
  const [client, ...others] = new Set(clients);
  if (client === undefined || others.length > 0) return say.pluralize(others.length + 1, 'client');
  return client.id ? message`client ${say.clientId(client.id)}` : say.hosts([client.host]);
}

/** The course of the failed connections of each host to each server. */
export function failedConnections(model: Model, connections: readonly CapturedConnection[]): Course {
  return Array.from(groupBy(connections, hostAndServer).values(), (attempts) => {
    const starts = attempts.map(({ first }) => first);
    const responses = maxOf(attempts, (each) => each.responses);
    // An attempt that gets no reply is repeated on the same connection.
    const count = Math.max(
      connectionCount(attempts),
      sumOf(attempts, ({ synCount }) => synCount),
    );

    const { first, last } = spanOf(attempts);
    const working = workingConnections(model, attempts[0], responses);
    return withLaterConnections({ first, last, count, mayBackOff: true }, spanOf(starts).last, working);
  });
}

/**
 * The host may run another process, which never had the fault. So later connections that work count as successes only if none worked
 * before, and only once the next failure is overdue.
 */
export function withLaterConnections(
  failures: Omit<RepeatedFailure, 'successes'>,
  lastAttemptAt: PacketPosition,
  working: readonly CapturedConnection[],
): FaultPart {
  const later = working.filter(({ first }) => isAfter(first, lastAttemptAt));
  if (later.length === 0) return { ...failures, successes: null };
  return later.length < working.length ? UNDECIDED : interrupted(failures, { ...spanOf(later), timeToFailMillis: 0 });
}
