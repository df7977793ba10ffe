import { indexed, sumOf } from '../../../base/collections.ts';
import { type Message, message, plain } from '../../../contract/message.ts';
import { assignedPartitions } from '../../entities/assignments.ts';
import { type Membership, memberships } from '../../entities/memberships.ts';
import type { Partition } from '../../entities/topics.ts';
import type { Rule, Sentences } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { memberName } from '../../findings/wording/member-name.ts';
import { RESTART_SECONDS } from '../../inference/consumers/consumers.ts';
import { wouldShow } from '../../inference/coverage.ts';
import { FIRST_GENERATION, type Rebalance, rebalancesOf } from '../../inference/groups/rebalances.ts';
import { networkCauses } from '../../inference/network/path-faults.ts';
import { elapsed, isAfter, spanOf } from '../../instants.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { Member } from '../../model/members.ts';
import { groupFields } from './shared/group-findings.ts';

/** Members learn of a rebalance by their next heartbeat, within 3 to 5 s by default. */
const SLOW_MILLIS = 10_000;
const INITIAL_DELAY = 'group.initial.rebalance.delay.ms';

/** For each reason, how the title names what the rebalance waited for. */
const awaited = {
  'missing-sync': 'its leader',
  'slow-assignment': 'its leader',
  'late-join': 'a slow member',
  'late-revocation': 'a slow member',
  'missing-join': 'a missing member',
  'static-member': 'a static member',
  'session-timeout': 'a session timeout',
  'initial-delay': 'the initial delay',
  'unseen-member': 'its coordinator',
  'unseen-member-or-delay': 'its coordinator',
} as const;

interface Wait {
  readonly rebalance: Rebalance;
  readonly reason: keyof typeof awaited;
  /** The members that the rebalance waited for. */
  readonly members: readonly Member[];
  readonly millis: number;
}

export const rebalanceSlow: Rule = {
  code: 'rebalance-slow',
  docs: {
    title: 'Slow rebalance',
    what:
      `A rebalance waited long for a member that was busy or gone, or for ${INITIAL_DELAY} in an empty group. ` +
      'Meanwhile nobody read the partitions that were to be assigned.',
    routineWhen: 'A consumer was killed once, or it takes that long between polls by design.',
    action:
      'Close consumers at shutdown, so that they send LeaveGroup. Static members, and Kafka Streams with the classic protocol, by ' +
      'default stay in the group when closed. There the session timeout decides how long the others wait. For a busy member, lower ' +
      'max.poll.records. `summary --rows rebalance` lists the members of each rebalance.',
  },
  causedBy: ['group-unsettled', 'broker-stopped', 'broker-unresponsive', ...networkCauses],
  *find(cluster) {
    const slow = rebalancesOf(cluster)
      .flatMap((rebalance) => detectWait(cluster, rebalance) ?? [])
      .filter(({ millis }) => millis >= SLOW_MILLIS);
    for (const [group, waits] of indexed(slow, ({ rebalance }) => rebalance.group)) {
      const membership = memberships(cluster).get(group) as Membership;
      const wait = waits.reduce((one, other) => (other.millis > one.millis ? other : one));
      const { rebalance, reason, members, millis } = wait;
      const { generation, participants, late, absent, first, last } = rebalance;
      const effect = message`${say.group(group)} ${generation === null ? 'has been waiting' : 'waited'} ${say.duration(millis)} in a rebalance`;
      const harm = { kind: 'blocked', clients: participants.length, millis: sumOf(waits, (each) => each.millis), effect } as const;
      const configKeys = reason === 'initial-delay' || reason === 'unseen-member-or-delay' ? [INITIAL_DELAY] : [];
      // A member that is gone sent its last request before the rebalance began.
      const since = spanOf([first, ...absent.map(({ latest }) => latest.first)]).first;
      yield {
        title: message`${effect} for ${plain(awaited[reason])}`,
        text: [...describe(cluster, wait, effect), waits.length > 1 && message`this was the longest of ${waits.length} slow rebalances`],
        about: {
          groups: [group],
          topics: retainedPartitions(cluster, rebalance).map(({ topic }) => topic),
          clients: members.map(({ latest }) => latest.client),
          configKeys,
        },
        showValuesOf: configKeys,
        count: waits.length,
        first,
        last,
        ...groupFields(membership, since),
        harm: millis >= RESTART_SECONDS * 1000 ? harm : null,
        subjects: [group, membership.latest.server, ...[...late, ...absent].map(({ latest }) => latest.client)],
      };
    }
  },
};

/** The longer of two waits: for the members to join, and for the leader's assignment. */
function detectWait(cluster: Cluster, rebalance: Rebalance): Wait | null {
  const forJoins = waitForMembers(rebalance) ?? waitForCoordinator(cluster, rebalance);
  const forLeader = waitForLeader(cluster, rebalance);
  return forLeader === null || (forJoins !== null && forJoins.millis > forLeader.millis) ? forJoins : forLeader;
}

function waitForLeader(cluster: Cluster, rebalance: Rebalance): Wait | null {
  const { group, generation, first, joinedAt, last, leader, participants, unsynced } = rebalance;
  if (!leader?.member) return null;
  const members = [leader.member];
  if (unsynced.includes(leader.member)) {
    const membership = memberships(cluster).get(group) as Membership;
    const isUnanswered = participants.some(({ sync }) => sync && sync.last === sync.first);
    const isStillWaiting = isUnanswered && membership.members.every((member) => member.generation <= (generation ?? 0));
    return { rebalance, reason: 'missing-sync', members, millis: elapsed(joinedAt, isStillWaiting ? membership.latest.last : last) };
  }
  const isSlow = elapsed(joinedAt, leader.sync?.first ?? null) > elapsed(first, joinedAt);
  return isSlow ? { rebalance, reason: 'slow-assignment', members, millis: elapsed(joinedAt, last) } : null;
}

function waitForMembers(rebalance: Rebalance): Wait | null {
  const { first, joinedAt, isClassic, late, absent, retained } = rebalance;
  const millis = elapsed(first, joinedAt);
  if (late.length > 0) return { rebalance, reason: isClassic ? 'late-join' : 'late-revocation', members: late, millis };
  if (retained.length > 0) return { rebalance, reason: 'static-member', members: retained, millis };
  if (absent.length === 0) return null;
  const isAlive = absent.some(({ latest }) => isAfter(latest.first, first));
  return { rebalance, reason: isAlive ? 'missing-join' : 'session-timeout', members: absent, millis };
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
function describe(cluster: Cluster, { rebalance, reason, members }: Wait, waited: Message): Sentences {
  const who = say.listed(members.map((member) => memberName(cluster, member)));
  const they = members.length === 1 ? message`that member` : message`those members`;
  switch (reason) {
    case 'missing-sync':
      return [message`${waited} for its leader, ${who}`, message`the leader never sent SyncGroup`];
    case 'slow-assignment':
      return [message`${waited} for its leader, ${who}, to send the assignment`];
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
      const partitions = retainedPartitions(cluster, rebalance);
      return [
        message`${waited} for ${who}, which did not rejoin`,
        message`a static member (group.instance.id ${instanceIds}) stays in the group until its session timeout`,
        partitions.length > 0 && message`${they} got ${say.partitions(partitions)}, which nobody else reads meanwhile`,
      ];
    }
    case 'initial-delay':
      return [waited, message`the group was new, so its coordinator waited for more members as ${say.configKey(INITIAL_DELAY)} requires`];
    case 'unseen-member':
      return [waited, message`its coordinator probably waited for a member outside the capture`];
    case 'unseen-member-or-delay':
      return [
        waited,
        message`either its coordinator waited for a member outside the capture, or the group was empty and ${say.configKey(INITIAL_DELAY)} applied`,
      ];
  }
}
