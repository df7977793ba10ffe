import type { PacketPosition, PacketTime } from '../../../../capture/packet.ts';
import type { FindingCode } from '../../../../printed/findings.ts';
import { grouped, indexed, lastWhere, maxOf, type NonEmpty } from '../../../../printed/grouped.ts';
import type { PathFaultKind } from '../../../../printed/path-row.ts';
import { type Episode, STALL_MILLIS } from '../../../../tcp/connection-facts.ts';
import type { Stall } from '../../../entities/connections.ts';
import { elapsed, inOrder } from '../../../instants.ts';
import type { Origin } from '../../../model/clients.ts';
import { type Cluster, derived } from '../../../model/cluster.ts';
import { IDLE_MILLIS, MIN_RTO_MILLIS, RECOVERY_MILLIS } from '../../../timings.ts';
import { bothWays, isServedWithin, type Path, pathKey, paths } from './paths.ts';

/** The findings about faults that can hold a client up, the gravest first. */
export const networkCauses = ['never-acknowledged', 'zero-window', 'window-limited', 'packet-loss'] as const satisfies FindingCode[];

/** TCP finds a link's capacity by losing less than this share. */
const MIN_LOSS = 0.002;
const MIN_LOST_SEGMENTS = 5;
/** A shorter episode is one burst, such as the repair of a cut, and has no rate. */
const MIN_LOSS_MILLIS = 1000;
/** What is expected less often than this in an episode has another cause. */
const RARE = 0.01;
/** Fewer rounds may be alike by chance. */
const MIN_HELD_ROUNDS = 10;

/** Each kind, the gravest first, and the pause up to which its occurrences are one fault. */
const PAUSE_MILLIS: Record<PathFaultKind, number> = {
  cut: RECOVERY_MILLIS,
  mtu: IDLE_MILLIS,
  'idle-drop': Number.POSITIVE_INFINITY,
  'idle-reset': Number.POSITIVE_INFINITY,
  reset: Number.POSITIVE_INFINITY,
  'client-window': IDLE_MILLIS,
  'server-window': IDLE_MILLIS,
  loss: IDLE_MILLIS,
  window: IDLE_MILLIS,
  nagle: Number.POSITIVE_INFINITY,
};

export const faultKinds = Object.keys(PAUSE_MILLIS) as PathFaultKind[];

/** Stalls or episodes with one cause, on the paths of one server or of the same client hosts. */
export interface PathFault {
  readonly kind: PathFaultKind;
  readonly paths: NonEmpty<Path>;
  readonly stalls: readonly Stall[];
  readonly episodes: readonly Episode[];
  readonly first: PacketPosition;
  readonly millis: number;
}

type Timed = Pick<PathFault, 'first' | 'millis'>;

/** In order of time. */
export const pathFaults = derived((cluster): PathFault[] => {
  const ofPaths = [...paths(cluster).values()].flatMap((path) => [...faultsOn(path)]);
  const ofServers = merged(ofPaths, (fault) => fault.paths[0].server);
  return inOrder(merged(ofServers, (fault) => fault.paths.map(({ host }) => host).sort()));
});

export function faultsOf(cluster: Cluster, ...kinds: PathFault['kind'][]): PathFault[] {
  return pathFaults(cluster).filter(({ kind }) => kinds.includes(kind));
}

function* faultsOn(path: Path): Generator<PathFault> {
  const fault = (kind: PathFault['kind'], stalls: NonEmpty<Stall>): PathFault => ({
    kind,
    paths: [path],
    stalls,
    episodes: [],
    ...extent(stalls),
  });
  const unacknowledged = path.stalls.filter(({ kind }) => kind === 'unacknowledged');
  const episodes = path.episodes.filter((each) => isFault(each, path)).map((each) => ({ ...each }));
  for (const run of runsOf(unacknowledged, STALL_MILLIS)) {
    const loss = episodes.find((episode) => run.every((stall) => isExplainedByLoss(stall, episode)));
    if (loss === undefined) yield fault(whyUnacknowledged(run, path), run);
    else
      loss.longestMillis = Math.max(
        loss.longestMillis,
        maxOf(run, ({ millis }) => millis),
      );
  }
  for (const stall of path.stalls) {
    if (stall.kind === 'foreign-reset') yield fault(stall.idleMillis >= STALL_MILLIS ? 'idle-reset' : 'reset', [stall]);
    if (stall.kind === 'zero-window') yield fault(stall.sender === 'server' ? 'client-window' : 'server-window', [stall]);
  }
  for (const episode of episodes) {
    const { kind, first, last } = episode;
    yield { kind, paths: [path], stalls: [], episodes: [episode], first, millis: elapsed(first, last) };
  }
}

/** Whether random loss explains a stall: each timeout doubles the wait, and follows the loss of the segment or its ACK. */
function isExplainedByLoss({ first, millis }: Stall, loss: Episode): boolean {
  const isWithin = elapsed(loss.first, first) > -STALL_MILLIS && elapsed(loss.last, first) < STALL_MILLIS;
  const timeouts = Math.log2(millis / MIN_RTO_MILLIS);
  const expected = loss.chances * ((2 * loss.amount) / loss.chances) ** timeouts;
  return loss.kind === 'loss' && isWithin && expected >= RARE;
}

function whyUnacknowledged(stalls: NonEmpty<Stall>, path: Path): PathFault['kind'] {
  const { first, millis } = extent(stalls);
  const wereIdle = stalls.every(({ idleMillis, outcome }) => idleMillis >= STALL_MILLIS && outcome !== 'recovered');
  if (wereIdle && (stalls[0].idleMillis >= IDLE_MILLIS || isServedWithin(path, first, millis + RECOVERY_MILLIS))) return 'idle-drop';
  return stalls.filter(({ passed }) => passed === 'smaller-segments').length >= stalls.length / 2 ? 'mtu' : 'cut';
}

function isFault({ kind, first, last, events, amount, chances, confirmed, revoked, millis }: Episode, path: Path): boolean {
  if (kind === 'nagle') return events >= MIN_HELD_ROUNDS && events >= chances / 2;
  if (kind === 'window') return events >= MIN_HELD_ROUNDS && millis >= STALL_MILLIS;
  // Where the capture lacks some D-SACKs, a few of many spurious retransmissions look needed.
  const isProven = confirmed > 0 || bothWays(path, 'lost') > bothWays(path, 'spurious');
  // A receiver reports only some of the duplicates that reordering causes.
  return isProven && elapsed(first, last) >= MIN_LOSS_MILLIS && amount >= Math.max(2 * revoked, MIN_LOST_SEGMENTS, MIN_LOSS * chances);
}

function merged(faults: readonly PathFault[], shared: (fault: PathFault) => unknown): PathFault[] {
  return grouped(faults, (fault) => [fault.kind, fault.episodes[0]?.sender, shared(fault)])
    .flatMap((alike) => runsOf(inOrder(alike), PAUSE_MILLIS[alike[0].kind]))
    .map((run) => ({
      kind: run[0].kind,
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
  const all = faultsOf(cluster, 'cut', 'mtu', 'idle-drop', 'client-window').flatMap((fault) =>
    fault.stalls.map((stall) => ({ ...stall, fault })),
  );
  const losses = faultsOf(cluster, 'loss').flatMap((fault) => {
    const longest = maxOf(fault.episodes, ({ longestMillis }) => longestMillis);
    return fault.paths.map(({ host, server }) => ({ client: host, server, longest, fault }));
  });
  const cuts = inOrder(all).filter(({ fault, passed }) => fault.kind === 'mtu' || (fault.kind === 'cut' && passed === 'nothing'));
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
