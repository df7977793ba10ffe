// The lines on a group's members in `summary`. A service is the set of clients that are instances of one application. A flow holds the
// counts of one client's reads of one topic. One client may have been several members, for example after it rejoined.

import { groupBy, unique } from '../../../base/collections.ts';
import type { Clause, Statement } from '../../../contract/block-rows.ts';
import type { Client } from '../../../request/request-info.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import { assignedPartitions } from '../../entities/assignments.ts';
import type { Group } from '../../entities/groups.ts';
import type { Flow, Topic } from '../../entities/topics.ts';
import { hasDroppedAtLimit } from '../../inference/blind-spots.ts';
import type { Member } from '../../model/members.ts';
import * as say from '../../wording/say.ts';
import { byService, type ClientService, serviceCell } from '../../wording/services.ts';
import { clientNames } from '../shared/cells.ts';
import { partitionsText } from '../shared/figures.ts';
import { volumeOf } from '../shared/flow-counts.ts';
import { offsetsAbout, positionsOfClients } from '../shared/lookups.ts';
import { absenceOf, describedMembersOf, isOutOfSight } from '../shared/member-states.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import { type Clauses, clause, statement, unusualClause } from './clauses.ts';
import { latestPositions, noFetchClause } from './fetches.ts';

/** A group with more clients than this has a line for each service instead, or no lines if all belong to one service. */
const MAX_CLIENT_LINES = 4;

interface MemberStatements {
  /** How many members the group has. */
  readonly summary: Clause | null;
  /** What each client or service does with the topic. */
  readonly members: Statement[];
}

/** What one line describes: a client of a group, or all clients of one service. */
interface LineSubject {
  readonly group: Group;
  readonly topic: Topic;
  readonly clients: readonly Client[];
  readonly members: readonly Member[];
  readonly flows: readonly Flow[];
}

/** Describes a group's members in the block of a topic. `flows` are the group's reads of that topic. */
export function groupMembers(facts: ScopeFacts, group: Group, topic: Topic, flows: readonly Flow[]): MemberStatements {
  const membersByClient = groupBy(facts.membersOf(group), (member) => facts.requestOf(member).client);
  const flowsByClient = groupBy(flows, ({ request }) => request.client);
  const groupClients = [...new Set([...flowsByClient.keys(), ...membersByClient.keys()])];
  const services = byService(facts.model, groupClients, (client) => client);

  const lines = splitIntoLines(facts, group, groupClients, services).map(({ name, clients }) => {
    const members = clients.flatMap((client) => membersByClient.get(client) ?? []);
    const reads = clients.flatMap((client) => flowsByClient.get(client) ?? []);
    return statement(name, memberClauses(facts, { group, topic, clients, members, flows: reads }), {});
  });
  return { summary: countClause(facts, group, services, lines), members: lines };
}

/** Decides which clients share a line. A single client, or many clients of one service, get none: the group's own line describes them. */
function splitIntoLines(
  { model }: ScopeFacts,
  group: Group,
  clients: readonly Client[],
  services: readonly ClientService<Client>[],
): { name: Message; clients: readonly Client[] }[] {
  if (clients.length > 1 && clients.length <= MAX_CLIENT_LINES) {
    const nameOf = clientNames(clients);
    return clients.map((client) => ({ name: nameOf(client), clients: [client] }));
  }

  if (services.length <= 1) return [];
  return services.map((service) => ({ name: serviceCell(model, service, group.id), clients: service.clients }));
}

/** `3 members seen`, `1 member seen (claim-scorer)`. Members on other hosts may be missing from the capture. */
function countClause(
  facts: ScopeFacts,
  group: Group,
  services: readonly ClientService<Client>[],
  lines: readonly Statement[],
): Clause | null {
  const members = facts.membersOf(group);
  // Described members are those that only a description of the group shows, so no member is counted twice.
  const presentCount = presentMembers(facts, members).length + describedMembersOf(facts, group).length;
  const nameOf = (service: ClientService<Client>) => serviceCell(facts.model, service, group.id);
  const [firstService] = services;

  if (presentCount === 0) {
    // The capture has only the group's reads and no membership, so the clause names the client instead of a count.
    if (members.length === 0) return firstService ? clause(message`client ${nameOf(firstService)}`) : null;
    // If the model dropped members at its memory limit, the group may not really be empty.
    if (hasDroppedAtLimit(facts.model, 'members')) return null;
  }

  const count = presentCount === 0 ? noMemberText(facts, members) : message`${say.pluralize(presentCount, 'member')} seen`;
  // Different applications in one group split the records between them, which is highlighted because each may expect all records.
  const isSharedByServices = services.length > 1 && presentCount > 1;
  if (isSharedByServices) return unusualClause(message`${count} (${say.list(services.map(nameOf))}); a record goes to only one of them`);

  const needsServiceName = firstService !== undefined && lines.length === 0 && !isNamedLikeGroup(firstService, group);
  return clause(needsServiceName ? message`${count} (${nameOf(firstService)})` : count);
}

function presentMembers(facts: ScopeFacts, members: readonly Member[]): Member[] {
  return members.filter((member) => absenceOf(facts, member) === null);
}

function noMemberText(facts: ScopeFacts, members: readonly Member[]): Message {
  const mayHaveMoved = members.some((member) => member.end === null && isOutOfSight(facts, member));
  return literal(mayHaveMoved ? 'its members may have moved to a coordinator outside the capture' : 'no member seen at the end');
}

function isNamedLikeGroup({ clients }: ClientService<Client>, group: Group): boolean {
  return clients.length === 1 && clients[0].id === group.id;
}

function memberClauses(facts: ScopeFacts, subject: LineSubject): Clauses {
  const { group, topic, clients, members, flows } = subject;
  const ownedIndexes = ownedPartitionIndexes(facts, subject);
  const hasPartitions = ownedIndexes.length > 0;

  return [
    clause(hasPartitions ? partitionsText(ownedIndexes) : noPartitionText(facts, members)),
    hasPartitions && flows.length === 0 && noFetchClause(facts, { topics: [topic], group, clients }),
    fetchedClause(facts, flows, ownedIndexes),
    absenceClause(facts, members),
  ];
}

/** The latest assignment, or else the partitions that the clients fetched or committed. */
function ownedPartitionIndexes(facts: ScopeFacts, { group, topic, clients, members }: LineSubject): number[] {
  const currentMembers = presentMembers(facts, members);
  // If all members are gone, the assignment of the last one is used.
  const latestMembers = currentMembers.length > 0 ? currentMembers : members.slice(-1);
  const assignment = latestMembers
    .flatMap((member) => facts.topicsOf(member) ?? [])
    .flatMap((memberTopics) => assignedPartitions(facts.model, memberTopics))
    .filter((partition) => partition.topic === topic);
  if (assignment.length > 0) return assignment.map(({ index }) => index);

  const positions = positionsOfClients(facts, clients).filter((position) => position.topic === topic);
  const offsets = offsetsAbout(facts, clients).filter((offset) => offset.group === group && offset.topic === topic);
  return unique([...positions, ...offsets], ({ partition }) => partition.index);
}

function noPartitionText(facts: ScopeFacts, members: readonly Member[]): Message {
  const isUnassigned = (member: Member) => facts.topicsOf(member)?.assignment?.every(({ partitions }) => partitions.length === 0);
  if (members.length > 0 && members.every(isUnassigned)) return literal('assigned no partition');
  return literal('its partitions in this topic are unknown');
}

/** `fetched 20 records`. It adds the fetched partitions if they differ from the owned ones. */
function fetchedClause(facts: ScopeFacts, flows: readonly Flow[], ownedIndexes: readonly number[]): Clause | null {
  const records = volumeOf(facts, flows, 'consumer', 'records');
  if (records === null) return null;

  const count = say.atLeastIf(records.bound === 'lower', say.pluralize(records.value, 'record'));
  const fetchedIndexes = latestPositions(facts, flows).map(({ partition }) => partition.index);
  const isSameSet = fetchedIndexes.length === ownedIndexes.length && fetchedIndexes.every((index) => ownedIndexes.includes(index));
  if (fetchedIndexes.length === 0 || isSameSet) return clause(message`fetched ${count}`);
  return clause(message`fetched ${count} from ${partitionsText(fetchedIndexes)}`);
}

/** Why the last member is gone; null if any member is still present. */
function absenceClause(facts: ScopeFacts, members: readonly Member[]): Clause | null {
  const absences = members.map((member) => absenceOf(facts, member));
  if (absences.includes(null)) return null;

  const lastAbsence = absences.at(-1);
  return lastAbsence ? clause(lastAbsence) : null;
}
