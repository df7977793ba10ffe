import { groupByFields, type NonEmpty, sumOf, unique } from '../../../base/collections.ts';
import type { Instant } from '../../../contract/time.ts';
import { apiKeysOf } from '../../../protocol/schema/api-keys.ts';
import { type Message, message } from '../../../wording/message.ts';
import { membersOf } from '../../entities/memberships.ts';
import { offsetsByGroup } from '../../entities/offsets.ts';
import type { Harm } from '../../findings/harm.ts';
import { type Finding, lastRequestAt, type Rule, resourceFields } from '../../findings/rule.ts';
import { clientSetting } from '../../findings/wording/client-settings.ts';
import { hasDroppedAtLimit } from '../../inference/blind-spots.ts';
import { lengthOf, movedAt } from '../../inference/consumers/commit-rhythm.ts';
import { type CommitStall, stallsOf } from '../../inference/consumers/commit-stalls.ts';
import { RESTART_SECONDS } from '../../inference/consumers/consumers.ts';
import { positionsOfGroup } from '../../inference/consumers/partition-consumers.ts';
import { wouldShowTraffic } from '../../inference/coverage.ts';
import type { StableOffsetWait } from '../../model/fetch-position.ts';
import type { Member } from '../../model/members.ts';
import type { Model } from '../../model/model.ts';
import { MIN_STALL_SECONDS } from '../../model/offsets.ts';
import { instantAt, secondsAt } from '../../model/series.ts';
import * as say from '../../wording/say.ts';
import { fetchObstacles } from './shared/causes.ts';
import { abandonedFetchOf, clientOfStall, doubtOf } from './shared/stall-doubts.ts';
import {
  abandonedFetchSentence,
  partitionsOfStalls,
  stallSentence,
  stallTitle,
  usualIntervalSentence,
  whatConsumerDid,
} from './shared/stall-sentences.ts';

// A stall is a period in which a group's committed offset did not advance although records were waiting. Its `from` and `to` are seconds
// since 1970, and its `owner` is the member that has the partitions, if known. Its `state` says what the consumer did:
// - `present`: it is still there, but commits nothing new.
// - `overtaken`: it committed much newer records of other partitions.
// - `left` or `silent`: it left the group, or stopped sending requests.
// - `resumed`: it advanced the offset again. Only then is `pause` set, which is the whole gap between the two commits.

/** A consumer that keeps fetching may just commit rarely: Connect every 60 s, Streams every 30 s. */
const RARE_COMMIT_SECONDS = 150;

/** A heuristic: the consumer may have stopped this long after records began to wait, so the cause of a stall may begin that late too. */
const START_TOLERANCE_SECONDS = MIN_STALL_SECONDS / 2;

const evidenceApis = apiKeysOf('OffsetCommit', 'TxnOffsetCommit', 'OffsetFetch', 'LeaveGroup');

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
      .filter((stall) => !mayBeCommitInterval(stall))
      .sort((one, other) => lengthOf(other) - lengthOf(one));

    const keyOf = (stall: CommitStall) => [stall.group, stall.state, doubtOf(model, stall)?.doubt];
    for (const similarStalls of groupByFields(stalls, keyOf)) yield describe(model, similarStalls);
  },
};

/** Whether the stall may be the normal time between two commits. `usualSeconds` is null if the capture has too few commits to know. */
function mayBeCommitInterval(stall: CommitStall): boolean {
  return stall.usualSeconds === null && stall.isFetching && lengthOf(stall) < RARE_COMMIT_SECONDS;
}

/** `stalls` belong to one group and have the same state and doubt. The longest is first. Their times are seconds since 1970. */
function describe(model: Model, stalls: NonEmpty<CommitStall>): Finding {
  const [stall] = stalls;
  const { group, from, to, committedOffset } = stall;
  const partitions = partitionsOfStalls(stalls);
  const topics = unique(partitions, ({ topic }) => topic);
  const members = membersConcerned(model, stalls);
  const records = sumOf(stalls, (each) => each.records);
  const abandonedFetch = abandonedFetchOf(model, stall);
  const effect = stallSentence(stalls);

  // The best proof is the commit that ended the stall, then the consumers' last request, and then the last sight of the offset.
  const requests = stalls.flatMap((each) => each.committedOffset.lastCommit ?? each.owner?.lastRequest ?? []);
  const proof = stall.pause?.endedBy.sentAt ?? lastRequestAt(requests) ?? committedOffset.committed.lastSeenAt;

  return {
    title: stallTitle(model, stalls),
    text: [
      effect,
      usualIntervalSentence(stall),
      message`its lag there reached ${say.atLeastIf(stalls.some(hasInexactLogEnd), say.pluralize(records, 'record'))}`,
      whatConsumerDid(model, stall, members),
      stall.otherStalls > 0 && message`this was the longest of at least ${say.pluralize(stall.otherStalls + 1, 'such stall')}`,
      abandonedFetch && abandonedFetchSentence(abandonedFetch),
    ],
    probableCause: abandonedFetch && message`the consumer's request timeout is shorter than its maximum fetch wait`,
    ...doubtOf(model, stall),
    action: adviceFor(model, stall),
    about: {
      groups: [group],
      topics,
      clients: [...requests, ...members.map(({ lastRequest }) => lastRequest)].map(({ client }) => client),
    },
    count: records,
    first: instantAt(from),
    beganBy: instantAt(from + START_TOLERANCE_SECONDS),
    last: instantAt(to),
    proof,
    ...resourceFields(group),
    evidence: { view: 'lines', apis: evidenceApis, resource: group, since: evidenceStart(stall, proof) },
    stalled: partitions,
    harm: harmOf(model, stalls, effect),
    subjects: [group, ...requests.map(({ client }) => client), ...topics],
  };
}

function hasInexactLogEnd({ committedOffsets, to }: CommitStall): boolean {
  return committedOffsets.some(({ log }) => log !== undefined && log.highWatermark.maxInterpolationError(to) > 0);
}

function adviceFor(model: Model, stall: CommitStall): Message {
  const { state, isFetching } = stall;
  const client = clientOfStall(stall);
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
 * From when the evidence lists requests: from the last commit that moved the offset, but at most MIN_STALL_SECONDS (15 s) before the stall,
 * to leave out a long idle time. For a stall from second 100, a commit at 95 gives 95, and a commit at 20 gives 85. If the `proof` packet
 * is earlier still, the list begins there, so as to include that packet.
 */
function evidenceStart({ pause, committedOffset, from }: CommitStall, proof: Instant | null): Instant {
  const lastMovedAt = pause?.from ?? movedAt(committedOffset);
  const preferredStart = Math.max(lastMovedAt, from - MIN_STALL_SECONDS);
  const latestStart = proof === null ? from : secondsAt(proof);
  return instantAt(Math.min(preferredStart, latestStart));
}

/**
 * The owners of the stalled partitions. If neither an owner nor a committer is known: the members that may have been assigned the
 * partitions before the capture began.
 */
function membersConcerned(model: Model, stalls: NonEmpty<CommitStall>): Member[] {
  const [{ owner, committedOffset, group, state }] = stalls;
  if (owner !== null) return stalls.flatMap((each) => each.owner ?? []);
  if (committedOffset.lastCommit !== null || state === 'overtaken' || hasDroppedAtLimit(model, 'commits')) return [];

  // A member may be the owner if its assignment is unknown and it committed nothing, although the capture would have shown its commits.
  const committers = new Set(
    offsetsByGroup(model)
      .get(group)
      ?.map(({ member }) => member),
  );
  const wouldShowCommit = (member: Member) =>
    wouldShowTraffic(model, member.lastRequest, member.firstRequest.answeredAt, model.capture.end);
  return membersOf(model, group).filter((member) => member.assignment === null && !committers.has(member) && wouldShowCommit(member));
}

function harmOf(model: Model, stalls: NonEmpty<CommitStall>, effect: Message): Harm | null {
  const [longest] = stalls;
  if (lengthOf(longest) < RESTART_SECONDS || doubtOf(model, longest) !== null) return null;

  // The rule `transaction-open` judges whether such a wait is a problem.
  if (waitedForTransaction(model, longest)) return null;
  return { kind: 'blocked', clients: unique(stalls, ({ owner }) => owner).length, millis: lengthOf(longest) * 1000, effect };
}

/** Whether the group waited at the last stable offset for most of the stall. */
function waitedForTransaction(model: Model, stall: CommitStall): boolean {
  const overlapSeconds = ({ first, until }: StableOffsetWait) =>
    Math.min(stall.to, secondsAt(until.last)) - Math.max(stall.from, secondsAt(first));
  return positionsOfGroup(model, stall.committedOffset)
    .flatMap(({ wait, longestWait }) => [wait, longestWait])
    .some((wait) => wait !== null && overlapSeconds(wait) > lengthOf(stall) / 2);
}
