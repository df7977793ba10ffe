import { groupBy, unique } from '../../../base/collections.ts';
import type { Statement } from '../../../contract/block-rows.ts';
import type { Client } from '../../../request/request-info.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import { assignedPartitions } from '../../entities/assignments.ts';
import type { Group } from '../../entities/groups.ts';
import type { Flow, Topic } from '../../entities/topics.ts';
import { hasDropped } from '../../inference/blind-spots.ts';
import type { Member } from '../../model/members.ts';
import * as say from '../../wording/say.ts';
import { byService, type Service, serviceCell } from '../../wording/services.ts';
import { partitionsText } from '../shared/figures.ts';
import { volumeOf } from '../shared/flow-counts.ts';
import { offsetsAbout, positionsOfClients } from '../shared/lookups.ts';
import { absenceOf, describedMembersOf, isOutOfSight } from '../shared/member-states.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import { clientNames } from '../shared/table.ts';
import { type Clauses, clause, statement } from './clauses.ts';
import { latestPositions, noFetchClause } from './fetches.ts';

/** A group with more clients than this has a line for each service instead, or no lines if all belong to one service. */
const MAX_CLIENT_LINES = 4;

/** How many members a group has, and what each of them does with a topic. `flows` are the group's reads of it. */
export function groupMembers(facts: ScopeFacts, group: Group, topic: Topic, flows: readonly Flow[]) {
  const { model } = facts;
  const byClient = groupBy(facts.membersOf(group), (member) => facts.requestOf(member).client);
  const flowsOf = groupBy(flows, ({ request }) => request.client);
  const clients = [...new Set([...flowsOf.keys(), ...byClient.keys()])];
  const services = byService(model, clients, (client) => client);
  const lineOf = (name: Message, own: readonly Client[]) => {
    const members = own.flatMap((client) => byClient.get(client) ?? []);
    const reads = own.flatMap((client) => flowsOf.get(client) ?? []);
    return statement(name, memberClauses(facts, { group, topic, clients: own, members, flows: reads }), {});
  };
  const nameOf = clientNames(clients);
  let members: Statement[] = [];
  if (clients.length > 1 && clients.length <= MAX_CLIENT_LINES) members = clients.map((client) => lineOf(nameOf(client), [client]));
  else if (services.length > 1) members = services.map((service) => lineOf(serviceCell(model, service, group.id), service.clients));
  return { summary: countClause(facts, group, [...byClient.values()].flat(), services, members.length > 0), members };
}

/** `3 members seen`, `1 member seen (claim-scorer)`. Members on other hosts may be missing from the capture. */
function countClause(facts: ScopeFacts, group: Group, members: readonly Member[], services: readonly Service<Client>[], hasLines: boolean) {
  const present = members.filter((member) => absenceOf(facts, member) === null).length + describedMembersOf(facts, group).length;
  const [service] = services;
  if (members.length + present === 0) return service ? clause(message`client ${serviceCell(facts.model, service, group.id)}`) : null;
  if (present === 0 && hasDropped(facts.model, 'members')) return null;
  const mayHaveMoved = members.some((member) => member.end === null && isOutOfSight(facts, member));
  const none = mayHaveMoved ? 'its members may have moved to a coordinator outside the capture' : 'no member seen at the end';
  const count = present === 0 ? literal(none) : message`${say.pluralize(present, 'member')} seen`;
  if (services.length > 1 && present > 1) {
    const names = services.map((each) => serviceCell(facts.model, each, group.id));
    return clause(message`${count} (${say.list(names)}); a record goes to only one of them`, true);
  }
  const isObvious = service?.clients.length === 1 && service.clients[0].id === group.id;
  const name = service && !hasLines && !isObvious ? message` (${serviceCell(facts.model, service, group.id)})` : [];
  return clause(message`${count}${name}`);
}

/** One client of a group, or the instances of one service. */
interface Part {
  readonly group: Group;
  readonly topic: Topic;
  readonly clients: readonly Client[];
  readonly members: readonly Member[];
  readonly flows: readonly Flow[];
}

function memberClauses(facts: ScopeFacts, part: Part): Clauses {
  const { group, topic, clients, members, flows } = part;
  const absences = members.map((member) => absenceOf(facts, member));
  const absence = absences.includes(null) ? null : absences.at(-1);
  const indexes = partitionsOfPart(facts, part);
  const records = volumeOf(facts, flows, 'consumer', 'records');
  const fetched = latestPositions(facts, flows).map(({ partition }) => partition.index);
  const isSameScope = fetched.length === 0 || (fetched.length === indexes.length && fetched.every((index) => indexes.includes(index)));
  const source = isSameScope ? [] : message` from ${partitionsText(fetched)}`;
  return [
    clause(indexes.length > 0 ? partitionsText(indexes) : noPartitionText(facts, members)),
    flows.length === 0 && indexes.length > 0 && noFetchClause(facts, { topics: [topic], group, clients }),
    records && clause(message`fetched ${say.atLeastIf(records.bound === 'lower', say.pluralize(records.value, 'record'))}${source}`),
    absence && clause(absence),
  ];
}

function noPartitionText(facts: ScopeFacts, members: readonly Member[]): Message {
  const isUnassigned = (member: Member) => facts.topicsOf(member)?.assignment?.every(({ partitions }) => partitions.length === 0);
  return literal(members.length > 0 && members.every(isUnassigned) ? 'assigned no partition' : 'its partitions in this topic are unknown');
}

/** The latest assignment, or else the partitions that the clients fetched or committed. */
function partitionsOfPart(facts: ScopeFacts, { group, topic, clients, members }: Part): number[] {
  const present = members.filter((member) => absenceOf(facts, member) === null);
  const assignments = (present.length > 0 ? present : members.slice(-1)).map((member) => facts.topicsOf(member));
  const assigned = assignments
    .flatMap((known) => (known ? assignedPartitions(facts.model, known) : []))
    .filter((each) => each.topic === topic);
  if (assigned.length > 0) return assigned.map(({ index }) => index);
  const used = [...positionsOfClients(facts, clients), ...offsetsAbout(facts, clients).filter((offset) => offset.group === group)];
  return unique(
    used.filter((each) => each.topic === topic),
    ({ partition }) => partition.index,
  );
}
