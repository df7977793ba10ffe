import { groupByFields, maxOf } from '../../../base/collections.ts';
import type { Server } from '../../../request/server.ts';
import type { Chart, Lane } from '../../../wording/report.ts';
import { offlineLogDirsOf } from '../../entities/brokers.ts';
import { type Outage, outages } from '../../inference/brokers/outages.ts';
import { type Activity, OTHERS } from '../../model/activity.ts';
import type { CoarseLatency } from '../../model/coarse-latency.ts';
import { millisOf } from './axis.ts';
import { band, flattened } from './bands.ts';
import { OTHERS_LABEL, type ReportContext } from './context.ts';
import type { Label } from './labels.ts';

const BROKER_LANES = 6;
/** A broker counts as up for this long before and after a response: idle clients send a heartbeat every 3 to 5 seconds. */
const UP_MILLIS = 5000;
const outageTexts: Readonly<Record<Outage['kind'], string>> = { shutdown: 'shut down', stopped: 'down', unresponsive: 'not responding' };

/** Each broker with all its listeners. A controller's listener is included only if a problem names it, or if there are no brokers. */
function brokersOf(context: ReportContext, { servers }: Activity) {
  // Listeners that failed together count as one broker, even if no message shows that they have the same node id.
  const failed = new Map(outages(context.model).flatMap((outage) => outage.servers.map((server) => [server, outage])));
  const labelOf = (server: Server) => context.broker(failed.get(server)?.seenAt ?? server, failed.get(server)?.nodeId);
  const all = Array.from(servers, ([server, series]) => ({
    ...series,
    label: server === OTHERS ? OTHERS_LABEL : labelOf(server),
  }));
  const drawn = all.filter(({ isController, label }) => !isController || context.isFeatured(label.subject));
  return groupByFields(drawn.length > 0 ? drawn : all, ({ label }) => label.subject).map((listeners) => ({
    ...listeners[0].label,
    listeners,
  }));
}

export function latencyChart(context: ReportContext, activity: Activity, isWanted = (_broker: Label) => true): Chart[] {
  const { axis } = context;
  const candidates = brokersOf(context, activity)
    .filter(isWanted)
    .flatMap(({ listeners, ...label }) => {
      const latencies = axis.map((): CoarseLatency | null => null);
      for (const [time, latency] of listeners.flatMap((listener) => [...listener.latency.buckets])) {
        latencies[axis.indexOf(time)] = latencies[axis.indexOf(time)]?.joined(latency) ?? latency;
      }
      const values = latencies.map((latency) => latency?.percentiles()?.p95 ?? null);
      return values.some((value) => value !== null) ? { ...label, weight: maxOf(values, (value) => value ?? 0), values: () => values } : [];
    });
  return context.chart('latency', candidates);
}

/**
 * A broker's lane shows its outages and offline log directories. It is up around its responses, and otherwise unknown. Brokers with
 * identical bands share a lane, unless a problem names them.
 */
export function brokerLanes(context: ReportContext, activity: Activity): Lane[] {
  const edges = context.axis.millis;
  if (edges.length === 0) return [];
  const first = edges[0] as number;
  const last = edges.at(-1) as number;
  const downs = outages(context.model).map((outage) => ({
    ...context.broker(outage.seenAt, outage.nodeId),
    bands: [band('down', outageTexts[outage.kind], millisOf(outage.first) ?? first, millisOf(outage.back) ?? last)],
  }));
  const failedDisks = Array.from(offlineLogDirsOf(context.model), ([broker, dirs]) => ({
    ...context.brokerLabel(broker),
    bands: dirs.map(({ request, back }) =>
      band('down', 'log directory offline', millisOf(request.answeredAt) ?? first, millisOf(back) ?? last),
    ),
  }));
  const ups = brokersOf(context, activity).map(({ listeners, ...label }) => ({
    ...label,
    bands: context.axis
      .sums(listeners.map(({ responses }) => responses))
      .flatMap((responses, index) =>
        responses === 0 ? [] : band('up', 'up', (edges[index] as number) - UP_MILLIS, (edges[index + 1] as number) + UP_MILLIS),
      ),
  }));
  const brokers = groupByFields([...downs, ...failedDisks, ...ups], ({ subject }) => subject).filter(
    ([{ subject }]) => subject !== OTHERS_LABEL.subject,
  );
  const lanes = brokers.map((own) => {
    const layers = own.flatMap(({ bands }) => bands);
    return { ...own[0], detail: '', bands: flattened(layers, band('unknown', 'not seen', first, last)) };
  });
  const alike = groupByFields(lanes, ({ subject, bands }) => (context.isFeatured(subject) ? subject : bands));
  return context.take(alike, BROKER_LANES, 'broker lane').map(sharedLane);
}

function sharedLane(lanes: readonly [Lane, ...Lane[]]): Lane {
  if (lanes.length === 1) return lanes[0];
  const ids = lanes
    .map(({ subject }) => subject.slice('broker '.length))
    .sort((one, other) => one.length - other.length || (one < other ? -1 : 1));
  return { ...lanes[0], subject: 'others', name: 'brokers', detail: ids.join(', ') };
}
