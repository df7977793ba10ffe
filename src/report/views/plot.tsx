import { useMemo } from 'preact/hooks';
import type { Values } from '../../wording/report.ts';
import type { TimeAxis } from '../time-axis.ts';

interface PlotLine {
  /** One for each interval of the axis. */
  readonly values: Values;
  /** The number of a `--series` colour in the style sheet. */
  readonly colour: number;
  readonly isFaded: boolean;
}

interface PlotProps {
  readonly axis: TimeAxis;
  readonly lines: readonly PlotLine[];
  readonly leastTop: number;
  readonly isStacked: boolean;
  readonly format: (value: number) => string;
}

/** Width and height of the drawing's own coordinates; it is stretched to its box. */
const SIZE = 1000;

/** Draws counts as stacked bars, and other values as lines. It never receives text from a capture: the legend is a separate component. */
export function Plot({ axis, lines, leastTop, isStacked, format }: PlotProps) {
  const { top, shapes } = useMemo(() => {
    // The first line matters most, and is drawn last.
    const drawn = (isStacked ? stacked(lines) : lines).toReversed();
    const top = roundUp(Math.max(leastTop, ...drawn.flatMap(({ values }) => values.map((value) => value ?? 0))));
    return { top, shapes: drawn.map((line) => ({ ...line, ...pathsOf(line.values, axis, top, isStacked) })) };
  }, [axis, lines, leastTop, isStacked]);
  const hasFaded = lines.some(({ isFaded }) => isFaded);
  return (
    <div class="drawing">
      <span class="top">{format(top)}</span>
      <span class="zero">0</span>
      <svg viewBox={`0 0 ${SIZE} ${SIZE}`} preserveAspectRatio="none" aria-hidden="true">
        <path class="grid" d={[0, SIZE / 2, SIZE].map((y) => `M0 ${y}H${SIZE}`).join('')} />
        {shapes.map(({ colour, isFaded, outline, area }) => (
          <g key={colour} class={`series${colour}${isFaded ? ' faded' : ''}`}>
            {(isStacked || (hasFaded && !isFaded)) && <path class={isStacked ? 'bars' : 'area'} d={area} />}
            {!isStacked && <path class="outline" d={outline} />}
          </g>
        ))}
      </svg>
    </div>
  );
}

function stacked(lines: readonly PlotLine[]): PlotLine[] {
  let sums: readonly number[] = [];
  return lines.map((line) => {
    sums = line.values.map((value, index) => (value ?? 0) + (sums[index] ?? 0));
    return { ...line, values: sums };
  });
}

/** Each interval gets points at its start, middle and end, so that a value between two gaps is a short line and not an invisible point. */
function pathsOf(values: Values, axis: TimeAxis, top: number, isStepped: boolean): { outline: string; area: string } {
  const point = (time: number, value: number) => `${(SIZE * axis.share(time)).toFixed(1)} ${Math.round(SIZE * (1 - value / top))}`;
  let outline = '';
  let area = '';
  for (const [index, { start, end }] of axis.intervals.entries()) {
    const before = values[index - 1] ?? null;
    const value = values[index] ?? null;
    const after = values[index + 1] ?? null;
    if (value === null) continue;
    const between = (other: number | null) => (isStepped ? value : (value + (other ?? value)) / 2);
    const points = [point(start, between(before)), point((start + end) / 2, value), point(end, between(after))].join('L');
    outline += `${before === null ? 'M' : 'L'}${points}`;
    area += `${before === null ? `M${point(start, 0)}` : ''}L${points}${after === null ? `V${SIZE}Z` : ''}`;
  }
  return { outline, area };
}

/** Rounds up to a round number that is at most 1.5 times the value. */
function roundUp(value: number): number {
  if (value <= 0) return 1;
  const power = 10 ** Math.floor(Math.log10(value));
  return power * ([1, 1.5, 2, 3, 4, 6, 8].find((factor) => factor * power >= value) ?? 10);
}
