import { indexed, lastWhere } from '../../../../base/collections.ts';
import type { Instant } from '../../../../contract/time.ts';
import type { PacketPosition } from '../../../../pipeline/capture/packet.ts';
import { type Broker, brokerAt, brokerWithId, mayBeOneCluster } from '../../../entities/brokers.ts';
import { connectionOf } from '../../../entities/connections.ts';
import { topicAt } from '../../../entities/topics.ts';
import { lacksPackets, wouldShow, wouldShowResponse } from '../../../findings/coverage.ts';
import { Intervals, interval } from '../../../findings/intervals.ts';
import { compareTimes, elapsed, inOrder, isAfter, spanOf } from '../../../instants.ts';
import { type Cluster, derived } from '../../../model/cluster.ts';
import { instantAt, secondsOf } from '../../../model/series.ts';
import type { Server } from '../../../model/server.ts';
import { SILENCE_MILLIS } from '../../../model/servers.ts';
import type { PartitionState } from '../../../model/topics.ts';
import { EARLY_MILLIS, PROPAGATION_MILLIS } from '../../../timings.ts';
import { stalls } from '../../network/shared/paths.ts';
import { coveredWaits, freezes } from './freezes.ts';
import { outOfSyncPeriodsWithin } from './isr.ts';
import { isNotAccepted, SHUTDOWN_MILLIS, type Stop, stops } from './stops.ts';
import { type Wait, waits } from './waits.ts';

// When a broker was down. Each row has a test in test/analysis/findings/outages.test.ts.
//
// | sign                                                                      | verdict              | where            |
// | ------------------------------------------------------------------------- | -------------------- | ---------------- |
// | A listener closes all its connections, and                                |                      | stops.ts         |
// |   - new ones are refused or get no reply                                  | stopped              |                  |
// |   - a proxy closes new ones for its TLS server name without a reply       | stopped              |                  |
// |   - this cuts off Produce or Fetch, and it is not back within 3 s         | stopped              |                  |
// |   - it has just sent its clients to other leaders                         | shutdown             |                  |
// |   - none of these: the connections may have been idle                     | unproven             |                  |
// | A listener sends no response for 4 s, while                               |                      | freezes.ts       |
// |   - several connections wait, one for something that needs no follower    | unresponsive         |                  |
// |   - only one connection waits, or only requests that need the whole ISR   | unproven             |                  |
// |   - its Kafka can't be read (silent-servers.ts judges those by TCP alone) | unproven             | signs            |
// | A broker asks the controller for a controlled shutdown                    | shutdown             | addShutdowns     |
// | A follower stops fetching, its leader holds back acks=all for 4 s, and    |                      | silentFollowers  |
// |   - the follower closed its connection                                    | stopped              |                  |
// |   - the connection stays open                                             | unresponsive         |                  |
// |   - the follower is itself waiting for the leader                         | none                 |                  |
//
// Signs of one broker that coincide are one outage. An unproven sign is no outage by itself, but can join that of another listener.

/** A follower that stops fetching is out of the ISR within one and a half `replica.lag.time.max.ms`. */
export const ISR_MILLIS = 45_000;
/** Signs of one outage, on several listeners and connections, lie so close together. */
const SAME_MILLIS = 10_000;

/** A time in which a broker did not work, whatever its listeners. */
export interface Outage {
  /** `shutdown`: a controlled one. `stopped`: any other end of the process, or one of unknown kind. */
  kind: 'shutdown' | 'stopped' | 'unresponsive';
  nodeId: number | null;
  /** Empty if the broker is seen only as the client of others. */
  readonly servers: Server[];
  /** A server of its cluster. */
  readonly seenAt: Server;
  first: PacketPosition;
  back: PacketPosition | null;
  readonly stops: Stop[];
  /** The controller responded that its partitions had moved. */
  hasHandedOver?: boolean;
}

/** The outage of one listener. */
interface Sign extends Outage {
  readonly isProven: boolean;
  readonly lastResponse: PacketPosition | null;
}

/** In order of time. */
export const outages = derived((cluster): Outage[] => {
  const all = merged(cluster, signs(cluster));
  const ofListeners = byTime(all);
  for (const outage of all) outage.nodeId ??= missingNode(cluster, outage, ofListeners);
  addShutdowns(all, cluster);
  // A broker that starts follows others long before it leads anything, and clients connect to it.
  for (const outage of all.filter(({ stops }) => stops.length > 0))
    outage.back ??= silencesWith(cluster, outage).findLast(({ nodeId }) => nodeId === outage.nodeId)?.to ?? null;
  return inOrder([...all, ...silentFollowers(cluster, byTime(all))]);
});

const outagesByTime = derived((cluster) => byTime(outages(cluster)));

function byTime(all: readonly Outage[]): Intervals<Outage> {
  return new Intervals(all, ({ first, back }) => interval(first, back, EARLY_MILLIS));
}

function signs(cluster: Cluster): Sign[] {
  const at = (server: Server) => ({ nodeId: brokerAt(cluster, server).nodeId, servers: [server], seenAt: server });
  const stopped = stops(cluster).map((stop): Sign => {
    const { server, handover, back, isProven } = stop;
    const kind = handover ? 'shutdown' : 'stopped';
    return { ...at(server), kind, first: handover ?? stop.at, back, stops: [stop], isProven, lastResponse: null };
  });
  const frozen = Array.from(freezes(cluster), ({ server, first, from, to, isProven }): Sign => {
    return { ...at(server), kind: 'unresponsive', first, back: to, stops: [], isProven, lastResponse: from };
  });
  // A listener under TLS can only join the freeze of another.
  const unread = stalls(cluster)
    .filter(({ kind, server, millis }) => kind === 'unanswered' && millis >= SILENCE_MILLIS && cluster.servers.of(server).apis.size === 0)
    .map(({ server, first, last }): Sign => {
      return { ...at(server), kind: 'unresponsive', first, back: last, stops: [], isProven: false, lastResponse: null };
    });
  return [...stopped, ...frozen, ...unread];
}

/** Joins the listeners of one broker that failed together. */
function merged(cluster: Cluster, all: readonly Sign[]): Outage[] {
  const startOf = ({ stops, first }: Outage) => stops[0]?.at ?? first;
  // The best identified listener comes first, and names the outage.
  const vagueness = ({ nodeId, seenAt }: Sign) => Number(nodeId === null) + Number(seenAt.isShared && seenAt.name === null);
  const proven = all.filter(({ isProven }) => isProven).sort((one, other) => vagueness(one) - vagueness(other));
  const index = new Intervals(proven, (sign) => interval(startOf(sign), sign.kind === 'unresponsive' ? sign.back : startOf(sign)));
  const kept = new Set<Outage>();
  for (const sign of [...proven, ...all.filter(({ isProven }) => !isProven)]) {
    const { seenAt, kind, isProven } = sign;
    const isSame = (other: Outage) => {
      if (!kept.has(other) || !isOneBroker(sign, other) || !mayBeOneCluster(cluster, other.seenAt, seenAt)) return false;
      // A connection whose FIN the capture lacks seems to wait for the stopped broker.
      if (kind === 'unresponsive' && other.kind !== kind) return elapsed(sign.first, startOf(other)) < SILENCE_MILLIS;
      return (kind === 'unresponsive') === (other.kind === 'unresponsive') && !other.servers.includes(seenAt);
    };
    const margin = isProven ? SAME_MILLIS : EARLY_MILLIS;
    const same = index.findLast(interval(startOf(sign), startOf(sign), margin, margin), isSame);
    if (same !== undefined) join(same, sign);
    else if (isProven) kept.add(sign);
  }
  return [...kept];
}

/** Without a node id, the listeners of one host are taken for one broker, unless the host routes to brokers by their TLS server names. */
function isOneBroker({ nodeId, seenAt, stops }: Sign, outage: Outage): boolean {
  if (nodeId !== null) return nodeId === outage.nodeId;
  if (seenAt.host !== outage.seenAt.host) return false;
  const isOtherName = seenAt.isShared && seenAt.name !== null && seenAt.name !== outage.seenAt.name;
  // Where brokers are identified by their names, any other name is for bootstrapping. If nothing accepts connections, one process ended.
  return !isOtherName || outage.nodeId !== null || stops.some(({ failed }) => failed.some(isNotAccepted));
}

function join(outage: Outage, { kind, seenAt, stops, first, lastResponse }: Sign): void {
  if (!outage.servers.includes(seenAt)) outage.servers.push(seenAt);
  outage.stops.push(...stops);
  if (kind === 'shutdown') [outage.kind, outage.first] = [kind, spanOf([outage.first, first]).first];
  const hasRespondedSince = lastResponse !== null && isAfter(lastResponse, outage.first);
  if (outage.kind === 'unresponsive' && hasRespondedSince && elapsed(outage.first, lastResponse) < SILENCE_MILLIS)
    outage.first = lastResponse;
}

const followerSilences = derived(
  ({ servers }) => new Intervals(servers.followerSilences(), ({ lastFetch: { last } }) => interval(last, last)),
);

/** The followers that stopped fetching as an outage began. */
function silencesWith(cluster: Cluster, { first, stops, seenAt }: Outage) {
  return followerSilences(cluster)
    .overlapping(interval(first, stops[0]?.at ?? first, EARLY_MILLIS, EARLY_MILLIS))
    .filter(({ lastFetch }) => mayBeOneCluster(cluster, seenAt, lastFetch.server));
}

/**
 * Where brokers are advertised by host name: the only node that working brokers lost as a follower, or else from their ISRs, at that time.
 */
function missingNode(cluster: Cluster, outage: Outage, all: Intervals<Outage>): number | null {
  const { servers } = cluster;
  const { first, back, seenAt } = outage;
  const works = (server: Server) =>
    elapsed(first, servers.of(server).lastResponse) > SILENCE_MILLIS &&
    all.findLast(interval(first, first), (each) => each.servers.includes(server)) === undefined;
  const silent = silencesWith(cluster, outage).filter(({ lastFetch }) => works(lastFetch.server));
  const suspects = silent.length > 0 ? silent : outOfSyncPeriodsWithin(cluster, seenAt, interval(first, back, EARLY_MILLIS));
  const [nodeId, ...others] = new Set(suspects.map((each) => each.nodeId));
  if (nodeId === undefined || others.length > 0) return null;
  return (brokerWithId(cluster, nodeId, seenAt).servers[0] ?? seenAt).host === seenAt.host ? nodeId : null;
}

/** A broker repeats its request to shut down until the controller has moved its leaderships (KIP-631). */
function addShutdowns(all: Outage[], cluster: Cluster): void {
  const closings = all.flatMap((outage) => outage.stops.map(({ at }) => ({ outage, at })));
  const byClosing = new Intervals(closings, ({ at }) => interval(at, at, SHUTDOWN_MILLIS, EARLY_MILLIS));
  const open = new Map<number, Outage>();
  // A request without a response is reported late.
  const announcements = cluster.servers.announcements.all().sort((one, other) => compareTimes(one.at, other.at));
  for (const { kind, nodeId, server, at } of announcements) {
    const isOwn = (outage: Outage) => (outage.nodeId ?? nodeId) === nodeId && mayBeOneCluster(cluster, outage.seenAt, server);
    let going = [open.get(nodeId)].find((outage) => outage && isOwn(outage));
    if (kind === 'start') {
      if (going?.servers.length === 0) going.back = at;
      if (going !== undefined) open.delete(nodeId);
      continue;
    }
    if (going === undefined || elapsed(going.back, at) > 0) {
      const stopped = byClosing.overlapping(interval(at, at)).find(({ outage }) => isOwn(outage))?.outage;
      going = Object.assign(stopped ?? { servers: [], seenAt: server, back: null, stops: [] }, {
        kind: 'shutdown' as const,
        nodeId,
        first: at,
      });
      if (stopped === undefined) all.push(going);
      open.set(nodeId, going);
    }
    going.hasHandedOver ||= kind === 'handed-over';
  }
}

/** Followers that stopped fetching just before their leaders began to hold back what needs the whole ISR. */
function* silentFollowers(cluster: Cluster, known: Intervals<Outage>): Generator<Outage> {
  const held = coveredWaits(cluster).filter(
    (wait) => wait.needsIsr && wait.millis >= SILENCE_MILLIS && isCertain(cluster, wait) && !delaying(cluster, known, wait),
  );
  const byEndpoint = indexed(waits(cluster), ({ origin }) => origin.endpoint);
  for (const { nodeId, lastFetch, to } of cluster.servers.followerSilences()) {
    const isOwn = (each: Outage) => each.nodeId === nodeId && mayBeOneCluster(cluster, each.seenAt, lastFetch.server);
    if (known.findLast(interval(lastFetch.last, lastFetch.last), isOwn)) continue;
    if (!wouldShow(cluster, { server: lastFetch.server }, lastFetch.last, to)) continue;
    const connection = connectionOf(cluster, lastFetch);
    const hasClosed = connection?.endedBy === 'client' && elapsed(lastFetch.last, connection.ended) < EARLY_MILLIS;
    const outage: Outage = {
      kind: hasClosed ? 'stopped' : 'unresponsive',
      nodeId,
      servers: [],
      seenAt: lastFetch.server,
      first: lastFetch.last,
      back: to,
      stops: [],
    };
    // A follower that waits for its leader is not the one that is silent.
    const isWaiting = byEndpoint
      .get(lastFetch.endpoint)
      ?.some(({ origin, millis }) => origin.first.number === lastFetch.first.number && millis >= SILENCE_MILLIS);
    const millis = elapsed(outage.first, to ?? cluster.capture.end);
    const wait = lastWhere(held, ({ origin }) => elapsed(outage.first, origin.first) < Math.min(millis, ISR_MILLIS));
    if (millis >= SILENCE_MILLIS && !isWaiting && wait !== undefined && delays(cluster, outage, wait)) yield outage;
  }
}

export function brokerOf(cluster: Cluster, { nodeId, seenAt }: Outage): Broker {
  return nodeId === null ? brokerAt(cluster, seenAt) : brokerWithId(cluster, nodeId, seenAt);
}

/** Whether something at a server of the same cluster happened during an outage, or so soon after it. */
export function isDuring(cluster: Cluster, outage: Outage, server: Server, at: Instant, graceMillis = 0): boolean {
  return (
    elapsed(outage.first, at) > -EARLY_MILLIS &&
    !(elapsed(outage.back, at) > graceMillis) &&
    mayBeOneCluster(cluster, outage.seenAt, server)
  );
}

/** The latest outage that passes a test, during which something happened at a server of its cluster. */
export function outageAt(
  cluster: Cluster,
  server: Server,
  at: Instant,
  test: (outage: Outage) => boolean,
  graceMillis = 0,
): Outage | undefined {
  const fits = (outage: Outage) => isDuring(cluster, outage, server, at, graceMillis) && test(outage);
  return outagesByTime(cluster).findLast(interval(at, at, graceMillis), fits);
}

/** The server's own outage comes before that of a follower. */
function delaying(cluster: Cluster, all: Intervals<Outage>, wait: Wait): Outage | undefined {
  const span = interval(wait.origin.first, wait.until);
  const fits = (outage: Outage) => delays(cluster, outage, wait);
  return all.findLast(span, (outage) => outage.servers.includes(wait.origin.server) && fits(outage)) ?? all.findLast(span, fits);
}

/**
 * Other waits need an outage to confirm them: the request may have queued behind a missed long poll, and a response that is missing
 * at either end of a stream leaves no hole.
 */
function isCertain(cluster: Cluster, { outcome, origin, until }: Wait): boolean {
  const connection = connectionOf(cluster, origin);
  const isAtEdge = outcome === 'overdue' || (connection?.attempts === 0 && connection.serverBytes === 0);
  return isAtEdge ? !lacksPackets(cluster) : wouldShowResponse(cluster, origin, until);
}

function delays(cluster: Cluster, outage: Outage, { origin: { server, first }, needsIsr, until, millis }: Wait): boolean {
  // A request that was sent earlier may have been queued behind others on its connection.
  const turn = until === null ? first : instantAt(secondsOf(until) - millis / 1000);
  if (![first, turn].some((at) => isDuring(cluster, outage, server, at))) return false;
  // A controlled shutdown takes the broker out of every ISR first.
  return outage.servers.includes(server) || (needsIsr && outage.kind !== 'shutdown' && elapsed(outage.first, first) < ISR_MILLIS);
}

/** False only if the broker is known to hold no replica of the topic. */
export function mayHost(cluster: Cluster, { nodeId, seenAt }: Outage, topic: string): boolean {
  const { replicas } = topicAt(cluster, topic, seenAt);
  return nodeId === null || replicas.length === 0 || replicas.includes(nodeId);
}

/** Waits by the outage that explains them, else by their server. */
export const waitsByCause = derived((cluster) => {
  const outageOf = (wait: Wait) => delaying(cluster, outagesByTime(cluster), wait);
  const isConfirmed = (wait: Wait) => (wait.outcome === 'late' ? outageOf(wait) !== undefined : outageOf(wait)?.kind === 'unresponsive');
  const proven = coveredWaits(cluster).filter((wait) => isCertain(cluster, wait) || isConfirmed(wait));
  return indexed(proven, (wait) => outageOf(wait) ?? wait.origin.server);
});

/** The connections that outages closed or refused. */
export const outageConnections = derived(
  (cluster) =>
    new Set(outages(cluster).flatMap(({ stops }) => stops.flatMap(({ closed, backlog, failed }) => [...closed, ...backlog, ...failed]))),
);

/** The outage of a node during which a partition got a state. */
export function outageBehind(cluster: Cluster, nodeId: number, { server, since }: PartitionState): Outage | undefined {
  return outageAt(cluster, server, since, (outage) => outage.nodeId === nodeId, PROPAGATION_MILLIS);
}
