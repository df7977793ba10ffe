import { groupByFields, maxOf } from '../../../base/collections.ts';
import type { Server } from '../../../request/server.ts';
import type { Band, Chart, Lane, TimeSpan, Values } from '../../../wording/report.ts';
import { offlineLogDirsOf } from '../../entities/brokers/brokers.ts';
import type { Outage } from '../../inference/brokers/outages/outage.ts';
import { outages } from '../../inference/brokers/outages/outages.ts';
import type { CoarseLatency } from '../../model/statistics/coarse-latency.ts';
import { type ChartActivity, OTHERS } from '../../model/traffic/activity.ts';
import { type Axis, millisOf } from './axis.ts';
import { band, flattened } from './bands.ts';
import { OTHERS_LABEL, type ReportContext } from './context.ts';
import type { SubjectLabel } from './labels.ts';

const BROKER_LANES = 6;
/** A broker counts as up for this long before and after a response: idle clients send a heartbeat every 3 to 5 seconds. */
const UP_MILLIS = 5000;
const outageTexts: Readonly<Record<Outage['kind'], string>> = { shutdown: 'shut down', stopped: 'down', unresponsive: 'not responding' };

/** Some of the coloured periods in one broker's row of the timeline. */
interface BrokerBands extends SubjectLabel {
  readonly bands: readonly Band[];
}

/**
 * A lane is a row of the report's timeline, and a band is a coloured period in it. A broker is drawn as down during its outages and while a
 * log directory is offline, as up around its responses, and otherwise as not seen.
 */
export function brokerLanes(context: ReportContext, activity: ChartActivity): Lane[] {
  const { span } = context.axis;
  if (span === null) return [];

  const allBands = [...outageBands(context, span), ...offlineLogDirBands(context, span), ...upBands(context, activity)];
  // A `subject` is a key such as `broker 2`. The servers beyond the model's limit are summed up as "others", which get no lane.
  const namedBands = allBands.filter(({ subject }) => subject !== OTHERS_LABEL.subject);
  const background = band('unknown', 'not seen', span.start, span.end);
  const lanes = groupByFields(namedBands, ({ subject }) => subject).map((bandSets) => {
    const overlappingBands = bandSets.flatMap(({ bands }) => bands);
    return { ...bandSets[0], detail: '', bands: flattened(overlappingBands, background) };
  });

  // Brokers with identical bands share a lane, except that a broker that a problem names keeps its own.
  const laneGroups = groupByFields(lanes, ({ subject, bands }) => {
    const keepsOwnLane = context.isFeatured(subject);
    return keepsOwnLane ? { subject } : { bands };
  });
  return context.takeAndCountOmitted(laneGroups, BROKER_LANES, 'broker lane').map(sharedLane);
}

/** If the broker did not recover, its band lasts to the end of the axis. */
function outageBands(context: ReportContext, { start, end }: TimeSpan): BrokerBands[] {
  return outages(context.model).map((outage) => ({
    ...context.brokerLabelAt(outage.observedServer, outage.nodeId),
    bands: [band('down', outageTexts[outage.kind], millisOf(outage.first) ?? start, millisOf(outage.recoveredAt) ?? end)],
  }));
}

function offlineLogDirBands(context: ReportContext, { start, end }: TimeSpan): BrokerBands[] {
  return Array.from(offlineLogDirsOf(context.model), ([broker, dirs]) => ({
    ...context.brokerLabel(broker),
    bands: dirs.map((dir) =>
      band('down', 'log directory offline', millisOf(dir.request.answeredAt) ?? start, millisOf(dir.recoveredAt) ?? end),
    ),
  }));
}

/** A band around each interval of the axis in which a broker responded. */
function upBands(context: ReportContext, activity: ChartActivity): BrokerBands[] {
  const edges = context.axis.millis;
  const bandAround = (index: number) => band('up', 'up', (edges[index] as number) - UP_MILLIS, (edges[index + 1] as number) + UP_MILLIS);

  return brokersOf(context, activity).map(({ label, listeners }) => {
    const responseCounts = context.axis.sums(listeners.map(({ responses }) => responses));
    return { ...label, bands: responseCounts.flatMap((count, index) => (count === 0 ? [] : bandAround(index))) };
  });
}

/** Merges the identical lanes of `broker 2` and `broker 10` into one lane named `brokers`, with the detail `2, 10`. */
function sharedLane(lanes: readonly [Lane, ...Lane[]]): Lane {
  if (lanes.length === 1) return lanes[0];

  const shortestFirst = (one: string, other: string) => one.length - other.length || (one < other ? -1 : 1);
  const ids = lanes.map(({ subject }) => subject.slice('broker '.length)).sort(shortestFirst);
  return { ...lanes[0], subject: OTHERS_LABEL.subject, name: 'brokers', detail: ids.join(', ') };
}

/** The 95th percentile of each broker's latency. If not all brokers fit, those with the highest peaks are preferred. */
export function latencyChart(context: ReportContext, activity: ChartActivity, isWanted = (_broker: SubjectLabel) => true): Chart[] {
  const brokers = brokersOf(context, activity).filter(({ label }) => isWanted(label));
  const candidates = brokers.flatMap(({ label, listeners }) => {
    const buckets = listeners.flatMap(({ latency }) => [...latency.buckets]);
    const values = p95PerInterval(context.axis, buckets);
    if (values.every((value) => value === null)) return [];
    return { ...label, weight: maxOf(values, (value) => value ?? 0), values: () => values };
  });
  return context.chart('latency', candidates);
}

function p95PerInterval(axis: Axis, buckets: readonly [time: number, latency: CoarseLatency][]): Values {
  const latencies = axis.map((): CoarseLatency | null => null);
  for (const [time, latency] of buckets) {
    const index = axis.indexOf(time);
    latencies[index] = latencies[index]?.joined(latency) ?? latency;
  }
  return latencies.map((latency) => latency?.percentiles()?.p95 ?? null);
}

/** Each broker with the time series of its listeners. A controller is included only if a problem names it, or if there are no brokers. */
function brokersOf(context: ReportContext, activity: ChartActivity) {
  const allListeners = labelledListeners(context, activity);
  const preferredListeners = allListeners.filter(({ isController, label }) => !isController || context.isFeatured(label.subject));
  const drawnListeners = preferredListeners.length > 0 ? preferredListeners : allListeners;
  return groupByFields(drawnListeners, ({ label }) => label.subject).map((listeners) => ({ label: listeners[0].label, listeners }));
}

/** The time series of each listener, with the label of its broker. */
function labelledListeners(context: ReportContext, { servers }: ChartActivity) {
  // Listeners that failed together count as one broker, even if no message shows that they have the same node id.
  const outageByServer = new Map(outages(context.model).flatMap((outage) => outage.servers.map((server) => [server, outage])));
  const labelOf = (server: Server | typeof OTHERS) => {
    if (server === OTHERS) return OTHERS_LABEL;
    const outage = outageByServer.get(server);
    return outage ? context.brokerLabelAt(outage.observedServer, outage.nodeId) : context.brokerLabelAt(server);
  };

  return Array.from(servers, ([server, series]) => ({ ...series, label: labelOf(server) }));
}
