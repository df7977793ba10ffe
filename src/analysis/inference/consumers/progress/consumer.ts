import { maxOf, type NonEmpty } from '../../../../base/collections.ts';
import type { CommittedOffset } from '../../../entities/consumers/offsets.ts';
import type { Member } from '../../../model/groups/members.ts';
import type { Model } from '../../../model/model.ts';
import type { SecondsSpan } from '../commit-rhythm.ts';
import { ownerOf } from '../consumers.ts';
import { type FetchActivity, fetchActivityOf } from './fetch-activity.ts';
import { changedAt, commitTimesFrom } from './offset-changes.ts';

// Describes how often one consumer commits. Times are seconds since 1970, and `end` is the end of the examined time window.

/** A commit counts as due after this multiple of the usual interval. */
const DUE_FACTOR = 1.25;
/** A client may commit its partitions in separate requests. Those within this time count as one commit. */
const SAME_COMMIT_SECONDS = 1;

/** A member of the group, or a client that commits without joining it. */
export interface Consumer {
  readonly member: Member | null;
  readonly fetches: FetchActivity;
  /** When any of its offsets last changed; null if none did. */
  readonly advancedAt: number | null;
  /** The seconds between successive commits that changed an offset. */
  readonly intervals: readonly number[];
  /** The median of `intervals`; 0 if there are none. */
  readonly medianIntervalSeconds: number;
}

export const UNKNOWN_CONSUMER: Consumer = { member: null, fetches: 'unknown', advancedAt: null, intervals: [], medianIntervalSeconds: 0 };

/** The member that is assigned the partition or, if that is unknown, the member that committed the offset. */
export function memberOf(model: Model, offset: CommittedOffset): Member | null {
  return ownerOf(model, offset) ?? offset.member;
}

export function consumerOf(model: Model, offsets: NonEmpty<CommittedOffset>, span: SecondsSpan): Consumer {
  const member = memberOf(model, offsets[0]);
  const fetches = member === null ? 'unknown' : fetchActivityOf(model, member.lastRequest.client, span);
  const lastChangeAt = maxOf(offsets, ({ committed }) => changedAt(committed) ?? 0);

  const intervals = intervalsBetween(commitTimesFrom(offsets, span.from));
  const medianIndex = Math.floor((intervals.length - 1) / 2);
  const usualSeconds = intervals.toSorted((one, other) => one - other)[medianIndex] ?? 0;

  return { member, fetches, advancedAt: lastChangeAt > 0 ? lastChangeAt : null, intervals, medianIntervalSeconds: usualSeconds };
}

function intervalsBetween(times: readonly number[]): number[] {
  const intervals: number[] = [];
  let previous = times[0] ?? 0;
  for (const time of times) {
    if (time - previous < SAME_COMMIT_SECONDS) continue;
    intervals.push(time - previous);
    previous = time;
  }
  return intervals;
}

/**
 * The time at which to measure a consumer's lag: its last commit while the next one is not yet due, and otherwise `end`. A sink that
 * commits every 60 s always has old uncommitted records 50 s after a commit, so it is judged as of that commit until 75 s have passed.
 */
export function lagMeasuredAt({ advancedAt, medianIntervalSeconds }: Consumer, end: number): number {
  return advancedAt !== null && end - advancedAt <= DUE_FACTOR * medianIntervalSeconds ? advancedAt : end;
}
