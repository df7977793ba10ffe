// Corrects a clock that was set back. If a file's times run from 100 s to 250 s, and then from 150 s on, a config change at 220 s would seem to
// follow its undo at 180 s. So the packets before the step are shifted by 100 s, as those of a host whose clock is ahead are. The same goes for
// the rotated files before that one. The time that passed during the step itself is unknown, and counts as none.
//
// Captures that `mergecap -a` has joined also go back in time, and their times are right. So a shift needs one of two proofs, and the periods
// on either side of the step must not share a segment:
//
// - Connections go on across the step, and their later bytes have the earlier times.
// - The same two hosts exchange data at the same times in both periods. Two capture points would both have recorded that data, so this is one.

import { countWhile } from '../../base/collections.ts';
import { nanosBetween, type PacketPosition } from '../../pipeline/capture/packet.ts';
import { MIN_MISPLACED_MILLIS } from '../../pipeline/net/packet-order.ts';
import type { SetBack } from '../../pipeline/tcp/connection-facts.ts';
import { PacketTimeSpan } from '../time/time-span.ts';
import { HostPairs } from './host-pairs.ts';
import { betweenGroups, type Comparison, MARGIN_NANOS } from './shared-segments.ts';
import type { Stretch, Track } from './survey.ts';

/** Senders whose later bytes have the earlier time. A single packet with a wrong time makes one such sender, so one is no proof. */
const MIN_REVERSED_SENDERS = 2;
/** A rotated file follows the one before it within this share of the longer one's length. A longer gap is a missing file. */
const MAX_GAP_SHARE = 0.5;

/** Stretches that are read one after the other. They all have times. */
type Sequence = readonly Stretch[];

/** Stretches in which the time doesn't go back. */
interface Period {
  readonly id: number;
  readonly stretches: Stretch[];
  readonly span: PacketTimeSpan;
  readonly hostPairs: HostPairs;
}

interface SetBacks {
  readonly setBacks: readonly SetBack[];
  /** What is subtracted from the times of each stretch, if anything. */
  readonly shifts: ReadonlyMap<Stretch, number>;
}

/** `sequences` are those of all captures, as they were named or stored. */
export function findSetBacks(sequences: readonly Sequence[], comparisons: readonly Comparison<Track>[]): SetBacks {
  const timed = sequences.map((each) => each.filter(({ span }) => span.first !== null)).filter(({ length }) => length > 0);
  const recordings = recordingsOf(timed).map(periodsOf);

  const periodOf = new Map(recordings.flat().flatMap((period) => period.stretches.map((stretch) => [stretch, period] as const)));
  // Pairs of periods with at least one identical segment.
  const sharing = betweenGroups(comparisons, ({ stretch }) => periodOf.get(stretch)).filter((each) => each.segments > each.differing);
  const sharingKeys = new Set(sharing.map(({ pair }) => pairKey(...pair)));

  const setBacks: SetBack[] = [];
  const shifts = new Map<Stretch, number>();
  for (const periods of recordings) {
    let shiftNanos = 0;
    for (let index = periods.length - 1; index > 0; index--) {
      const before = periods[index - 1] as Period;
      const after = periods[index] as Period;
      if (!sharingKeys.has(pairKey(before, after)) && isProvenSetBack(before, after)) {
        const nanos = nanosBetween(startOf(after), endOf(before));
        setBacks.push({ at: startOf(after), nanos });
        shiftNanos += nanos + MARGIN_NANOS;
      }
      if (shiftNanos > 0) for (const stretch of before.stretches) shifts.set(stretch, shiftNanos);
    }
  }
  return { setBacks: setBacks.sort(({ at: one }, { at: other }) => one.capture - other.capture || one.number - other.number), shifts };
}

function isProvenSetBack(before: Period, after: Period): boolean {
  return reverses(before.stretches, after.stretches) || before.hostPairs.talkAtSameTimes(after.hostPairs);
}

/** Whether connections go on from one sequence into the other, with earlier times. */
function reverses(before: Sequence, after: Sequence): boolean {
  return (after[0]?.reversedSenders.get(before.at(-1) as Stretch) ?? 0) >= MIN_REVERSED_SENDERS;
}

/** Chains the sequences that one capture point has written one after the other. */
function recordingsOf(sequences: readonly Sequence[]): Stretch[][] {
  const nextOf = new Map<Sequence, Sequence>();
  // The two ends of each chain, by the other end.
  const lastByFirst = new Map(sequences.map((each) => [each, each]));
  const firstByLast = new Map(lastByFirst);
  const link = (one: Sequence, next: Sequence | undefined) => {
    const first = firstByLast.get(one);
    const last = next && lastByFirst.get(next);
    if (first === undefined || next === undefined || last === undefined || first === next || !continues(one, next)) return;

    nextOf.set(one, next);
    firstByLast.delete(one);
    lastByFirst.delete(next);
    lastByFirst.set(first, last);
    firstByLast.set(last, first);
  };

  // The given order comes first. After a step back, two files may end at the same time, so the times alone can be ambiguous.
  for (const [index, one] of sequences.entries()) link(one, sequences[index + 1]);

  const firstOf = (sequence: Sequence) => sequence[0] as Stretch;
  const byStart = [...lastByFirst.keys()].sort((one, other) => nanosBetween(startOf(firstOf(other)), startOf(firstOf(one))));
  for (const one of [...firstByLast.keys()])
    link(one, byStart[countWhile(byStart, (other) => goesBack(one.at(-1) as Stretch, firstOf(other)))]);

  return Array.from(lastByFirst.keys(), (first) => {
    const stretches: Stretch[] = [];
    for (let each: Sequence | undefined = first; each !== undefined; each = nextOf.get(each)) stretches.push(...each);
    return stretches;
  });
}

function continues(one: Sequence, next: Sequence): boolean {
  const last = one.at(-1) as Stretch;
  const first = next[0] as Stretch;
  if (goesBack(last, first)) return reverses(one, next);

  const lengthOf = (stretch: Stretch) => nanosBetween(startOf(stretch), endOf(stretch));
  return nanosBetween(endOf(last), startOf(first)) <= MAX_GAP_SHARE * Math.max(lengthOf(last), lengthOf(first));
}

function periodsOf(stretches: readonly Stretch[]): Period[] {
  const periods: Period[] = [];
  for (const stretch of stretches) {
    let period = periods.at(-1);
    if (period === undefined || goesBack(period, stretch)) {
      period = { id: stretch.id, stretches: [], span: new PacketTimeSpan(), hostPairs: new HostPairs() };
      periods.push(period);
    }

    period.stretches.push(stretch);
    period.span.include(stretch.span);
    period.hostPairs.include(stretch.hostPairs);
  }
  return periods;
}

function goesBack(before: Stretch | Period, after: Stretch): boolean {
  return nanosBetween(startOf(after), endOf(before)) >= MIN_MISPLACED_MILLIS * 1e6;
}

function startOf({ span }: Stretch | Period): PacketPosition {
  return span.first as PacketPosition;
}

function endOf({ span }: Stretch | Period): PacketPosition {
  return span.last as PacketPosition;
}

function pairKey(one: Period, other: Period): string {
  return `${Math.min(one.id, other.id)} ${Math.max(one.id, other.id)}`;
}
