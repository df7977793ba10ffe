import { KAFKA_COMMANDS } from '../../../../protocol/schema/kafka-commands.ts';
import { message } from '../../../../wording/message.ts';
import type { DoubtFields } from '../../../findings/rule.ts';
import { fixedDelay, lengthOf } from '../../../inference/consumers/commit-rhythm.ts';
import { RESTART_SECONDS } from '../../../inference/consumers/consumers.ts';
import { pollSecondsOf } from '../../../inference/consumers/progress/stalls.ts';
import type { CommitStall } from '../../../inference/consumers/stalls/combined-stalls.ts';
import { POLL_INTERVAL_MILLIS } from '../../../model/groups/members.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import { tooShortToTell } from '../../../wording/doubts.ts';
import { abandonedFetchOf } from './abandoned-fetches.ts';
import { isBetweenRuns, mayBeJob } from './batch-jobs.ts';

// Looks for harmless explanations of a stall: a period in which a committed offset did not advance although records were waiting.

const MAY_BE_DELAYED: DoubtFields = {
  doubt: message`the capture cannot tell whether the delay is intended, as it is in a retry topic`,
  actionInDoubt: message`check whether the application is meant to delay these records`,
};
const MAY_BE_TAKEN_OVER: DoubtFields = {
  doubt: message`a consumer outside the capture may have taken over`,
  actionInDoubt: message`check with ${KAFKA_COMMANDS.describeGroup} whether the group has members, and whether its offsets advance`,
};
// These read: "the capture is too short to tell <first argument>", and "capture again for more than <second argument>".
const MAY_RUN_AGAIN = tooShortToTell(message`whether this is a job that will run again`, message`the time between two of its runs`);
// A capture of four intervals includes three whole ones, which are needed to know the usual interval.
const MAY_BE_SCHEDULED = tooShortToTell(message`whether this is a scheduled job`, message`four times this pause`);
const MAY_COMMIT_RARELY = tooShortToTell(message`whether the consumer just commits rarely`, message`four times its commit interval`);

/** Why the capture can't show that the stall is a problem; null if it can. */
export function doubtOf(model: Model, stall: CommitStall): DoubtFields | null {
  const { state, owner, isFetching, committedOffset } = stall;
  if (fixedDelaySecondsOf(stall) !== null) return MAY_BE_DELAYED;
  if (state === 'resumed') return isBetweenRuns(model, stall) ? MAY_BE_SCHEDULED : null;
  if (stall.isUnconfirmed) return MAY_BE_TAKEN_OVER;

  const isGone = state === 'left' || state === 'silent';
  if (isGone && mayBeJob(model, stall, owner, committedOffset.lastCommit)) return MAY_RUN_AGAIN;
  if (!isCommitIntervalKnown(stall) && isFetching) return MAY_COMMIT_RARELY;

  const hasKnownCause = abandonedFetchOf(model, stall) !== null;
  const isLongEnoughForHang = lengthOf(stall) >= minHangSeconds(stall);
  if (hasKnownCause || isLongEnoughForHang) return null;

  // A new capture would begin during the stall and show no commits, so it must outlast the slowest allowed poll.
  const neededCaptureMillis = Math.max(owner?.assumedPollIntervalMillis ?? 0, POLL_INTERVAL_MILLIS);
  const cannotTell = isGone ? message`whether the consumer is only restarting` : message`a hang from a slow poll or a pause`;
  const otherCheck = message`check with ${KAFKA_COMMANDS.describeGroup} whether the offsets advance in that time`;
  return tooShortToTell(cannotTell, say.duration(neededCaptureMillis), otherCheck);
}

/** A hang lasts longer than a restart. If the usual commit interval is unknown, it also lasts longer than one poll may take. */
function minHangSeconds(stall: CommitStall): number {
  return isCommitIntervalKnown(stall) ? RESTART_SECONDS : Math.max(pollSecondsOf(stall.owner), RESTART_SECONDS);
}

export function isCommitIntervalKnown({ usualSeconds }: CommitStall): boolean {
  return usualSeconds !== null;
}

/** The constant time from a write to its commit, if that explains a past stall; otherwise null. */
export function fixedDelaySecondsOf(stall: CommitStall): number | null {
  return stall.state === 'resumed' ? fixedDelay(stall.committedOffset, stall) : null;
}
