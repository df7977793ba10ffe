import { useMemo } from 'preact/hooks';
import { bytesText, durationText } from '../../base/text/quantities.ts';
import type { Chart, MeasuredAt, TimeSpan, Values } from '../../wording/report.ts';
import { useReport } from '../context.ts';
import { amount } from '../format.ts';
import { Name, SectionLink } from './controls.tsx';
import { Plot } from './plot.tsx';
import { type HoverState, Track, UnseenBands } from './tracks.tsx';

/** A line that stays below this share of the chart's peak runs along the axis, so fading the others would leave nothing to see. */
const MIN_EMPHASISED_SHARE = 0.1;

interface ChartStyle {
  readonly title: string;
  /** The unit of the numbers in the legend. */
  readonly unit: string;
  readonly about: string;
  readonly legend: 'perSecond' | 'total' | 'peak';
  readonly format?: (value: number) => string;
  /** The minimum top of the y axis, so that the noise of a healthy cluster looks small. Ignored while a single series is isolated. */
  readonly leastTop?: number;
}

const styles: Readonly<Record<Chart['kind'], ChartStyle>> = {
  produced: {
    title: 'Produced',
    unit: 'records/s',
    legend: 'perSecond',
    about: 'Records when they were sent, without those that were refused',
  },
  consumed: { title: 'Consumed', unit: 'records/s', legend: 'perSecond', about: 'Records that consumers fetched' },
  errors: { title: 'Errors', unit: 'total', legend: 'total', about: 'Error codes in responses' },
  latency: {
    title: 'p95 latency',
    unit: 'peak',
    legend: 'peak',
    leastTop: 40,
    format: durationText,
    about: 'By broker, without the wait that a Fetch asks for',
  },
  lag: {
    title: 'Consumer lag',
    unit: 'peak, records',
    legend: 'peak',
    leastTop: 40,
    about: 'Log end minus committed offset, at its highest in each interval',
  },
  network: {
    title: 'Network',
    unit: 'per second',
    legend: 'perSecond',
    format: (bytes) => bytesText(Math.round(bytes)),
    about: 'TCP payload in both directions, by client host',
  },
  describes: { title: 'DescribeConfigs', unit: 'requests', legend: 'total', about: 'Requests by client id' },
};

/** `at broker 1`, `by 10.0.0.7` */
function placeText({ side, name }: MeasuredAt, { kind }: Chart): string {
  // A broker's own requests show the latency of other brokers too.
  if (side === 'broker') return kind === 'latency' ? `seen at ${name}` : `at ${name}`;
  return kind === 'produced' || kind === 'consumed' ? `by ${name}` : `for ${name}`;
}

interface ChartProps {
  /** The id of the chart's element. */
  readonly id: string;
  readonly chart: Chart;
  readonly span: TimeSpan;
}

/** A chart, and a legend with the values for `span`. Clicking a legend entry beside its link isolates that series. */
export function ChartTrack({ id, chart, span, pointed }: HoverState & ChartProps) {
  const { axis, zoomed, browser, emphasis } = useReport();
  const { legend, leastTop = 0, format = amount } = styles[chart.kind];
  const isLevel = legend === 'peak';
  const isolated = useIsolatedSeries(chart);

  const lines = useMemo(() => {
    const allLines = chart.series.map(({ values, subject }, colour) => ({
      values: zoomed.intervals.map((interval) => axis[isLevel ? 'peak' : 'perSecond'](values, interval)),
      colour,
      isEmphasised: emphasis.has(subject),
    }));

    const emphasisedPeak = peakOf(allLines.filter(({ isEmphasised }) => isEmphasised));
    const hasEmphasis = !isolated && chart.kind !== 'describes' && emphasisedPeak > MIN_EMPHASISED_SHARE * peakOf(allLines);
    return allLines
      .map(({ values, colour, isEmphasised }) => ({ values, colour, isFaded: hasEmphasis && !isEmphasised }))
      .filter(({ colour }) => !isolated || chart.series[colour] === isolated);
  }, [chart, axis, zoomed, emphasis, isLevel, isolated]);

  return (
    <Track id={id} kind={`chart ${chart.kind}`} label={<ChartLabel id={id} chart={chart} span={span} />} pointed={pointed}>
      {browser && <UnseenBands />}
      {browser && (
        <Plot
          axis={zoomed}
          lines={lines}
          leastTop={isolated ? 0 : leastTop}
          isStacked={legend === 'total'}
          format={(top) => `${format(top)}${isLevel ? '' : '/s'}`}
        />
      )}
    </Track>
  );
}

function peakOf(lines: readonly { readonly values: Values }[]): number {
  return Math.max(0, ...lines.flatMap(({ values }) => values.map((value) => value ?? 0)));
}

/** The series that the reader chose to see alone, if any. */
function useIsolatedSeries(chart: Chart) {
  const { view } = useReport();
  return chart.series.find(({ name }) => name === view[chart.kind]);
}

function ChartLabel({ id, chart, span }: ChartProps) {
  const { report, browser } = useReport();
  const { title, unit, about } = styles[chart.kind];
  return (
    <>
      <p title={about}>
        <span>
          <strong>{title}</strong> {report.measuredAt && <bdi>{placeText(report.measuredAt, chart)}</bdi>}
        </span>{' '}
        <span class="soft">{unit}</span>
      </p>
      <Legend id={id} chart={chart} span={span} />
      {chart.omitted > 0 && (
        <p class="soft">
          {amount(chart.omitted)} more, not drawn
          {browser && chart.kind !== 'errors' && <SectionLink id="search-draw">Choose one to draw</SectionLink>}
        </p>
      )}
    </>
  );
}

function Legend({ id, chart, span }: ChartProps) {
  const { axis, browser } = useReport();
  const { legend, format = amount } = styles[chart.kind];
  const isolated = useIsolatedSeries(chart);
  return (
    <ul class="legend">
      {chart.series.map((series, colour) => {
        const value = axis[legend](series.values, span);
        const isIsolated = series === isolated;
        const isHidden = isolated !== undefined && !isIsolated;
        return (
          <li key={series} class={`series${colour}${isHidden ? ' off' : ''}`}>
            <button
              type="button"
              aria-pressed={isIsolated}
              aria-label={`Show only ${series.name}`}
              title={isIsolated ? 'Show all series' : 'Show only this series'}
              onClick={() => browser?.setView({ [chart.kind]: isIsolated ? '' : series.name, at: id })}
            />
            <Name {...series} /> <span class="number">{value === null ? '–' : format(value)}</span>
          </li>
        );
      })}
    </ul>
  );
}
