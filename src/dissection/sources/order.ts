// Decides which stretches of a capture (`survey.ts`) are one source. The time of a file may go back for several reasons:
//
// - Files were joined in the wrong order, or those of several hosts were joined. The stretches must then be merged by time. A file header
//   shows that. Without one, it takes proof from TCP: segments that belong before earlier ones, or that the file has twice.
// - The clock was set back. The file's order is then right. That is certain if a connection goes on across the step, and otherwise
//   assumed unless a join is proved. Such a clock repeats a period, in which a segment may look misplaced although no files were joined.
//
// `set-backs.ts` corrects the times of such a clock.
//
// The interfaces of a pcapng file usually belong to one host, and a connection may use one for each direction. They are separate sources only
// if they prove to have different clocks.

import { groupBy } from '../../base/collections.ts';
import { nanosBetween, type PacketPosition } from '../../pipeline/capture/packet.ts';
import { MIN_MISPLACED_MILLIS } from '../../pipeline/net/packet-order.ts';
import { PacketTimeSpan } from '../time/time-span.ts';
import { betweenGroups, type Comparison } from './shared-segments.ts';
import type { Stretch, SurveyedCapture, Track } from './survey.ts';

/** One host stamps a packet at two of its interfaces within microseconds. */
const MIN_INTERFACE_OFFSET_NANOS = 1e6;

export interface CaptureOrder {
  /** The stretches that are read one after the other. */
  readonly sequences: readonly (readonly Stretch[])[];
  /** The tracks of each run of each source, in the order in which they are stored. */
  readonly sources: readonly (readonly (readonly Track[])[])[];
  /** Merging the sources gives another order than the capture has. */
  readonly isMisordered: boolean;
}

interface RepeatedPeriod {
  readonly first: PacketPosition;
  readonly last: PacketPosition;
}

/** Stretches that are read one after the other. */
interface Sequence {
  readonly stretches: Stretch[];
  readonly span: PacketTimeSpan;
}

/** `comparisons` are those between the capture's own tracks. */
export function orderOf(capture: SurveyedCapture, comparisons: readonly Comparison<Track>[]): CaptureOrder {
  if (capture.isTooFragmented) return { sequences: [], sources: [[capture.tracks]], isMisordered: false };

  const repeats = betweenGroups(comparisons, ({ stretch }) => stretch).filter(({ isReliable }) => isReliable);
  const partsWithRepeats = new Set(repeats.filter(({ pair }) => pair[0].part === pair[1].part).map(({ pair }) => pair[0].part));

  const allStretches = new Set(capture.tracks.map(({ stretch }) => stretch));
  const repeatedPeriods = periodsShownTwice(allStretches);

  const sequences = new Map<Stretch, Sequence>();
  let isMisordered = false;
  for (const stretch of allStretches) {
    const { span } = stretch;
    const before = stretch.previous && sequences.get(stretch.previous);
    const goesBack = before ? goesBackFrom(before.span, span) : false;
    const mayBeMisplaced = capture.isUnsorted && !repeatedPeriods.some((period) => beginsWithin(span, period));
    const isJoinProved = stretch.part !== stretch.previous?.part || mayBeMisplaced || partsWithRepeats.has(stretch.part);
    const isSetBack = goesBack && (stretch.continuesPrevious || !isJoinProved);
    // Merging would put packets without a time first. They stay behind the packet before them.
    const hasNoTime = Number.isNaN(stretch.tracks.values().next().value?.start.seconds);
    const isSameFile = stretch.part === stretch.previous?.part;
    const follows = isSetBack || hasNoTime || (isSameFile && !goesBack);

    const sequence = before && follows ? before : { stretches: [], span: new PacketTimeSpan() };
    sequence.stretches.push(stretch);
    sequence.span.include(span);
    sequences.set(stretch, sequence);
    isMisordered ||= goesBack && !follows;
  }

  const found = Array.from(new Set(sequences.values()), ({ stretches }) => stretches);
  const byPart = groupBy(found, ([first]) => (first as Stretch).part);
  const sources = [...byPart]
    .sort(([one], [other]) => compareParts(one, other))
    .flatMap(([part, ofPart]) => {
      const runs = ofPart.map((stretches) => stretches.flatMap(({ tracks }) => [...tracks.values()]));
      // One capture point records each segment once, so runs that share segments are different sources.
      return partsWithRepeats.has(part) ? runs.map((run) => [run]) : [runs];
    });

  const comparisonsOf = groupBy(comparisons, ({ pair }) => pair[0]);
  return { sequences: found, sources: sources.flatMap((runs) => byClock(runs, comparisonsOf)), isMisordered };
}

/** For each step back across which a connection goes on, the period from the time after the step to the time before it. */
function periodsShownTwice(stretches: ReadonlySet<Stretch>): RepeatedPeriod[] {
  return [...stretches].flatMap(({ previous, continuesPrevious, span: { first } }) => {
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
function byClock(runs: Track[][], comparisonsOf: ReadonlyMap<Track, Comparison<Track>[]>): Track[][][] {
  const own = new Set(runs.flat());
  const interfaceIds = [...new Set(own.values().map(({ interfaceId }) => interfaceId))].sort((one, other) => one - other);
  if (interfaceIds.length === 1) return [runs];

  const comparisons = own.values().flatMap((track) => comparisonsOf.get(track) ?? []);
  const betweenInterfaces = betweenGroups(comparisons, (track) => (own.has(track) ? { id: track.interfaceId } : undefined));
  if (!betweenInterfaces.some((comparison) => comparison.provesOffset(MIN_INTERFACE_OFFSET_NANOS))) return [runs];

  return interfaceIds.map((id) => runs.map((run) => run.filter(({ interfaceId }) => interfaceId === id)).filter((run) => run.length > 0));
}

function compareParts(one: readonly number[], other: readonly number[]): number {
  return one.map((number, level) => number - (other[level] ?? 0)).find((difference) => difference !== 0) ?? 0;
}
