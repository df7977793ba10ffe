import { sumOf } from '../../../src/base/collections.ts';
import type { Chart, Lane } from '../../../src/wording/report.ts';
import { describeViolations, errorViolations, networkViolations, recordViolations } from './counts.ts';
import { chartsOf, type Facts, type PlacedChart } from './facts.ts';
import { lagViolations } from './lag.ts';
import { latencyViolations } from './latency.ts';

const oracles: Readonly<Record<Chart['kind'], (facts: Facts, chart: PlacedChart) => Iterable<string>>> = {
  produced: recordViolations,
  consumed: recordViolations,
  network: networkViolations,
  errors: errorViolations,
  describes: describeViolations,
  latency: latencyViolations,
  lag: lagViolations,
};

/** Where a line in the overview or on a page disagrees with the findings, rows or exchanges of the same capture. */
export function chartViolations(facts: Facts): string[] {
  const ofCharts = chartsOf(facts.report).flatMap((chart) =>
    Array.from(oracles[chart.kind](facts, chart), (text) => `${chart.page?.[0] ?? 'overview'}, ${chart.kind}: ${text}`),
  );
  return [...ofCharts, ...facts.report.groups.flatMap(laneViolations)];
}

/** A lane may have more bands than rebalances, since a member that leaves during one divides its band. */
function laneViolations({ name, detail, bands }: Lane): string[] {
  const drawn = sumOf(bands, ({ text }) => (text === 'rebalance' ? 1 : Number(/^(\d+) rebalances$/.exec(text)?.[1] ?? 0)));
  return drawn < Number.parseInt(detail, 10) ? [`the lane of ${name} has ${detail}, but draws ${drawn}`] : [];
}
