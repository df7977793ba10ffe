// Collects the entries for the table of offsets: the partitions of each group, with their reads, offsets and owners.

import { groupBy, unique } from '../../../base/collections.ts';
import { spareHeapBytes } from '../../../base/platform/heap.ts';
import type { Client } from '../../../request/request-info.ts';
import { assignedPartitions, type MemberTopics, subscribedTopics } from '../../entities/assignments.ts';
import type { Group } from '../../entities/groups.ts';
import type { Flow, Partition } from '../../entities/topics.ts';
import type { Offset } from '../offset-lag.ts';
import type { ClientName } from '../shared/cells.ts';
import { offsetsAbout } from '../shared/lookups.ts';
import { absenceOf, describedMembersOf } from '../shared/member-states.ts';
import { partitionsOf } from '../shared/partition-counts.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import { type PartitionRead, partitionReadsOf } from './partition-reads.ts';

/** What one group, or the consumers without a group, did in one partition. */
export interface GroupPartition {
  readonly group: Group | null;
  readonly partition: Partition;
  readonly reads: readonly PartitionRead[];
  /** The committed offset, or the start offset of a share group. */
  readonly groupOffset: Offset | null;
  /** The present members that were assigned the partition. Null on a client's page, and if any member's assignment is unknown. */
  readonly owners: readonly ClientName[] | null;
}

/** An entry takes about 1 kB while the table is built. It counts as five times that, to leave most of the heap to the model. */
const HEAP_BYTES_PER_ENTRY = 5000;

/**
 * A client's page passes its `clients`, and gets only the partitions that they read or were assigned. A group's page passes null, and gets
 * all partitions of the group. A flow is what one client read from one topic.
 */
export function groupPartitionsOf(
  facts: ScopeFacts,
  groups: readonly Group[],
  consumerFlows: readonly Flow[],
  clients: readonly Client[] | null,
): { entries: GroupPartition[]; omittedGroups: number } {
  const flowsByGroup = splitByGroup(facts, groups, consumerFlows);
  const pageClients = clients && new Set(clients);

  // A client that uses a new group each time it starts may have more entries than the heap can hold. The loop goes backwards, so that the
  // groups at the end of the list are the ones that are kept.
  const entriesByGroup: GroupPartition[][] = [];
  let remainingEntries = spareHeapBytes() / HEAP_BYTES_PER_ENTRY;
  for (const [group, flows] of [...flowsByGroup].reverse()) {
    if (remainingEntries <= 0) break;
    const entries = entriesOfGroup(facts, group, flows, pageClients);
    entriesByGroup.push(entries);
    remainingEntries -= entries.length;
  }

  return { entries: entriesByGroup.reverse().flat(), omittedGroups: flowsByGroup.size - entriesByGroup.length };
}

/** The key null has the flows without a group. */
function splitByGroup(facts: ScopeFacts, groups: readonly Group[], flows: readonly Flow[]): Map<Group | null, Flow[]> {
  const flowsByGroup = new Map<Group | null, Flow[]>([...groups, null].map((group) => [group, []]));
  for (const flow of flows) {
    const flowGroups = facts.groupsOf(flow);
    if (flowGroups.length === 0) flowsByGroup.get(null)?.push(flow);
    for (const group of flowGroups) flowsByGroup.get(group)?.push(flow);
  }
  return flowsByGroup;
}

function entriesOfGroup(
  facts: ScopeFacts,
  group: Group | null,
  flows: readonly Flow[],
  pageClients: ReadonlySet<ClientName> | null,
): GroupPartition[] {
  const members = group ? assigneesOf(facts, group) : [];
  const presentMembers = members.filter(({ isGone }) => !isGone);
  const assignments = byPartition(assignmentsOf(facts, presentMembers));
  const knowsAllAssignments = presentMembers.length > 0 && presentMembers.every(({ topics }) => topics?.assignment !== undefined);
  const showsOwners = pageClients === null && knowsAllAssignments;

  // A Fetch names no group. So if a client is in several groups, its partitions get an entry in each group, but without its reads.
  const attributableFlows = flows.filter((flow) => facts.groupsOf(flow).length < 2);
  const reads = byPartition(attributableFlows.flatMap((flow) => partitionReadsOf(facts, flow)));
  const offsets = byPartition(offsetsAbout(facts, [group]));

  const readPartitions = flows.flatMap((flow) => partitionReadsOf(facts, flow)).map(({ partition }) => partition);
  // Partitions that nobody read get an entry too. A client's page adds those that its clients are now assigned. A group's page adds those
  // that have an offset, were assigned to a present or former member, or belong to a subscribed topic.
  const otherPartitions = pageClients
    ? presentMembers.filter(({ client }) => pageClients.has(client)).flatMap((member) => assignedTo(facts, member))
    : [...offsets.keys(), ...members.flatMap((member) => assignedTo(facts, member)), ...subscribedPartitions(facts, presentMembers)];

  return [...new Set([...readPartitions, ...otherPartitions])]
    .sort((one, other) => one.topic.serial - other.topic.serial || one.index - other.index)
    .map((partition) => ({
      group,
      partition,
      reads: reads.get(partition) ?? [],
      groupOffset: offsets.get(partition)?.[0] ?? null,
      owners: showsOwners ? currentOwners(assignments.get(partition) ?? []) : null,
    }));
}

function byPartition<Item extends { readonly partition: Partition }>(items: readonly Item[]): Map<Partition, Item[]> {
  return groupBy(items, ({ partition }) => partition);
}

/** A member whose requests are in the capture, or that only a description of its group lists. */
interface Assignee {
  readonly client: ClientName;
  /** Its subscription and assignment, if the capture shows them. */
  readonly topics: MemberTopics | undefined;
  /** It left the group, or was removed. */
  readonly isGone: boolean;
  /** Its requests have stopped, though it may still be a member. */
  readonly isSilent: boolean;
}

function assigneesOf(facts: ScopeFacts, group: Group): Assignee[] {
  return [
    ...facts.membersOf(group).map((member) => ({
      client: facts.requestOf(member).client,
      topics: facts.topicsOf(member),
      isGone: facts.isGone(member),
      isSilent: absenceOf(facts, member) !== null,
    })),
    ...describedMembersOf(facts, group).map((member) => ({
      client: { id: member.clientId, host: member.host },
      topics: member,
      isGone: false,
      isSilent: false,
    })),
  ];
}

interface Assignment {
  readonly partition: Partition;
  readonly member: Assignee;
}

function assignmentsOf(facts: ScopeFacts, members: readonly Assignee[]): Assignment[] {
  return members.flatMap((member) => assignedTo(facts, member).map((partition) => ({ partition, member })));
}

function assignedTo({ model }: ScopeFacts, { topics }: Assignee): readonly Partition[] {
  return topics ? assignedPartitions(model, topics) : [];
}

function subscribedPartitions(facts: ScopeFacts, members: readonly Assignee[]): Partition[] {
  const subscriptions = members.flatMap(({ topics }) => topics ?? []);
  const topics = new Set(subscriptions.flatMap((subscription) => subscribedTopics(facts.model, subscription) ?? []));
  return [...topics].flatMap((topic) => partitionsOf(facts, topic));
}

/** The owners of one partition. A silent member counts as an owner only if no active member is assigned the partition. */
function currentOwners(assignments: readonly Assignment[]): ClientName[] {
  const activeAssignments = assignments.filter(({ member }) => !member.isSilent);
  return unique(activeAssignments.length > 0 ? activeAssignments : assignments, ({ member }) => member.client);
}
