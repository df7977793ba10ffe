import { groupBy, type NonEmpty, unique } from '../../../../base/collections.ts';
import { lengthOf } from '../../../../base/period.ts';
import type { Client } from '../../../../request/request-info.ts';
import { type Message, message } from '../../../../wording/message.ts';
import { membersOf } from '../../../entities/groups/memberships.ts';
import type { Partition } from '../../../entities/topics/topics.ts';
import { fixedDelay, isMuchShorter } from '../../../inference/consumers/commit-rhythm.ts';
import { historyOf, isWithoutCommit } from '../../../inference/consumers/group-partitions.ts';
import type { AbandonedFetch } from '../../../inference/consumers/stalls/abandoned-fetches.ts';
import type { Member } from '../../../model/groups/members.ts';
import type { Model } from '../../../model/model.ts';
import { secondsAt } from '../../../model/statistics/series.ts';
import * as say from '../../../names/say.ts';
import { countedPartitions } from '../../../wording/consumers/consumer-names.ts';
import { memberName } from '../../../wording/groups/member-name.ts';
import { type CommitStall, longestWaitOf } from './combined-stalls.ts';

// The sentences of `consumer-stopped`. A stall is a period in which a committed offset did not advance although records were waiting. Its
// `owner` is the member that has the partitions, if known. A list of stalls belongs to one group, and has the longest first. Times are
// seconds since 1970. A stall is `overtaken` if the consumer committed records of other partitions that were written much later.

export function stallTitle(model: Model, stalls: NonEmpty<CommitStall>): Message {
  return message`${say.group(stalls[0].group)} committed nothing new for ${durationOf(stalls)} in ${partitionsInBrief(model, stalls)}`;
}

function durationOf(stalls: NonEmpty<CommitStall>): Message {
  const longest = longestWaitOf(stalls);
  const durationsDiffer = stalls.some(({ waits }) => waits.some((wait) => isMuchShorter(wait, longest)));
  return message`${durationsDiffer ? 'up to ' : ''}${say.duration(lengthOf(longest) * 1000)}`;
}

/** If one of several members owns all the partitions, its name says more than their topics do. */
function partitionsInBrief(model: Model, stalls: NonEmpty<CommitStall>): Message {
  const [{ owner, group, state }] = stalls;
  const partitions = partitionsOfStalls(stalls);
  // After a past stall, the owner may be a healthy member that took over.
  const hasOneActiveOwner = state !== 'resumed' && owner?.end === null && stalls.every((stall) => stall.owner === owner);

  if (hasOneActiveOwner && partitions.length > 1 && membersOf(model, group).length > 1)
    return message`${say.pluralize(partitions.length, 'partition')} of ${memberName(model, owner)}`;
  return countedPartitions(partitions);
}

export function partitionsOfStalls(stalls: readonly CommitStall[]): Partition[] {
  return unique(
    stalls.flatMap(({ partitions }) => partitions),
    ({ partition }) => partition,
  );
}

export function stallSentence(stalls: NonEmpty<CommitStall>): Message {
  const [{ group, offset, consumed }] = stalls;
  const partitions = partitionsOfStalls(stalls);
  const partitionsByTopic = groupBy(partitions, ({ topic }) => topic);

  const partitionNames = say.list([...partitionsByTopic.values()].map(say.partitions));
  const fromOffset = partitions.length === 1 && !isWithoutCommit(consumed) ? message`from offset ${offset} ` : '';
  return message`${say.group(group)} did not advance ${fromOffset}in ${partitionNames} for ${durationOf(stalls)}`;
}

export function usualIntervalSentence(stall: CommitStall): Message | null {
  const history = historyOf(stall.consumed);
  const delaySeconds = history !== null && stall.doubt === 'fixed-delay' ? fixedDelay(history, stall) : null;
  if (delaySeconds !== null)
    return message`it commits records about ${say.duration(Math.round(delaySeconds) * 1000)} after they were written`;
  if (!stall.usualWait.isReliable) return null;

  const wholeSeconds = Math.max(1, Math.ceil(stall.usualWait.seconds));
  return message`it usually advances within ${say.duration(wholeSeconds * 1000)}`;
}

export function pastDowntimeSentence({ state, downtime }: CommitStall): Message | null {
  if (downtime === null || state === 'left' || state === 'silent') return null;
  return message`for ${say.duration(lengthOf(downtime) * 1000)} of that time, the capture shows no consumer of the group`;
}

export function abandonedFetchSentence({ allowedMillis, waitedMillis }: AbandonedFetch): Message {
  const allowedWait = message`the client let the broker hold a Fetch for up to ${say.duration(allowedMillis)}`;
  return message`${allowedWait}, but closed the connection after ${say.duration(waitedMillis)} without a response`;
}

/** `members` are those that own the stalled partitions, or may own them. */
export function whatConsumerDid(model: Model, stall: CommitStall, members: readonly Member[]): Message | null {
  const { state, owner, consumed } = stall;
  if (state === 'resumed') return resumptionSentence(stall);
  if (owner !== null) return whatOwnerDid(model, stall, owner, members);

  const lastCommit = historyOf(consumed)?.lastCommit;
  if (lastCommit) return whatCommitterDid(stall, lastCommit.client);

  if (state === 'overtaken') {
    const others = message`the group went on with other partitions`;
    return members.length === 0 ? others : message`${others}, but ${memberNames(model, members)} committed nothing`;
  }
  if (members.length === 0) return null;
  return message`the capture shows ${memberNames(model, members)} in the group, but no successful commit in these partitions`;
}

function resumptionSentence(stall: CommitStall): Message {
  // A stall covers only the time in which the capture would have shown a commit. After a gap, the next captured commit may be much later.
  const nextCommitAt = secondsAt(stall.pause?.endedBy.answeredAt);
  const spanUntilNextCommit = { from: stall.from, to: nextCommitAt };
  const isCutShortByGap = isMuchShorter(stall, spanUntilNextCommit);
  if (isCutShortByGap)
    return message`the group resumed at an unknown time within the next ${say.duration((nextCommitAt - stall.to) * 1000)}`;
  return message`then the group resumed`;
}

function whatOwnerDid(model: Model, stall: CommitStall, owner: Member, members: readonly Member[]): Message | null {
  const { state, isFetching } = stall;
  const allOwners = memberNames(model, members);
  if (state === 'overtaken') return message`${allOwners} went on with other partitions`;

  if (owner.end?.how === 'fenced') return message`the coordinator fenced ${memberName(model, owner)}`;
  if (owner.end?.how === 'removed') return message`the coordinator removed ${memberName(model, owner)} from the group`;
  if (state === 'silent') return message`${allOwners} fell silent without leaving the group`;
  if (state === 'left') {
    const reason = owner.end?.reason;
    return reason ? message`${allOwners} left the group (${say.quoted(reason)})` : message`${allOwners} left the group`;
  }

  if (hasJoinedAfter(owner, stall.waitingFrom)) return message`${memberName(model, owner)} joined the group during that time`;
  if (!members.every((member) => isMemberThroughout(member, stall))) return null;
  return message`${allOwners} stayed in the group${isFetching ? ', which was still fetching' : ''}`;
}

/** For a client that is not known to be the member that owns the partitions. */
function whatCommitterDid({ state, committerState }: CommitStall, client: Client): Message {
  if (state === 'overtaken') return message`${say.client(client)} went on with other partitions`;
  if (committerState === 'connected') return message`${say.client(client)}, which commits without joining the group, was still connected`;
  if (state === 'silent') return message`${say.client(client)} fell silent`;
  return message`the last commit came from ${say.client(client)}`;
}

function memberNames(model: Model, members: readonly Member[]): Message {
  return say.list(members.map((member) => memberName(model, member)));
}

function hasJoinedAfter({ isNew, request: firstRequest }: Member, time: number): boolean {
  return isNew && secondsAt(firstRequest.sentAt) > time;
}

function isMemberThroughout(member: Member, { from, to }: CommitStall): boolean {
  if (member.end !== null || hasJoinedAfter(member, from)) return false;

  const silentSeconds = to - secondsAt(member.lastRequest.answeredAt);
  return silentSeconds <= member.assumedSessionTimeoutMillis / 1000;
}
