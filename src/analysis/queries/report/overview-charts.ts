import { sumOf } from '../../../base/collections.ts';
import { codeName } from '../../../protocol/schema/enums.ts';
import { errorNames } from '../../../protocol/schema/error-codes.ts';
import type { Chart } from '../../../wording/report.ts';
import { pathFaults } from '../../inference/network/path-faults.ts';
import type { Counter } from '../../model/statistics/counter.ts';
import { type ChartActivity, OTHERS } from '../../model/traffic/activity.ts';
import { latencyChart } from './brokers.ts';
import { OTHERS_LABEL, type ReportContext } from './context.ts';
import type { SubjectLabel } from './labels.ts';
import { bytesChart } from './network.ts';
import { lagChart, throughputChart } from './traffic.ts';

/** The report's charts of the whole time window. */
export function overviewCharts(context: ReportContext, activity: ChartActivity): Chart[] {
  const { model } = context;
  const throughputCharts = throughputChart(context);
  const describeCharts = countChart(context, 'describes', activity.describesByClientId, (id) => context.label('client', id));
  // The chart of TCP bytes is drawn if the network had a fault, or if the capture has TLS connections, since it needs no decryption.
  const showsBytes = pathFaults(model).length > 0 || Boolean(model.capture.record?.connections.tls);

  return [
    ...(showsBytes ? bytesChart(context) : []),
    ...throughputCharts,
    ...countChart(context, 'errors', activity.errorsByCode, errorLabel),
    ...latencyChart(context, activity),
    ...lagChart(context),
    // If there is Produce or Fetch traffic, a chart of occasional DescribeConfigs requests would only distract.
    ...describeCharts.filter((chart) => throughputCharts.length === 0 || isBusy(chart)),
  ];
}

function countChart<Key>(
  context: ReportContext,
  kind: Chart['kind'],
  counters: Map<Key | typeof OTHERS, Counter>,
  labelOf: (key: Key) => SubjectLabel,
): Chart[] {
  const candidates = Array.from(counters, ([key, counter]) => ({
    ...(key === OTHERS ? OTHERS_LABEL : labelOf(key)),
    // In these counters, `records` is the number of errors or requests.
    weight: sumOf(counter.buckets(), ({ records }) => records),
    values: () => context.counts([counter]),
  }));
  return context.chart(kind, candidates);
}

function errorLabel(code: number): SubjectLabel {
  const name = codeName(errorNames, code);
  return { name, subject: `error ${name}` };
}

/** Whether any series has a mean of at least one event for each interval. */
function isBusy({ series }: Chart): boolean {
  return series.some(({ values }) => sumOf(values, (value) => value ?? 0) >= values.length);
}
