import type { RequestInfo } from '../../../../request/request-info.ts';
import { type CommittedOffset, knownSince } from '../../../entities/consumers/offsets.ts';
import { groupOfMember, membersOf } from '../../../entities/groups/memberships.ts';
import { RESTART_SECONDS } from '../../../inference/consumers/consumers.ts';
import type { CommitStall } from '../../../inference/consumers/stalls/combined-stalls.ts';
import type { Member } from '../../../model/groups/members.ts';
import type { Model } from '../../../model/model.ts';
import { secondsAt } from '../../../model/statistics/series.ts';

// In a stall, a committed offset does not advance although records are waiting. That is normal for a batch job that has exited.
// Times are seconds since 1970, or 0 if unknown.

/** Whether a stall that has ended may be the time between two runs of a job. */
export function isBetweenRuns(model: Model, stall: CommitStall): boolean {
  if (stall.pause === undefined) return false;

  const { member, lastCommit } = stall.pause.before;
  const nextCommit = stall.pause.endedBy;
  const hasReconnected = lastCommit?.endpoint !== nextCommit.endpoint;
  // A consumer that is not a group member sends no LeaveGroup, so only its new connection shows that it had exited.
  const hasExited = member === null ? hasReconnected : member.end?.how === 'left';
  return hasExited && mayBeJob(model, stall, member, lastCommit);
}

/** Whether the consumer may be a batch job, which exits once it has read all records. */
export function mayBeJob(model: Model, stall: CommitStall, member: Member | null, lastCommit: RequestInfo | null): boolean {
  const lastRequest = member?.lastRequest ?? lastCommit;
  const exitedAt = secondsAt(lastRequest?.answeredAt);
  // A job exits right after its work. A consumer that stayed for long while records were waiting was hanging instead.
  if (exitedAt - stall.from >= RESTART_SECONDS) return false;

  // A consumer that both started and exited during the capture looks like a job.
  if (member !== null && hasGroupStartedInCapture(model, member)) return true;

  const lagKnownSince = knownSince(stall.committedOffset) ?? 0;
  const memberKnownSince = secondsAt(member?.request.sentAt);
  const observedFrom = Math.max(lagKnownSince, memberKnownSince);
  const caughtUpAt = backlogCommittedAt(stall.committedOffset, observedFrom);
  const backlogSeconds = caughtUpAt - observedFrom;
  const secondsAfterBacklog = exitedAt - caughtUpAt;
  // A job spends most of its run on its initial backlog, whereas a service keeps running long after it has caught up.
  return secondsAfterBacklog < Math.max(RESTART_SECONDS, backlogSeconds);
}

function hasGroupStartedInCapture(model: Model, member: Member): boolean {
  const [firstMember] = membersOf(model, groupOfMember(model, member));
  return firstMember?.isNew === true;
}

/** When the group had committed all records that existed at `time`. That is `time` itself if the capture shows no such later commit. */
function backlogCommittedAt({ committed, log }: CommittedOffset, time: number): number {
  const logEnd = log?.highWatermark.at(time) ?? 0;
  const reachedLogEndAt = committed.roseAboveAt(logEnd - 1) ?? 0;
  return Math.max(time, reachedLogEndAt);
}
