import { connectionOf } from '../../../entities/connections/connections.ts';
import type { CommittedOffset } from '../../../entities/consumers/offsets.ts';
import { knownSince } from '../../../entities/consumers/offsets.ts';
import { groupOfMember, membersOf } from '../../../entities/groups/memberships.ts';
import type { CommitPause } from '../../../model/consumers/group-offset.ts';
import type { Member } from '../../../model/groups/members.ts';
import type { Model } from '../../../model/model.ts';
import { secondsAt, secondsOf } from '../../../model/statistics/series.ts';
import { lengthOf } from '../commit-rhythm.ts';
import { FEW_OFFSETS, RESTART_SECONDS } from '../consumers.ts';
import type { ConsumedPartition } from '../group-partitions.ts';
import { historyOf } from '../group-partitions.ts';
import { spanWithWaitingRecords } from './waiting-records.ts';

// Tells a batch job from a service. Records wait between the runs of a job, and that is no fault. Times are seconds since 1970.

/** A job whose start was captured may stay this long after its backlog, as when it waits for further records. This is a heuristic. */
const MAX_LINGER_SECONDS = 300;

/** A member, or else the last commit of a consumer that doesn't join its group. */
type Committer = Pick<CommittedOffset, 'member' | 'lastCommit'>;

/** Whether a pause in the commits may be the time between two runs of a job. */
export function isBetweenRuns(model: Model, offset: CommittedOffset, { before, endedBy }: CommitPause): boolean {
  const lastRequest = before.member?.lastRequest ?? before.lastCommit;
  const hasStayed = before.member
    ? secondsAt(lastRequest?.answeredAt) >= secondsOf(endedBy.sentAt)
    : lastRequest?.endpoint === endedBy.endpoint;
  return !hasStayed && mayBeFinishedJob(model, offset, before);
}

/** When `member` joined, if it is the next run of a job that advanced the offset; otherwise 0. Nobody was expected to commit before. */
export function nextRunStart(model: Model, consumed: ConsumedPartition, member: Member | null): number {
  const offset = historyOf(consumed);
  if (!offset?.advancingMember || member === null || member === offset.advancingMember) return 0;

  const previousRun = { member: offset.advancingMember, lastCommit: offset.advancingCommit };
  return mayBeFinishedJob(model, offset, previousRun) ? secondsOf(member.request.sentAt) : 0;
}

/** Whether a consumer that has stopped may be a job: it read the records that it found at its start, and exited soon afterwards. */
export function mayBeFinishedJob(model: Model, offset: CommittedOffset, { member, lastCommit }: Committer): boolean {
  if (member !== null && !hasExitedLikeJob(model, member)) return false;

  const exitedAt = secondsAt((member?.lastRequest ?? lastCommit)?.answeredAt);
  const observedFrom = Math.max(knownSince(offset) ?? 0, secondsAt(member?.request.sentAt));
  if (observedFrom > exitedAt) return true;

  const { committed, log } = offset;
  const lastOffset = committed.at(exitedAt) ?? 0;
  const backlogEnd = log?.highWatermark.at(observedFrom) ?? 0;
  // A consumer that stayed for long while records were waiting was hanging.
  const finalWait = spanWithWaitingRecords(offset, lastOffset, {
    from: committed.roseAboveAt(lastOffset - 1) ?? observedFrom,
    to: exitedAt,
  });
  if (finalWait !== null && lengthOf(finalWait) >= RESTART_SECONDS) return false;
  if (backlogEnd - lastOffset > FEW_OFFSETS) return false;

  // A job spends most of its run on its backlog, whereas a service keeps running long after it has caught up.
  const caughtUpAt = Math.max(observedFrom, committed.roseAboveAt(Math.min(backlogEnd, lastOffset) - 1) ?? 0);
  const lingerSeconds = member !== null && hasGroupStartedInCapture(model, member) ? MAX_LINGER_SECONDS : RESTART_SECONDS;
  return exitedAt - caughtUpAt < Math.max(lingerSeconds, caughtUpAt - observedFrom);
}

/** A script may exit without closing its consumer. That looks like a crash, so it counts only if the run's start was captured. */
function hasExitedLikeJob(model: Model, member: Member): boolean {
  if (member.end !== null) return member.end.how === 'left';
  return member.isNew && connectionOf(model, member.lastRequest)?.endedBy === 'client';
}

function hasGroupStartedInCapture(model: Model, member: Member): boolean {
  const [firstMember] = membersOf(model, groupOfMember(model, member));
  return firstMember?.isNew === true;
}
