import { lengthOf } from '../../../../base/period.ts';
import { KAFKA_COMMANDS } from '../../../../protocol/schema/kafka-commands.ts';
import { type Message, message } from '../../../../wording/message.ts';
import type { DoubtFields } from '../../../findings/rule.ts';
import { MAX_UNSEEN_MARKERS, MIN_RECORDS, RESTART_SECONDS } from '../../../inference/consumers/consumers.ts';
import { isConnectTask } from '../../../inference/consumers/frameworks.ts';
import { abandonedFetchOf, clientOfStall } from '../../../inference/consumers/stalls/abandoned-fetches.ts';
import { outlastsRestart } from '../../../inference/consumers/stalls/downtime.ts';
import { isUnusuallyLong, maxHarmlessSeconds, stoppedConsumerKind } from '../../../inference/consumers/stalls/stalls.ts';
import { POLL_INTERVAL_MILLIS } from '../../../model/groups/members.ts';
import type { Model } from '../../../model/model.ts';
import { CHECK_TASK_STATUS } from '../../../wording/consumers/connect-tasks.ts';
import { CHECK_OFFSETS, endsTooEarlyToTell, MAY_RUN_AGAIN, tooShortToTell } from '../../../wording/doubts.ts';
import type { CommitStall } from './combined-stalls.ts';
import { peakLagOf } from './peak-lag.ts';
import { isCausedByQuota } from './throttled-stalls.ts';

// Words the harmless explanations of a stall. One that is shorter than a restart is no problem yet, even if its group makes no progress.

const MAY_BE_DELAYED: DoubtFields = {
  doubt: message`the capture cannot tell whether the delay is intended, as it is in a retry topic`,
  actionInDoubt: message`check whether the application is meant to delay these records`,
};
const CHECK_GROUP = message`check with ${KAFKA_COMMANDS.describeGroup} whether the group has members, and whether its offsets advance`;
const MAY_BE_TAKEN_OVER: DoubtFields = { doubt: message`a consumer outside the capture may have taken over`, actionInDoubt: CHECK_GROUP };
const MAY_LACK_COMMITS: DoubtFields = {
  doubt: message`the capture may lack commits, or the group may no longer read this topic`,
  actionInDoubt: CHECK_GROUP,
};
const MAY_HAVE_NO_RECORDS: DoubtFields = {
  doubt: message`the consumer did not fetch, so the capture does not show whether records are waiting`,
  actionInDoubt: message`check with ${KAFKA_COMMANDS.describeGroup} whether the group has a lag. If so, read the consumer's log`,
};
const MAY_BE_MARKERS: DoubtFields = {
  doubt: message`so few offsets may be transaction markers, and no records`,
  actionInDoubt: message`check with ${KAFKA_COMMANDS.describeGroup} whether the lag grows`,
};
// These read: "the capture is too short to tell <first argument>", and "capture again for more than <second argument>".
// A capture of four intervals includes three whole ones, which are needed to know the usual interval.
const MAY_BE_SCHEDULED = tooShortToTell(message`whether this is a scheduled job`, message`four times this pause`);
const MAY_COMMIT_RARELY = tooShortToTell(
  message`whether the consumer hangs or just commits rarely`,
  message`four times its commit interval`,
  CHECK_OFFSETS,
);
// A consumer that doesn't join its group may stay connected without polling for any length of time.
const MAY_READ_ON_SCHEDULE = tooShortToTell(
  message`whether the consumer hangs or reads on a schedule`,
  message`the longest pause that it should make`,
  message`read its log`,
);

/** Why the capture can't show that the stall is a problem; null if it can. */
export function doubtOf(model: Model, stall: CommitStall): DoubtFields | null {
  const { state, owner, isFetching, doubt } = stall;
  if (doubt === 'fixed-delay') return MAY_BE_DELAYED;
  if (state === 'resumed') return doubt === 'job' ? MAY_BE_SCHEDULED : null;
  if (stall.isUnconfirmed) return whyUnconfirmed(stall);
  if (peakLagOf(stall.parts) < MIN_RECORDS) return MAY_BE_MARKERS;
  if (doubt === 'job') return MAY_RUN_AGAIN;

  const isConnected = stall.committerState === 'connected';
  if (stoppedConsumerKind(model, stall) === 'unknown') return isConnected ? MAY_READ_ON_SCHEDULE : MAY_RUN_AGAIN;
  if (outlastsRestart(stall.downtime)) return null;

  const hasKnownCause = abandonedFetchOf(model, stall) !== null || isCausedByQuota(model, stall);
  const isLongEnoughForHang = lengthOf(stall) >= minHangSeconds(model, stall) && isUnusuallyLong(stall, stall.usualWait);
  if (hasKnownCause || isLongEnoughForHang) return null;
  if (!stall.usualWait.isReliable && isFetching) return MAY_COMMIT_RARELY;

  // A new capture would begin during the stall and show no commits, so it must outlast the slowest allowed poll.
  const neededCaptureMillis = Math.max(owner?.assumedPollIntervalMillis ?? 0, POLL_INTERVAL_MILLIS);
  const hasStopped = (state === 'left' || state === 'silent') && !isConnected;
  const cannotTell = hasStopped ? message`whether the consumer is only restarting` : message`a hang from a slow poll or a pause`;
  return endsTooEarlyToTell(model, cannotTell, neededCaptureMillis, checkWithoutCapture(stall));
}

function whyUnconfirmed({ state, parts }: CommitStall): DoubtFields {
  if (peakLagOf(parts) <= MAX_UNSEEN_MARKERS) return MAY_HAVE_NO_RECORDS;
  return state === 'left' || state === 'silent' ? MAY_BE_TAKEN_OVER : MAY_LACK_COMMITS;
}

function checkWithoutCapture(stall: CommitStall): Message {
  const client = clientOfStall(stall);
  if (client !== undefined && isConnectTask(client)) return message`${CHECK_TASK_STATUS} and read the Connect worker's log`;
  return CHECK_OFFSETS;
}

function minHangSeconds(model: Model, stall: CommitStall): number {
  return Math.max(RESTART_SECONDS, stall.usualWait.isReliable ? 0 : maxHarmlessSeconds(model, stall));
}
