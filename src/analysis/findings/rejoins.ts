import { grouped } from '../../printed/grouped.ts';
import { type Message, message } from '../../printed/message.ts';
import { compareTimes, elapsed } from '../instants.ts';
import { derived } from '../model/cluster.ts';
import type { Group, Member } from '../model/groups.ts';
import type { Finding } from './rule.ts';
import * as say from './say.ts';
import { byResource, lines } from './see.ts';

/** Joins further apart are separate events: three times the default `max.poll.interval.ms`. */
const CYCLE_MILLIS = 900_000;
/** Two stays in a row are one restart. */
const MIN_STAYS = 3;

/** A member that took the place of an earlier one of the same client. */
export interface Rejoin {
  readonly before: Member;
  readonly after: Member;
  /** On the connection of the earlier member: its process kept running. */
  readonly isSameProcess: boolean;
}

/** Whether a member left, was removed, or fell silent for longer than its session while the group went on. */
export function isGone({ end, latest, group, sessionTimeoutMillis }: Member): boolean {
  return end !== null || elapsed(latest.last, group.latest.last) > sessionTimeoutMillis;
}

/** For each group, the runs of rejoins of consumers that keep dropping out, the longest first. */
export const rejoinLoops = derived(({ groups }) => {
  const loopsOf = ({ id }: Group) =>
    grouped(groups.membersOf(id), ({ origin }) => origin.client.serial)
      .flatMap(runsOf)
      .filter((run) => run.length + (run[0]?.before.isNew || run[0]?.isSameProcess ? 1 : 0) >= MIN_STAYS)
      .sort((one, other) => other.length - one.length);
  return new Map([...groups.all()].map((group) => [group, groups.rebalancesOf(group.id) > 1 ? loopsOf(group) : []]));
});

/** Several processes may share a client id. A join continues the stay that ended last, so that a rolling restart of them gives runs of one. */
function runsOf(members: readonly Member[]): Rejoin[][] {
  const endOf = ({ end, latest }: Member) => end?.origin ?? latest;
  const stays = members.filter(({ generation, isNew }) => generation > 0 || !isNew);
  const events = [
    ...stays.filter(({ isNew }) => isNew).map((member) => ({ member, isJoin: true, at: member.origin.first })),
    ...stays.filter(isGone).map((member) => ({ member, isJoin: false, at: endOf(member).first })),
  ].sort((one, other) => compareTimes(one.at, other.at));
  const ended: Member[] = [];
  const runs = new Map<Member, Rejoin[]>();
  for (const { member, isJoin, at } of events) {
    if (!isJoin) ended.push(member);
    const before = isJoin ? ended.pop() : undefined;
    if (before === undefined || elapsed(before.origin.first, at) > CYCLE_MILLIS) continue;
    const run = runs.get(before) ?? [];
    run.push({ before, after: member, isSameProcess: endOf(before).endpoint === member.origin.endpoint });
    runs.delete(before);
    runs.set(member, run);
  }
  return [...runs.values()];
}

/** The members of a finding about a group's membership. */
export function aboutGroup({ id, latest }: Group): Pick<Finding, 'server' | 'resourceTypeName' | 'resourceName' | 'see'> {
  const apis = 'JoinGroup,SyncGroup,LeaveGroup,ConsumerGroupHeartbeat,ShareGroupHeartbeat,StreamsGroupHeartbeat';
  return { server: latest.server, resourceTypeName: 'GROUP', resourceName: id, see: lines(apis, byResource('GROUP', id)) };
}

/** `group "billing" rebalanced 3 times in 2 minutes` */
export function rebalanced(id: string, { count, first, last }: NonNullable<Group['rebalances']>): Message {
  return message`group ${say.group(id)} rebalanced ${say.times(count)} in ${say.duration(elapsed(first, last))}`;
}
