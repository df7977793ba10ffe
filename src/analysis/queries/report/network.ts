import { groupByFields, maxOf, sumOf } from '../../../base/collections.ts';
import { durationText, pluralize } from '../../../base/text/quantities.ts';
import { faultNames } from '../../../wording/path-faults.ts';
import type { Chart, Lane } from '../../../wording/report.ts';
import type { Subject } from '../../findings/rule.ts';
import { serverSilences } from '../../inference/brokers/silent-servers.ts';
import { hasSlowNetwork, type SlowFollower, slowFollowers } from '../../inference/brokers/slow-followers.ts';
import { faultKinds, type PathFault, pathFaults } from '../../inference/network/path-faults.ts';
import { bothWays, pathKey, paths } from '../../inference/network/paths.ts';
import { chosenPaths } from '../paths.ts';
import { millisOf } from './axis.ts';
import { band, flattened, MIN_BAND_SHARE } from './bands.ts';
import type { ReportContext } from './context.ts';

const NETWORK_LANES = 5;
/** Longer than within any one region. */
const LONG_ROUND_TRIP_MILLIS = 100;

/**
 * A lane for each client host with a network fault and each follower with a slow network, the most severe first. Without faults, there is
 * one lane for all hosts. Only the faults in `harmful`, and silent servers, are drawn red.
 */
export function networkLanes(context: ReportContext, harmful: ReadonlySet<Subject>): Lane[] {
  const start = context.axis.millis[0];
  const end = context.axis.millis.at(-1);
  if (start === undefined || end === undefined) return [];
  const chosen = new Set(chosenPaths(context.scope));
  const ground = band('up', 'no fault seen', start, end);
  const faults = pathFaults(context.model)
    .toSorted((one, other) => faultKinds.indexOf(one.kind) - faultKinds.indexOf(other.kind))
    .flatMap((fault) => occurrencesOf(fault).map((each) => ({ ...each, text: faultText(fault), isHarmful: harmful.has(fault) })));
  const silences = serverSilences(context.model)
    .flat()
    .map((stall) => ({ ...stall, path: paths(context.model).get(pathKey(stall)), text: 'server silent', isHarmful: true }));
  // A path's round trip is its shortest, so a long one held for the whole capture.
  const followers = slowFollowers(context.model)
    .filter(hasSlowNetwork)
    .map((each) => ({ path: each.path, first: null, millis: end - start, text: followerText(each), isHarmful: harmful.has(each.broker) }));
  const layers = [...faults, ...silences, ...followers].flatMap(({ path, first, millis, text, isHarmful }) => {
    const from = millisOf(first) ?? start;
    const to = from + Math.max(millis || 0, MIN_BAND_SHARE * (end - start));
    const isShown = path && chosen.has(path) && from < end && to > start;
    return isShown ? { path, layer: band(isHarmful ? 'down' : 'notice', text, from, to) } : [];
  });
  if (layers.length === 0) {
    const seesBothDirections = [...chosen].some(({ toServer, toClient }) => toServer.isSeen && toClient.isSeen);
    const longest = maxOf([...chosen], ({ rttMillis }) => rttMillis ?? 0);
    const text = longest < LONG_ROUND_TRIP_MILLIS ? ground.text : `no loss or stall seen; round trip up to ${durationText(longest)}`;
    return seesBothDirections ? [{ name: 'network', subject: 'others', detail: '', bands: [{ ...ground, text }] }] : [];
  }
  const hosts = groupByFields(layers, ({ path }) => path.host);
  return context.take(hosts, NETWORK_LANES, 'network lane').map((own) => {
    const servers = new Set(own.map(({ path }) => context.broker(path.server).name));
    const mostSevereLast = own.map(({ layer }) => layer).reverse();
    return { ...context.label('host', own[0].path.host), detail: `↔ ${[...servers].join(', ')}`, bands: flattened(mostSevereLast, ground) };
  });
}

function followerText(slow: SlowFollower): string {
  const paces = [slow, ...slow.others.slice(0, 1)].map(({ broker, delayMillis, path }) => {
    const roundTrip = typeof path?.rttMillis === 'number' ? `round trip ${durationText(path.rttMillis)}, ` : '';
    return `follower ${broker.nodeId}: ${roundTrip}confirms after ${durationText(delayMillis)}`;
  });
  return paces.join('; ');
}

function faultText({ kind, episodes, paths }: PathFault): string {
  if (kind !== 'loss') return faultNames[kind];
  const segments = pluralize(
    sumOf(episodes, ({ amount }) => amount),
    'segment',
  );
  return `${faultNames[kind]}: ${segments} retransmitted${paths.length > 1 ? ` on ${paths.length} paths` : ''}`;
}

/** A fault with stalls is drawn at the time of each stall, since hours may lie between the resets of one fault. */
function occurrencesOf({ paths, stalls, first, millis }: PathFault) {
  if (stalls.length === 0) return paths.map((path) => ({ path, first, millis }));
  const byKey = new Map(paths.map((path) => [pathKey({ client: path.host, server: path.server }), path]));
  return stalls.map((stall) => ({ ...stall, path: byKey.get(pathKey(stall)) }));
}

/** TCP payload bytes by client host. This chart needs no TLS keys. */
export function bytesChart(context: ReportContext): Chart[] {
  const candidates = groupByFields(chosenPaths(context.scope), ({ host }) => host).map((paths) => {
    const counters = paths.flatMap(({ toServer, toClient }) => [...toServer.counters, ...toClient.counters]);
    const weight = sumOf(paths, (path) => bothWays(path, 'bytes'));
    return { ...context.label('host', paths[0].host), weight, values: () => context.counts(counters, 'bytes') };
  });
  return context.chart(
    'network',
    candidates.filter(({ weight }) => weight > 0),
  );
}
