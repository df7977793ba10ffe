import { maxOf } from '../../../base/collections.ts';
import { isAfter } from '../../../request/instants.ts';
import type { CommittedOffset } from '../../entities/consumers/offsets.ts';
import { MIN_STALL_SECONDS } from '../../model/consumers/group-offset.ts';
import { AUTO_COMMIT_MILLIS, type Member } from '../../model/groups/members.ts';
import type { Model } from '../../model/model.ts';
import { secondsOf } from '../../model/statistics/series.ts';
import { MAX_UNSEEN_MARKERS } from '../consumers/consumers.ts';
import { POLL_TOLERANCE_MILLIS, type PollGap } from './poll-intervals.ts';
import { successorOf } from './successors.ts';
import { heartbeatMillisOf, type Withdrawal } from './withdrawals.ts';

// Judges whether a member withdrew from its group because it had not polled for a whole poll interval (`max.poll.interval.ms`). A capture
// doesn't show polls, only events that accompany them: a Fetch, a commit or an assignment. A gap is the time since such an event.

/** For how long a member had been inactive when it withdrew. */
interface Inactivity {
  /** Its poll interval; null if the capture doesn't show it. */
  readonly intervalMillis: number | null;
  /** The time since it got records or partitions, if that is at least the poll interval. */
  readonly longGap: PollGap | null;
  /** The time since it advanced a committed offset, if it did. */
  readonly commitGap: PollGap | null;
}

export function firstLongGap(gaps: readonly PollGap[], intervalMillis: number | null): PollGap | null {
  // If the poll interval is unknown, the default commit interval serves as a heuristic minimum.
  const minMillis = (intervalMillis ?? AUTO_COMMIT_MILLIS) - POLL_TOLERANCE_MILLIS;
  return gaps.find(({ millis }) => millis >= minMillis) ?? null;
}

/** Whether a member seems to have stopped polling for a whole poll interval, left, and then joined its group again. */
export function isProbableTimeout(withdrawal: Withdrawal, inactivity: Inactivity, offsets: readonly CommittedOffset[]): boolean {
  if (hasCommittedRecently(inactivity) || !hasLeftAndRejoined(withdrawal)) return false;

  // Members also leave and join again after an error, or to change their subscription.
  const { state } = withdrawal;
  const { intervalMillis, longGap } = inactivity;
  if (longGap === null) {
    const waitingRecords = state.isNew || intervalMillis === null ? null : countLongWaitingRecords(withdrawal, intervalMillis, offsets);
    return waitingRecords !== null && waitingRecords > MAX_UNSEEN_MARKERS;
  }

  const hasConsumed = offsets.length > 0 || state.fetchedAt !== null;
  if (hasConsumed) return true;

  // Without any record or commit, the only evidence is a membership that ended within two poll intervals (a heuristic limit).
  return intervalMillis !== null && longGap.millis <= 2 * intervalMillis;
}

/** Whether a member that joined its group again may have last polled before the capture began. That alone is no evidence of a timeout. */
export function mayHaveTimedOutUnseen(withdrawal: Withdrawal, inactivity: Inactivity): boolean {
  const joinedBeforeCapture = !withdrawal.state.isNew;
  return joinedBeforeCapture && inactivity.longGap === null && !hasCommittedRecently(inactivity) && hasLeftAndRejoined(withdrawal);
}

export function hasLeftAndRejoined({ how, rejoin }: Withdrawal): boolean {
  return how === 'left' && rejoin !== null;
}

/** Whether a member's commits stopped long before its heartbeats did, although records were waiting. A crash stops both at once. */
export function hasStoppedCommitting(withdrawal: Withdrawal, inactivity: Inactivity, offsets: readonly CommittedOffset[]): boolean {
  const { intervalMillis, commitGap } = inactivity;
  if (commitGap === null) return false;

  const unseenMillis = withdrawal.how === 'silent' ? heartbeatMillisOf(withdrawal.state) : 0;
  if (hasCommittedRecently({ ...inactivity, commitGap: { ...commitGap, millis: commitGap.millis + unseenMillis } })) return false;

  // On its own host, a consumer that stopped fetching shows no newer log end. But what it fetched last was records, and not markers.
  const { fetchedAt } = withdrawal.state;
  const hasFetchedSince = fetchedAt !== null && isAfter(fetchedAt, commitGap.from);
  const idleMillis = Math.min(commitGap.millis, intervalMillis ?? commitGap.millis);
  return (countLongWaitingRecords(withdrawal, idleMillis, offsets) ?? 0) > (hasFetchedSince ? 0 : MAX_UNSEEN_MARKERS);
}

/**
 * The most records of one partition that had been waiting for a commit when a member withdrew: for half of `idleMillis` and longer than an
 * automatic commit takes, or long enough for a stall. Null if the capture shows no lag of its group.
 */
export function countLongWaitingRecords({ request }: Withdrawal, idleMillis: number, offsets: readonly CommittedOffset[]): number | null {
  const withdrewAt = secondsOf(request.sentAt);
  const minWaitMillis = Math.max(idleMillis / 2, Math.min(idleMillis, AUTO_COMMIT_MILLIS));
  const stalledSince = withdrewAt - Math.min(minWaitMillis / 1000, MIN_STALL_SECONDS);
  const counts = offsets.flatMap((offset) => {
    const committed = offset.committed.at(withdrewAt - POLL_TOLERANCE_MILLIS / 1000);
    const logEnd = offset.log?.highWatermark.at(stalledSince) ?? null;
    return committed === null || logEnd === null ? [] : logEnd - committed;
  });
  return counts.length === 0 ? null : maxOf(counts, (count) => count);
}

/** Whether a commit shows that the application still polled within the last poll interval, which rules out a timeout. */
function hasCommittedRecently({ intervalMillis, commitGap }: Inactivity): boolean {
  if (commitGap === null) return false;

  const committedJustBeforeLeaving = commitGap.millis <= 2 * POLL_TOLERANCE_MILLIS;
  if (committedJustBeforeLeaving) return true;
  if (intervalMillis === null) return false;

  // An automatic commit comes at most one commit interval after the last poll.
  const minCommitGapOfTimeout = intervalMillis - AUTO_COMMIT_MILLIS - POLL_TOLERANCE_MILLIS;
  return commitGap.millis <= minCommitGapOfTimeout;
}

/** For a member that timed out, the best estimate of the time since its last poll; null if there is none. */
export function gapSinceLastPoll({ intervalMillis, longGap, commitGap }: Inactivity): PollGap | null {
  if (commitGap === null) return longGap;
  // A Fetch is better evidence of a poll than a commit is.
  if (longGap?.since === 'fetch') return longGap;

  // The last poll was at least one poll interval before the timeout, so a more recent commit doesn't show when it was.
  const isTooRecent = intervalMillis !== null && commitGap.millis < intervalMillis - POLL_TOLERANCE_MILLIS;
  return isTooRecent ? null : commitGap;
}

export function hasRejoined(model: Model, member: Member): boolean {
  return successorOf(model, member) !== undefined;
}
