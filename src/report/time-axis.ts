import { sumOf } from '../base/collections.ts';
import { DAY_MILLIS } from '../contract/time.ts';
import type { TimeSpan, Values } from '../wording/report.ts';

/** Round distances between ticks, in seconds. */
const TICK_SECONDS = [0.001, 0.005, 0.02, 0.1, 0.2, 0.5, 1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 21_600, 43_200];
const MAX_TICKS = 9;

/** The time that a report covers, in intervals. */
export class TimeAxis implements TimeSpan {
  readonly edges: readonly number[];
  readonly intervals: readonly TimeSpan[];
  readonly start: number;
  readonly end: number;

  constructor(edges: readonly number[]) {
    this.edges = edges;
    this.intervals = edges.slice(1).map((end, index) => ({ start: edges[index] as number, end }));
    this.start = edges[0] ?? 0;
    this.end = edges.at(-1) ?? 0;
  }

  /** The part of the axis inside a span, which must begin and end at interval edges. */
  within({ start, end }: TimeSpan): TimeAxis {
    return new TimeAxis(this.edges.filter((edge) => edge >= start && edge <= end));
  }

  overlaps({ start, end }: TimeSpan): boolean {
    return start <= this.end && end >= this.start;
  }

  includes(time: number): boolean {
    return this.overlaps({ start: time, end: time });
  }

  /** The position of a time on the axis, from 0 to 1. */
  share(time: number): number {
    return Math.min(1, Math.max(0, (time - this.start) / (this.end - this.start)));
  }

  /** Attributes that place an SVG element, at any width and without a script. */
  box({ start, end }: TimeSpan): { readonly x: string; readonly width: string } {
    const percent = (share: number) => `${(100 * share).toFixed(2)}%`;
    return { x: percent(this.share(start)), width: percent(Math.max(0, this.share(end) - this.share(start))) };
  }

  x(time: number): string {
    return this.box({ start: time, end: time }).x;
  }

  /** Widens a span to whole intervals, since the data has no finer resolution. */
  covering({ start, end }: TimeSpan): TimeSpan {
    const first = this.intervals.findLast((interval) => interval.start <= start)?.start ?? this.start;
    return { start: first, end: this.edges.find((edge) => edge >= end && edge > first) ?? this.end };
  }

  format({ start, end }: TimeSpan): string {
    return start <= this.start && end >= this.end ? '' : `${(start - this.start) / 1000}-${(end - this.start) / 1000}`;
  }

  parse(text: string): TimeSpan | null {
    const [start = Number.NaN, end = Number.NaN] = text.split('-').map((seconds) => this.start + Math.round(1000 * Number(seconds)));
    return start < end && this.intervals.length > 0 ? this.covering({ start, end }) : null;
  }

  ticks(): { readonly step: number; readonly times: readonly number[] } {
    const least = (this.end - this.start) / MAX_TICKS;
    const step = TICK_SECONDS.map((seconds) => seconds * 1000).find((each) => each >= least) ?? Math.ceil(least / DAY_MILLIS) * DAY_MILLIS;
    const times = Array.from({ length: MAX_TICKS }, (_, index) => (Math.ceil(this.start / step) + index) * step);
    return { step, times: times.filter((time) => time < this.end) };
  }

  /** `total`, `perSecond`, `peak` and `last` return null if no value in the span is known. */
  total(values: Values, span: TimeSpan): number | null {
    return this.#reduce(values, span, (sum, value) => sum + value);
  }

  /** The average over the intervals whose value is known. */
  perSecond(values: Values, span: TimeSpan): number | null {
    const total = this.total(values, span);
    const first = this.edges.indexOf(span.start);
    const known = this.intervals.slice(first, this.edges.indexOf(span.end)).filter((_, index) => values[first + index] !== null);
    return total && (1000 * total) / sumOf(known, ({ start, end }) => end - start);
  }

  peak(values: Values, span: TimeSpan): number | null {
    return this.#reduce(values, span, (peak, value) => Math.max(peak, value));
  }

  last(values: Values, span: TimeSpan): number | null {
    return this.#reduce(values, span, (_, value) => value);
  }

  #reduce(values: Values, { start, end }: TimeSpan, join: (result: number, value: number) => number): number | null {
    const known = values.slice(this.edges.indexOf(start), this.edges.indexOf(end)).filter((value) => value !== null);
    return known.length === 0 ? null : known.reduce(join);
  }
}

/** The place of a packet's time on the time axis, which has the aligned clock of the analysis. */
export function axisMillis(time: string | null, shiftMs = 0): number {
  return Date.parse(time ?? '') - shiftMs;
}

export function isSelected(time: number | null, selection: TimeSpan | null): boolean {
  return selection === null || (time !== null && time >= selection.start && time < selection.end);
}
