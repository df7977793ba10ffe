// The lines on a group's members in `summary`. A service is the set of clients that are instances of one application. One client may have
// been several members, for example after it rejoined.

import { groupBy } from '../../../../base/collections.ts';
import type { Client } from '../../../../request/request-info.ts';
import { literal, type Message, message } from '../../../../wording/message.ts';
import type { Clause, Statement } from '../../../../wording/table-rows/block-rows.ts';
import type { Group } from '../../../entities/groups/groups.ts';
import type { ClientTopicTraffic, Topic } from '../../../entities/topics/topics.ts';
import { hasDroppedAtLimit } from '../../../inference/capture/blind-spots.ts';
import type { Member } from '../../../model/groups/members.ts';
import * as say from '../../../names/say.ts';
import { byService, type ClientService, serviceCell } from '../../../names/services.ts';
import { describedMembersOf, isOutOfSight } from '../../shared/groups/member-states.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import { clientNames } from '../../shared/tables/cells.ts';
import { clause, statement, unusualClause } from './clauses.ts';
import { memberClauses, presentMembers } from './member-clauses.ts';

const MAX_CLIENT_LINES = 4;

interface MemberStatements {
  readonly memberCount: Clause | null;
  /** What each client or service does with the topic. */
  readonly members: Statement[];
}

/** Describes a group's members in the block of a topic. `traffic` has the group's reads of that topic. */
export function groupMembers(facts: ScopeFacts, group: Group, topic: Topic, traffic: readonly ClientTopicTraffic[]): MemberStatements {
  const membersByClient = groupBy(facts.membersOf(group), (member) => facts.requestOf(member).client);
  const trafficByClient = groupBy(traffic, ({ request }) => request.client);
  const groupClients = [...new Set([...trafficByClient.keys(), ...membersByClient.keys()])];
  const services = byService(facts.model, groupClients, (client) => client);

  const lines = splitIntoLines(facts, group, groupClients, services).map(({ name, clients }) => {
    const members = clients.flatMap((client) => membersByClient.get(client) ?? []);
    const reads = clients.flatMap((client) => trafficByClient.get(client) ?? []);
    return statement(name, memberClauses(facts, { group, topic, clients, members, traffic: reads }), {});
  });
  const hasMemberLines = lines.length > 0;
  return { memberCount: countClause(facts, group, services, hasMemberLines), members: lines };
}

/** A few clients get a line each. More clients get one line for each service. */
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

  // A single line would only repeat the group's own line.
  if (services.length <= 1) return [];
  return services.map((service) => ({ name: serviceCell(model, service, group.id), clients: service.clients }));
}

/** `3 members seen`, `1 member seen (claim-scorer)`. Members on other hosts may be missing from the capture. */
function countClause(facts: ScopeFacts, group: Group, services: readonly ClientService<Client>[], hasMemberLines: boolean): Clause | null {
  const members = facts.membersOf(group);
  // Described members are those that only a description of the group shows, so no member is counted twice.
  const presentCount = presentMembers(facts, members).length + describedMembersOf(facts, group).length;
  const nameOf = (service: ClientService<Client>) => serviceCell(facts.model, service, group.id);
  const [firstService] = services;

  const hasOnlyReads = presentCount === 0 && members.length === 0;
  if (hasOnlyReads) return firstService ? clause(message`client ${nameOf(firstService)}`) : null;

  const mayOnlySeemEmpty = presentCount === 0 && hasDroppedAtLimit(facts.model, 'members');
  if (mayOnlySeemEmpty) return null;

  const count = presentCount === 0 ? noMemberText(facts, members) : message`${say.pluralize(presentCount, 'member')} seen`;
  // Different applications in one group split the records between them, which is highlighted because each may expect all records.
  const isSharedByServices = services.length > 1 && presentCount > 1;
  if (isSharedByServices) return unusualClause(message`${count} (${say.list(services.map(nameOf))}); a record goes to only one of them`);

  const needsServiceName = firstService !== undefined && !hasMemberLines && !isNamedLikeGroup(firstService, group);
  return clause(needsServiceName ? message`${count} (${nameOf(firstService)})` : count);
}

function noMemberText(facts: ScopeFacts, members: readonly Member[]): Message {
  const mayHaveMoved = members.some((member) => isOutOfSight(facts, member));
  return literal(mayHaveMoved ? 'its members may have moved to a coordinator outside the capture' : 'no member seen at the end');
}

function isNamedLikeGroup({ clients }: ClientService<Client>, group: Group): boolean {
  return clients.length === 1 && clients[0].id === group.id;
}
