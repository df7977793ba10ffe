import { groupBy, groupByFields, sumOf, unique } from '../../../base/collections.ts';
import { spareHeapBytes } from '../../../base/platform/heap.ts';
import type { Client } from '../../../request/request-info.ts';
import type { Section } from '../../../wording/description.ts';
import { LOG_END } from '../../../wording/lag.ts';
import { literal, message } from '../../../wording/message.ts';
import { assignedPartitions, type MemberTopics, subscribedTopics } from '../../entities/assignments.ts';
import type { Group } from '../../entities/groups.ts';
import type { Flow, Partition } from '../../entities/topics.ts';
import { isInDoubt } from '../../entities/traffic.ts';
import { blindSpotOf } from '../../inference/blind-spots.ts';
import { showsAllMembers } from '../../inference/consumers/subscribers.ts';
import { secondsAt } from '../../model/series.ts';
import * as say from '../../wording/say.ts';
import { isCommitted, type Offset } from '../lag.ts';
import { offsetsAbout, positionsOfClients } from '../shared/lookups.ts';
import { absenceOf, describedMembersOf } from '../shared/member-states.ts';
import { partitionsOf } from '../shared/partition-counts.ts';
import { firstValueOf, isWaitOpen, lagColumns, lagLegend, lagOver, logEndOf, offsetMove } from '../shared/partition-offsets.ts';
import { quantityText } from '../shared/quantity.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import { ABNORMAL, after, type ClientName, clientNames, listOf, name, numberList, offset, table, topicColumn } from '../shared/table.ts';
import { emptySection } from './empty-sections.ts';
import { offsetSentences, resumeSentence, unsubscribedSentences } from './offset-sentences.ts';
import { earliest, firstOffsetText, lastRecordOf, type Reading, readingsOf } from './readings.ts';

/** What one group, or the consumers without a group, did in one partition. */
interface Progress {
  readonly group: Group | null;
  readonly partition: Partition;
  readonly readings: readonly Reading[];
  readonly position: Offset | undefined;
  /** The present members that were assigned the partition; null unless the capture has the assignments of all members that it shows. */
  readonly owners: readonly ClientName[] | null;
}

/** A row takes about 1 kB while the table is built, and the model needs most of the heap. */
const HEAP_BYTES_PER_ROW = 5000;

/** A row for each group and partition. With `clients`, only for the partitions that they read or were assigned. `flows` are the page's. */
export function offsetSection(
  facts: ScopeFacts,
  groups: readonly Group[],
  flows: readonly Flow[],
  clients: readonly Client[] | null,
): Section {
  const reads = flows.filter(({ role }) => role === 'consumer');
  const readings = readingsOf(facts);
  const readsByGroup = new Map<Group | null, Flow[]>([...groups, null].map((group) => [group, []]));
  for (const flow of reads) {
    const own = facts.groupsOf(flow);
    for (const group of own.length > 0 ? own : [null]) readsByGroup.get(group)?.push(flow);
  }
  const chosen = clients && new Set(clients);
  const byGroup = lastThatFit([...readsByGroup], ([group, own]) => progressOf(facts, group, own, readings, chosen));
  const omittedGroups = readsByGroup.size - byGroup.length;
  const all = byGroup.flat();
  const topics = unique(reads, ({ topic }) => topic);
  const [blindSpot = null] = groups.flatMap((group) => blindSpotOf(facts.model, 'commits', { topics, group }) ?? []);
  if (all.length === 0) return emptySection('Offsets', 'offsets', blindSpot);
  const nameOf = clientNames(all.flatMap(({ owners }) => owners ?? []));
  const nobodyIn = (group: Group | null) =>
    literal(
      group && facts.scope.filter?.options.until === undefined && showsAllMembers(facts.model, group) ? 'nobody' : 'nobody in the capture',
    );
  const rows = groupByFields(
    all.map((progress) => ({ index: progress.partition.index, values: valuesOf(facts, progress) })),
    ({ values }) => values,
  ).map((same) => ({ indexes: same.map(({ index }) => index), ...same[0].values }));
  const isShared = reads.some(({ shareGroup }) => shareGroup !== null) || all.some(({ position }) => position && !isCommitted(position));
  const consumers = unique(reads, ({ request }) => request.client);
  const ownPositions = groupBy(positionsOfClients(facts, consumers), ({ partition }) => partition);
  const positions = unique(all, ({ partition }) => partition).flatMap((partition) => ownPositions.get(partition) ?? []);
  const committed = all.flatMap(({ position }) => (position && isCommitted(position) ? position : []));
  const markers = sumOf(rows, (row) => row.markers * row.indexes.length);
  const lag = sumOf(rows, (row) => (row.lag?.value ?? 0) * row.indexes.length);
  const hasJumped = all.some(({ readings }) => readings.some(({ began }) => began?.reason === 'log start' || began?.reason === 'log end'));
  const isBeforeLogStart = committed.some(
    (each) => (each.committed.value ?? Number.NaN) < (facts.logOf(each.partition)?.logStartOffset ?? 0),
  );
  return table(
    facts,
    'Offsets',
    rows,
    [
      unique(all, ({ group }) => group).length > 1 && { heading: 'group', of: ({ group }) => group && name('group', group.id) },
      topicColumn(({ topic }) => topic),
      { heading: 'partition', of: ({ indexes }) => numberList(indexes) },
      {
        heading: isShared ? 'start offset' : 'committed',
        of: ({ committed }) => committed,
        isNumber: true,
        ...(blindSpot !== 'limit' && { ifUnseen: isShared ? 'the start offset' : 'commits' }),
      },
      { heading: LOG_END, of: ({ end }) => quantityText(facts, end, offset), isNumber: true, ifUnseen: `the ${LOG_END}` },
      ...lagColumns(facts, rows),
      {
        heading: 'assigned to',
        of: ({ group, owners }) => owners && (listOf(owners.map(nameOf)) ?? nobodyIn(group)),
        ifSame: after('assigned to'),
      },
      { heading: 'read from', of: ({ began }) => began, isNumber: true, isExtra: !hasJumped },
      { heading: 'last offset read', of: ({ lastRecord }) => offset(lastRecord), isNumber: true, isExtra: true },
      { heading: 'log start', of: ({ start }) => offset(start), isNumber: true, isExtra: !isBeforeLogStart, ifSame: after('log start') },
    ],
    {
      note: say.joined(
        '; ',
        rows.some(({ indexes, lag }) => indexes.length > 1 && lag?.value) && literal('the values are those of each partition'),
        clients !== null &&
          groups.some((group) => facts.membersOf(group).length > 1) &&
          literal('commits and lag are those of the whole group'),
        all.some(({ partition }) => partition.topic.hasTransactions) && literal('offsets also count transaction markers'),
        isShared && rows.some(({ lag }) => lag) && literal("the lag is the broker's report, and leaves out the records that are done"),
      ),
      weightOf: ({ lag, writtenSince, owners }) => (lag?.value ?? 0) + writtenSince + (owners?.length === 0 ? ABNORMAL : 0),
      facts: [
        omittedGroups > 0 && message`the table leaves out ${say.pluralize(omittedGroups, 'group')}, for which the heap is too small`,
        ...unsubscribedSentences(facts, committed),
        lagLegend(rows),
        rows.some(isWaitOpen) && literal('the oldest uncommitted records may have been written long before the capture'),
        resumeSentence(
          facts,
          all.flatMap(({ readings }) => readings),
          clients === null ? 'group' : 'client',
        ),
        markers > 0 &&
          message`the total lag of ${say.number(lag)} ${markers === lag ? 'is only' : 'includes at least'} ${say.pluralize(markers, 'transaction marker')}, which no application receives`,
        !isShared &&
          blindSpot === null &&
          all.every(({ position }) => position === undefined) &&
          rows.some(({ lastRecord }) => lastRecord !== null) &&
          message`without commits, the capture shows what was fetched, but not whether the application keeps up with it`,
        ...offsetSentences(facts, positions, committed),
      ],
    },
  );
}

/** A client with a new group for each run has a row for each of its partitions in each group, which may be more than any store holds. */
function lastThatFit<Item>(items: readonly Item[], rowsOf: (item: Item) => Progress[]): Progress[][] {
  const fitting: Progress[][] = [];
  let room = spareHeapBytes() / HEAP_BYTES_PER_ROW;
  for (const item of items.toReversed()) {
    if (room <= 0) break;
    const rows = rowsOf(item);
    fitting.push(rows);
    room -= rows.length;
  }
  return fitting.reverse();
}

function progressOf(
  facts: ScopeFacts,
  group: Group | null,
  flows: readonly Flow[],
  readingsOfFlow: (flow: Flow) => Reading[],
  clients: ReadonlySet<ClientName> | null,
): Progress[] {
  const { model } = facts;
  const byPartition = <Item extends { readonly partition: Partition }>(items: readonly Item[]) =>
    groupBy(items, ({ partition }) => partition);
  const members = group ? assigneesOf(facts, group) : [];
  const present = members.filter(({ isGone }) => !isGone);
  const assignments = (of: readonly Assignee[]) =>
    of.flatMap(({ known, ...assignee }) =>
      known ? assignedPartitions(model, known).map((partition) => ({ partition, ...assignee })) : [],
    );
  const owners = byPartition(assignments(present));
  const knowsOwners = !clients && present.length > 0 && present.every(({ known }) => known?.assignment !== undefined);
  const subscribed = new Set(present.flatMap(({ known }) => (known && subscribedTopics(model, known)) ?? []));
  const positions = byPartition(offsetsAbout(facts, [group]));
  // What a client read can't be told apart by group.
  const readings = byPartition(flows.filter((flow) => facts.groupsOf(flow).length < 2).flatMap(readingsOfFlow));
  const partitions = [
    ...flows.flatMap(readingsOfFlow).map(({ partition }) => partition),
    ...(clients
      ? assignments(present).flatMap(({ partition, client }) => (clients.has(client) ? partition : []))
      : [
          ...positions.keys(),
          ...assignments(members).map(({ partition }) => partition),
          ...[...subscribed].flatMap((topic) => partitionsOf(facts, topic)),
        ]),
  ];
  return [...new Set(partitions)]
    .sort((one, other) => one.topic.serial - other.topic.serial || one.index - other.index)
    .map((partition) => ({
      group,
      partition,
      readings: readings.get(partition) ?? [],
      position: positions.get(partition)?.[0],
      owners: knowsOwners ? currentOwners(owners.get(partition) ?? []) : null,
    }));
}

/** A member whose requests are in the capture, or that only a description of its group lists. */
interface Assignee {
  readonly client: ClientName;
  readonly known: MemberTopics | undefined;
  readonly isGone: boolean;
  readonly isSilent: boolean;
}

function assigneesOf(facts: ScopeFacts, group: Group): Assignee[] {
  return [
    ...facts.membersOf(group).map((member) => ({
      client: facts.requestOf(member).client,
      known: facts.topicsOf(member),
      isGone: facts.isGone(member),
      isSilent: absenceOf(facts, member) !== null,
    })),
    ...describedMembersOf(facts, group).map((known) => ({
      client: { id: known.clientId, host: known.host },
      known,
      isGone: false,
      isSilent: false,
    })),
  ];
}

/** A member that is no longer seen keeps its partitions only until another one gets them. */
function currentOwners(all: readonly Pick<Assignee, 'client' | 'isSilent'>[]): ClientName[] {
  const active = all.filter(({ isSilent }) => !isSilent);
  return unique(active.length > 0 ? active : all, ({ client }) => client);
}

/** Whether the first Fetch is older than the first committed offset. Its offset would then look like a rewind beside that one. */
function readsBeforeFirstCommit({ readings, position }: Progress): boolean {
  const began = earliest(readings);
  if (began?.reason !== 'already reading' || position === undefined || !isCommitted(position)) return false;
  const { first } = position.committed;
  return first !== null && began.offset < first.value && secondsAt(began.request.sentAt) <= first.time;
}

/** Partitions with the same values share a row. */
function valuesOf(facts: ScopeFacts, progress: Progress) {
  const { group, partition, readings, position, owners } = progress;
  return {
    group,
    topic: partition.topic,
    start: facts.logOf(partition)?.logStartOffset ?? null,
    began: readsBeforeFirstCommit(progress) ? literal('start not seen') : firstOffsetText(earliest(readings)),
    lastRecord: lastRecordOf(readings),
    committed: position ? committedText(facts, position) : null,
    end: logEndOf(facts, partition, position && isCommitted(position) ? position.committed : undefined),
    ...lagOver(facts, position ? [position] : []),
    owners,
  };
}

function committedText(facts: ScopeFacts, position: Offset) {
  if (!isCommitted(position)) {
    const { first, latest } = position;
    return offsetMove(facts, facts.scope.overlaps(first.request.sentAt) ? { value: first.startOffset } : null, {
      value: latest.startOffset,
    });
  }
  const { value } = position.committed;
  const last = value === null ? null : { value, bound: isInDoubt(position) ? ('lower' as const) : undefined };
  return offsetMove(facts, firstValueOf(facts, position.committed), last);
}
