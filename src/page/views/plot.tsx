import { useLayoutEffect, useRef } from 'preact/hooks';
import uPlot from 'uplot';
import type { PlotProps } from '../context.ts';
import { useMedia } from './use-media.ts';

/** Draws counts as stacked bars, and other values as lines. No text from a capture gets here: the legend is a view of its own. */
export function Plot({ edges, lines, leastTop, isStacked, format }: PlotProps) {
  const box = useRef<HTMLDivElement>(null);
  const isDark = useMedia('(prefers-color-scheme: dark)');
  // The colours come from the style sheet, and so change with the scheme.
  useLayoutEffect(() => {
    const element = box.current as HTMLDivElement;
    const style = getComputedStyle(element);
    const variable = (name: string) => style.getPropertyValue(`--${name}`).trim();
    const size = () => ({ width: element.clientWidth, height: element.clientHeight });
    // The first line matters most, and is drawn last.
    const drawn = (isStacked ? stacked(lines) : lines).map((line, index) => ({ ...line, colour: variable(`series${index}`) })).reverse();
    const top = roundUp(Math.max(leastTop, ...drawn.flatMap(({ values }) => values.map((value) => value ?? 0))));
    const hasFaded = lines.some(({ isFaded }) => isFaded);
    const options: uPlot.Options = {
      ...size(),
      padding: [12, 0, 7, 0],
      legend: { show: false },
      cursor: { show: false },
      scales: { x: { time: false }, y: { range: [0, top] } },
      axes: [
        { show: false },
        {
          size: Number.parseInt(variable('gutter'), 10),
          font: `11px ${style.fontFamily}`,
          stroke: variable('soft'),
          ticks: { show: false },
          grid: { stroke: variable('grid'), width: 1 },
          splits: [0, top / 2, top],
          values: ['0', '', format(top)],
        },
      ],
      series: [
        {},
        ...drawn.map(({ colour, isFaded }) => ({
          ...(isStacked
            ? { width: 0, fill: `color-mix(in srgb, ${colour} ${isFaded ? 35 : 85}%, ${variable('paper')})` }
            : {
                width: isFaded ? 1.25 : 2,
                stroke: colour,
                alpha: isFaded ? 0.55 : 1,
                fill: `${colour}${hasFaded && !isFaded ? '30' : '00'}`,
              }),
          points: { show: false },
        })),
      ],
    };
    const times = edges.slice(1).flatMap((end, index) => [edges[index] as number, ((edges[index] as number) + end) / 2, end]);
    const plot = new uPlot(options, [times, ...drawn.map(({ values }) => pointsOf(values, isStacked))], element);
    const observer = new ResizeObserver(() => plot.setSize(size()));
    observer.observe(element);
    return () => {
      observer.disconnect();
      plot.destroy();
    };
  }, [edges, lines, leastTop, isStacked, format, isDark]);
  return <div class="canvas" ref={box} />;
}

function stacked(lines: PlotProps['lines']): PlotProps['lines'] {
  let sums: readonly number[] = [];
  return lines.map((line) => {
    sums = line.values.map((value, index) => (value ?? 0) + (sums[index] ?? 0));
    return { ...line, values: sums };
  });
}

/** The heights at the start, middle and end of each interval: so a value between two gaps is a short line, not an invisible point. */
function pointsOf(values: readonly (number | null)[], isStepped: boolean): (number | null)[] {
  return values.flatMap((value, index) => {
    if (value === null || isStepped) return [value, value, value];
    return [((values[index - 1] ?? value) + value) / 2, value, ((values[index + 1] ?? value) + value) / 2];
  });
}

/** To a round number at most half as large again. */
function roundUp(value: number): number {
  if (value <= 0) return 1;
  const power = 10 ** Math.floor(Math.log10(value));
  return power * ([1, 1.5, 2, 3, 4, 6, 8].find((factor) => factor * power >= value) ?? 10);
}
