import type { Band } from '../../../wording/report.ts';
import { IntervalIndex } from '../../inference/statistics/intervals.ts';

// A band is a coloured period with a text, in one row of the report's timeline.

/** The minimum width of a band, as a share of the axis. An event without a duration must still be visible. */
export const MIN_BAND_SHARE = 0.005;

export function band(tone: Band['tone'], text: string, start: number, end: number): Band {
  return { tone, text, start, end };
}

/**
 * Flattens overlapping bands into one sequence. `background` gives the start and the end, and fills the gaps. Adjacent bands become one if
 * they have the same `identityOf`.
 */
export function flattened(layers: readonly Band[], background: Band, identityOf = ({ text }: Band): unknown => text): Band[] {
  const layersByTime = new IntervalIndex(layers, ({ start, end }) => ({ from: start, to: end }));
  const boundaries = layers
    .flatMap(({ start, end }) => [start, end])
    .filter((time) => time > background.start && time < background.end)
    .sort((one, other) => one - other);

  // A new band starts at each boundary where another one becomes visible, and lasts until the next one starts.
  const bands: Band[] = [];
  let previousLayer: Band | null = null;
  for (const time of [background.start, ...boundaries]) {
    const visibleLayer = topLayerAt(layersByTime, time) ?? background;
    const isNew = previousLayer === null || identityOf(visibleLayer) !== identityOf(previousLayer);
    if (isNew) bands.push({ ...visibleLayer, start: time });
    previousLayer = visibleLayer;
  }
  return bands.map((each, index) => ({ ...each, end: bands[index + 1]?.start ?? background.end }));
}

/** Of the bands that contain `time`, the visible one is the last with the tone `down`, or the first if none has that tone. */
function topLayerAt(layers: IntervalIndex<Band>, time: number): Band | undefined {
  const activeLayers = layers.overlapping({ from: time, to: time }).filter(({ end }) => time < end);
  return activeLayers.findLast(({ tone }) => tone === 'down') ?? activeLayers[0];
}
