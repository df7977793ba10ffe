// Groups the packets of a capture into sources. A source is a series of packets that are in order and have one clock. The input is the
// ranges from `segment-scan.ts`: consecutive packets, up to the next file header or step back in time. A part is all that lies between two
// file headers, and so has one or more ranges.
//
// Say the time of a file goes back from 90 s to 30 s. There are two explanations, which need opposite treatment:
//
// - Files were concatenated in the wrong order, or come from several hosts. The ranges must then be merged by time. A file header at the
//   step shows that. Without one, as after `mergecap -a`, it takes proof from TCP: segments that belong before earlier ones, or that the
//   file has twice.
// - The clock was set back. The stored order is then right, and merging would mix two different minutes. That is certain if a connection
//   goes on across the step, and otherwise assumed unless concatenation is proved. `set-backs.ts` corrects the times.
//
// The interfaces of a pcapng file usually belong to one host, and a connection may use one for each direction. They are separate sources
// only if they prove to have different clocks.

import { groupBy } from '../../base/collections.ts';
import { nanosBetween, type PacketPosition } from '../../pipeline/capture/packet.ts';
import { MIN_MISPLACED_MILLIS } from '../../pipeline/net/packet-order.ts';
import { PacketTimeSpan } from '../time/time-span.ts';
import type { InterfaceRange, PacketRange, ScannedCapture } from './segment-scan.ts';
import { betweenGroups, type Comparison } from './shared-segments.ts';

/** One host stamps a packet at two of its interfaces within microseconds. */
const MIN_INTERFACE_OFFSET_NANOS = 1e6;

/** A run: a {@link Sequence} as the list of its interface ranges, or only those of one interface. It is read in its stored order. */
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

/** Consecutive ranges whose stored order is kept. Different sequences are merged by time. */
interface Sequence {
  readonly ranges: PacketRange[];
  readonly span: PacketTimeSpan;
}

/** Finds the sources of one capture. `comparisons` describe the segments that two of this capture's ranges both contain. */
export function orderOf(capture: ScannedCapture, comparisons: readonly Comparison<InterfaceRange>[]): CaptureOrder {
  if (capture.isTooFragmented) return { sequences: [], sources: [[capture.interfaceRanges]], isMisordered: false };

  const sharingRanges = betweenGroups(comparisons, ({ range }) => range).filter(({ isReliable }) => isReliable);
  const partsWithDuplicates = new Set(sharingRanges.filter(({ pair }) => pair[0].part === pair[1].part).map(({ pair }) => pair[0].part));
  const { sequences, isMisordered } = sequencesOf(capture, partsWithDuplicates);

  const byPart = groupBy(sequences, ([first]) => (first as PacketRange).part);
  const sources = [...byPart]
    .sort(([one], [other]) => compareParts(one, other))
    .flatMap(([part, ofPart]) => {
      const runs = ofPart.map((ranges) => ranges.flatMap(({ interfaceRanges }) => [...interfaceRanges.values()]));
      // One capture point records each segment once, so runs that share segments are different sources.
      return partsWithDuplicates.has(part) ? runs.map((run) => [run]) : [runs];
    });

  const comparisonsByFirst = groupBy(comparisons, ({ pair }) => pair[0]);
  return { sequences, sources: sources.flatMap((runs) => splitByClock(runs, comparisonsByFirst)), isMisordered };
}

/** Appends each range to the sequence of the range before it, or begins a new sequence with it. */
function sequencesOf(capture: ScannedCapture, partsWithDuplicates: ReadonlySet<PacketRange['part']>): Omit<CaptureOrder, 'sources'> {
  const allRanges = new Set(capture.interfaceRanges.map(({ range }) => range));
  const repeatedPeriods = periodsShownTwice(allRanges);
  // TCP's evidence of a wrong order doesn't count where a clock was set back, since segments there may look misplaced without
  // concatenation.
  const mayBeMisplaced = ({ span }: PacketRange) => capture.isUnsorted && !repeatedPeriods.some((period) => beginsWithin(span, period));

  function extendsPreviousSequence(range: PacketRange, goesBack: boolean): boolean {
    // As a sequence of its own, this range would be merged first, since its first packet has no time.
    if (beginsWithoutTime(range)) return true;

    const hasFileHeader = range.part !== range.previous?.part;
    if (!goesBack) return !hasFileHeader;

    const isConcatenated = hasFileHeader || mayBeMisplaced(range) || partsWithDuplicates.has(range.part);
    return range.continuesPrevious || !isConcatenated;
  }

  const sequenceOf = new Map<PacketRange, Sequence>();
  let isMisordered = false;
  for (const range of allRanges) {
    const before = range.previous && sequenceOf.get(range.previous);
    const goesBack = before ? goesBackFrom(before.span, range.span) : false;
    const isAppended = extendsPreviousSequence(range, goesBack);

    const sequence = before && isAppended ? before : { ranges: [], span: new PacketTimeSpan() };
    sequence.ranges.push(range);
    sequence.span.include(range.span);
    sequenceOf.set(range, sequence);
    isMisordered ||= goesBack && !isAppended;
  }
  return { sequences: Array.from(new Set(sequenceOf.values()), ({ ranges }) => ranges), isMisordered };
}

function beginsWithoutTime({ interfaceRanges }: PacketRange): boolean {
  const [first] = interfaceRanges.values();
  return Number.isNaN(first?.start.seconds);
}

/**
 * Finds the periods that a clock has shown twice. If the time goes back from 90 s to 30 s while a connection goes on, that is 30 s to 90 s.
 */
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

/** Splits a source into one for each interface, if the interfaces have different clocks. The map's key is the first range of each pair. */
function splitByClock(runs: SourceRuns, comparisonsByFirst: ReadonlyMap<InterfaceRange, Comparison<InterfaceRange>[]>): SourceRuns[] {
  const own = new Set(runs.flat());
  const interfaceIds = [...new Set(own.values().map(({ interfaceId }) => interfaceId))].sort((one, other) => one - other);
  if (interfaceIds.length === 1) return [runs];

  const comparisons = own.values().flatMap((range) => comparisonsByFirst.get(range) ?? []);
  const betweenInterfaces = betweenGroups(comparisons, (range) => (own.has(range) ? { id: range.interfaceId } : undefined));
  if (!betweenInterfaces.some((comparison) => comparison.provesOffset(MIN_INTERFACE_OFFSET_NANOS))) return [runs];

  return interfaceIds.map((id) => runs.map((run) => run.filter(({ interfaceId }) => interfaceId === id)).filter((run) => run.length > 0));
}

/** Sorts values of `Packet.part` in their stored order. */
function compareParts(one: readonly number[], other: readonly number[]): number {
  return one.map((number, level) => number - (other[level] ?? 0)).find((difference) => difference !== 0) ?? 0;
}
