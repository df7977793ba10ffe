import type { Band } from '../../../wording/report.ts';
import { Intervals } from '../../inference/intervals.ts';

/** The minimum width of a band, as a share of the axis. An event without a duration must still be visible. */
export const MIN_BAND_SHARE = 0.005;

export function band(tone: Band['tone'], text: string, start: number, end: number): Band {
  return { tone, text, start, end };
}

/** Flattens overlapping bands into one sequence. An outage (`down`) covers any other band, and `ground` fills the gaps. */
export function flattened(layers: readonly Band[], ground: Band): Band[] {
  const cuts = layers.flatMap(({ start, end }) => [start, end]).filter((cut) => cut > ground.start && cut < ground.end);
  const byTime = new Intervals(layers, ({ start, end }) => [start, end]);
  const topAt = (cut: number) => {
    const shown = byTime.overlapping([cut, cut]).filter(({ end }) => cut < end);
    return shown.findLast(({ tone }) => tone === 'down') ?? shown[0] ?? ground;
  };
  const changes = [ground.start, ...cuts.sort((one, other) => one - other)]
    .map((cut) => ({ ...topAt(cut), start: cut }))
    .filter(({ text }, index, all) => text !== all[index - 1]?.text);
  return changes.map((change, index) => ({ ...change, end: changes[index + 1]?.start ?? ground.end }));
}
