// What a group's client does with a topic, for its line in `summary`. One client may have been several members, for example after it
// rejoined.

import { unique } from '../../../../base/collections.ts';
import type { Client } from '../../../../request/request-info.ts';
import { literal, type Message, message } from '../../../../wording/message.ts';
import type { Clause } from '../../../../wording/table-rows/block-rows.ts';
import { assignedPartitions } from '../../../entities/groups/assignments.ts';
import type { Group } from '../../../entities/groups/groups.ts';
import type { ClientTopicTraffic, Topic } from '../../../entities/topics/topics.ts';
import type { Member } from '../../../model/groups/members.ts';
import * as say from '../../../names/say.ts';
import { absenceText } from '../../shared/groups/member-states.ts';
import { offsetsAbout, positionsOfClients } from '../../shared/lookups.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import { partitionsText } from '../../shared/tables/figures.ts';
import { volumeOf } from '../../shared/traffic/traffic-counts.ts';
import { type Clauses, clause } from './clauses.ts';
import { noFetchClause } from './fetches.ts';
import { latestPositions } from './latest-positions.ts';

/** What one line describes: a client of a group, or all clients of one service. */
interface LineSubject {
  readonly group: Group;
  readonly topic: Topic;
  readonly clients: readonly Client[];
  readonly members: readonly Member[];
  readonly traffic: readonly ClientTopicTraffic[];
}

export function memberClauses(facts: ScopeFacts, subject: LineSubject): Clauses {
  const { group, topic, clients, members, traffic } = subject;
  const ownedIndexes = ownedPartitionIndexes(facts, subject);
  const hasPartitions = ownedIndexes.length > 0;

  return [
    clause(hasPartitions ? partitionsText(ownedIndexes) : noPartitionText(facts, members)),
    hasPartitions && traffic.length === 0 && noFetchClause(facts, { topics: [topic], group, clients }),
    fetchedClause(facts, traffic, ownedIndexes),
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
function fetchedClause(facts: ScopeFacts, traffic: readonly ClientTopicTraffic[], ownedIndexes: readonly number[]): Clause | null {
  const records = volumeOf(facts, traffic, 'consumer', 'records');
  if (records === null) return null;

  const count = say.atLeastIf(records.bound === 'lower', say.pluralize(records.value, 'record'));
  const fetchedIndexes = latestPositions(facts, traffic).map(({ partition }) => partition.index);
  const isSameSet = fetchedIndexes.length === ownedIndexes.length && fetchedIndexes.every((index) => ownedIndexes.includes(index));
  if (fetchedIndexes.length === 0 || isSameSet) return clause(message`fetched ${count}`);
  return clause(message`fetched ${count} from ${partitionsText(fetchedIndexes)}`);
}

/** Why the last member is gone; null if any member is still present. */
function absenceClause(facts: ScopeFacts, members: readonly Member[]): Clause | null {
  const absences = members.map((member) => absenceText(facts, member));
  if (absences.includes(null)) return null;

  const lastAbsence = absences.at(-1);
  return lastAbsence ? clause(lastAbsence) : null;
}

export function presentMembers(facts: ScopeFacts, members: readonly Member[]): Member[] {
  return members.filter((member) => facts.absenceOf(member) === null);
}
