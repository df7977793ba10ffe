import { groupBy, groupByFields, lastWhere, maxOf, type NonEmpty } from '../../../base/collections.ts';
import type { FindingCode } from '../../../contract/findings.ts';
import { type PathFaultKind, unacknowledgedKinds } from '../../../contract/path-row.ts';
import type { PacketPosition, PacketTime } from '../../../pipeline/capture/packet.ts';
import { type Episode, type EpisodeEvent, STALL_MILLIS, type StallEvidence } from '../../../pipeline/tcp/connection-facts.ts';
import { elapsed, inOrder } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { IDLE_MILLIS, MIN_RTO_MILLIS, RECOVERY_MILLIS } from '../../../request/timings.ts';
import { peerHost, type Resolved, resolved, type Stall } from '../../entities/connections.ts';
import { type Model, memoized } from '../../model/model.ts';
import { runsOf, type Timed } from '../episodes.ts';
import { type Cause, judgeEpisode, judgeStalls, type StallCase, type Verdict, verdictOf } from './causes.ts';
import { hasDataWithin, type Path, pathKey, paths, stalls } from './paths.ts';

// Groups the TCP stalls and episodes of each path (a client host and a server) into faults, and asks causes.ts for their causes.
//
// - A stall ends at its last evidence. `Stall.millis` is the duration that packets prove, and findings report that. `presumedMillis`
//   extends to when the next retransmission was due, and is used to link symptoms to the fault.
// - Capture files that overlap in time are different capture points (`Packet.tap`), and never share TCP state. A path is described by
//   the capture point that saw most of it. Bytes are counted once, by sequence number.
// - A broker is blamed only for waits that the network doesn't explain. `waits` in brokers/waits.ts leaves out those for which
//   `faultBehind` finds a fault.

/** The codes of the network findings that can delay a client, the most serious first. */
export const networkCauses = ['never-acknowledged', 'zero-window', 'window-limited', 'packet-loss'] as const satisfies FindingCode[];

/** If random loss would produce fewer stalls of some length than this per episode, a stall of that length has another cause. */
const MIN_EXPECTED_STALLS = 0.01;

/** The kinds of faults, the most serious first. Occurrences of a kind that are at most this far apart are merged into one fault. */
const MAX_GAP_MILLIS: Record<PathFaultKind, number> = {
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

export const faultKinds = Object.keys(MAX_GAP_MILLIS) as PathFaultKind[];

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

/** All faults, sorted by time. */
export const pathFaults = memoized((model): PathFault[] => {
  const ofPaths = [...paths(model).values()].flatMap((path) => [...faultsOn(model, path)]);
  const ofServers = merged(ofPaths, (fault) => fault.paths[0].server);
  return inOrder(merged(ofServers, (fault) => fault.paths.map(({ host }) => host).sort()));
});

export function faultsOf(model: Model, ...kinds: PathFault['kind'][]): PathFault[] {
  return pathFaults(model).filter(({ kind }) => kinds.includes(kind));
}

function* faultsOn(model: Model, path: Path): Generator<PathFault> {
  const episodes = path.episodes
    .map((episode) => ({ ...episode, verdict: judgeEpisode(episode, path) }))
    .filter(({ verdict }) => verdict.causes.length > 0);
  for (const run of groupSimultaneous(path.stalls.filter(({ kind }) => kind === 'unacknowledged'))) {
    const loss = episodes.find((episode) => run.every((stall) => isExplainedByLoss(stall, episode)));
    const verdict = judgeStalls(stallCaseOf(model, run, path, loss !== undefined));
    if (loss !== undefined && verdict.causes.includes('loss')) loss.longestMillis = Math.max(loss.longestMillis, longestOf(run).millis);
    else if (verdict.causes.includes('mtu') || !run.every(isUnconfirmed)) yield faultOf(kindOf(verdict.causes), path, run, verdict);
  }
  for (const stall of path.stalls) {
    if (stall.kind === 'foreign-reset') yield faultOf(stall.idleMillis >= STALL_MILLIS ? 'idle-reset' : 'reset', path, [stall]);
    if (stall.kind === 'zero-window') yield faultOf(stall.sender === 'server' ? 'client-window' : 'server-window', path, [stall]);
  }
  for (const episode of episodes) {
    const { kind, first, last, verdict } = episode;
    const examples = episode.examples.map((example) => resolved(model, { ...example, server: path.server.address }));
    yield { kind, ...verdict, paths: [path], stalls: [], episodes: [{ ...episode, examples }], first, millis: elapsed(first, last) };
  }
}

function faultOf(kind: PathFaultKind, path: Path, stalls: NonEmpty<Stall>, verdict = verdictOf([])): PathFault {
  return { kind, ...verdict, paths: [path], stalls, episodes: [], ...extent(stalls) };
}

/** The kind of fault if only one cause remains. A host that is down looks like a cut path, and is treated as one. */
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

/**
 * Whether a receiver reported a hole, but the capture has no later packets of the connection. The connection may not have stalled at all,
 * and only have stopped being captured.
 */
export function isUnconfirmed({ kind, retransmissions, millis }: Stall): boolean {
  return kind === 'unacknowledged' && retransmissions === 0 && millis < STALL_MILLIS;
}

export function longestOf(stalls: readonly Stall[]): Stall {
  return stalls.reduce((longest, stall) => (stall.millis > longest.millis ? stall : longest));
}

function presumedSpan({ first, presumedMillis }: Stall): Timed {
  return { first, millis: presumedMillis };
}

/** Groups the stalls that may have overlapped. `stalls` must be sorted by time. */
function groupSimultaneous(stalls: readonly Stall[]): NonEmpty<Stall>[] {
  const spans = stalls.map((stall) => ({ ...presumedSpan(stall), stall }));
  return runsOf(spans, STALL_MILLIS).map((run) => run.map(({ stall }) => stall) as NonEmpty<Stall>);
}

function stallCaseOf(model: Model, run: NonEmpty<Stall>, path: Path, isLikelyByLoss: boolean): StallCase {
  const span = extent(run.map(presumedSpan) as NonEmpty<Timed>);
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
      overlaps(activeFailures(model).byHost.get(path.host)) || overlaps(activeFailures(model).byServer.get(path.server.address)),
  };
}

/** The periods, sorted by time, in which active (not idle) connections stalled on a path that delivered nothing. */
const activeFailures = memoized((model) => {
  const active = stalls(model).filter(({ evidence, idleMillis }) => evidence?.delivered === 'nothing' && idleMillis < STALL_MILLIS);
  const spansBy = (keyOf: (stall: Stall) => string) =>
    new Map([...groupBy(active, keyOf)].map(([key, own]) => [key, runsOf(own.map(presumedSpan), 0).map(extent)]));
  return { byHost: spansBy(peerHost), byServer: spansBy(({ server }) => server.address) };
});

/**
 * Whether random loss explains a stall. Each retransmission timeout doubles the wait, and happens if either the segment or its ACK is lost.
 */
function isExplainedByLoss({ first, presumedMillis: millis }: Stall, loss: Episode): boolean {
  const isWithin = elapsed(loss.first, first) > -STALL_MILLIS && elapsed(loss.last, first) < STALL_MILLIS;
  const timeouts = Math.log2(millis / MIN_RTO_MILLIS);
  const { amount: lostSegments, chances: sentSegments } = loss;
  const expected = sentSegments * ((2 * lostSegments) / sentSegments) ** timeouts;
  return loss.kind === 'loss' && isWithin && expected >= MIN_EXPECTED_STALLS;
}

/**
 * Merges faults with the same kind, causes and `shared` key. Cuts are merged whatever their causes, because the same cut may rule out
 * `host-down` on one path and not on another.
 */
function merged(faults: readonly PathFault[], shared: (fault: PathFault) => unknown): PathFault[] {
  return groupByFields(faults, (fault) => [fault.kind, fault.kind === 'cut' || fault.causes, fault.episodes[0]?.sender, shared(fault)])
    .flatMap((alike) => runsOf(inOrder(alike), MAX_GAP_MILLIS[alike[0].kind]))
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

function extent(run: NonEmpty<Timed>): Timed {
  const [{ first }] = run;
  return { first, millis: maxOf(run, (item) => elapsed(first, item.first) + item.millis) };
}

/**
 * The faults that delay responses, by connection and by path, sorted by time. A zero window of the server is left out: that is the broker's
 * fault.
 */
const delayingFaults = memoized((model) => {
  const all = faultsOf(model, ...unacknowledgedKinds, 'client-window').flatMap((fault) =>
    fault.stalls.map((stall) => ({ ...stall, millis: stall.presumedMillis, fault })),
  );
  const losses = faultsOf(model, 'loss').flatMap((fault) => {
    const longest = maxOf(fault.episodes, ({ longestMillis }) => longestMillis);
    return fault.paths.map(({ host, server }) => ({ client: host, server, longest, fault }));
  });
  const cuts = inOrder(all).filter(({ fault }) => fault.causes.includes('mtu') || fault.causes.includes('cut'));
  const spans = [...groupBy(cuts, pathKey)].map(
    ([key, own]) => [key, runsOf(own, 0).map((run) => ({ ...run[0], ...extent(run) }))] as const,
  );
  return {
    byConnection: groupBy(all, ({ client, server }) => `${client} ${server}`),
    byPath: new Map(spans),
    losses: groupBy(losses, pathKey),
  };
});

/** The network fault that explains at least half of a wait that lasted `millis` and ended at `until`; null if the broker is responsible. */
export function faultBehind(
  model: Model,
  { endpoint, server }: Pick<RequestInfo, 'endpoint' | 'server'>,
  until: PacketTime | null,
  millis: number,
): PathFault | null {
  const { byConnection, byPath, losses } = delayingFaults(model);
  const key = pathKey({ client: endpoint, server });
  const beganInTime = ({ first }: Timed) => elapsed(first, until) >= millis / 2;
  const covers = (span: Timed) => Math.min(span.millis, span.millis - elapsed(span.first, until) + millis) >= millis / 2;
  const own = lastWhere(byConnection.get(`${endpoint} ${server}`) ?? [], beganInTime);
  if (own !== undefined && (own.outcome !== 'recovered' || covers(own))) return own.fault;
  // A response that is dropped before the capture point leaves no evidence on its own connection, so check the whole path.
  const other = lastWhere(byPath.get(key) ?? [], beganInTime);
  if (other !== undefined && covers(other)) return other.fault;
  const loss = lastWhere(losses.get(key) ?? [], ({ fault }) => beganInTime(fault));
  return loss !== undefined && covers(loss.fault) && millis <= loss.longest ? loss.fault : null;
}
