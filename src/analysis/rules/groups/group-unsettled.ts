import { type NonEmpty, unique } from '../../../base/collections.ts';
import { type Message, message, plain } from '../../../contract/message.ts';
import { elapsed, isAfter, spanOf } from '../../../origin/instants.ts';
import type { Client } from '../../../origin/origin.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { type CountedSpan, countedSpan, isGone, type Membership, memberships } from '../../entities/memberships.ts';
import type { Finding, Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { wouldShow } from '../../inference/coverage.ts';
import { endOf, type Loop, mostly, type Rejoin, rejoinLoops } from '../../inference/groups/rejoins.ts';
import { type Removal, removalOf } from '../../inference/groups/removals.ts';
import { networkCauses } from '../../inference/network/path-faults.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { Member } from '../../model/members.ts';
import { PENDING } from '../../model/participants.ts';
import { groupFields, rebalanced } from './shared/group-findings.ts';

export const groupUnsettled: Rule = {
  code: 'group-unsettled',
  docs: {
    title: 'Rebalance loop or removed members',
    what:
      'A consumer drops out of its group and rejoins, again and again, or the coordinator removed members after their session timeout. ' +
      'Each time the group rebalances, and uncommitted records are read again.',
    causes: [
      'The application takes longer than max.poll.interval.ms to process the records of one poll.',
      'The process keeps crashing and restarting.',
      'The process was paused, for example by garbage collection, or could not reach its coordinator.',
      'A member did not rejoin within the rebalance timeout.',
    ],
    routineWhen: 'The consumer is meant to start and stop. A job that reads all available records and then stays away is not reported.',
    action:
      'If the consumer exceeds max.poll.interval.ms, raise that limit or lower max.poll.records. If it restarts or its session expires, read its log.',
  },
  causedBy: ['clients-fenced', 'broker-unresponsive', ...networkCauses],
  *find(cluster) {
    for (const membership of memberships(cluster).values()) {
      const loops = (rejoinLoops(cluster).get(membership) ?? []).filter(({ isJob }) => !isJob);
      const finding = describeLoops(cluster, membership, loops);
      if (finding !== null) yield finding;
      const inLoops = new Set(finding && loops.flatMap(({ rejoins }) => rejoins.map(({ before }) => before)));
      const [removal, ...others] = membership.members.flatMap((member) => (!inLoops.has(member) && removalOf(cluster, member)) || []);
      if (removal !== undefined) yield describeRemovals(cluster, membership, [removal, ...others]);
    }
  },
};

function describeLoops(cluster: Cluster, membership: Membership, loops: readonly Loop[]): Finding | null {
  const { group } = membership;
  const rejoins = loops.flatMap((loop) => loop.rejoins);
  const rebalances = loops[0] && rebalancesDuring(membership, rejoins);
  if (loops[0] === undefined || !rebalances) return null;
  const clients = rejoins.map(({ after }) => after.origin.client);
  const millis = elapsed(rebalances.first, rebalances.last);
  const stableMillis = stableMillisAfter(cluster, membership, rebalances.last);
  const effect = rebalanced(group, rebalances);
  const since = spanOf([rebalances.first, ...rejoins.map(({ before }) => endOf(before).first)]).first;
  const { text: reasons, probableCause } = causeOf(cluster, loops[0].rejoins);
  return {
    title: message`${effect} as ${loops.length === 1 ? 'a consumer' : 'consumers'} kept rejoining`,
    text: [
      message`${whoRejoins(loops)} ${howGone(rejoins, loops.length)} and rejoined ${say.times(rejoins.length)}`,
      effect,
      ...reasons,
      stableMillis > 2 * millis && message`the group was then stable for ${say.duration(stableMillis)}`,
    ],
    probableCause,
    about: { groups: [group], clients },
    ...rebalances,
    ...groupFields(membership, since === rebalances.first ? null : since),
    harm: loops.every(keepsUp) ? null : { kind: 'blocked', clients: loops.length, millis, effect },
    subjects: [group, ...clients],
  };
}

/** The rebalances from the start of the first membership until the last one was admitted. Others have another cause. */
function rebalancesDuring({ rebalancedAt }: Membership, rejoins: readonly Rejoin[]): CountedSpan | null {
  const { first, last } = spanOf(rejoins.map(({ before, after }) => ({ first: before.origin.first, last: after.origin.first })));
  const admitted = rebalancedAt.find((at) => !isAfter(last, at)) ?? last;
  return countedSpan(rebalancedAt.filter((at) => !isAfter(first, at) && !isAfter(at, admitted)));
}

/** The time until the next rebalance, until a member was gone, or else until the group's last request. */
function stableMillisAfter(cluster: Cluster, { members, participants, rebalancedAt, latest }: Membership, at: PacketPosition): number {
  const pending = participants.flatMap(({ generation, origin }) => (generation === PENDING ? origin.first : []));
  const gone = members.flatMap((member) => (isGone(cluster, member) ? endOf(member).first : []));
  const until = spanOf([...[...rebalancedAt, ...pending, ...gone].filter((each) => isAfter(each, at)), latest.last]).first;
  return wouldShow(cluster, { server: latest.server }, at, until) ? elapsed(at, until) : 0;
}

/** Only a member that sent LeaveGroup, or the heartbeat that replaces it, has left. */
function howGone(rejoins: readonly Rejoin[], consumers: number): Message {
  const [how, ...others] = unique(rejoins, ({ before }) => before.end?.how);
  if (others.length > 0 || how === undefined) return plain('dropped out');
  return how === 'left' ? plain('left') : message`${consumers === 1 ? 'was' : 'were'} removed`;
}

/** Whether the consumer restarts each time, and each new process commits all available records. */
function keepsUp({ commitsAllRecords, rejoins }: Loop): boolean {
  return commitsAllRecords === true && !rejoins.some(({ isSameProcess }) => isSameProcess);
}

function whoRejoins(loops: readonly Loop[]): Message {
  const clients = loops.map(({ rejoins }) => (rejoins.at(-1) as Rejoin).after.origin.client);
  if (clients.length > 1) return message`${say.counted(clients.length, 'consumer')} (${say.clients(clients)})`;
  const { id, host } = clients[0] as Client;
  const isRenamed = loops[0]?.rejoins.some(({ before }) => before.origin.client.id !== id);
  return isRenamed ? message`a consumer on ${say.host(host)}, last seen as client ${say.clientId(id)},` : say.clientOnHost({ id, host });
}

/** Why a consumer keeps rejoining. */
function causeOf(cluster: Cluster, rejoins: readonly Rejoin[]): Pick<Finding, 'text' | 'probableCause'> {
  const stated = rejoins.map(({ before }) => before.end?.reason).find(Boolean);
  const isRunning = mostly(rejoins, ({ isSameProcess }) => isSameProcess);
  if (stated && isRunning) return { text: [message`the consumer gave the reason ${say.quoted(stated)}`] };
  if (mostly(rejoins, ({ before }) => before.end?.how === 'removed')) {
    const timeouts = rejoins.filter(({ before }) => removalOf(cluster, before) !== null).length;
    return { text: [timeouts > 0 && message`the consumer was silent for longer than its session timeout ${say.times(timeouts)}`] };
  }
  if (!isRunning)
    return {
      text: [stated ? message`when leaving, the consumer gave the reason ${say.quoted(stated)}` : null],
      probableCause: message`the consumer keeps restarting`,
    };
  // A running consumer leaves by itself if its application doesn't poll in time (`AbstractCoordinator.handlePollTimeoutExpiry`).
  const mayBeLate = ({ before }: Rejoin) => elapsed(before.origin.first, endOf(before).last) >= before.pollIntervalMillis;
  return { text: [], probableCause: mostly(rejoins, mayBeLate) && message`the consumer exceeds max.poll.interval.ms` };
}

/** Members that were removed after their session timeout. That is a problem if no member remained. */
function describeRemovals(cluster: Cluster, membership: Membership, removals: NonEmpty<Removal>): Finding {
  const { group, members } = membership;
  const longest = removals.reduce((one, other) => (other.millis > one.millis ? other : one));
  const { member, millis } = longest;
  const together = new Set(
    removals.flatMap((each) => (isAfter(each.last, longest.first) && isAfter(longest.last, each.first) ? each.member : [])),
  );
  const hasStayed = (other: Member) =>
    !together.has(other) &&
    !isAfter(other.origin.first, longest.first) &&
    elapsed(longest.first, endOf(other).last) > member.sessionTimeoutMillis;
  const isWholeGroup = !members.some(hasStayed);
  const clients = unique(removals, ({ origin }) => origin.client);
  const silence = message`${removals.length > 1 ? 'up to ' : ''}${say.duration(millis)}`;
  const title = message`${say.group(group)} lost ${say.counted(removals.length, 'member')} after ${silence} without a heartbeat`;
  // Only a classic member states its session timeout, in JoinGroup.
  const isTimeoutKnown = member.protocol === 'classic' && cluster.groups.participants.of(member)?.join !== undefined;
  const { first, last } = spanOf(removals.map((each) => ({ first: each.first, last: each.origin.last })));
  return {
    title,
    text: [
      message`the coordinator of ${say.group(group)} removed ${say.clients(clients)}, which had sent it no request for ${silence}`,
      isTimeoutKnown && message`the session timeout is ${say.duration(member.sessionTimeoutMillis)}`,
      isWholeGroup && message`the capture shows no member that stayed in the group`,
    ],
    probableCause: !isTimeoutKnown && message`that exceeded the session timeout`,
    about: { groups: [group], clients },
    count: removals.length,
    first,
    last,
    ...groupFields(membership),
    harm: isWholeGroup ? { kind: 'blocked', clients: together.size, millis, effect: title } : null,
    subjects: [group, ...clients],
  };
}
