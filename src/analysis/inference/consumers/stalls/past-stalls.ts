import type { CommittedOffset } from '../../../entities/consumers/offsets.ts';
import type { CommitPause } from '../../../model/consumers/group-offset.ts';
import type { Model } from '../../../model/model.ts';
import { secondsOf } from '../../../model/statistics/series.ts';
import { lengthOf, type SecondsSpan, STALL_FACTOR } from '../commit-rhythm.ts';
import type { PartitionStall } from './partition-stalls.ts';
import { completeUntil } from './unchanged-offsets.ts';
import { longestUsualWait } from './usual-wait.ts';
import { spanWithWaitingRecords } from './waiting-records.ts';

// A "pause" is a period in which a committed offset did not advance. A "wait" is the part of a pause in which there were records to commit,
// and a stall is an unusually long wait. Times are seconds since 1970.

/** A wait that has ended. `from` and `to` cover only its proven part, in which the capture would have shown a commit. */
interface PastWait extends SecondsSpan {
  readonly pause: CommitPause;
  /** The whole wait, up to the commit that ended the pause. */
  readonly wholeSpan: SecondsSpan;
}

/** The longest stall after which the offset moved again. */
export function pastStall(model: Model, committedOffset: CommittedOffset): PartitionStall | null {
  const [longestWait] = pastWaits(model, committedOffset);
  if (longestWait === undefined) return null;

  // The whole wait decides whether it is a stall, but only its proven part is reported.
  const { from, to, pause, wholeSpan } = longestWait;
  if (lengthOf(wholeSpan) <= STALL_FACTOR * longestUsualWait(committedOffset, wholeSpan)) return null;
  return { from, to, committedOffset, offset: pause.offset, state: 'resumed', pause };
}

/** The past pauses of an offset in which records were waiting, the longest first. */
export function pastWaits(model: Model, committedOffset: CommittedOffset): PastWait[] {
  const waits: PastWait[] = [];
  for (const pause of committedOffset.pauses) {
    const { offset, from, endedBy } = pause;
    const wholeSpan = spanWithWaitingRecords(committedOffset, offset, { from, to: secondsOf(endedBy.answeredAt) });
    if (wholeSpan === null) continue;

    const provenSpan = spanWithWaitingRecords(committedOffset, offset, { from, to: provenUntil(model, pause) });
    if (provenSpan !== null) waits.push({ ...provenSpan, pause, wholeSpan });
  }
  return waits.sort((one, other) => lengthOf(other) - lengthOf(one));
}

/** Until when the capture proves that the offset stood still. At `lastConfirmedAt`, an OffsetFetch or a commit last showed it unchanged. */
function provenUntil(model: Model, { lastConfirmedAt, endedBy, hadOneOwner }: CommitPause): number {
  if (!hadOneOwner) return secondsOf(lastConfirmedAt);

  // A sole owner sends all its commits on one connection, that of `endedBy`. So the pause is proven while that connection lacks no bytes.
  return completeUntil(model, [endedBy], lastConfirmedAt, endedBy.answeredAt);
}
