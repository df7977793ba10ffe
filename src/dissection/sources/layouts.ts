// Turns a survey into the layouts by which the captures are read. A capture is split only if its own order or a single shift won't do.

import { groupBy } from '../../base/collections.ts';
import type { CaptureLayout, Run, Split } from '../../pipeline/capture/source.ts';
import type { OffsetChange } from '../../pipeline/tcp/connection-facts.ts';
import { PacketTimeSpan } from '../time/time-span.ts';
import { alignClocks, type ClockAlignment, type Clocks, type Tap } from './clocks.ts';
import { type FoundSource, orderOf } from './order.ts';
import { betweenGroups, type Comparison } from './shared-segments.ts';
import type { Survey, SurveyedCapture, Track } from './survey.ts';

export interface Layouts {
  /** By the index of the capture. */
  readonly layouts: readonly CaptureLayout[];
  /** Null unless clocks were compared. */
  readonly alignment: ClockAlignment | null;
}

/** Where the pipeline finds a source. */
interface Place {
  readonly capture: number;
  /** See `sourceOf` in `packet.ts`. */
  readonly number: number;
}

export function layOut({ captures, comparisons }: Survey, alignsClocks: boolean): Layouts {
  const captureOf = new Map(captures.flatMap((capture) => capture.tracks.map((track) => [track, capture] as const)));
  const inner = groupBy(comparisons, ({ pair }) => (captureOf.get(pair[0]) === captureOf.get(pair[1]) ? captureOf.get(pair[0]) : null));
  const orders = captures.map((capture) => ({ capture, ...orderOf(capture, inner.get(capture) ?? []) }));

  const all = orders.flatMap(({ sources }) => sources);
  const clocks = alignsClocks && all.length > 1 ? clocksOf(all, comparisons) : null;
  const shiftOf = (source: FoundSource) => clocks?.taps.get(source)?.shiftNanos ?? 0;

  const places = new Map<FoundSource, Place>();
  let nextNumber = captures.length;
  const layouts = orders.map(({ capture, sources, isMisordered }, index): CaptureLayout => {
    const taps = [...new Set(sources.flatMap((source) => clocks?.taps.get(source) ?? []))];
    if (!isMisordered && taps.length <= 1) {
      for (const source of sources) places.set(source, { capture: index, number: index });
      return { shiftNanos: taps[0]?.shiftNanos ?? 0, split: null };
    }

    const numbered = sources.map((source) => ({ source, number: nextNumber++, shiftNanos: shiftOf(source) }));
    for (const { source, number } of numbered) places.set(source, { capture: index, number });
    return { shiftNanos: 0, split: splitOf(capture, numbered) };
  });
  if (clocks === null) return { layouts, alignment: null };

  const span = new PacketTimeSpan();
  for (const source of all) span.include(source.span);
  const offsetChanges = clocks.unsteady.map((comparison) => offsetChangeOf(comparison, places));
  return { layouts, alignment: { shiftsNanos: all.map(shiftOf), offsetChanges, hasUnalignedClocks: clocks.hasUnalignedClocks, span } };
}

function clocksOf(sources: readonly FoundSource[], comparisons: readonly Comparison<Track>[]): Clocks {
  const sourceOf = new Map(sources.flatMap((source) => source.runs.flat().map((track) => [track, source] as const)));
  const betweenSources = betweenGroups(comparisons, (track) => sourceOf.get(track));
  return alignClocks(sources, betweenSources);
}

function splitOf(capture: SurveyedCapture, numbered: readonly { source: FoundSource; number: number; shiftNanos: number }[]): Split {
  const lastTrack = capture.tracks.reduce((one, other) => (other.lastNumber > one.lastNumber ? other : one));
  const runByTrack = new Map<Track | undefined, Run>();

  function runOf(tracks: readonly Track[]): Run {
    const first = tracks.reduce((one, other) => (other.firstNumber < one.firstNumber ? other : one));
    const lastNumber = tracks.includes(lastTrack) ? Number.POSITIVE_INFINITY : Math.max(...tracks.map((track) => track.lastNumber));
    const run = { start: first.start, lastNumber };
    for (const track of tracks) runByTrack.set(track, run);
    return run;
  }

  const sources = numbered.map(({ source, number, shiftNanos }) => ({ number, shiftNanos, runs: source.runs.map(runOf) }));
  const lastRun = runByTrack.get(lastTrack) as Run;
  return {
    sources,
    runOf: (packet) => (packet.number > lastTrack.lastNumber ? lastRun : (runByTrack.get(capture.trackOf(packet)) ?? lastRun)),
  };
}

function offsetChangeOf({ pair, lowNanos, highNanos }: Comparison<Tap>, places: ReadonlyMap<FoundSource, Place>): OffsetChange {
  const placesOf = ({ sources }: Tap) => sources.flatMap((source) => places.get(source) ?? []);
  const captureOf = (tap: Tap) => Math.min(...placesOf(tap).map(({ capture }) => capture));
  const numbersOf = (tap: Tap) => placesOf(tap).map(({ number }) => number);
  return {
    captures: [captureOf(pair[0]), captureOf(pair[1])],
    sourcesByClock: [numbersOf(pair[0]), numbersOf(pair[1])],
    lowMillis: lowNanos / 1e6,
    highMillis: highNanos / 1e6,
  };
}
