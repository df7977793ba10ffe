// A lane is a row of the report's timeline, and a band is a coloured period in it; the tone `down` is red. A path is all traffic between
// one client host and one server.

import { groupByFields, maxOf, sumOf, unique } from '../../../base/collections.ts';
import { durationText } from '../../../base/text/quantities.ts';
import type { Band, Chart, Lane, TimeSpan } from '../../../wording/report.ts';
import type { LinkSubject } from '../../findings/rule.ts';
import { bothWays, countersOf, type NetworkPath } from '../../inference/network/paths.ts';
import { chosenPaths } from '../shared/paths.ts';
import { millisOf } from './axis.ts';
import { band, flattened, MIN_BAND_SHARE } from './bands.ts';
import type { ReportContext } from './context.ts';
import { type NetworkIncident, networkIncidents } from './network-incidents.ts';

const NETWORK_LANES = 5;
/** A round trip of this length is mentioned even without a fault, since it is longer than those within one geographic region. */
const LONG_ROUND_TRIP_MILLIS = 100;

/**
 * A row of the timeline for each client host with a network fault and each follower with a slow network, the most severe first. Without
 * faults, there is one row for all hosts. Only silent servers and the subjects of harmful findings are drawn red.
 */
export function networkLanes(context: ReportContext, harmfulSubjects: ReadonlySet<LinkSubject>): Lane[] {
  const { model, scope } = context;
  const { span } = context.axis;
  if (span === null) return [];

  const matchingPaths = new Set(chosenPaths(scope));
  const incidentsMostSevereFirst = networkIncidents(model, harmfulSubjects, span);
  const visibleIncidents: { path: NetworkPath; band: Band }[] = [];
  for (const incident of incidentsMostSevereFirst) {
    const { path } = incident;
    if (!path || !matchingPaths.has(path)) continue;

    const incidentBand = visibleBand(incident, span);
    if (incidentBand !== null) visibleIncidents.push({ path, band: incidentBand });
  }

  const background = band('up', 'no fault seen', span.start, span.end);
  if (visibleIncidents.length === 0) return faultlessLanes([...matchingPaths], background);

  const incidentsPerHost = groupByFields(visibleIncidents, ({ path }) => path.host);
  return context.takeAndCountOmitted(incidentsPerHost, NETWORK_LANES, 'network lane').map((incidents) => {
    const serverNames = unique(incidents, ({ path }) => context.brokerLabelAt(path.server).name);
    // Where red bands overlap, `flattened` shows the last one.
    const mostSevereLast = incidents.map((each) => each.band).reverse();
    return {
      ...context.label('host', incidents[0].path.host),
      detail: `↔ ${serverNames.join(', ')}`,
      bands: flattened(mostSevereLast, background),
    };
  });
}

/** Null if the incident lies outside the axis. */
function visibleBand({ first, millis, text, isHarmful }: NetworkIncident, axisSpan: TimeSpan): Band | null {
  const minWidthMillis = MIN_BAND_SHARE * (axisSpan.end - axisSpan.start);
  const start = millisOf(first) ?? axisSpan.start;
  const isDurationUnknown = Number.isNaN(millis);
  const widthMillis = isDurationUnknown ? minWidthMillis : Math.max(millis, minWidthMillis);
  const end = start + widthMillis;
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

/** TCP payload bytes by client host. This chart needs no TLS keys. */
export function bytesChart(context: ReportContext): Chart[] {
  const candidates = groupByFields(chosenPaths(context.scope), ({ host }) => host).map((hostPaths) => {
    const counters = hostPaths.flatMap(({ toServer, toClient }) => [...countersOf(toServer), ...countersOf(toClient)]);
    const weight = sumOf(hostPaths, (path) => bothWays(path, 'bytes'));
    return { ...context.label('host', hostPaths[0].host), weight, values: () => context.counts(counters, 'bytes') };
  });
  return context.chart(
    'network',
    candidates.filter(({ weight }) => weight > 0),
  );
}
