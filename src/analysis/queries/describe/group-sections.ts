import { indexed, unique } from '../../../base/collections.ts';
import type { Section } from '../../../contract/description.ts';
import { type Message, message, plain } from '../../../contract/message.ts';
import { assignedPartitions, subscribedTopics } from '../../entities/assignments.ts';
import type { Group } from '../../entities/groups.ts';
import { isGone } from '../../entities/memberships.ts';
import * as say from '../../findings/say.ts';
import { departuresWithoutLeaving } from '../../inference/connections/departures.ts';
import { type Rebalance, rebalancesOf } from '../../inference/groups/rebalances.ts';
import { lastingStatuses } from '../../inference/groups/streams.ts';
import { elapsed } from '../../instants.ts';
import type { Member } from '../../model/members.ts';
import type { PageFacts } from './page-facts.ts';
import { clientName, name, numberRanges, table, topicName } from './table.ts';

/** Each membership is a row, so a client that joined again has several. */
export function memberSection(facts: PageFacts, title: string, groups: readonly Group[]): Section {
  const { cluster } = facts;
  const members = groups.flatMap((group) => facts.membersOf(group));
  const clients = unique(members, ({ latest }) => latest.client);
  const committers = unique(
    facts.offsets.filter(({ group, member }) => groups.includes(group) && member === null),
    ({ committer }) => committer?.client,
  ).filter((client) => client !== undefined && !clients.includes(client)) as typeof clients;
  const departures = new Map(departuresWithoutLeaving(cluster).map(({ member, at }) => [member, at]));
  const latest = (member: Member) => cluster.groups.participants.of(member);
  const subscription = (member: Member) => {
    const known = latest(member);
    const names = [
      ...((known && subscribedTopics(cluster, known)) ?? []).map(topicName),
      ...(known?.pattern ? [message`pattern ${name('text', known.pattern)}`] : []),
    ];
    return names.length === 0 ? null : say.listed(names);
  };
  const assignment = (member: Member) => {
    const known = latest(member);
    if (known?.assignment === undefined) return null;
    const byTopic = indexed(assignedPartitions(cluster, known), ({ topic }) => topic);
    const parts = Array.from(byTopic, ([topic, all]) => message`${topicName(topic)} [${numberRanges(all.map(({ index }) => index))}]`);
    return parts.length === 0 ? plain('nothing') : say.listed(parts);
  };
  const stateOf = (member: Member): Message => {
    const { end, fencedAt } = member;
    const at = (time: Member['fencedAt'] | undefined) => (time && facts.hasHappened(time) ? facts.when(time) : null);
    const [fenced, ended, departed] = [at(fencedAt), at(end?.origin.first), at(departures.get(member))];
    if (fenced) return message`fenced at ${fenced}`;
    if (ended) return message`${end?.how === 'left' ? 'left' : 'removed'} at ${ended}`;
    if (departed) return message`disconnected at ${departed} without leaving`;
    return isGone(cluster, member) && facts.hasHappened(member.latest.last)
      ? message`silent since ${facts.when(member.latest.last)}`
      : plain('member');
  };
  const reasons = indexed(
    members.filter(({ end }) => end?.reason),
    ({ end }) => end?.reason as string,
  );
  const replaced = members.filter(({ origin, latest: last, instanceId }) => instanceId !== null && origin.client !== last.client);
  return table(
    facts,
    title,
    members,
    [
      groups.length > 1 && { heading: 'group', of: ({ groupId }) => name('group', groupId) },
      { heading: 'client', of: (member) => clientName(member.latest.client, [...clients, member.origin.client]) },
      { heading: 'instance id', of: ({ instanceId }) => (instanceId === null ? null : name('text', instanceId)) },
      { heading: 'subscribed to', of: subscription, isExpected: true },
      { heading: 'assigned', of: assignment, isExpected: true },
      { heading: 'joined', of: ({ isNew, origin }) => (isNew ? facts.when(origin.first) : null) },
      { heading: 'at the end', of: stateOf },
    ],
    {
      note: members.length === 0 ? plain('none seen') : undefined,
      weightOf: ({ end, fencedAt }) => (fencedAt ? 2 : Number(end === null)),
      facts: [
        ...replaced.map(
          ({ origin, latest: last, instanceId }) =>
            message`${say.clientOnHost(last.client)} took over instance id ${say.quoted(instanceId ?? '')} from ${say.clientOnHost(origin.client)}`,
        ),
        ...Array.from(
          reasons,
          ([reason, same]) => message`${say.counted(same.length, 'member')} left with the reason ${say.quoted(reason)}`,
        ),
        ...members.flatMap((member) =>
          lastingStatuses(member).map(
            (status) =>
              message`the heartbeats of ${say.client(member.latest.client)} returned the status ${plain(status.name)}: ${say.quoted(status.detail)}`,
          ),
        ),
        committers.length > 0 && message`${say.clients(committers)} committed offsets without joining the group`,
      ],
    },
  );
}

export function rebalanceSection(facts: PageFacts, groups: readonly Group[]): Section {
  const rebalances = rebalancesOf(facts.cluster).filter(
    ({ group, first, last }) => groups.includes(group) && facts.scope.overlaps(first, last),
  );
  const names = (members: readonly Member[]) =>
    members.length === 0 ? null : say.listed(members.map(({ latest }) => clientName(latest.client)));
  const millisOf = ({ first, last }: Rebalance) => elapsed(first, last);
  return table(
    facts,
    'Rebalances',
    rebalances,
    [
      { heading: 'began', of: ({ first }) => facts.when(first) },
      { heading: 'generation', of: ({ generation }) => generation ?? plain('unfinished'), isNumber: true },
      { heading: 'took', of: (rebalance) => say.duration(millisOf(rebalance)), isNumber: true },
      { heading: 'members seen', of: ({ participants }) => participants.length },
      { heading: 'waited for', of: ({ late }) => names(late) },
      { heading: 'waited in vain for', of: ({ absent }) => names(absent) },
      {
        heading: 'session timeout',
        of: ({ absent: [member] }) => (member ? say.duration(member.sessionTimeoutMillis) : null),
        isNumber: true,
      },
    ],
    { weightOf: (rebalance) => millisOf(rebalance) || 0 },
  );
}
