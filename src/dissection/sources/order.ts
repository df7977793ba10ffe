// Groups the packet ranges of a capture into sources. A range ends at a file header, or where the time goes back. A source is a series of
// packets that are in order and have one clock. A part is what lies between two file headers.
//
// Say the time of a file goes back from 90 s to 30 s. There are two explanations, which need opposite treatment:
//
// - Files were concatenated in the wrong order, or come from several hosts. The ranges must then be merged by time. A file header at the
//   step shows that. Without one, as after `mergecap -a`, it takes proof from TCP: segments that belong before earlier ones, or that the
//   file has twice.
// - The clock was set back. The stored order is then right, and merging would mix two different minutes. That is certain if a connection
//   goes on across the step, and otherwise assumed unless concatenation is proved. `set-backs.ts` corrects the times.
//
// The interfaces of a pcapng file usually belong to one host, and a connection may use one for each direction. They are separate sources only
// if they prove to have different clocks.

import { groupBy } from '../../base/collections.ts';
import { nanosBetween, type PacketPosition } from '../../pipeline/capture/packet.ts';
import { MIN_MISPLACED_MILLIS } from '../../pipeline/net/packet-order.ts';
import { PacketTimeSpan } from '../time/time-span.ts';
import type { InterfaceRange, PacketRange, ScannedCapture } from './segment-scan.ts';
import { betweenGroups, type Comparison } from './shared-segments.ts';

/** One host stamps a packet at two of its interfaces within microseconds. */
const MIN_INTERFACE_OFFSET_NANOS = 1e6;

/** A run: ranges that are read in their stored order. Each has the packets of one interface. */
export type RunRanges = readonly InterfaceRange[];
/** The runs of one source, which are merged by time. */
export type SourceRuns = readonly RunRanges[];

export interface CaptureOrder {
  /** The ranges of each {@link Sequence}. */
  readonly sequences: readonly (readonly PacketRange[])[];
  /** In the order in which they are stored. */
  readonly sources: readonly SourceRuns[];
  /** Merging the sources gives another order than the capture has. */
  readonly isMisordered: boolean;
}

/** Times that a clock has shown twice, because it was set back. */
interface RepeatedPeriod {
  readonly first: PacketPosition;
  readonly last: PacketPosition;
}

/** Ranges that are read one after the other. */
interface Sequence {
  readonly ranges: PacketRange[];
  readonly span: PacketTimeSpan;
}

/** `comparisons` are those between the capture's own ranges. */
export function orderOf(capture: ScannedCapture, comparisons: readonly Comparison<InterfaceRange>[]): CaptureOrder {
  if (capture.isTooFragmented) return { sequences: [], sources: [[capture.interfaceRanges]], isMisordered: false };

  const repeats = betweenGroups(comparisons, ({ range }) => range).filter(({ isReliable }) => isReliable);
  const partsWithRepeats = new Set(repeats.filter(({ pair }) => pair[0].part === pair[1].part).map(({ pair }) => pair[0].part));
  const { sequences, isMisordered } = sequencesOf(capture, partsWithRepeats);

  const byPart = groupBy(sequences, ([first]) => (first as PacketRange).part);
  const sources = [...byPart]
    .sort(([one], [other]) => compareParts(one, other))
    .flatMap(([part, ofPart]) => {
      const runs = ofPart.map((ranges) => ranges.flatMap(({ interfaceRanges }) => [...interfaceRanges.values()]));
      // One capture point records each segment once, so runs that share segments are different sources.
      return partsWithRepeats.has(part) ? runs.map((run) => [run]) : [runs];
    });

  const comparisonsOf = groupBy(comparisons, ({ pair }) => pair[0]);
  return { sequences, sources: sources.flatMap((runs) => splitByClock(runs, comparisonsOf)), isMisordered };
}

/** Appends each range to the sequence of the range before it, or begins a new sequence with it. */
function sequencesOf(capture: ScannedCapture, partsWithRepeats: ReadonlySet<PacketRange['part']>): Omit<CaptureOrder, 'sources'> {
  const allRanges = new Set(capture.interfaceRanges.map(({ range }) => range));
  const repeatedPeriods = periodsShownTwice(allRanges);
  // In a repeated period, a segment may look misplaced although no files were concatenated.
  const mayBeMisplaced = ({ span }: PacketRange) => capture.isUnsorted && !repeatedPeriods.some((period) => beginsWithin(span, period));

  function staysBehindPrevious(range: PacketRange, goesBack: boolean): boolean {
    // Merging would put packets without a time first.
    if (beginsWithoutTime(range)) return true;

    const hasFileHeader = range.part !== range.previous?.part;
    if (!goesBack) return !hasFileHeader;

    const isConcatenated = hasFileHeader || mayBeMisplaced(range) || partsWithRepeats.has(range.part);
    return range.continuesPrevious || !isConcatenated;
  }

  const sequenceOf = new Map<PacketRange, Sequence>();
  let isMisordered = false;
  for (const range of allRanges) {
    const before = range.previous && sequenceOf.get(range.previous);
    const goesBack = before ? goesBackFrom(before.span, range.span) : false;
    const follows = staysBehindPrevious(range, goesBack);

    const sequence = before && follows ? before : { ranges: [], span: new PacketTimeSpan() };
    sequence.ranges.push(range);
    sequence.span.include(range.span);
    sequenceOf.set(range, sequence);
    isMisordered ||= goesBack && !follows;
  }
  return { sequences: Array.from(new Set(sequenceOf.values()), ({ ranges }) => ranges), isMisordered };
}

function beginsWithoutTime({ interfaceRanges }: PacketRange): boolean {
  const [first] = interfaceRanges.values();
  return Number.isNaN(first?.start.seconds);
}

/** For each step back across which a connection goes on, the period from the time after the step to the time before it. */
function periodsShownTwice(ranges: ReadonlySet<PacketRange>): RepeatedPeriod[] {
  return [...ranges].flatMap(({ previous, continuesPrevious, span: { first } }) => {
    const last = previous && continuesPrevious ? previous.span.last : null;
    return first === null || last === null || nanosBetween(first, last) < 0 ? [] : { first, last };
  });
}

function beginsWithin({ first }: PacketTimeSpan, period: RepeatedPeriod): boolean {
  return first !== null && nanosBetween(period.first, first) >= 0 && nanosBetween(first, period.last) >= 0;
}

function goesBackFrom({ last }: PacketTimeSpan, { first }: PacketTimeSpan): boolean {
  return last !== null && first !== null && nanosBetween(first, last) >= MIN_MISPLACED_MILLIS * 1e6;
}

/** Splits the runs of a source by interface, if those have different clocks. `comparisonsOf` is by the first of each pair. */
function splitByClock(runs: SourceRuns, comparisonsOf: ReadonlyMap<InterfaceRange, Comparison<InterfaceRange>[]>): SourceRuns[] {
  const own = new Set(runs.flat());
  const interfaceIds = [...new Set(own.values().map(({ interfaceId }) => interfaceId))].sort((one, other) => one - other);
  if (interfaceIds.length === 1) return [runs];

  const comparisons = own.values().flatMap((range) => comparisonsOf.get(range) ?? []);
  const betweenInterfaces = betweenGroups(comparisons, (range) => (own.has(range) ? { id: range.interfaceId } : undefined));
  if (!betweenInterfaces.some((comparison) => comparison.provesOffset(MIN_INTERFACE_OFFSET_NANOS))) return [runs];

  return interfaceIds.map((id) => runs.map((run) => run.filter(({ interfaceId }) => interfaceId === id)).filter((run) => run.length > 0));
}

/** Sorts values of `Packet.part` in their stored order. */
function compareParts(one: readonly number[], other: readonly number[]): number {
  return one.map((number, level) => number - (other[level] ?? 0)).find((difference) => difference !== 0) ?? 0;
}
