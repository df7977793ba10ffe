import { groupBy, unique } from '../../../base/collections.ts';
import { OFFSET_COMMIT } from '../../../protocol/schema/api-keys.ts';
import { elapsed } from '../../../request/instants.ts';
import type { Client } from '../../../request/request-info.ts';
import type { Section } from '../../../wording/description.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import { assignedPartitions, type MemberTopics, subscribedTopics } from '../../entities/assignments.ts';
import type { Group } from '../../entities/groups.ts';
import { isMemberOf } from '../../entities/memberships.ts';
import { hasDropped } from '../../inference/blind-spots.ts';
import { commitsWithoutJoining } from '../../inference/consumers/consumer-groups.ts';
import { withSharedId } from '../../inference/consumers/consumers.ts';
import { type Rebalance, rebalancesOf } from '../../inference/groups/rebalances.ts';
import { lastingStatuses } from '../../inference/groups/streams.ts';
import type { Member } from '../../model/members.ts';
import * as say from '../../wording/say.ts';
import { lookup, usagesAbout } from '../shared/lookups.ts';
import { absenceOf, describedMembersOf } from '../shared/member-states.ts';
import { quantityColumn } from '../shared/quantity.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import { after, type Column, clientNames, type List, listOf, name, numberRanges, table, topicName } from '../shared/table.ts';
import { emptySection } from './empty-sections.ts';

const outsideCommitsToGroups = lookup(
  ({ model }) => commitsWithoutJoining(model),
  ({ group }) => [group],
);

/** Each membership is a row, so a client that joined again has several. */
export function memberSection(facts: ScopeFacts, title: string, groups: readonly Group[]): Section {
  const { model } = facts;
  const members = groups.flatMap((group) => facts.membersOf(group));
  const nameOf = memberNames(facts, members);
  const hasCommitted = (client: Client) => usagesAbout(facts, [client]).some(({ request }) => request.apiKey === OFFSET_COMMIT);
  const committers = outsideCommitsToGroups(facts, groups).flatMap(({ group, request: { client, sentAt } }) =>
    facts.hasHappened(sentAt) && hasCommitted(client) && !isMemberOf(model, client, group) ? client : [],
  );
  if (members.length + committers.length === 0) return emptySection(title, 'members', hasDropped(model, 'members') ? 'limit' : null);
  const isImplied = members.every((member) => readsAllItsTopics(facts, facts.topicsOf(member)));
  return table(
    facts,
    title,
    members,
    [
      groups.length > 1 && { heading: 'group', of: ({ groupId }) => name('group', groupId) },
      { heading: 'client', of: nameOf, isName: true, ifSame: after('client') },
      { heading: 'instance id', of: ({ instanceId }) => (instanceId === null ? null : name('text', instanceId)) },
      {
        heading: 'subscribed to',
        of: orNotSeen(members, (member) => subscriptionOf(facts, facts.topicsOf(member))),
        isExtra: isImplied,
        ifUnseen: 'their subscriptions',
        ifSame: isImplied ? () => literal('each subscribed to its assigned topics') : after('each subscribed to'),
      },
      {
        heading: 'last assigned',
        of: orNotSeen(members, (member) => assignmentOf(facts, facts.topicsOf(member))),
        ifUnseen: 'their assignments',
      },
      members.some(({ isNew }) => isNew) && { heading: 'joined', of: (member) => joinedText(facts, member) },
      {
        heading: 'at the end',
        of: (member) => absenceOf(facts, member) ?? literal('member'),
        ifSame: (_, member) => (absenceOf(facts, member) ? null : literal('all present at the end')),
      },
    ],
    {
      note: members.length === 0 ? literal('none seen') : undefined,
      weightOf: ({ end, fencedAt }) => (fencedAt ? 2 : Number(end === null)),
      facts: [
        ...memberSentences(facts, members),
        committers.length > 0 && message`${say.clients(committers)} committed offsets without joining the group`,
      ],
    },
  );
}

/** The members whose requests are in the capture, and those that only the coordinator listed. */
export function groupMemberSections(facts: ScopeFacts, group: Group): Section[] {
  const seen = memberSection(facts, 'Members', [group]);
  const description = facts.descriptionOf(group);
  if (description === undefined) return [seen];
  const { request, confirmed, state, members } = description;
  const others = describedMembersOf(facts, group);
  if (others.length === 0 && members.length > 0) return [seen];
  const at = facts.when(facts.hasHappened(confirmed) ? confirmed : request.answeredAt);
  // Kafka's states are single words, which need neither quotes nor a pseudonym.
  const stateName = /^[A-Za-z]+$/.test(state) ? literal(state) : name('text', state);
  const source = message`${say.api(request.apiKey)} at ${at}, when the group's state was ${stateName}`;
  const described = table(
    facts,
    seen.absent ? 'Members' : 'Other members',
    others,
    [
      { heading: 'client', of: ({ clientId }) => (clientId ? name('client', clientId) : literal('(no id)')) },
      { heading: 'host', of: ({ host }) => say.host(host), ifSame: after('all on') },
      { heading: 'instance id', of: ({ instanceId }) => (instanceId === null ? null : name('text', instanceId)) },
      { heading: 'subscribed to', of: (member) => subscriptionOf(facts, member), ifSame: after('each subscribed to') },
      { heading: 'assigned', of: (member) => assignmentOf(facts, member) },
    ],
    {
      note: others.length > 0 ? message`from ${source}; their own requests are not in the capture` : message`none, according to ${source}`,
    },
  );
  return seen.absent ? [described] : [seen, described];
}

/** Fills the gaps of a column. One without any value stays empty, so that it is left out. */
function orNotSeen(members: readonly Member[], of: Column<Member>['of']): Column<Member>['of'] {
  return members.some(of) ? (member) => of(member) ?? literal('not seen') : of;
}

/** A member that is first seen late, and without a join, may have joined at a coordinator outside the capture. */
export function joinedText(facts: ScopeFacts, { isNew, generation, request, sessionTimeoutMillis }: Member): Message {
  if (isNew) return message`${generation > 0 ? '' : 'tried at '}${facts.when(request.sentAt)}`;
  const isEarly = elapsed(facts.model.capture.start, request.sentAt) <= sessionTimeoutMillis;
  return isEarly ? literal('before the capture') : message`before ${facts.when(request.sentAt)}`;
}

/** A member is named by its client, and by its connection too if that tells it from others with its client id. */
export function memberNames(facts: ScopeFacts, members: readonly Member[]): (member: Member) => Message {
  const byId = groupBy(members, ({ lastRequest }) => lastRequest.client.id);
  const endpointCounts = new Map(Array.from(byId, ([id, all]) => [id, unique(all, ({ lastRequest }) => lastRequest.endpoint).length]));
  const nameOf = clientNames(members.flatMap(({ request, lastRequest }) => [request.client, lastRequest.client]));
  return (member) => {
    const { client, endpoint } = facts.requestOf(member);
    return withSharedId(facts.model).has(member) && endpointCounts.get(client.id) !== 1
      ? message`${name('client', client.id ?? '')} at ${say.endpoint(endpoint)}`
      : nameOf(client);
  };
}

/** Whether a member's assignment names all the topics of its subscription, if that is known. */
function readsAllItsTopics(facts: ScopeFacts, latest: MemberTopics | undefined): boolean {
  if (latest === undefined) return true;
  const assigned = new Set(assignedPartitions(facts.model, latest).map(({ topic }) => topic));
  return !latest.pattern && (subscribedTopics(facts.model, latest) ?? []).every((topic) => assigned.has(topic));
}

function subscriptionOf(facts: ScopeFacts, latest: MemberTopics | undefined): List | null {
  const topics = ((latest && subscribedTopics(facts.model, latest)) ?? []).toSorted((one, other) => one.serial - other.serial);
  return listOf([...topics.map(topicName), ...(latest?.pattern ? [message`pattern ${name('text', latest.pattern)}`] : [])]);
}

/** `orders [0 to 3]`; the topics with the most partitions come first. */
function assignmentOf(facts: ScopeFacts, latest: MemberTopics | undefined): List | Message | null {
  if (latest?.assignment === undefined) return null;
  const byTopic = [...groupBy(assignedPartitions(facts.model, latest), ({ topic }) => topic)];
  const parts = byTopic
    .sort(([, one], [, other]) => other.length - one.length)
    .map(([topic, all]) => message`${topicName(topic)} [${numberRanges(all.map(({ index }) => index))}]`);
  return listOf(parts) ?? literal('nothing');
}

/** Who took over an instance id, why members left, and what a Streams coordinator reported. */
function memberSentences(facts: ScopeFacts, members: readonly Member[]): Message[] {
  const takeovers = members.flatMap(({ request, lastRequest, instanceId }) => {
    if (instanceId === null || request.client === lastRequest.client || !facts.hasHappened(lastRequest.sentAt)) return [];
    return [
      message`${say.clientOnHost(lastRequest.client)} took over instance id ${say.quoted(instanceId)} from ${say.clientOnHost(request.client)}`,
    ];
  });
  const reasons = groupBy(
    members.flatMap(({ end }) => (end?.reason && facts.hasHappened(end.request.sentAt) ? { ...end.request, reason: end.reason } : [])),
    ({ reason }) => reason,
  );
  const statuses = members.flatMap((member) =>
    lastingStatuses(member)
      .filter(({ since }) => facts.hasHappened(since.sentAt))
      .map((status) => ({ ...status, who: say.client(member.lastRequest.client) })),
  );
  return [
    ...takeovers,
    ...Array.from(reasons, ([reason, leaves]) => {
      const who = say.clientOrCount(leaves.map(({ client }) => client));
      return message`${who} left${leaves.length > 1 ? message` ${say.times(leaves.length)}` : ''} with the reason ${say.quoted(reason)}`;
    }),
    ...statuses.map((each) => message`the heartbeats of ${each.who} returned the status ${literal(each.name)}: ${say.quoted(each.detail)}`),
  ];
}

const rebalancesOfGroups = lookup(
  ({ model }) => rebalancesOf(model),
  ({ group }) => [group],
);

export function rebalanceSection(facts: ScopeFacts, groups: readonly Group[]): Section {
  const rebalances = rebalancesOfGroups(facts, groups).filter(({ first, last }) => facts.scope.overlaps(first, last));
  const nameOf = memberNames(
    facts,
    groups.flatMap((group) => facts.membersOf(group)),
  );
  const names = (members: readonly Member[]) => listOf(members.map(nameOf));
  const millisOf = ({ first, last }: Rebalance) => elapsed(first, last);
  return table(
    facts,
    'Rebalances',
    rebalances,
    [
      { heading: 'began', of: ({ first }) => facts.when(first) },
      { heading: 'generation', of: ({ generation }) => generation ?? literal('unfinished'), isNumber: true },
      // Without a common SyncGroup, a member may get its partitions in a later heartbeat of the same epoch (KIP-848).
      quantityColumn(
        facts,
        'took',
        (rebalance: Rebalance) => ({
          value: millisOf(rebalance),
          bound: rebalance.isClassic && rebalance.generation !== null ? undefined : 'lower',
        }),
        say.duration,
      ),
      { heading: 'members seen', of: ({ participants }) => participants.length },
      { heading: 'waited for', of: ({ late }) => names(late) },
      { heading: 'did not rejoin', of: ({ absent }) => names(absent) },
      {
        heading: 'session timeout',
        of: ({ absent: [member] }) => (member ? say.duration(member.sessionTimeoutMillis) : null),
        isNumber: true,
        ifSame: after('session timeout'),
      },
    ],
    { weightOf: (rebalance) => millisOf(rebalance) || 0 },
  );
}
