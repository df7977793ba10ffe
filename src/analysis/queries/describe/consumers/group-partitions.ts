// Collects the entries for the table of offsets: the partitions of each group, with their reads, offsets and owners.

import { groupBy } from '../../../../base/collections.ts';
import { spareHeapBytes } from '../../../../base/platform/heap.ts';
import type { Client } from '../../../../request/request-info.ts';
import type { Group } from '../../../entities/groups/groups.ts';
import type { ClientTopicTraffic, Partition } from '../../../entities/topics/topics.ts';
import type { Offset } from '../../shared/consumers/offset-lag.ts';
import { offsetsAbout, oncePerGroup } from '../../shared/lookups.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import type { ClientName } from '../../shared/tables/cells.ts';
import { assigneesOf, ownersByPartition, partitionsOfClients, partitionsOfMembers } from './group-assignees.ts';
import { type PartitionRead, partitionReadsOf } from './partition-reads.ts';

/** What one group, or the consumers without a group, did in one partition. */
export interface GroupPartition {
  readonly group: Group | null;
  readonly partition: Partition;
  readonly reads: readonly PartitionRead[];
  /** The committed offset, the lack of a commit, or the start offset of a share group. */
  readonly groupOffset: Offset | null;
  /** The present members that were assigned the partition. Null on a client's page, and if any member's assignment is unknown. */
  readonly owners: readonly ClientName[] | null;
}

/** An entry takes about 1 kB while the table is built. It counts as five times that, to leave most of the heap to the model. */
const HEAP_BYTES_PER_ENTRY = 5000;

/**
 * A client's page passes its `clients`, and gets only the partitions that they read or were assigned. A group's page passes null, and gets
 * all partitions of the group.
 */
export function groupPartitionsOf(
  facts: ScopeFacts,
  groups: readonly Group[],
  consumerTraffic: readonly ClientTopicTraffic[],
  clients: readonly Client[] | null,
): { entries: GroupPartition[]; omittedGroups: number } {
  const trafficByGroup = splitByGroup(facts, groups, consumerTraffic);
  const pageClients = clients && new Set(clients);

  // A client that uses a new group each time it starts may have more entries than the heap can hold. The loop goes backwards, so that the
  // groups at the end of the list are the ones that are kept.
  const entriesByGroup: GroupPartition[][] = [];
  let remainingEntries = spareHeapBytes() / HEAP_BYTES_PER_ENTRY;
  for (const [group, traffic] of [...trafficByGroup].reverse()) {
    if (remainingEntries <= 0) break;
    const entries = entriesOfGroup(facts, group, traffic, pageClients);
    entriesByGroup.push(entries);
    remainingEntries -= entries.length;
  }

  return { entries: entriesByGroup.reverse().flat(), omittedGroups: trafficByGroup.size - entriesByGroup.length };
}

/** The key null has the traffic without a group. */
function splitByGroup(
  facts: ScopeFacts,
  groups: readonly Group[],
  traffic: readonly ClientTopicTraffic[],
): Map<Group | null, ClientTopicTraffic[]> {
  const trafficByGroup = new Map<Group | null, ClientTopicTraffic[]>([...groups, null].map((group) => [group, []]));
  for (const clientTraffic of traffic) {
    const fetchingGroups = facts.groupsOf(clientTraffic);
    if (fetchingGroups.length === 0) trafficByGroup.get(null)?.push(clientTraffic);
    for (const group of fetchingGroups) trafficByGroup.get(group)?.push(clientTraffic);
  }
  return trafficByGroup;
}

function entriesOfGroup(
  facts: ScopeFacts,
  group: Group | null,
  traffic: readonly ClientTopicTraffic[],
  pageClients: ReadonlySet<ClientName> | null,
): GroupPartition[] {
  const { offsets, owners, expectedPartitions } = groupStateOf(facts, group, pageClients);

  // A Fetch names no group. So if a client is in several groups, its partitions get an entry in each group, but without its reads.
  const readers = traffic.map((each) => ({ reads: partitionReadsOf(facts, each), isAttributable: facts.groupsOf(each).length < 2 }));
  const reads = byPartition(readers.flatMap((reader) => (reader.isAttributable ? reader.reads : [])));

  const readPartitions = readers.flatMap((reader) => reader.reads).map(({ partition }) => partition);
  return [...new Set([...readPartitions, ...expectedPartitions])]
    .sort((one, other) => one.topic.serial - other.topic.serial || one.index - other.index)
    .map((partition) => ({
      group,
      partition,
      reads: reads.get(partition) ?? [],
      groupOffset: offsets.get(partition)?.[0] ?? null,
      owners: owners && (owners.get(partition) ?? []),
    }));
}

/** What a page needs to know about a group, apart from its reads. */
interface GroupState {
  readonly offsets: ReadonlyMap<Partition, readonly Offset[]>;
  readonly owners: ReadonlyMap<Partition, readonly ClientName[]> | null;
  /** These get an entry even if nobody read them. */
  readonly expectedPartitions: readonly Partition[];
}

const offsetsByPartition = oncePerGroup((facts, group) => byPartition(offsetsAbout(facts, [group])));

function groupStateOf(facts: ScopeFacts, group: Group | null, pageClients: ReadonlySet<ClientName> | null): GroupState {
  if (group === null) return { offsets: new Map(), owners: null, expectedPartitions: [] };

  const offsets = offsetsByPartition(facts, group);
  if (pageClients !== null) return { offsets, owners: null, expectedPartitions: partitionsOfClients(facts, group, pageClients) };

  const members = assigneesOf(facts, group);
  const expectedPartitions = [...offsets.keys(), ...partitionsOfMembers(facts, members)];
  return { offsets, owners: ownersByPartition(facts, members), expectedPartitions };
}

function byPartition<Item extends { readonly partition: Partition }>(items: readonly Item[]): Map<Partition, Item[]> {
  return groupBy(items, ({ partition }) => partition);
}
