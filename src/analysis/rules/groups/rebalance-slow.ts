import { grouped, indexed, maxOf, sumOf, unique } from '../../../base/collections.ts';
import { type Message, message, plain } from '../../../contract/message.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { assignedPartitions } from '../../entities/assignments.ts';
import { connectionOf } from '../../entities/connections.ts';
import { type Membership, memberships } from '../../entities/memberships.ts';
import type { Partition } from '../../entities/topics.ts';
import type { Rule, Sentences } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { memberName } from '../../findings/wording/member-name.ts';
import { RESTART_SECONDS } from '../../inference/consumers/consumers.ts';
import { wouldShow } from '../../inference/coverage.ts';
import { type Expiry, expiriesOf } from '../../inference/groups/expiries.ts';
import { FIRST_GENERATION, type Rebalance, rebalancesOf } from '../../inference/groups/rebalances.ts';
import { networkCauses } from '../../inference/network/path-faults.ts';
import { elapsed, isAfter, spanOf } from '../../instants.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { Member } from '../../model/members.ts';
import { groupFields } from './shared/group-findings.ts';

/** Members learn of a rebalance by their next heartbeat, within 3 to 5 s by default. */
const SLOW_MILLIS = 10_000;
const INITIAL_DELAY = 'group.initial.rebalance.delay.ms';

/** For each reason, how the title says what the rebalance waited for. */
const awaited = {
  'missing-sync': ' for its leader',
  'slow-assignment': ' for its leader',
  'held-sync': ' for its coordinator',
  'late-join': ' for a slow member',
  'late-revocation': ' for a slow member',
  'missing-join': ' for a missing member',
  'static-member': ' for a static member',
  'session-timeout': ' for a session timeout',
  expiry: ' after a member was gone',
  'initial-delay': ', probably for the initial delay',
  'unseen-member': ' for its coordinator',
  'unseen-member-or-delay': ' for its coordinator',
} as const;

interface Wait {
  readonly rebalance: Rebalance;
  readonly reason: keyof typeof awaited;
  /** The members that the rebalance waited for. */
  readonly members: readonly Member[];
  readonly millis: number;
  /** When the wait began, if that was before the rebalance. */
  readonly first?: PacketPosition;
  /** The partitions of those members, which nobody reads meanwhile. */
  readonly partitions?: readonly Partition[];
}

export const rebalanceSlow: Rule = {
  code: 'rebalance-slow',
  docs: {
    title: 'Slow rebalance',
    what:
      `A rebalance waited long for a member that was busy or gone, for the coordinator, or for ${INITIAL_DELAY} in an empty group. ` +
      'Or it began only after the session timeout of a member that was gone. Meanwhile nobody read the partitions that were to be assigned.',
    routineWhen: 'A consumer was killed once, or it takes that long between polls by design.',
    action:
      'Close consumers at shutdown, so that they leave their group. Static members, and Kafka Streams with the classic protocol, by ' +
      'default stay in the group when closed. There the session timeout decides how long the others wait. For a busy member, lower ' +
      'max.poll.records. `summary --rows rebalance` lists the members of each rebalance.',
  },
  causedBy: ['group-unsettled', 'broker-stopped', 'broker-unresponsive', ...networkCauses],
  *find(cluster) {
    const slow = rebalancesOf(cluster)
      .flatMap((rebalance) => longest(waitsOf(cluster, rebalance)) ?? [])
      .filter(({ millis }) => millis >= SLOW_MILLIS);
    for (const [group, waits] of indexed(slow, ({ rebalance }) => rebalance.group)) {
      const membership = memberships(cluster).get(group) as Membership;
      const wait = longest(waits) as Wait;
      const { rebalance, reason, members, millis, partitions = [], first = rebalance.first } = wait;
      const { generation, participants, late, absent, last } = rebalance;
      const waited = generation === null ? 'has been waiting' : 'waited';
      const effect = message`${say.group(group)} ${waited} ${say.duration(millis)} ${reason === 'expiry' ? 'for a rebalance' : 'in a rebalance'}`;
      const harm = { kind: 'blocked', clients: participants.length, millis: sumOf(waits, (each) => each.millis), effect } as const;
      const configKeys = reason === 'initial-delay' || reason === 'unseen-member-or-delay' ? [INITIAL_DELAY] : [];
      // A member that is gone sent its last request before the rebalance began.
      const since = spanOf([first, ...[...absent, ...(reason === 'expiry' ? members : [])].map(({ latest }) => latest.first)]).first;
      yield {
        title: message`${effect}${plain(awaited[reason])}`,
        text: [...describe(cluster, wait, effect), waits.length > 1 && message`this was the longest of ${waits.length} slow rebalances`],
        about: {
          groups: [group],
          topics: unique(partitions, ({ topic }) => topic),
          clients: members.map(({ latest }) => latest.client),
          configKeys,
        },
        showValuesOf: configKeys,
        count: waits.length,
        first,
        last,
        ...groupFields(membership, since),
        harm: millis >= RESTART_SECONDS * 1000 ? harm : null,
        subjects: [group, membership.latest.server, ...[...late, ...absent, ...members].map(({ latest }) => latest.client)],
      };
    }
  },
};

function longest(waits: readonly (Wait | null)[]): Wait | null {
  return waits.reduce((one, other) => (other !== null && (one === null || other.millis > one.millis) ? other : one), null);
}

function waitsOf(cluster: Cluster, rebalance: Rebalance): (Wait | null)[] {
  return [
    waitForMembers(cluster, rebalance) ?? waitForCoordinator(cluster, rebalance),
    waitForLeader(cluster, rebalance),
    ...(expiriesOf(cluster).get(rebalance) ?? []).map((expiry) => waitForExpiry(cluster, expiry)),
  ];
}

function waitForLeader(cluster: Cluster, rebalance: Rebalance): Wait | null {
  const { group, generation, joinedAt, last, leader, participants, unsynced } = rebalance;
  if (!leader?.member) return null;
  const members = [leader.member];
  if (unsynced.includes(leader.member)) {
    const membership = memberships(cluster).get(group) as Membership;
    const isUnanswered = participants.some(({ sync }) => sync && sync.last === sync.first);
    const isStillWaiting = isUnanswered && membership.members.every((member) => member.generation <= (generation ?? 0));
    return { rebalance, reason: 'missing-sync', members, millis: elapsed(joinedAt, isStillWaiting ? membership.latest.last : last) };
  }
  const sentAt = leader.sync?.first ?? null;
  const [toAssign, toRespond] = [elapsed(leader.join?.last ?? null, sentAt), elapsed(sentAt, rebalance.syncedAt)];
  if (toRespond > toAssign) return { rebalance, reason: 'held-sync', members, millis: toRespond };
  return toAssign > 0 ? { rebalance, reason: 'slow-assignment', members, millis: toAssign } : null;
}

/** The time from the last sign of a member until the others went on without it. */
function waitForExpiry(cluster: Cluster, { member, rebalance, partitions }: Expiry): Wait {
  const { ended, outcome } = connectionOf(cluster, member.latest) ?? {};
  const first = ended && outcome === 'closed-by-client' && isAfter(rebalance.first, ended) ? ended : member.latest.last;
  return { rebalance, reason: 'expiry', members: [member], millis: elapsed(first, rebalance.first), first, partitions };
}

function waitForMembers(cluster: Cluster, rebalance: Rebalance): Wait | null {
  const { first, joinedAt, isClassic, participants, late, absent, retained } = rebalance;
  const millis = elapsed(first, joinedAt);
  if (late.length > 0 && isClassic) return { rebalance, reason: 'late-join', members: late, millis };
  if (late.length > 0) {
    const slowest = maxOf(participants, ({ revocationMillis = 0 }) => revocationMillis);
    const members = participants.flatMap(({ member, revocationMillis }) => (member && revocationMillis === slowest ? member : []));
    return { rebalance, reason: 'late-revocation', members, millis: slowest };
  }
  if (retained.length > 0)
    return { rebalance, reason: 'static-member', members: retained, millis, partitions: retainedPartitions(cluster, rebalance) };
  const alive = absent.filter(({ latest }) => isAfter(latest.first, first));
  if (alive.length > 0) return { rebalance, reason: 'missing-join', members: alive, millis };
  return absent.length > 0 ? { rebalance, reason: 'session-timeout', members: absent, millis } : null;
}

/** The wait for the JoinGroup responses, for when no member in the capture explains it. */
function waitForCoordinator(cluster: Cluster, rebalance: Rebalance): Wait | null {
  const { generation, joinedAt, isClassic, participants } = rebalance;
  const joins = participants.flatMap(({ join }) => join ?? []);
  if (!isClassic || joins.length === 0 || !joins.every((join) => wouldShow(cluster, join, join.first, joinedAt))) return null;
  // Each member that joins an empty group extends the initial delay, so only the time after the last join counts.
  const millis = elapsed(spanOf(joins.map((join) => join.first)).last, joinedAt);
  if (generation === FIRST_GENERATION) return { rebalance, reason: 'initial-delay', members: [], millis };
  const mayHaveBeenEmpty = participants.every(({ isNew }) => isNew !== false);
  return { rebalance, reason: mayHaveBeenEmpty ? 'unseen-member-or-delay' : 'unseen-member', members: [], millis };
}

/** The partitions that the leader assigned to static members that had not rejoined. */
function retainedPartitions(cluster: Cluster, { participants, retained }: Rebalance): Partition[] {
  const ids = new Set(retained.map(({ id }) => id));
  return participants.flatMap((each) => (ids.has(each.memberId) ? assignedPartitions(cluster, each) : []));
}

/** `waited` is the beginning of the first sentence: `group "a" waited 20 s in a rebalance`. */
function describe(cluster: Cluster, { rebalance, reason, members, partitions = [], first, millis }: Wait, waited: Message): Sentences {
  const who = say.listed(members.map((member) => memberName(cluster, member)));
  const they = members.length === 1 ? message`that member` : message`those members`;
  switch (reason) {
    case 'missing-sync':
      return [message`${waited} for its leader, ${who}`, message`the leader never sent SyncGroup`];
    case 'slow-assignment':
      return [message`${waited} for its leader, ${who}, to send the assignment`];
    case 'held-sync': {
      const isAnswered = rebalance.leader?.sync?.last !== rebalance.leader?.sync?.first;
      return [
        message`${waited} for its coordinator`,
        message`the leader, ${who}, sent SyncGroup with the assignment, and got ${isAnswered ? 'the response only after' : 'no response in'} that time`,
      ];
    }
    case 'expiry': {
      const what = first === members[0]?.latest.last ? 'stopped sending heartbeats' : 'closed its connection';
      const later = message`${say.duration(millis)} later, after its session timeout`;
      return [
        message`${who} ${what} without leaving ${say.group(rebalance.group)}`,
        message`the group rebalanced without it ${later}`,
        partitions.length > 0 && message`until then it kept ${say.listed(grouped(partitions, ({ topic }) => topic).map(say.partitions))}`,
      ];
    }
    case 'late-join':
      return [message`${waited} for ${who} to rejoin`];
    case 'late-revocation':
      return [message`${waited} for ${who} to revoke partitions`];
    case 'missing-join':
      return [message`${waited} for ${who}`, message`${they} still sent requests, but did not rejoin`];
    case 'session-timeout':
      return [message`${waited} for the session timeout of ${who}`, message`${they} had gone without LeaveGroup`];
    case 'static-member': {
      const instanceIds = say.listed(members.map(({ instanceId }) => say.quoted(instanceId ?? '')));
      return [
        message`${waited} for ${who}, which did not rejoin`,
        message`a static member (group.instance.id ${instanceIds}) stays in the group until its session timeout`,
        partitions.length > 0 && message`${they} got ${say.partitions(partitions)}, which nobody else reads meanwhile`,
      ];
    }
    case 'initial-delay':
      return [
        waited,
        message`the group was new, so its coordinator probably waited for more members, as ${say.configKey(INITIAL_DELAY)} requires`,
      ];
    case 'unseen-member':
      return [waited, message`its coordinator probably waited for a member outside the capture`];
    case 'unseen-member-or-delay':
      return [
        waited,
        message`either its coordinator waited for a member outside the capture, or the group was empty and ${say.configKey(INITIAL_DELAY)} applied`,
      ];
  }
}
