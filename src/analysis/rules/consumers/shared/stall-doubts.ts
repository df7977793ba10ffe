import { groupBy } from '../../../../base/collections.ts';
import { FETCH } from '../../../../protocol/schema/api-keys.ts';
import { elapsed } from '../../../../request/instants.ts';
import type { Client, RequestInfo } from '../../../../request/request-info.ts';
import { message } from '../../../../wording/message.ts';
import { connectionOf } from '../../../entities/connections.ts';
import { groupOfMember, membersOf } from '../../../entities/memberships.ts';
import { type CommittedOffset, knownSince } from '../../../entities/offsets.ts';
import type { DoubtFields } from '../../../findings/rule.ts';
import { tooShortToTell } from '../../../findings/wording/doubts.ts';
import { fixedDelay, lengthOf } from '../../../inference/consumers/commit-rhythm.ts';
import type { CommitStall } from '../../../inference/consumers/commit-stalls.ts';
import { RESTART_SECONDS } from '../../../inference/consumers/consumers.ts';
import { wouldShowResponse } from '../../../inference/coverage.ts';
import { pollSecondsOf } from '../../../inference/progress/stalls.ts';
import { type Member, POLL_INTERVAL_MILLIS } from '../../../model/members.ts';
import { type Model, memoized } from '../../../model/model.ts';
import { secondsAt } from '../../../model/series.ts';
import * as say from '../../../wording/say.ts';

// Looks for harmless explanations of a stall, for `consumer-stopped`. A stall is a period in which a committed offset did not advance
// although records were waiting. Its `owner` is the member that has the partitions, and `usualSeconds` is how long records otherwise wait
// for a commit; each is null if unknown. If the consumer has resumed, `pause` is the gap between the commits before and after the stall.
// Times are seconds since 1970.

/** Client libraries let the broker hold a Fetch for at most this long by default. */
const USUAL_WAIT_MILLIS = 5000;

const MAY_BE_DELAYED: DoubtFields = {
  doubt: message`the capture cannot tell whether the delay is intended, as it is in a retry topic`,
  actionInDoubt: message`check whether the application is meant to delay these records`,
};
const MAY_BE_TAKEN_OVER: DoubtFields = {
  doubt: message`a consumer outside the capture may have taken over`,
  actionInDoubt: message`check with kafka-consumer-groups --describe whether the group has members, and whether its offsets advance`,
};
// `tooShortToTell(A, B)` reads: "The capture is too short to tell A. To find out, capture again for more than B."
const MAY_RUN_AGAIN = tooShortToTell(message`whether this is a job that will run again`, message`the time between two of its runs`);
// A capture of four intervals includes three whole ones, which are needed to know the usual interval.
const MAY_BE_SCHEDULED = tooShortToTell(message`whether this is a scheduled job`, message`four times this pause`);
const MAY_COMMIT_RARELY = tooShortToTell(message`whether the consumer just commits rarely`, message`four times its commit interval`);

/** Why the capture can't show that the stall is a problem; null if it can. */
export function doubtOf(model: Model, stall: CommitStall): DoubtFields | null {
  const { state, usualSeconds, owner, isFetching, committedOffset } = stall;
  if (fixedDelaySecondsOf(stall) !== null) return MAY_BE_DELAYED;
  if (state === 'resumed') return isBetweenRuns(model, stall) ? MAY_BE_SCHEDULED : null;
  if (stall.isUnconfirmed) return MAY_BE_TAKEN_OVER;

  const isGone = state === 'left' || state === 'silent';
  if (isGone && mayBeJob(model, stall, owner, committedOffset.lastCommit)) return MAY_RUN_AGAIN;
  if (usualSeconds === null && isFetching) return MAY_COMMIT_RARELY;
  if (abandonedFetchOf(model, stall) !== null || lengthOf(stall) >= minHangSeconds(stall)) return null;

  // The advice is to capture again. That capture would begin during the stall, and would not show how often the consumer usually commits.
  // To prove a hang, it must therefore last longer than one poll may take (see `minHangSeconds`).
  const neededMillis = Math.max(owner?.assumedPollIntervalMillis ?? 0, POLL_INTERVAL_MILLIS);
  const question = isGone ? message`whether the consumer is only restarting` : message`a hang from a slow poll or a pause`;
  return tooShortToTell(
    question,
    say.duration(neededMillis),
    message`check with kafka-consumer-groups --describe whether the offsets advance in that time`,
  );
}

/** A hang lasts longer than a restart. If the usual commit interval is unknown, it also lasts longer than one poll may take. */
function minHangSeconds({ usualSeconds, owner }: CommitStall): number {
  return usualSeconds === null ? Math.max(pollSecondsOf(owner), RESTART_SECONDS) : RESTART_SECONDS;
}

/** The constant time from a write to its commit, if that explains a past stall; otherwise null. */
export function fixedDelaySecondsOf(stall: CommitStall): number | null {
  return stall.state === 'resumed' ? fixedDelay(stall.committedOffset, stall) : null;
}

/**
 * Whether a pause may be the time between two runs of a job: the consumer left the group, or was not a member and came back on another
 * connection.
 */
function isBetweenRuns(model: Model, stall: CommitStall): boolean {
  if (stall.pause === undefined) return false;

  const { member, lastCommit: committer } = stall.pause.before;
  const hasReconnected = committer?.endpoint !== stall.pause.endedBy.endpoint;
  const hasExited = member === null ? hasReconnected : member.end?.how === 'left';
  return hasExited && mayBeJob(model, stall, member, committer);
}

/** Whether the consumer may be a batch job, which exits once it has read all records. */
function mayBeJob(model: Model, stall: CommitStall, owner: Member | null, committer: RequestInfo | null): boolean {
  // A job exits right after its work. A consumer that stayed for long while records were waiting was hanging instead.
  const exitedAt = secondsAt((owner?.lastRequest ?? committer)?.answeredAt);
  if (exitedAt - stall.from >= RESTART_SECONDS) return false;

  // If even the group's first member joined during the capture, the consumer both started and exited in it, as a job does.
  const hasGroupStartedInCapture = owner !== null && membersOf(model, groupOfMember(model, owner))[0]?.isNew === true;
  if (hasGroupStartedInCapture) return true;

  // A job exits soon after it has committed the records that were waiting at first, whereas a service keeps running. As a heuristic, "soon"
  // is the time that this backlog took, but at least RESTART_SECONDS (60 s): 300 s after a backlog of 300 s, and 60 s after one of 5 s.
  const observedFrom = Math.max(knownSince(stall.committedOffset) ?? 0, secondsAt(owner?.firstRequest.sentAt));
  const caughtUpAt = backlogCommittedAt(stall.committedOffset, observedFrom);
  const backlogSeconds = caughtUpAt - observedFrom;
  return exitedAt - caughtUpAt < Math.max(RESTART_SECONDS, backlogSeconds);
}

/** When the group had committed all records that existed at `time`. That is `time` itself if the capture shows no such later commit. */
function backlogCommittedAt({ committed, log }: CommittedOffset, time: number): number {
  const lastRecord = (log?.highWatermark.at(time) ?? 0) - 1;
  return Math.max(time, committed.roseAboveAt(lastRecord) ?? 0);
}

/** A Fetch that the client gave up by closing the connection, although it had allowed the broker to wait longer. */
export interface AbandonedFetch {
  readonly request: RequestInfo;
  readonly waitedMillis: number;
  readonly allowedMillis: number;
}

/** A Fetch that the consumer gave up during a stall in which it got no records. */
export function abandonedFetchOf(model: Model, stall: CommitStall): AbandonedFetch | null {
  const client = clientOfStall(stall);
  if (client === undefined || stall.state !== 'present' || stall.isFetching) return null;

  const overlapsStall = ({ request, waitedMillis }: AbandonedFetch) => {
    const sentAt = secondsAt(request.sentAt);
    return sentAt < stall.to && sentAt + waitedMillis / 1000 > stall.from;
  };
  return abandonedFetchesByClient(model).get(client)?.find(overlapsStall) ?? null;
}

export function clientOfStall({ owner, committedOffset }: CommitStall): Client | undefined {
  return owner?.lastRequest.client ?? committedOffset.lastCommit?.client;
}

const abandonedFetchesByClient = memoized((model) => {
  const fetches: AbandonedFetch[] = [];
  for (const { request, allowedWait } of model.connections.unanswered.all()) {
    const { allowedMillis } = allowedWait;
    if (request.apiKey !== FETCH || !Number.isFinite(allowedMillis)) continue;

    const connection = connectionOf(model, request);
    if (connection?.outcome !== 'closed-by-client' || !wouldShowResponse(model, request, connection.ended)) continue;

    const waitedMillis = elapsed(request.sentAt, connection.ended);
    if (waitedMillis > USUAL_WAIT_MILLIS && waitedMillis < allowedMillis) fetches.push({ request, waitedMillis, allowedMillis });
  }
  return groupBy(fetches, ({ request }) => request.client);
});
