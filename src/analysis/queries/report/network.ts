// A lane is a row of the report's timeline, and a band is a coloured period in it; the tone `down` is red. Layers are bands that may still
// overlap. A path is all traffic between one client host and one server.

import { groupByFields, maxOf, sumOf, unique } from '../../../base/collections.ts';
import { durationText, pluralize } from '../../../base/text/quantities.ts';
import type { PacketTime } from '../../../pipeline/capture/packet.ts';
import { faultNames } from '../../../wording/path-faults.ts';
import type { Band, Chart, Lane, TimeSpan } from '../../../wording/report.ts';
import type { LinkSubject } from '../../findings/rule.ts';
import { serverSilences } from '../../inference/brokers/silent-servers.ts';
import { hasSlowNetwork, type SlowFollower, slowFollowers } from '../../inference/brokers/slow-followers.ts';
import { faultKinds, type PathFault, pathFaults } from '../../inference/network/path-faults.ts';
import { bothWays, type NetworkPath, pathKey, paths } from '../../inference/network/paths.ts';
import type { Model } from '../../model/model.ts';
import { chosenPaths } from '../paths.ts';
import { millisOf } from './axis.ts';
import { band, flattened, MIN_BAND_SHARE } from './bands.ts';
import type { ReportContext } from './context.ts';

const NETWORK_LANES = 5;
/** A round trip of this length is mentioned even without a fault, since it is longer than those within one geographic region. */
const LONG_ROUND_TRIP_MILLIS = 100;

/** A time of trouble on the path between one client host and one server. */
interface Incident {
  readonly path: NetworkPath | undefined;
  /** Null for the start of the time axis. */
  readonly first: PacketTime | null;
  /** NaN if the duration is unknown. */
  readonly millis: number;
  readonly text: string;
  readonly isHarmful: boolean;
}

/**
 * A row of the timeline for each client host with a network fault and each follower with a slow network, the most severe first. Without
 * faults, there is one row for all hosts. Only silent servers and the subjects of harmful findings are drawn red.
 */
export function networkLanes(context: ReportContext, harmfulSubjects: ReadonlySet<LinkSubject>): Lane[] {
  const { model, scope } = context;
  const { span } = context.axis;
  if (span === null) return [];

  const matchingPaths = new Set(chosenPaths(scope));
  const incidents = [
    ...faultIncidents(model, harmfulSubjects),
    ...silenceIncidents(model),
    ...followerIncidents(model, harmfulSubjects, span),
  ];
  const layers = incidents.flatMap((incident) => {
    const { path } = incident;
    const layer = visibleBand(incident, span);
    return layer && path && matchingPaths.has(path) ? { path, layer } : [];
  });

  const background = band('up', 'no fault seen', span.start, span.end);
  if (layers.length === 0) return faultlessLanes([...matchingPaths], background);

  const layersPerHost = groupByFields(layers, ({ path }) => path.host);
  return context.takeAndCountOmitted(layersPerHost, NETWORK_LANES, 'network lane').map((hostLayers) => {
    const serverNames = unique(hostLayers, ({ path }) => context.broker(path.server).name);
    // Where red bands overlap, `flattened` shows the last one.
    const mostSevereLast = hostLayers.map(({ layer }) => layer).reverse();
    return {
      ...context.label('host', hostLayers[0].path.host),
      detail: `↔ ${serverNames.join(', ')}`,
      bands: flattened(mostSevereLast, background),
    };
  });
}

/** The most severe kind of fault comes first. */
function faultIncidents(model: Model, harmfulSubjects: ReadonlySet<LinkSubject>): Incident[] {
  return pathFaults(model)
    .toSorted((one, other) => faultKinds.indexOf(one.kind) - faultKinds.indexOf(other.kind))
    .flatMap((fault) => occurrencesOf(fault).map((each) => ({ ...each, text: faultText(fault), isHarmful: harmfulSubjects.has(fault) })));
}

function silenceIncidents(model: Model): Incident[] {
  const stalls = serverSilences(model).flat();
  return stalls.map((stall) => ({ ...stall, path: paths(model).get(pathKey(stall)), text: 'server silent', isHarmful: true }));
}

/**
 * The incident of a follower with a slow network spans the whole axis. The round trip that is recorded for a path is its shortest one, so a
 * long one means that the path was slow all the time.
 */
function followerIncidents(model: Model, harmfulSubjects: ReadonlySet<LinkSubject>, { start, end }: TimeSpan): Incident[] {
  return slowFollowers(model)
    .filter(hasSlowNetwork)
    .map((follower) => ({
      path: follower.path,
      first: null,
      millis: end - start,
      text: followerText(follower),
      isHarmful: harmfulSubjects.has(follower.broker),
    }));
}

/** Null if the incident lies outside the axis. */
function visibleBand({ first, millis, text, isHarmful }: Incident, axisSpan: TimeSpan): Band | null {
  const minWidthMillis = MIN_BAND_SHARE * (axisSpan.end - axisSpan.start);
  const start = millisOf(first) ?? axisSpan.start;
  // Unlike `Math.max`, this comparison gives an unknown duration (NaN) the minimum width.
  const end = start + (millis > minWidthMillis ? millis : minWidthMillis);
  if (start >= axisSpan.end || end <= axisSpan.start) return null;
  return band(isHarmful ? 'down' : 'notice', text, start, end);
}

/** One lane that says that no fault was seen, or none if the capture has only one direction and could not show a fault. */
function faultlessLanes(matchingPaths: readonly NetworkPath[], background: Band): Lane[] {
  if (!matchingPaths.some(({ toServer, toClient }) => toServer.isSeen && toClient.isSeen)) return [];

  const maxRttMillis = maxOf(matchingPaths, ({ rttMillis }) => rttMillis ?? 0);
  const text =
    maxRttMillis < LONG_ROUND_TRIP_MILLIS ? background.text : `no loss or stall seen; round trip up to ${durationText(maxRttMillis)}`;
  return [{ name: 'network', subject: 'others', detail: '', bands: [{ ...background, text }] }];
}

/** Describes the slow follower, and one other follower for comparison. */
function followerText(slow: SlowFollower): string {
  const paces = [slow, ...slow.others.slice(0, 1)].map(({ broker, delayMillis, path }) => {
    const roundTrip = typeof path?.rttMillis === 'number' ? `round trip ${durationText(path.rttMillis)}, ` : '';
    return `follower ${broker.nodeId}: ${roundTrip}confirms after ${durationText(delayMillis)}`;
  });
  return paces.join('; ');
}

function faultText({ kind, episodes, paths }: PathFault): string {
  if (kind !== 'loss') return faultNames[kind];

  const segmentCount = sumOf(episodes, ({ amount }) => amount);
  const extent = paths.length > 1 ? ` on ${paths.length} paths` : '';
  return `${faultNames[kind]}: ${pluralize(segmentCount, 'segment')} retransmitted${extent}`;
}

/**
 * Where and when to draw a fault. If it consists of `stalls`, which are events on single connections, each is drawn separately, since hours
 * may lie between them. Any other fault is drawn for its whole duration on each of its paths.
 */
function occurrencesOf({ paths, stalls, first, millis }: PathFault) {
  if (stalls.length === 0) return paths.map((path) => ({ path, first, millis }));

  const byKey = new Map(paths.map((path) => [pathKey({ client: path.host, server: path.server }), path]));
  return stalls.map((stall) => ({ ...stall, path: byKey.get(pathKey(stall)) }));
}

/** TCP payload bytes by client host. This chart needs no TLS keys. */
export function bytesChart(context: ReportContext): Chart[] {
  const candidates = groupByFields(chosenPaths(context.scope), ({ host }) => host).map((hostPaths) => {
    const counters = hostPaths.flatMap(({ toServer, toClient }) => [...toServer.counters, ...toClient.counters]);
    const weight = sumOf(hostPaths, (path) => bothWays(path, 'bytes'));
    return { ...context.label('host', hostPaths[0].host), weight, values: () => context.counts(counters, 'bytes') };
  });
  return context.chart(
    'network',
    candidates.filter(({ weight }) => weight > 0),
  );
}
