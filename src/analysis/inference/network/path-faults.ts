import { groupBy, groupByFields, lastWhere, maxOf, type NonEmpty } from '../../../base/collections.ts';
import type { FindingCode } from '../../../contract/findings.ts';
import { type PathFaultKind, unacknowledgedKinds } from '../../../contract/path-row.ts';
import type { PacketPosition, PacketTime } from '../../../pipeline/capture/packet.ts';
import { type Episode, type EpisodeEvent, STALL_MILLIS } from '../../../pipeline/tcp/connection-facts.ts';
import { elapsed, inOrder } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { IDLE_MILLIS, RECOVERY_MILLIS } from '../../../request/timings.ts';
import { type TcpStall, type WithServerAndHost, withServerAndHost } from '../../entities/connections.ts';
import { type Model, memoized } from '../../model/model.ts';
import { runsBetweenPauses, type Timed } from '../episodes.ts';
import { judgeEpisode, judgeStalls, type NetworkCause, type Verdict, verdictOf } from './causes.ts';
import { type NetworkPath, pathKey, paths } from './paths.ts';
import { extent, groupSimultaneous, isExplainedByLoss, longestOf, stallCaseOf } from './stall-cases.ts';

// Groups the TCP stalls and episodes of each path (a client host and a server) into faults, and asks causes.ts for their causes. A stall is
// one wait of seconds on one connection. An episode is a series of short delays, such as those of packet loss.
//
// - A stall has two durations. `millis` lasts until the last packet that proves the stall, and findings report that. `presumedMillis`
//   extends to when the next retransmission was due, and is used to decide which slow requests the fault explains.
// - Capture files that overlap in time are different capture points (`Packet.tap`), and never share TCP state. A path is described by
//   the capture point that saw most of it. Bytes are counted once, by sequence number.
// - A broker is blamed only for waits that the network doesn't explain. `waits` in brokers/waits.ts leaves out those for which
//   `faultBehind` finds a fault.

/** The codes of the network findings that can delay a client, the most serious first. */
export const networkCauses = ['never-acknowledged', 'zero-window', 'window-limited', 'packet-loss'] as const satisfies FindingCode[];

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
  readonly examples: readonly WithServerAndHost<EpisodeEvent & { readonly server: string }>[];
}

/** Stalls or episodes with one cause, on the paths of one server or of the same client hosts. */
export interface PathFault extends Verdict {
  readonly kind: PathFaultKind;
  readonly paths: NonEmpty<NetworkPath>;
  readonly stalls: readonly TcpStall[];
  readonly episodes: readonly PathEpisode[];
  readonly first: PacketPosition;
  readonly millis: number;
}

interface JudgedEpisode extends Episode {
  readonly verdict: Verdict;
  /** Includes the stalls that the episode explains. */
  longestMillis: number;
}

/** All faults, sorted by time. */
export const pathFaults = memoized((model): PathFault[] => {
  const faults = [...paths(model).values()].flatMap((path) => faultsOn(model, path));
  // First, one server's faults with several client hosts become one. Then the faults of several servers with the same hosts become one.
  const mergedByServer = mergeFaults(faults, (fault) => fault.paths[0].server);
  const mergedByClientHosts = mergeFaults(mergedByServer, (fault) => fault.paths.map(({ host }) => host).sort());
  return inOrder(mergedByClientHosts);
});

export function faultsOf(model: Model, ...kinds: PathFault['kind'][]): PathFault[] {
  return pathFaults(model).filter(({ kind }) => kinds.includes(kind));
}

function faultsOn(model: Model, path: NetworkPath): PathFault[] {
  const episodes = path.episodes
    .map((episode): JudgedEpisode => ({ ...episode, verdict: judgeEpisode(episode, path) }))
    .filter(({ verdict }) => verdict.causes.length > 0);

  const stallFaults: PathFault[] = [];
  for (const stalls of groupSimultaneous(path.stalls.filter(({ kind }) => kind === 'unacknowledged'))) {
    const lossEpisode = episodes.find((episode) => stalls.every((stall) => isExplainedByLoss(stall, episode)));
    const verdict = judgeStalls(stallCaseOf(model, stalls, path, { isLikelyByLoss: lossEpisode !== undefined }));

    if (lossEpisode !== undefined && verdict.causes.includes('loss')) {
      // These stalls are no fault of their own, but long delays within the episode.
      lossEpisode.longestMillis = Math.max(lossEpisode.longestMillis, longestOf(stalls).millis);
      continue;
    }

    // Segment sizes can show an MTU problem even if no stall is confirmed.
    const hasEvidence = verdict.causes.includes('mtu') || !stalls.every(isUnconfirmed);
    if (hasEvidence) stallFaults.push(faultOf(kindOf(verdict.causes), path, stalls, verdict));
  }

  return [...stallFaults, ...resetAndWindowFaults(path), ...episodes.map((episode) => episodeFault(model, path, episode))];
}

/**
 * The faults whose packets show the cause directly: a reset that came from neither endpoint, or a zero window. A zero window belongs to the
 * receiver, so a server that can't send is waiting for the client's window.
 */
function* resetAndWindowFaults(path: NetworkPath): Generator<PathFault> {
  for (const stall of path.stalls) {
    if (stall.kind === 'foreign-reset') yield faultOf(stall.idleMillis >= STALL_MILLIS ? 'idle-reset' : 'reset', path, [stall]);
    if (stall.kind === 'zero-window') yield faultOf(stall.sender === 'server' ? 'client-window' : 'server-window', path, [stall]);
  }
}

function episodeFault(model: Model, path: NetworkPath, episode: JudgedEpisode): PathFault {
  const { kind, first, last, verdict } = episode;
  const examples = episode.examples.map((example) => withServerAndHost(model, { ...example, server: path.server.address }));
  return { kind, ...verdict, paths: [path], stalls: [], episodes: [{ ...episode, examples }], first, millis: elapsed(first, last) };
}

function faultOf(kind: PathFaultKind, path: NetworkPath, stalls: NonEmpty<TcpStall>, verdict = verdictOf([])): PathFault {
  return { kind, ...verdict, paths: [path], stalls, episodes: [], ...extent(stalls) };
}

/** The kind of fault if only one cause remains. A host that is down looks like a cut path, and is treated as one. */
const KINDS: Partial<Record<NetworkCause, PathFaultKind>> = {
  cut: 'cut',
  mtu: 'mtu',
  'idle-timeout': 'idle-drop',
  'accept-queue': 'accept-queue',
};

function kindOf(causes: readonly NetworkCause[]): PathFaultKind {
  const [cause, ...otherCauses] = causes.filter((each) => each !== 'host-down');
  if (cause === undefined || otherCauses.length > 0) return 'unacknowledged';
  return KINDS[cause] ?? 'unacknowledged';
}

/**
 * Whether a receiver reported a hole, but the capture has no later packets of the connection. The connection may not have stalled at all,
 * and only have stopped being captured.
 */
export function isUnconfirmed({ kind, retransmissions, millis }: TcpStall): boolean {
  return kind === 'unacknowledged' && retransmissions === 0 && millis < STALL_MILLIS;
}

/** Merges the faults that are close in time, and have the same kind, causes, sender and key. */
function mergeFaults(faults: readonly PathFault[], keyOf: (fault: PathFault) => unknown): PathFault[] {
  const groups = groupByFields(faults, (fault) => {
    // Cuts are merged whatever their causes, because the same cut may rule out `host-down` on one path and not on another.
    const causes = fault.kind === 'cut' ? null : fault.causes;
    return [fault.kind, causes, fault.episodes[0]?.sender, keyOf(fault)];
  });
  return groups.flatMap((group) => runsBetweenPauses(inOrder(group), MAX_GAP_MILLIS[group[0].kind])).map(asOneFault);
}

function asOneFault(faults: NonEmpty<PathFault>): PathFault {
  return {
    kind: faults[0].kind,
    signs: [...new Set(faults.flatMap(({ signs }) => signs))],
    causes: faults[0].causes.filter((cause) => faults.every(({ causes }) => causes.includes(cause))),
    paths: [...new Set(faults.flatMap((fault) => fault.paths))] as NonEmpty<NetworkPath>,
    stalls: inOrder(faults.flatMap(({ stalls }) => stalls)),
    episodes: faults.flatMap(({ episodes }) => episodes),
    ...extent(faults),
  };
}

/**
 * The network fault that explains at least half of a wait for a response; null if the broker is responsible. For a wait from 0 to 10 s, the
 * fault must have begun by 5 s, and have lasted for 5 s of the wait. A fault from -4 to 3 s covers only 3 s.
 */
export function faultBehind(
  model: Model,
  { endpoint, server }: Pick<RequestInfo, 'endpoint' | 'server'>,
  waitEnd: PacketTime | null,
  waitMillis: number,
): PathFault | null {
  const beganByMiddleOfWait = ({ first }: Timed) => elapsed(first, waitEnd) >= waitMillis / 2;
  const coversHalfOfWait = ({ first, millis }: Timed) => {
    const waitEndToFaultEnd = millis - elapsed(first, waitEnd);
    const waitStartToFaultEnd = waitEndToFaultEnd + waitMillis;
    // The minimum leaves out any part of the fault that preceded the wait.
    return Math.min(millis, waitStartToFaultEnd) >= waitMillis / 2;
  };

  // A stall that never recovered lasted for the rest of the wait.
  const stall = lastWhere(stallsByConnection(model).get(`${endpoint} ${server}`) ?? [], beganByMiddleOfWait);
  if (stall !== undefined && (stall.outcome !== 'recovered' || coversHalfOfWait(stall))) return stall.fault;

  // A response that is dropped before the capture point leaves no evidence on its own connection, so check the whole path.
  const key = pathKey({ client: endpoint, server });
  const blockedPeriod = lastWhere(blockedPeriodsByPath(model).get(key) ?? [], beganByMiddleOfWait);
  if (blockedPeriod !== undefined && coversHalfOfWait(blockedPeriod)) return blockedPeriod.fault;

  // Packet loss delays only some segments, so it explains no wait that is longer than the longest delay it was seen to cause.
  const loss = lastWhere(lossesByPath(model).get(key) ?? [], ({ fault }) => beganByMiddleOfWait(fault));
  if (loss !== undefined && coversHalfOfWait(loss.fault) && waitMillis <= loss.longestDelayMillis) return loss.fault;
  return null;
}

/**
 * The stalls that delay responses, sorted by time, each with its fault and its presumed duration. A zero window of the server is left out,
 * because the broker is responsible for that.
 */
const delayingStalls = memoized((model) => {
  const faults = faultsOf(model, ...unacknowledgedKinds, 'client-window');
  return inOrder(faults.flatMap((fault) => fault.stalls.map((stall) => ({ ...stall, millis: stall.presumedMillis, fault }))));
});

const stallsByConnection = memoized((model) => groupBy(delayingStalls(model), ({ client, server }) => `${client} ${server}`));

/** The periods in which a cut or an MTU problem affected all connections of a path. Stalls that overlap form one period. */
const blockedPeriodsByPath = memoized((model) => {
  const blockingStalls = delayingStalls(model).filter(({ fault }) => fault.causes.includes('mtu') || fault.causes.includes('cut'));

  const periodsByPath = new Map<string, (Timed & { readonly fault: PathFault })[]>();
  const maxGapMillis = 0;
  for (const [key, stalls] of groupBy(blockingStalls, pathKey)) {
    const periods = runsBetweenPauses(stalls, maxGapMillis).map((run) => ({ ...extent(run), fault: run[0].fault }));
    periodsByPath.set(key, periods);
  }
  return periodsByPath;
});

const lossesByPath = memoized((model) => {
  const losses = faultsOf(model, 'loss').flatMap((fault) => {
    const longestDelayMillis = maxOf(fault.episodes, ({ longestMillis }) => longestMillis);
    return fault.paths.map(({ host, server }) => ({ client: host, server, longestDelayMillis, fault }));
  });
  return groupBy(losses, pathKey);
});
