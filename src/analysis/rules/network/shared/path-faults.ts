import { grouped, indexed, lastWhere, maxOf, type NonEmpty } from '../../../../base/collections.ts';
import type { FindingCode } from '../../../../contract/findings.ts';
import { type PathFaultKind, unacknowledgedKinds } from '../../../../contract/path-row.ts';
import type { PacketPosition, PacketTime } from '../../../../pipeline/capture/packet.ts';
import { type Episode, type EpisodeEvent, STALL_MILLIS, type StallEvidence } from '../../../../pipeline/tcp/connection-facts.ts';
import { peerHost, type Resolved, resolved, type Stall } from '../../../entities/connections.ts';
import { elapsed, inOrder } from '../../../instants.ts';
import type { Origin } from '../../../model/clients.ts';
import { type Cluster, derived } from '../../../model/cluster.ts';
import { IDLE_MILLIS, MIN_RTO_MILLIS, RECOVERY_MILLIS } from '../../../timings.ts';
import { type Cause, judgeEpisode, judgeStalls, type StallCase, type Verdict, verdictOf } from './causes.ts';
import { hasDataWithin, type Path, pathKey, paths, stalls } from './paths.ts';

/** The findings about faults that can hold a client up, the gravest first. */
export const networkCauses = ['never-acknowledged', 'zero-window', 'window-limited', 'packet-loss'] as const satisfies FindingCode[];

/** What is expected less often than this in an episode has another cause. */
const RARE = 0.01;

/** Each kind, the gravest first, and the pause up to which its occurrences are one fault. */
const PAUSE_MILLIS: Record<PathFaultKind, number> = {
  cut: RECOVERY_MILLIS,
  mtu: IDLE_MILLIS,
  'idle-drop': Number.POSITIVE_INFINITY,
  'accept-queue': IDLE_MILLIS,
  unacknowledged: RECOVERY_MILLIS,
  'idle-reset': Number.POSITIVE_INFINITY,
  reset: Number.POSITIVE_INFINITY,
  'client-window': IDLE_MILLIS,
  'server-window': IDLE_MILLIS,
  loss: IDLE_MILLIS,
  window: IDLE_MILLIS,
  nagle: Number.POSITIVE_INFINITY,
};

export const faultKinds = Object.keys(PAUSE_MILLIS) as PathFaultKind[];

export interface PathEpisode extends Episode {
  readonly examples: readonly Resolved<EpisodeEvent & { readonly server: string }>[];
}

/** Stalls or episodes with one cause, on the paths of one server or of the same client hosts. */
export interface PathFault extends Verdict {
  readonly kind: PathFaultKind;
  readonly paths: NonEmpty<Path>;
  readonly stalls: readonly Stall[];
  readonly episodes: readonly PathEpisode[];
  readonly first: PacketPosition;
  readonly millis: number;
}

type Timed = Pick<PathFault, 'first' | 'millis'>;

/** In order of time. */
export const pathFaults = derived((cluster): PathFault[] => {
  const ofPaths = [...paths(cluster).values()].flatMap((path) => [...faultsOn(cluster, path)]);
  const ofServers = merged(ofPaths, (fault) => fault.paths[0].server);
  return inOrder(merged(ofServers, (fault) => fault.paths.map(({ host }) => host).sort()));
});

export function faultsOf(cluster: Cluster, ...kinds: PathFault['kind'][]): PathFault[] {
  return pathFaults(cluster).filter(({ kind }) => kinds.includes(kind));
}

function* faultsOn(cluster: Cluster, path: Path): Generator<PathFault> {
  const episodes = path.episodes
    .map((episode) => ({ ...episode, verdict: judgeEpisode(episode, path) }))
    .filter(({ verdict }) => verdict.causes.length > 0);
  for (const run of simultaneous(path.stalls.filter(({ kind }) => kind === 'unacknowledged'))) {
    const loss = episodes.find((episode) => run.every((stall) => isExplainedByLoss(stall, episode)));
    const verdict = judgeStalls(caseOf(cluster, run, path, loss !== undefined));
    if (loss !== undefined && verdict.causes.includes('loss')) loss.longestMillis = Math.max(loss.longestMillis, longestOf(run).millis);
    else if (verdict.causes.includes('mtu') || !run.every(isUnconfirmed)) yield faultOf(kindOf(verdict.causes), path, run, verdict);
  }
  for (const stall of path.stalls) {
    if (stall.kind === 'foreign-reset') yield faultOf(stall.idleMillis >= STALL_MILLIS ? 'idle-reset' : 'reset', path, [stall]);
    if (stall.kind === 'zero-window') yield faultOf(stall.sender === 'server' ? 'client-window' : 'server-window', path, [stall]);
  }
  for (const episode of episodes) {
    const { kind, first, last, verdict } = episode;
    const examples = episode.examples.map((example) => resolved(cluster, { ...example, server: path.server.address }));
    yield { kind, ...verdict, paths: [path], stalls: [], episodes: [{ ...episode, examples }], first, millis: elapsed(first, last) };
  }
}

function faultOf(kind: PathFaultKind, path: Path, stalls: NonEmpty<Stall>, verdict = verdictOf([])): PathFault {
  return { kind, ...verdict, paths: [path], stalls, episodes: [], ...extent(stalls) };
}

/** The kinds for which only one cause remains. A host that is down looks like a cut, and counts as one. */
const KINDS: Partial<Record<Cause, PathFaultKind>> = {
  cut: 'cut',
  mtu: 'mtu',
  'idle-timeout': 'idle-drop',
  'accept-queue': 'accept-queue',
};

function kindOf(causes: readonly Cause[]): PathFaultKind {
  const [cause, other] = causes.filter((each) => each !== 'host-down');
  return (cause !== undefined && other === undefined && KINDS[cause]) || 'unacknowledged';
}

/** A receiver reported a hole, and then the capture has nothing more of the connection. It may only have left the capture. */
export function isUnconfirmed({ kind, retransmissions, millis }: Stall): boolean {
  return kind === 'unacknowledged' && retransmissions === 0 && millis < STALL_MILLIS;
}

export function longestOf(stalls: readonly Stall[]): Stall {
  return stalls.reduce((longest, stall) => (stall.millis > longest.millis ? stall : longest));
}

function presumed({ first, presumedMillis }: Stall): Timed {
  return { first, millis: presumedMillis };
}

/** Groups stalls that are in order of time, and may have overlapped. */
function simultaneous(stalls: readonly Stall[]): NonEmpty<Stall>[] {
  const spans = stalls.map((stall) => ({ ...presumed(stall), stall }));
  return runsOf(spans, STALL_MILLIS).map((run) => run.map(({ stall }) => stall) as NonEmpty<Stall>);
}

function caseOf(cluster: Cluster, run: NonEmpty<Stall>, path: Path, isLikelyByLoss: boolean): StallCase {
  const span = extent(run.map(presumed) as NonEmpty<Timed>);
  const { evidence, sender } = longestOf(run);
  const overlaps = (others: readonly Timed[] = []) => {
    const other = lastWhere(others, ({ first }) => elapsed(span.first, first) <= span.millis);
    return other !== undefined && elapsed(other.first, span.first) <= other.millis;
  };
  return {
    ...(evidence as StallEvidence),
    isIpv6: path.server.isIpv6,
    isLikelyByLoss,
    wereIdle: run.every(({ idleMillis, outcome }) => idleMillis >= STALL_MILLIS && outcome !== 'recovered'),
    wasIdleLong: run[0].idleMillis >= IDLE_MILLIS,
    isPathWorking: hasDataWithin(sender === 'client' ? path.toClient : path.toServer, span.first, span.millis + RECOVERY_MILLIS),
    didActiveFail:
      overlaps(activeFailures(cluster).byHost.get(path.host)) || overlaps(activeFailures(cluster).byServer.get(path.server.address)),
  };
}

/** When connections that had not been idle stalled on a path that delivered nothing, in order of time. */
const activeFailures = derived((cluster) => {
  const active = stalls(cluster).filter(({ evidence, idleMillis }) => evidence?.delivered === 'nothing' && idleMillis < STALL_MILLIS);
  const spansBy = (keyOf: (stall: Stall) => string) =>
    new Map([...indexed(active, keyOf)].map(([key, own]) => [key, runsOf(own.map(presumed), 0).map(extent)]));
  return { byHost: spansBy(peerHost), byServer: spansBy(({ server }) => server.address) };
});

/** Whether random loss explains a stall: each timeout doubles the wait, and follows the loss of the segment or its ACK. */
function isExplainedByLoss({ first, presumedMillis: millis }: Stall, loss: Episode): boolean {
  const isWithin = elapsed(loss.first, first) > -STALL_MILLIS && elapsed(loss.last, first) < STALL_MILLIS;
  const timeouts = Math.log2(millis / MIN_RTO_MILLIS);
  const expected = loss.chances * ((2 * loss.amount) / loss.chances) ** timeouts;
  return loss.kind === 'loss' && isWithin && expected >= RARE;
}

/** Joins the faults that have the same causes. One cut may leave a host silent on one path, and not on another. */
function merged(faults: readonly PathFault[], shared: (fault: PathFault) => unknown): PathFault[] {
  return grouped(faults, (fault) => [fault.kind, fault.kind === 'cut' || fault.causes, fault.episodes[0]?.sender, shared(fault)])
    .flatMap((alike) => runsOf(inOrder(alike), PAUSE_MILLIS[alike[0].kind]))
    .map((run) => ({
      kind: run[0].kind,
      signs: [...new Set(run.flatMap(({ signs }) => signs))],
      causes: run[0].causes.filter((cause) => run.every(({ causes }) => causes.includes(cause))),
      paths: [...new Set(run.flatMap((fault) => fault.paths))] as NonEmpty<Path>,
      stalls: inOrder(run.flatMap(({ stalls }) => stalls)),
      episodes: run.flatMap(({ episodes }) => episodes),
      ...extent(run),
    }));
}

/** Splits what is in order of time at longer pauses. */
export function runsOf<Item extends Timed>(items: readonly Item[], pauseMillis: number): NonEmpty<Item>[] {
  const runs: NonEmpty<Item>[] = [];
  let end = Number.NEGATIVE_INFINITY;
  for (const item of items) {
    const start = elapsed((items[0] as Item).first, item.first);
    if (runs.length === 0 || start - end > pauseMillis) runs.push([item]);
    else runs.at(-1)?.push(item);
    end = Math.max(end, start + item.millis);
  }
  return runs;
}

function extent(run: NonEmpty<Timed>): Timed {
  const [{ first }] = run;
  return { first, millis: maxOf(run, (item) => elapsed(first, item.first) + item.millis) };
}

/** What holds responses up, by path and kind in order of time. A server's closed window is the server's turn. */
const holdUps = derived((cluster) => {
  const all = faultsOf(cluster, ...unacknowledgedKinds, 'client-window').flatMap((fault) =>
    fault.stalls.map((stall) => ({ ...stall, millis: stall.presumedMillis, fault })),
  );
  const losses = faultsOf(cluster, 'loss').flatMap((fault) => {
    const longest = maxOf(fault.episodes, ({ longestMillis }) => longestMillis);
    return fault.paths.map(({ host, server }) => ({ client: host, server, longest, fault }));
  });
  const cuts = inOrder(all).filter(({ fault }) => fault.causes.includes('mtu') || fault.causes.includes('cut'));
  const spans = [...indexed(cuts, pathKey)].map(
    ([key, own]) => [key, runsOf(own, 0).map((run) => ({ ...run[0], ...extent(run) }))] as const,
  );
  return {
    byConnection: indexed(all, ({ client, server }) => `${client} ${server}`),
    byPath: new Map(spans),
    losses: indexed(losses, pathKey),
  };
});

/** The fault that accounts for most of a request's wait of `millis` up to `until`; null if that was the broker's turn. */
export function faultBehind(
  cluster: Cluster,
  { endpoint, server }: Pick<Origin, 'endpoint' | 'server'>,
  until: PacketTime | null,
  millis: number,
): PathFault | null {
  const { byConnection, byPath, losses } = holdUps(cluster);
  const key = pathKey({ client: endpoint, server });
  const beganInTime = ({ first }: Timed) => elapsed(first, until) >= millis / 2;
  const covers = (span: Timed) => Math.min(span.millis, span.millis - elapsed(span.first, until) + millis) >= millis / 2;
  const own = lastWhere(byConnection.get(`${endpoint} ${server}`) ?? [], beganInTime);
  if (own !== undefined && (own.outcome !== 'recovered' || covers(own))) return own.fault;
  // A response that is dropped before the tap leaves no trace on its own connection.
  const other = lastWhere(byPath.get(key) ?? [], beganInTime);
  if (other !== undefined && covers(other)) return other.fault;
  const loss = lastWhere(losses.get(key) ?? [], ({ fault }) => beganInTime(fault));
  return loss !== undefined && covers(loss.fault) && millis <= loss.longest ? loss.fault : null;
}
