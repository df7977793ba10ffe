// Corrects a clock that was set back. Say a file's times run from 100 s to 250 s, and then from 150 s on. A config change at 220 s, before
// the step, would seem to follow its undo at 180 s, after the step. So the packets before the step are moved 100 s earlier, also those in
// earlier rotated files. The time that passed during the step is unknown. It counts as `MARGIN_NANOS`, which keeps the packets in order.
//
// Captures that `mergecap -a` has concatenated also go back in time, but their times are right. If the periods before and after the step
// share a TCP segment, they are two recordings of the same traffic, and are not shifted. Otherwise a shift needs one of two proofs:
//
// - Connections go on across the step, and their later bytes have the earlier times.
// - The same two hosts exchange data from 150 s to 250 s in both periods. Two recordings of that time would share segments. These share
//   none, so they show different times.
//
// A range is a series of packets that ends at a file header, or where the time goes back. A sender is one direction of a connection. A
// chain is all that one capture point has written, such as a set of rotated files.

import { countWhile } from '../../base/collections.ts';
import { nanosBetween, type PacketPosition } from '../../pipeline/capture/packet.ts';
import { MIN_MISPLACED_MILLIS } from '../../pipeline/net/packet-order.ts';
import type { SetBack } from '../../pipeline/tcp/connection-facts.ts';
import { PacketTimeSpan } from '../time/time-span.ts';
import { HostPairs } from './host-pairs.ts';
import type { InterfaceRange, PacketRange } from './segment-scan.ts';
import { betweenGroups, type Comparison, MARGIN_NANOS } from './shared-segments.ts';

/** Senders whose later bytes have the earlier time. A single packet with a wrong time makes one such sender, so one is no proof. */
const MIN_REVERSED_SENDERS = 2;
/** A rotated file follows the one before it within this share of the longer one's length. A longer gap is a missing file. */
const MAX_GAP_SHARE = 0.5;

/** Ranges that are read in their stored order. A file has several sequences if its parts must be merged by time (`order.ts`). */
type Sequence = readonly PacketRange[];

/** Consecutive ranges of one capture point, between two steps back in time. */
interface Period {
  readonly id: number;
  readonly ranges: PacketRange[];
  readonly span: PacketTimeSpan;
  readonly hostPairs: HostPairs;
}

interface SetBacks {
  readonly setBacks: readonly SetBack[];
  /** What is subtracted from the times of each range, if anything. */
  readonly shifts: ReadonlyMap<PacketRange, number>;
}

/** `sequences` are those of all captures, in the order of the command line, and then in their order within a file. */
export function findSetBacks(sequences: readonly Sequence[], comparisons: readonly Comparison<InterfaceRange>[]): SetBacks {
  const timed = sequences.map((each) => each.filter(({ span }) => span.first !== null)).filter(({ length }) => length > 0);
  const chains = chainsOf(timed).map(periodsOf);

  const periodOf = new Map(chains.flat().flatMap((period) => period.ranges.map((range) => [range, period] as const)));
  // Pairs of periods with at least one identical segment. `segments` includes the `differing` ones, which have other data in each period.
  const sharing = betweenGroups(comparisons, ({ range }) => periodOf.get(range)).filter((each) => each.segments > each.differing);
  const sharingKeys = new Set(sharing.map(({ pair }) => pairKey(...pair)));

  const setBacks: SetBack[] = [];
  const shifts = new Map<PacketRange, number>();
  for (const periods of chains) {
    // The last period keeps its times. Each earlier one is shifted by all the steps that follow it.
    let shiftNanos = 0;
    for (let index = periods.length - 1; index > 0; index--) {
      const before = periods[index - 1] as Period;
      const after = periods[index] as Period;
      if (!sharingKeys.has(pairKey(before, after)) && isProvenSetBack(before, after)) {
        const nanos = nanosBetween(startOf(after), endOf(before));
        setBacks.push({ at: startOf(after), nanos });
        shiftNanos += nanos + MARGIN_NANOS;
      }
      if (shiftNanos > 0) for (const range of before.ranges) shifts.set(range, shiftNanos);
    }
  }
  return { setBacks: setBacks.sort(({ at: one }, { at: other }) => one.capture - other.capture || one.number - other.number), shifts };
}

function isProvenSetBack(before: Period, after: Period): boolean {
  return reverses(before.ranges, after.ranges) || before.hostPairs.talkAtSameTimes(after.hostPairs);
}

/** Whether connections go on from one sequence into the other, with earlier times. */
function reverses(before: Sequence, after: Sequence): boolean {
  return (after[0]?.reversedSenders.get(before.at(-1) as PacketRange) ?? 0) >= MIN_REVERSED_SENDERS;
}

/** Links the sequences that continue each other, and returns the ranges of each chain. */
function chainsOf(sequences: readonly Sequence[]): PacketRange[][] {
  const nextOf = new Map<Sequence, Sequence>();
  // The two ends of each chain, by the other end.
  const lastByFirst = new Map(sequences.map((each) => [each, each]));
  const firstByLast = new Map(lastByFirst);
  const linkIfContinued = (one: Sequence, next: Sequence | undefined) => {
    const first = firstByLast.get(one);
    const last = next && lastByFirst.get(next);
    // Only the end of one chain can be linked, and only to the beginning of another.
    if (first === undefined || next === undefined || last === undefined || first === next) return;
    if (!continues(one, next)) return;

    nextOf.set(one, next);
    firstByLast.delete(one);
    lastByFirst.delete(next);
    lastByFirst.set(first, last);
    firstByLast.set(last, first);
  };

  // The given order comes first. After a step back, two files may end at the same time, so the times alone can be ambiguous.
  for (const [index, one] of sequences.entries()) linkIfContinued(one, sequences[index + 1]);

  // Then each chain is tried with the one that begins soonest after its end.
  const firstOf = (sequence: Sequence) => sequence[0] as PacketRange;
  const byStart = [...lastByFirst.keys()].sort((one, other) => nanosBetween(startOf(firstOf(other)), startOf(firstOf(one))));
  for (const one of [...firstByLast.keys()]) {
    const earlierCount = countWhile(byStart, (other) => goesBack(one.at(-1) as PacketRange, firstOf(other)));
    linkIfContinued(one, byStart[earlierCount]);
  }

  return Array.from(lastByFirst.keys(), (first) => {
    const ranges: PacketRange[] = [];
    for (let each: Sequence | undefined = first; each !== undefined; each = nextOf.get(each)) ranges.push(...each);
    return ranges;
  });
}

function continues(one: Sequence, next: Sequence): boolean {
  const last = one.at(-1) as PacketRange;
  const first = next[0] as PacketRange;
  if (goesBack(last, first)) return reverses(one, next);

  const lengthOf = (range: PacketRange) => nanosBetween(startOf(range), endOf(range));
  return nanosBetween(endOf(last), startOf(first)) <= MAX_GAP_SHARE * Math.max(lengthOf(last), lengthOf(first));
}

function periodsOf(ranges: readonly PacketRange[]): Period[] {
  const periods: Period[] = [];
  for (const range of ranges) {
    let period = periods.at(-1);
    if (period === undefined || goesBack(period, range)) {
      period = { id: range.id, ranges: [], span: new PacketTimeSpan(), hostPairs: new HostPairs() };
      periods.push(period);
    }

    period.ranges.push(range);
    period.span.include(range.span);
    period.hostPairs.include(range.hostPairs);
  }
  return periods;
}

function goesBack(before: PacketRange | Period, after: PacketRange): boolean {
  return nanosBetween(startOf(after), endOf(before)) >= MIN_MISPLACED_MILLIS * 1e6;
}

function startOf({ span }: PacketRange | Period): PacketPosition {
  return span.first as PacketPosition;
}

function endOf({ span }: PacketRange | Period): PacketPosition {
  return span.last as PacketPosition;
}

function pairKey(one: Period, other: Period): string {
  return `${Math.min(one.id, other.id)} ${Math.max(one.id, other.id)}`;
}
