import { hostOf } from '../../../../printed/address.ts';
import { indexed, sumOf, unique } from '../../../../printed/grouped.ts';
import { type Message, message } from '../../../../printed/message.ts';
import type { Stall } from '../../../entities/connections.ts';
import * as say from '../../../findings/say.ts';
import { elapsed, spanOf } from '../../../instants.ts';
import type { Client } from '../../../model/clients.ts';
import { type Cluster, derived } from '../../../model/cluster.ts';
import { instantAt, secondsOf } from '../../../model/series.ts';
import type { Server } from '../../../model/server.ts';
import type { PathFault } from './path-faults.ts';
import { isServedWithin, type Path, paths } from './paths.ts';

/** `broker 1 (10.0.0.1:9092)`; `server 10.0.0.1:9093` where nothing proves it a broker. */
export function serverName({ brokers, servers }: Cluster, server: Server): Message {
  const nodeId = brokers.nodeAt(server);
  return nodeId !== null
    ? say.brokerNode(nodeId, server)
    : message`${servers.states.has(server) ? 'broker' : 'server'} ${say.server(server)}`;
}

/** `"a" and "b" (10.0.0.9)`, or the hosts alone. */
function clientNames(clients: readonly Client[], hosts: readonly string[]): Message {
  const where = say.listed(hosts.map(say.host));
  // The snapshot length may have cut an id off.
  const ids = clients.flatMap(({ id }) => (id === null ? [] : [say.clientId(id)]));
  return ids.length === 0 ? where : message`${say.listed(ids)} (${where})`;
}

/** The clients of some connections, as far as they can be read. */
export function clientsOn({ network }: Cluster, connections: readonly Pick<Stall, 'stream' | 'client'>[]) {
  const clients = [...new Set(connections.flatMap(({ stream }) => network.byStream.get(stream)?.client ?? []))];
  const hosts = unique(connections, ({ client }) => hostOf(client));
  return { clients, names: clientNames(clients, hosts), count: Math.max(clients.length, hosts.length) };
}

/** A fault in a sentence, and the members of its finding. */
export function describeFault(cluster: Cluster, fault: PathFault) {
  const { stalls, episodes, first, millis, kind } = fault;
  const [{ host, server }] = fault.paths;
  const hosts = unique(fault.paths, (path) => path.host);
  const servers = unique(fault.paths, (path) => path.server);
  const ofPaths = [...new Set(fault.paths.flatMap((path) => path.clients))];
  const clients = stalls.length === 0 || kind === 'cut' ? ofPaths : clientsOn(cluster, stalls).clients;
  const until = instantAt(secondsOf(first) + (millis || 0) / 1000);
  // Forgotten connections may lie far apart, and explain nothing between them.
  const isLasting = kind !== 'idle-drop' || stalls.length === 1;
  return {
    clients: clientNames(clients, hosts),
    servers: say.listed(servers.map((each) => serverName(cluster, each))),
    blocked: { kind: 'blocked', clients: Math.max(clients.length, hosts.length) } as const,
    members: {
      count: stalls.length + sumOf(episodes, ({ events }) => events),
      first,
      // Behind the fault, the last packet of a stall is its first.
      last: stalls.some((stall) => stall.kind === 'unacknowledged' && stall.retransmissions === 0)
        ? until
        : spanOf([...stalls, ...episodes]).last,
      until,
      client: stalls[0]?.client ?? host,
      server: stalls[0]?.server ?? server,
      ...(clients[0] && { clientId: clients[0].id }),
      see: ['summary', '--rows', 'path'],
      subjects: [fault, ...(isLasting ? [...clients, ...fault.paths] : [])],
    },
  };
}

/** `Produce took up to 640 ms`, if that was during the fault and at least `minMillis`. */
export function slowestProduce({ network }: Cluster, fault: PathFault, minMillis: number): Message | null {
  const [slowest] = fault.paths
    .flatMap(({ host, server }) => network.useOf(host, server)?.slowestProduces ?? [])
    .filter(({ origin }) => elapsed(fault.first, origin.last) >= 0 && elapsed(fault.first, origin.first) <= fault.millis)
    .sort((one, other) => other.millis - one.millis);
  return slowest && slowest.millis >= minMillis ? message`Produce took up to ${say.duration(slowest.millis)}` : null;
}

const pathsByServer = derived((cluster) => indexed(paths(cluster).values(), ({ server }) => server));

/** Other paths on which the fault's servers sent data within `millis` of its beginning. */
export function servedMeanwhile(cluster: Cluster, fault: PathFault, millis: number): Path[] {
  const hosts = new Set(fault.paths.map(({ host }) => host));
  return unique(fault.paths, ({ server }) => server)
    .flatMap((server) => pathsByServer(cluster).get(server) ?? [])
    .filter((path) => !hosts.has(path.host) && isServedWithin(path, fault.first, millis));
}

/** `1 other client host` */
export function otherHosts(others: readonly Path[]): Message {
  return say.counted(unique(others, ({ host }) => host).length, 'other client host');
}

/** Backoff makes a stall up to twice as long as its cause, so only the first half counts. */
export function othersServed(cluster: Cluster, fault: PathFault): Message | null {
  const others = servedMeanwhile(cluster, fault, (fault.stalls[0]?.millis ?? 0) / 2);
  return others.length === 0 ? null : message`${otherHosts(others)} got responses meanwhile`;
}

/** The shortest idle time before some stalls. One that began before the capture was longer than it shows. */
export function shortestIdle({ capture }: Cluster, stalls: readonly Stall[]): Message {
  const whole = stalls.filter(({ first, idleMillis }) => elapsed(capture.start, first) - idleMillis > 1);
  const millis = (whole.length > 0 ? whole : stalls).reduce(
    (least, { idleMillis }) => Math.min(least, idleMillis),
    Number.POSITIVE_INFINITY,
  );
  return message`${say.duration(millis)}${whole.length === 1 && stalls.length === 1 ? '' : ' or more'}`;
}
