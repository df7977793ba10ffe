// Turns the segment scan, which has read the TCP headers of all captures, into a plan for reading each capture.
//
// Say a file was concatenated from captures of hosts A and B, and B's clock was set back by 100 s halfway through. The file then has two
// sources, which are series of packets that are in order and have one clock. B's source has two runs, before and after the step. A run is
// read in its stored order, with its own correction for the step. Each host is a tap: a capture point with its own clock, which may have
// several sources. A packet's time is shifted by the correction of its run, plus the clock offset of its tap.
//
// Splitting a capture into sources means copying its packets. So a capture is not split if it can be read in its stored order, with one
// shift for all its times.

import { groupBy, maxBy } from '../../base/collections.ts';
import { shifted } from '../../pipeline/capture/packet.ts';
import type { PacketRun, ReadPlan, Split } from '../../pipeline/capture/source.ts';
import type { OffsetChange } from '../../pipeline/tcp/connection-facts.ts';
import { PacketTimeSpan } from '../time/time-span.ts';
import { alignClocks, type ClockAlignment, type Clocks, type FoundSource, type Tap } from './clocks.ts';
import { orderOf, type RunRanges, type SourceRuns } from './order.ts';
import type { InterfaceRange, ScannedCapture, SegmentScan } from './segment-scan.ts';
import { findSetBacks } from './set-backs.ts';
import { betweenGroups, type Comparison } from './shared-segments.ts';

export interface ReadPlans {
  /** By the index of the capture. */
  readonly plans: readonly ReadPlan[];
  /** Null for a single source whose clock was not set back. */
  readonly alignment: ClockAlignment | null;
}

interface ScannedSource extends FoundSource {
  readonly runs: readonly ScannedRun[];
}

/** What becomes a {@link PacketRun}. */
interface ScannedRun {
  readonly interfaceRanges: RunRanges;
  /** The correction for the later times at which the clock was set back. */
  readonly shiftNanos: number;
}

interface NumberedSource {
  readonly source: ScannedSource;
  readonly number: number;
  /** The clock offset of its tap. */
  readonly shiftNanos: number;
}

/** Where the pipeline finds a source. */
interface Place {
  readonly capture: number;
  /** The index of the capture, unless that is split. The sources of split captures are numbered after all captures. */
  readonly number: number;
}

export function planReading(scan: SegmentScan): ReadPlans {
  const { captures, comparisons } = scan;
  const ownComparisons = comparisonsWithinCaptures(scan);
  const orders = captures.map((capture) => ({ capture, ...orderOf(capture, ownComparisons.get(capture) ?? []) }));

  // Clocks that were set back are corrected first. Only then does one offset hold between two hosts.
  const sequences = orders.flatMap((order) => order.sequences);
  const { setBacks, shifts } = findSetBacks(sequences, comparisons);
  const correctionOf = ({ range }: InterfaceRange) => shifts.get(range) ?? 0;
  const found = orders.map((order) => ({ ...order, sources: order.sources.map((runs) => scannedSourceOf(runs, correctionOf)) }));

  const allSources = found.flatMap(({ sources }) => sources);
  const corrected = comparisons.map((each) => each.shiftedBy(correctionOf(each.pair[1]) - correctionOf(each.pair[0])));
  const clocks = clocksOf(allSources, corrected);
  const shiftOf = (source: FoundSource) => clocks.taps.get(source)?.shiftNanos ?? 0;

  const places = new Map<FoundSource, Place>();
  let nextNumber = captures.length;
  const plans = found.map(({ capture, sources, isMisordered }, index): ReadPlan => {
    const taps = [...new Set(sources.flatMap((source) => clocks.taps.get(source) ?? []))];
    const hasOneShift = taps.length <= 1 && capture.interfaceRanges.every((each) => correctionOf(each) === 0);
    if (hasOneShift && !isMisordered) {
      for (const source of sources) places.set(source, { capture: index, number: index });
      return { shiftNanos: taps[0]?.shiftNanos ?? 0, split: null };
    }

    const numbered = sources.map((source) => ({ source, number: nextNumber++, shiftNanos: shiftOf(source) }));
    for (const { source, number } of numbered) places.set(source, { capture: index, number });
    return { shiftNanos: 0, split: splitOf(capture, numbered) };
  });
  if (allSources.length <= 1 && setBacks.length === 0) return { plans, alignment: null };

  const span = new PacketTimeSpan();
  for (const source of allSources) span.include(source.span);
  const shiftsNanos = allSources.flatMap((source) => source.runs.map((run) => shiftOf(source) + run.shiftNanos));
  const offsetChanges = clocks.unsteady.map((comparison) => offsetChangeOf(comparison, places));
  return { plans, alignment: { shiftsNanos, offsetChanges, setBacks, hasUnalignedClocks: clocks.hasUnalignedClocks, span } };
}

/** For each capture, the comparisons of two of its own ranges. */
function comparisonsWithinCaptures({ captures, comparisons }: SegmentScan) {
  const captureOf = new Map(captures.flatMap((capture) => capture.interfaceRanges.map((each) => [each, capture] as const)));
  const within = comparisons.filter(({ pair }) => captureOf.get(pair[0]) === captureOf.get(pair[1]));
  return groupBy(within, ({ pair }) => captureOf.get(pair[0]));
}

/** A run has one shift, so a new one begins wherever the clock was set back. */
function scannedSourceOf(uncutRuns: SourceRuns, correctionOf: (range: InterfaceRange) => number): ScannedSource {
  const runs = uncutRuns.flatMap((run) =>
    Array.from(groupBy(run, correctionOf), ([shiftNanos, interfaceRanges]) => ({ interfaceRanges, shiftNanos })),
  );

  const span = new PacketTimeSpan();
  for (const { interfaceRanges, shiftNanos } of runs) {
    const ends = interfaceRanges.flatMap(({ span: { first, last } }) => [first, last]);
    for (const end of ends) if (end !== null) span.add(shifted(end, shiftNanos));
  }
  return { id: (uncutRuns.flat()[0] as InterfaceRange).id, runs, span };
}

function clocksOf(sources: readonly ScannedSource[], comparisons: readonly Comparison<InterfaceRange>[]): Clocks {
  const rangesOf = ({ runs }: ScannedSource) => runs.flatMap(({ interfaceRanges }) => interfaceRanges);
  const sourceByRange = new Map(sources.flatMap((source) => rangesOf(source).map((range) => [range, source] as const)));
  const betweenSources = betweenGroups(comparisons, (range) => sourceByRange.get(range));
  return alignClocks(sources, betweenSources);
}

/** Assigns each packet of a capture to a run. If the file has grown since the scan, the new packets go to the run with the last scanned one. */
function splitOf(capture: ScannedCapture, numbered: readonly NumberedSource[]): Split {
  const lastRange = maxBy(capture.interfaceRanges, ({ lastNumber }) => lastNumber);
  const runByRange = new Map<InterfaceRange | undefined, PacketRun>();

  function addRun({ interfaceRanges: ranges, shiftNanos }: ScannedRun): PacketRun {
    const first = ranges.reduce((one, other) => (other.firstNumber < one.firstNumber ? other : one));
    const lastNumber = ranges.includes(lastRange) ? Number.POSITIVE_INFINITY : Math.max(...ranges.map((range) => range.lastNumber));
    const run = { start: first.start, lastNumber, shiftNanos };
    for (const range of ranges) runByRange.set(range, run);
    return run;
  }

  const sources = numbered.map(({ source, number, shiftNanos }) => ({ number, shiftNanos, runs: source.runs.map(addRun) }));
  const lastRun = runByRange.get(lastRange) as PacketRun;
  return {
    sources,
    runOf: (packet) => (packet.number > lastRange.lastNumber ? lastRun : (runByRange.get(capture.interfaceRangeOf(packet)) ?? lastRun)),
  };
}

/** An offset that has changed was at most `lowMillis` at one time, and at least `highMillis` at another: its bounds have crossed. */
function offsetChangeOf(comparison: Comparison<Tap>, places: ReadonlyMap<FoundSource, Place>): OffsetChange {
  const { pair, lowestUpperBoundNanos, highestLowerBoundNanos } = comparison;
  const placesOf = ({ sources }: Tap) => sources.flatMap((source) => places.get(source) ?? []);
  const captureOf = (tap: Tap) => Math.min(...placesOf(tap).map(({ capture }) => capture));
  const numbersOf = (tap: Tap) => placesOf(tap).map(({ number }) => number);
  return {
    captures: [captureOf(pair[0]), captureOf(pair[1])],
    sourcesByClock: [numbersOf(pair[0]), numbersOf(pair[1])],
    lowMillis: lowestUpperBoundNanos / 1e6,
    highMillis: highestLowerBoundNanos / 1e6,
  };
}
