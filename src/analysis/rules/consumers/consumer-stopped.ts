import { groupBy, groupByFields, type NonEmpty, sumOf } from '../../../base/collections.ts';
import type { Instant } from '../../../contract/time.ts';
import { apiKeysOf, FETCH } from '../../../protocol/schema/api-keys.ts';
import { elapsed } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { type Message, message } from '../../../wording/message.ts';
import { connectionOf } from '../../entities/connections.ts';
import { groupOfMember, membersOf } from '../../entities/memberships.ts';
import { knownSince, offsetsByGroup } from '../../entities/offsets.ts';
import type { Harm } from '../../findings/harm.ts';
import type { Doubt } from '../../findings/rule.ts';
import { aboutResource, type Finding, lastRequestAt, type Rule } from '../../findings/rule.ts';
import { clientSetting } from '../../findings/wording/client-settings.ts';
import { tooShortToTell } from '../../findings/wording/doubts.ts';
import { memberName } from '../../findings/wording/member-name.ts';
import { hasDropped } from '../../inference/blind-spots.ts';
import { fixedDelay, isMuchShorter, lengthOf, movedAt } from '../../inference/consumers/commit-rhythm.ts';
import { type CommitStall, stallsOf } from '../../inference/consumers/commit-stalls.ts';
import { RESTART_SECONDS } from '../../inference/consumers/consumers.ts';
import { positionsOfGroup } from '../../inference/consumers/partition-consumers.ts';
import { wouldShow, wouldShowResponse } from '../../inference/coverage.ts';
import type { StableOffsetWait } from '../../model/fetch-position.ts';
import { type Member, POLL_INTERVAL_MILLIS } from '../../model/members.ts';
import { type Model, memoized } from '../../model/model.ts';
import { MIN_STALL_SECONDS } from '../../model/offsets.ts';
import { instantAt, secondsAt } from '../../model/series.ts';
import * as say from '../../wording/say.ts';
import { fetchObstacles } from './shared/causes.ts';
import { countedPartitions } from './shared/wording.ts';

/** A consumer that keeps fetching may just commit rarely: Connect every 60 s, Streams every 30 s. */
const RARE_COMMIT_SECONDS = 150;

/** Client libraries let the broker hold a Fetch for at most this long by default. */
const USUAL_WAIT_MILLIS = 5000;

const evidenceApis = apiKeysOf('OffsetCommit', 'TxnOffsetCommit', 'OffsetFetch', 'LeaveGroup');

const MAY_BE_DELAYED: Doubt = {
  doubt: message`the capture cannot tell whether the delay is intended, as it is in a retry topic`,
  actionInDoubt: message`check whether the application is meant to delay these records`,
};
const MAY_BE_TAKEN_OVER: Doubt = {
  doubt: message`a consumer outside the capture may have taken over`,
  actionInDoubt: message`check with kafka-consumer-groups --describe whether the group has members, and whether its offsets advance`,
};
const MAY_RUN_AGAIN = tooShortToTell(message`whether this is a job that will run again`, message`the time between two of its runs`);
// Four intervals include the three whole ones that show a rhythm (MIN_INTERVALS).
const MAY_BE_SCHEDULED = tooShortToTell(message`whether this is a scheduled job`, message`four times this pause`);
const MAY_COMMIT_RARELY = tooShortToTell(message`whether the consumer just commits rarely`, message`four times its commit interval`);

export const consumerStopped: Rule = {
  code: 'consumer-stopped',
  docs: {
    title: 'Committed offset not advancing',
    what:
      "A group's committed offset in a partition did not advance for much longer than usual, although records were waiting. " +
      'The finding is only a notice if the capture is too short to tell a hang from a slow poll, a deployment or a scheduled job.',
    causes: [
      'The application hangs, or was stopped.',
      'The application paused the partition, and did not resume it.',
      "The client's request timeout is shorter than its maximum fetch wait, so it gives up each Fetch.",
    ],
    routineWhen: 'The application was stopped or paused on purpose.',
    action:
      'If the group has no members, start the application. If the member still sends heartbeats, take a thread dump. ' +
      "If the member's other partitions advance, look for a pause() without a resume().",
  },
  causedBy: [
    'consumer-stuck',
    'transaction-open',
    'group-unsettled',
    'assignment-mismatch',
    'rebalance-slow',
    'clients-fenced',
    ...fetchObstacles,
  ],
  *find(model) {
    const stalls = [...stallsOf(model)]
      .filter((stall) => stall.usualSeconds !== null || !stall.isFetching || lengthOf(stall) >= RARE_COMMIT_SECONDS)
      .sort((one, other) => lengthOf(other) - lengthOf(one));
    const keyOf = (stall: CommitStall) => [stall.group, stall.state, doubtOf(model, stall)?.doubt];
    for (const same of groupByFields(stalls, keyOf)) yield describe(model, same);
  },
};

/** Why the capture can't show that the stall is a problem; null if it can. */
function doubtOf(model: Model, stall: CommitStall): Doubt | null {
  const { state, usualSeconds, owner, isFetching, committedOffset } = stall;
  if (delayOf(stall) !== null) return MAY_BE_DELAYED;
  if (state === 'resumed') return isBetweenRuns(model, stall) ? MAY_BE_SCHEDULED : null;
  if (stall.isUnconfirmed) return MAY_BE_TAKEN_OVER;

  const isGone = state === 'left' || state === 'silent';
  if (isGone && mayBeJob(model, stall, owner, committedOffset.committer)) return MAY_RUN_AGAIN;
  if (usualSeconds === null && isFetching) return MAY_COMMIT_RARELY;
  if (abandonedFetchOf(model, stall) !== undefined) return null;

  const pollMillis = usualSeconds === null ? (owner?.pollIntervalMillis ?? POLL_INTERVAL_MILLIS) : 0;
  if (lengthOf(stall) >= Math.max(pollMillis / 1000, RESTART_SECONDS)) return null;

  // A new capture would begin during the stall, and so would not show how often the consumer usually commits.
  const neededMillis = Math.max(owner?.pollIntervalMillis ?? 0, POLL_INTERVAL_MILLIS);
  const question = isGone ? message`whether the consumer is only restarting` : message`a hang from a slow poll or a pause`;
  return tooShortToTell(
    question,
    say.duration(neededMillis),
    message`check with kafka-consumer-groups --describe whether the offsets advance in that time`,
  );
}

function delayOf(stall: CommitStall): number | null {
  return stall.state === 'resumed' ? fixedDelay(stall.committedOffset, stall) : null;
}

/** By client, the Fetch requests that it gave up by closing the connection, although they allowed the broker to wait longer. */
const abandonedFetches = memoized((model) => {
  const abandoned = model.connections.unanswered.all().flatMap(({ request, allowedWait: { allowedMillis } }) => {
    const connection = request.apiKey === FETCH ? connectionOf(model, request) : undefined;
    if (connection?.outcome !== 'closed-by-client' || !wouldShowResponse(model, request, connection.ended)) return [];
    const millis = elapsed(request.sentAt, connection.ended);
    return millis > USUAL_WAIT_MILLIS && millis < allowedMillis && Number.isFinite(allowedMillis) ? { request, millis, allowedMillis } : [];
  });
  return groupBy(abandoned, ({ request }) => request.client);
});

/** A Fetch that the consumer gave up during a stall in which it got no records. */
function abandonedFetchOf(model: Model, { state, owner, committedOffset, isFetching, from, to }: CommitStall) {
  const client = (owner?.lastRequest ?? committedOffset.committer)?.client;
  const own = client && state === 'present' && !isFetching ? abandonedFetches(model).get(client) : undefined;
  return own?.find(({ request, millis }) => secondsAt(request.sentAt) + millis / 1000 > from && secondsAt(request.sentAt) < to);
}

/**
 * Whether a pause may be the time between two runs of a job: the consumer left the group, or was not a member and came back on another
 * connection.
 */
function isBetweenRuns(model: Model, stall: CommitStall): boolean {
  if (stall.pause === undefined) return false;
  const { before, endedBy } = stall.pause;
  const hasGone = before.member === null ? before.committer?.endpoint !== endedBy.endpoint : before.member.end?.how === 'left';
  return hasGone && mayBeJob(model, stall, before.member, before.committer);
}

/**
 * Whether the consumer may be a batch job, which exits once it has read all records. A service keeps running after that, and a hung
 * consumer exits long after its last commit.
 */
function mayBeJob(model: Model, { committedOffset, from }: CommitStall, owner: Member | null, committer: RequestInfo | null): boolean {
  const goneAt = secondsAt((owner?.lastRequest ?? committer)?.answeredAt);
  const since = Math.max(knownSince(committedOffset) ?? 0, secondsAt(owner?.request.sentAt));
  const drainedAt = Math.max(since, committedOffset.committed.roseAboveAt((committedOffset.log?.highWatermark.at(since) ?? 0) - 1) ?? 0);
  const hasJustStarted = owner !== null && membersOf(model, groupOfMember(model, owner))[0]?.isNew === true;
  const isService = !hasJustStarted && goneAt - drainedAt >= Math.max(RESTART_SECONDS, drainedAt - since);
  return !isService && goneAt - from < RESTART_SECONDS;
}

/**
 * Whether the group waited at the last stable offset for most of the stall. The rule `transaction-open` judges whether that is a problem.
 */
function isHeldBack(model: Model, stall: CommitStall): boolean {
  const overlapWith = ({ first, until }: StableOffsetWait) =>
    Math.min(stall.to, secondsAt(until.last)) - Math.max(stall.from, secondsAt(first));
  return positionsOfGroup(model, stall.committedOffset)
    .flatMap(({ wait, longestWait }) => [wait, longestWait])
    .some((wait) => wait !== null && overlapWith(wait) > lengthOf(stall) / 2);
}

function harmOf(model: Model, stalls: NonEmpty<CommitStall>, effect: Message): Harm | null {
  const [longest] = stalls;
  if (lengthOf(longest) < RESTART_SECONDS || doubtOf(model, longest) !== null || isHeldBack(model, longest)) return null;
  return { kind: 'blocked', clients: new Set(stalls.map(({ owner }) => owner)).size, millis: lengthOf(longest) * 1000, effect };
}

/** `stalls` belong to one group and have the same verdict. The longest is first. */
function describe(model: Model, stalls: NonEmpty<CommitStall>): Finding {
  const [stall] = stalls;
  const { group, from, to, offset, usualSeconds, committedOffset } = stall;
  const partitions = stalls.flatMap(({ committedOffsets }) => committedOffsets.map((each) => each.partition));
  const byTopic = groupBy(partitions, ({ topic }) => topic);
  const topics = [...byTopic.keys()];
  const requests = stalls.flatMap((each) => each.committedOffset.committer ?? each.owner?.lastRequest ?? []);
  const members = membersConcerned(model, stalls);
  const records = sumOf(stalls, (each) => each.records);
  const isLowerBound = stalls.some((each) => each.committedOffsets.some(({ log }) => log?.highWatermark.error(each.to)));
  const proof = stall.pause?.endedBy.sentAt ?? lastRequestAt(requests) ?? committedOffset.committed.seen;
  const delay = delayOf(stall);
  const abandoned = abandonedFetchOf(model, stall);
  const hasShorter = stalls.some((each) => each.hasShorter || isMuchShorter(each, stall));

  const duration = message`${hasShorter ? 'up to ' : ''}${say.duration(lengthOf(stall) * 1000)}`;
  const where = say.list([...byTopic.values()].map(say.partitions));
  const effect = message`${say.group(group)} did not advance ${partitions.length === 1 ? message`from offset ${offset} ` : ''}in ${where} for ${duration}`;
  // If one of several members owns all the partitions, its name says more than their topics do.
  const { owner } = stall;
  const isOneOfSeveral = partitions.length > 1 && membersOf(model, group).length > 1 && stalls.every((each) => each.owner === owner);
  const briefWhere =
    owner?.end === null && isOneOfSeveral
      ? message`${say.pluralize(partitions.length, 'partition')} of ${memberName(model, owner)}`
      : countedPartitions(partitions);
  return {
    title: message`${say.group(group)} committed nothing new for ${duration} in ${briefWhere}`,
    text: [
      effect,
      delay !== null
        ? message`it commits records about ${say.duration(Math.round(delay) * 1000)} after they were written`
        : usualSeconds !== null && message`it usually advances within ${say.duration(Math.max(1, Math.ceil(usualSeconds)) * 1000)}`,
      message`its lag there reached ${say.atLeastIf(isLowerBound, say.pluralize(records, 'record'))}`,
      whatConsumerDid(model, stall, members),
      stall.otherStalls > 0 && message`this was the longest of at least ${say.pluralize(stall.otherStalls + 1, 'such stall')}`,
      abandoned &&
        message`the client let the broker hold a Fetch for up to ${say.duration(abandoned.allowedMillis)}, but closed the connection after ${say.duration(abandoned.millis)} without a response`,
    ],
    probableCause: abandoned && message`the consumer's request timeout is shorter than its maximum fetch wait`,
    ...doubtOf(model, stall),
    action: adviceFor(model, stall),
    about: {
      groups: [group],
      topics,
      clients: [...requests, ...members.map(({ lastRequest }) => lastRequest)].map(({ client }) => client),
    },
    count: records,
    first: instantAt(from),
    beganBy: instantAt(from + MIN_STALL_SECONDS / 2),
    last: instantAt(to),
    proof,
    ...aboutResource(group),
    evidence: { view: 'lines', apis: evidenceApis, resource: group, since: evidenceStart(stall, proof) },
    stalled: partitions,
    harm: harmOf(model, stalls, effect),
    subjects: [group, ...requests.map(({ client }) => client), ...topics],
  };
}

function adviceFor(model: Model, stall: CommitStall): Message {
  const { state, owner, committedOffset, isFetching } = stall;
  const client = (owner?.lastRequest ?? committedOffset.committer)?.client;
  const who = client ? say.client(client) : message`the group's consumer`;
  if (client && abandonedFetchOf(model, stall))
    return message`in ${who}, lower ${clientSetting(model, [client], 'fetch.max.wait.ms')} to well below the request timeout`;
  switch (state) {
    case 'resumed':
      return message`look in the log of ${who} for what it waited for at that time`;
    case 'left':
    case 'silent':
      return message`unless ${who} was stopped on purpose, look in its log for why it stopped, and start it again`;
    case 'overtaken':
      return message`look in ${who} for a pause() without a resume(), or for a worker thread that hangs`;
    case 'present':
      if (!client)
        return message`check with kafka-consumer-groups --describe that the group has members. If so, take a thread dump of them; otherwise start the application`;
      return isFetching
        ? message`check that ${who} still processes and commits the records that it fetches: read its log, or take a thread dump`
        : message`take a thread dump of ${who} to see where it waits. If it hangs, restart it; it then reads the uncommitted records again`;
  }
}

/**
 * Where the evidence begins: at the last commit that moved the offset, unless the partition was idle for long after it. Never later than
 * `proof`.
 */
function evidenceStart({ pause, committedOffset, from }: CommitStall, proof: Instant | null): Instant {
  const lastMove = pause?.from ?? movedAt(committedOffset);
  return instantAt(Math.min(Math.max(lastMove, from - MIN_STALL_SECONDS), proof === null ? from : secondsAt(proof)));
}

/**
 * The owners of the stalled partitions. If neither an owner nor a committer is known: the members that may have been assigned the
 * partitions before the capture began.
 */
function membersConcerned(model: Model, stalls: NonEmpty<CommitStall>): Member[] {
  const [{ owner, committedOffset, group, state }] = stalls;
  if (owner !== null) return stalls.flatMap((each) => each.owner ?? []);
  if (committedOffset.committer !== null || state === 'overtaken' || hasDropped(model, 'commits')) return [];
  const committers = new Set((offsetsByGroup(model).get(group) ?? []).map(({ member }) => member));
  const neverCommits = (member: Member) => !committers.has(member) && wouldShow(model, member.lastRequest, member.request.answeredAt, null);
  return membersOf(model, group).filter((member) => member.assignment === null && neverCommits(member));
}

function whatConsumerDid(
  model: Model,
  { state, pause, owner, committedOffset, isFetching, from, to }: CommitStall,
  members: readonly Member[],
): Message | null {
  if (state === 'resumed') {
    const resumedAt = secondsAt(pause?.endedBy.answeredAt);
    if (!isMuchShorter({ from, to }, { from, to: resumedAt })) return message`then the group resumed`;
    return message`the group resumed at an unknown time within the next ${say.duration((resumedAt - to) * 1000)}`;
  }
  const names = say.list(members.map((member) => memberName(model, member)));
  const who = owner ? names : committedOffset.committer && say.client(committedOffset.committer.client);
  if (state === 'overtaken') return message`${who ?? 'the group'} went on with other partitions`;
  if (who === null)
    return members.length === 0 ? null : message`the capture shows ${names} in the group, but no successful commit in these partitions`;
  if (owner?.end?.how === 'fenced') return message`the coordinator fenced ${memberName(model, owner)}`;
  if (owner?.end?.how === 'removed') return message`the coordinator removed ${memberName(model, owner)} from the group`;
  if (state === 'silent') return message`${who} fell silent${owner ? ' without leaving the group' : ''}`;
  if (state === 'left') return message`${who} left the group${owner?.end?.reason ? message` (${say.quoted(owner.end.reason)})` : ''}`;
  if (owner === null) return message`the last commit came from ${who}`;
  if (owner.isNew && secondsAt(owner.request.sentAt) > from) return message`${memberName(model, owner)} joined the group during that time`;
  const hasStayed = members.every((member) => isMemberThroughout(member, from, to));
  if (!hasStayed) return null;
  return message`${who} stayed in the group${isFetching ? ' and was still fetching' : ''}`;
}

function isMemberThroughout({ isNew, request, lastRequest, end, sessionTimeoutMillis }: Member, from: number, to: number): boolean {
  return (
    end === null && !(isNew && secondsAt(request.sentAt) > from) && to - secondsAt(lastRequest.answeredAt) <= sessionTimeoutMillis / 1000
  );
}
