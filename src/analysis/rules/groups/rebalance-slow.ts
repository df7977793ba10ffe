import { grouped, sumOf } from '../../../printed/grouped.ts';
import { type Message, message } from '../../../printed/message.ts';
import { groupAt } from '../../entities/groups.ts';
import { wouldShow } from '../../findings/coverage.ts';
import type { Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { elapsed, isAfter, spanOf } from '../../instants.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { Member } from '../../model/members.ts';
import { memberName, RESTART_SECONDS } from '../consumers/shared/consumers.ts';
import { networkCauses } from '../network/shared/path-faults.ts';
import { type Rebalance, rebalancesOf } from './shared/rebalances.ts';
import { aboutGroup } from './shared/rejoins.ts';

/** Members learn of a rebalance by their next heartbeat, within 3 to 5 s by default. */
const SLOW_MILLIS = 10_000;

export const rebalanceSlow: Rule = {
  code: 'rebalance-slow',
  docs: {
    what: 'A rebalance waited long for a member that was busy or gone. Meanwhile the partitions to be assigned were not read.',
    routineWhen: 'A consumer was killed once, or takes that long for a poll by design.',
    action:
      'Close consumers at shutdown, so that they send LeaveGroup. Static members, and Kafka Streams with the classic protocol, by ' +
      'default stay in the group when closed: there the session timeout decides how long the others wait. For a busy member, lower ' +
      'max.poll.records. `summary --rows rebalance` has the account of each rebalance.',
  },
  causedBy: ['group-unsettled', 'broker-stopped', 'broker-unresponsive', ...networkCauses],
  *find(cluster) {
    const slow = rebalancesOf(cluster).flatMap((rebalance) => {
      const wait = waitOf(cluster, rebalance);
      return wait !== null && wait.millis >= SLOW_MILLIS ? { ...rebalance, ...wait } : [];
    });
    for (const same of grouped(slow, ({ group }) => group.id)) {
      const { group, generation, participants, late, absent, millis, whom, first, last } = same.reduce((one, other) =>
        other.millis > one.millis ? other : one,
      );
      const waited = message`${generation === null ? 'has been waiting' : 'waited'} ${say.duration(millis)}`;
      const effect = message`group ${say.groupName(group.id)} ${waited} in a rebalance`;
      const harm = { kind: 'blocked', clients: participants.length, millis: sumOf(same, (each) => each.millis), effect } as const;
      yield {
        message: say.joined('; ', message`${effect} for ${whom}`, same.length > 1 && message`${same.length} of its rebalances were slow`),
        count: same.length,
        first,
        last,
        ...aboutGroup(group),
        harm: millis >= RESTART_SECONDS * 1000 ? harm : null,
        subjects: [
          groupAt(cluster, group.id, group.latest.server),
          group.latest.server,
          ...[...late, ...absent].map(({ origin }) => origin.client),
        ],
      };
    }
  },
};

function waitOf(cluster: Cluster, rebalance: Rebalance): { millis: number; whom: Message } | null {
  const { first, joinedAt, last, late, absent, unsynced, leader, participants, isClassic } = rebalance;
  const names = (members: readonly Member[]) => say.listed(members.map((member) => memberName(cluster, member)));
  if (leader?.member && unsynced.includes(leader.member)) {
    const isStillWaiting =
      participants.some(({ sync }) => sync && sync.last === sync.first) && rebalance.generation === leader.group.generation;
    const millis = elapsed(joinedAt, isStillWaiting ? leader.group.latest.last : last);
    return { millis, whom: message`its leader ${names([leader.member])}, which never sent SyncGroup` };
  }
  if (leader?.member && elapsed(joinedAt, leader.sync?.first ?? null) > elapsed(first, joinedAt))
    return { millis: elapsed(joinedAt, last), whom: message`its leader ${names([leader.member])} to send the assignment` };
  const millis = elapsed(first, joinedAt);
  if (late.length > 0) return { millis, whom: message`${names(late)} to ${isClassic ? 'rejoin' : 'revoke partitions'}` };
  if (absent.some(({ latest }) => isAfter(latest.first, first))) return { millis, whom: message`${names(absent)}, which did not rejoin` };
  if (absent.length > 0) return { millis, whom: message`the session timeout of ${names(absent)}, which had gone without LeaveGroup` };
  const joins = participants.flatMap(({ join }) => join ?? []);
  if (!isClassic || joins.length === 0 || !joins.every((join) => wouldShow(cluster, join, join.first, joinedAt))) return null;
  // Each member that joins an empty group extends `group.initial.rebalance.delay.ms`.
  const latest = spanOf(joins.map((join) => join.first)).last;
  return { millis: elapsed(latest, joinedAt), whom: message`its coordinator, which most likely waited for a member outside the capture` };
}
