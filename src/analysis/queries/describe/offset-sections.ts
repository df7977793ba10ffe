import { grouped, indexed, maxOf, sumOf, unique } from '../../../base/collections.ts';
import { sizeText } from '../../../base/text/quantities.ts';
import type { Section } from '../../../contract/description.ts';
import { type Message, message, plain } from '../../../contract/message.ts';
import { assignedPartitions, subscribedTopics } from '../../entities/assignments.ts';
import { connectionOf } from '../../entities/connections.ts';
import { type Group, groupAt } from '../../entities/groups.ts';
import { isGone } from '../../entities/memberships.ts';
import type { CommittedOffset } from '../../entities/offsets.ts';
import { type FetchPosition, positionsOf } from '../../entities/positions.ts';
import { type Flow, inPartition, logsOf, type Partition, type Topic, topicAt } from '../../entities/topics.ts';
import { isInDoubt } from '../../entities/traffic.ts';
import type { Sentences } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { compareTimes, isAfter, spanOf } from '../../instants.ts';
import type { Client } from '../../model/clients.ts';
import { derived } from '../../model/cluster.ts';
import type { OffsetKind, Told } from '../../model/details/partitions.ts';
import { instantAt, secondsOf } from '../../model/series.ts';
import type { PageFacts } from './page-facts.ts';
import { range } from './request-context.ts';
import { clientName, numberRanges, offset, offsetMove, table, topicName } from './table.ts';

/** If several of the offsets that a client was told equal its first fetch offset, the first of these explains it. */
const OFFSET_KINDS: readonly OffsetKind[] = ['committed', 'log start', 'log end', 'by time'];
/** A count of partitions comes from the wire, and may be absurd. */
const MAX_PARTITIONS = 100_000;

const positionsByClient = derived((cluster) => indexed(positionsOf(cluster), ({ origin }) => origin.client));

function partitionsOf(topic: Topic): Partition[] {
  return Array.from({ length: Math.min(topic.partitionCount ?? 0, MAX_PARTITIONS) }, (_, index) => topic.partition(index));
}

/** The start of the log, from a Fetch response or else from ListOffsets. */
function logStartOf(facts: PageFacts, partition: Partition): number | null {
  const listed = (facts.told.get(partition) ?? []).flatMap(({ latestLogStart }) => latestLogStart ?? []);
  const starts = [...listed, ...[facts.logOf(partition)?.logStartOffset ?? []].flat()];
  return starts.length === 0 ? null : maxOf(starts, (start) => start);
}

/** Partitions that differ in nothing but their index share a row. */
export function partitionSection(facts: PageFacts, topic: Topic): Section {
  const { cluster, details, scope } = facts;
  const sizes = Array.from(details.partitions.diskSizes.values(), (each) => inPartition(cluster, each)).filter(
    (each) => each.topic === topic,
  );
  const sizesOf = indexed(sizes, ({ partition }) => partition);
  const logs = logsOf(cluster, scope.filteredCounts.volumes.traffic);
  const changes = cluster.topics.changes.all().filter((change) => topicAt(cluster, change.topic, change.to.server) === topic);
  const partitions = [...new Set([...partitionsOf(topic), ...[...logs.keys()].filter((each) => each.topic === topic), ...sizesOf.keys()])];
  const rows = partitions
    .sort((one, other) => one.index - other.index)
    .map((partition) => {
      const later = changes.find((change) => change.partition === partition.index && !facts.hasHappened(change.to.since));
      const { leader = null, isr = null, replicas = [] } = later?.from ?? topic.stateOf(partition.index) ?? {};
      const log = facts.logOf(partition);
      const [firstEnd, end] = [log?.highWatermark.first?.value, log?.highWatermark.value ?? null];
      const stable = log?.lastStableOffset === end ? null : (log?.lastStableOffset ?? null);
      const replicaSizes = sizesOf.get(partition);
      const bytes = replicaSizes ? maxOf(replicaSizes, (each) => each.bytes) : null;
      const written = logs.get(partition)?.recordsProduced ?? null;
      return {
        index: partition.index,
        bytes,
        values: {
          leader,
          isr,
          replicas,
          start: logStartOf(facts, partition),
          firstEnd,
          end,
          stable,
          written,
          disk: bytes && sizeText(bytes),
        },
      };
    });
  if (rows.length === 0) return { title: 'Partitions', note: plain('not seen') };
  const folded = grouped(rows, ({ values }) => values).map((same) => ({ indexes: same.map(({ index }) => index), ...same[0].values }));
  const each = ({ indexes }: (typeof folded)[number]) => (indexes.length > 1 ? ' each' : '');
  const nodes = (ids: readonly number[] | null) => (ids?.length ? plain(ids.join()) : null);
  const happened = changes.filter(({ to }) => scope.overlaps(to.since));
  const span = happened.length > 0 && spanOf(happened.map(({ to }) => to.since));
  const total = sumOf(rows, ({ bytes }) => bytes ?? 0);
  const withReplicas = sumOf(sizes, ({ bytes }) => bytes);
  return table(
    facts,
    'Partitions',
    folded,
    [
      { heading: 'partition', of: ({ indexes }) => numberRanges(indexes) },
      {
        heading: 'leader',
        of: ({ leader }) => (leader === null ? null : leader < 0 ? plain('none') : say.node(leader)),
        isNumber: true,
        isExpected: true,
      },
      { heading: 'replicas', of: ({ replicas }) => nodes(replicas) },
      { heading: 'in sync', of: ({ isr }) => nodes(isr) },
      { heading: 'log start', of: ({ start }) => offset(start), isNumber: true, isExpected: true },
      { heading: 'log end', of: ({ firstEnd, end }) => offsetMove(firstEnd, end), isNumber: true, isExpected: true },
      { heading: 'last stable', of: ({ stable }) => offset(stable), isNumber: true },
      { heading: 'written', of: (row) => (row.written === null ? null : message`${say.number(row.written)}${each(row)}`), isNumber: true },
      {
        heading: 'on disk',
        of: (row) => (row.disk === null ? null : plain(`${row.disk || '0 bytes'}${each(row)}`)),
        isNumber: true,
        isExpected: true,
      },
    ],
    {
      weightOf: ({ isr, replicas, stable, written }) =>
        (written ?? 0) + ((isr?.length ?? 0) < replicas.length || stable !== null ? 1e12 : 0),
      facts: [
        sizesOf.size > 1 &&
          message`the ${sizesOf.size} partitions have ${say.bytes(total)} on disk together${withReplicas > total ? message`, and ${say.bytes(withReplicas)} with their replicas` : ''}`,
        span && message`leaders, replicas or ISRs changed ${say.times(happened.length)}, at ${facts.when(span.first, span.last)}`,
      ],
    },
  );
}

interface Beginning {
  readonly offset: number;
  readonly reason: string | null;
}

/** The first fetch offset of some clients in a partition, and what explains it. */
function beginningOf(
  facts: PageFacts,
  partition: Partition,
  positions: readonly FetchPosition[],
  clients: readonly Client[],
): Beginning | null {
  const told = (facts.told.get(partition.likely) ?? []).filter(({ origin }) => clients.includes(origin.client));
  const answered = positions.filter(({ origin }) => facts.hasHappened(origin.first));
  const [earliest] = answered.sort((one, other) => compareTimes(one.origin.first, other.origin.first));
  const first = earliest?.firstOffset ?? told.find((each) => each.first.unanswered)?.first.unanswered?.offset ?? -1;
  if (first < 0) return null;
  const explains = (known: Told['first'][OffsetKind]) => known?.offset === first && !(earliest && isAfter(known.at, earliest.origin.first));
  const kind = OFFSET_KINDS.find((each) => told.some((known) => explains(known.first[each])));
  const wasRunning = earliest !== undefined && connectionOf(facts.cluster, earliest.origin)?.attempts === 0;
  return { offset: first, reason: kind ?? (wasRunning ? 'already reading' : null) };
}

function beginningText(all: readonly Beginning[]): Message | null {
  if (all.length === 0) return null;
  const reasons = unique(all, ({ reason }) => reason).filter((reason) => reason !== null);
  const offsets = range(
    all.map((each) => each.offset),
    (value) => message`${value}`,
  );
  return message`${offsets}${reasons.length > 0 ? plain(` (${reasons.join(', ')})`) : ''}`;
}

/** Where a client began in the partitions of a topic: `0 (log start)`, `12 to 90 (committed)`. */
export function beginningOfFlow(facts: PageFacts, { origin, topic }: Flow): Message | null {
  const own = (positionsByClient(facts.cluster).get(origin.client) ?? []).filter((position) => position.topic === topic);
  const acquired = facts.shareDeliveries.filter((each) => each.client === origin.client && each.topic === topic);
  return beginningText([
    ...[...indexed(own, ({ partition }) => partition).values()].flatMap(
      (same) => beginningOf(facts, same[0].partition, same, [origin.client]) ?? [],
    ),
    ...acquired.flatMap(({ firstOffset }) => (firstOffset === null ? [] : { offset: firstOffset, reason: null })),
  ]);
}

function lagOf(committed: CommittedOffset | undefined, end: number | null | undefined): number | null {
  const value = committed && !isInDoubt(committed) ? committed.committed.value : null;
  return value === null || end === null || end === undefined ? null : Math.max(0, end - value);
}

/** The lag of a reader's group in its topic, as far as it is known. */
export function lagOfFlow(facts: PageFacts, { group, topic }: Flow): number | null {
  const isOwn = (each: { readonly group: Group; readonly topic: Topic }) => each.group === group && each.topic.likely === topic.likely;
  const lags = [
    ...facts.offsets.filter(isOwn).map((each) => lagOf(each, facts.logOf(topic.partition(each.index))?.highWatermark.value)),
    ...facts.shareOffsets.filter(isOwn).map(({ latest }) => latest.lag),
  ].filter((lag) => lag !== null);
  return lags.length === 0 ? null : sumOf(lags, (lag) => lag);
}

/** A row for each partition of a group. With `clients`, only for the partitions that they read or were assigned. */
export function offsetSection(facts: PageFacts, groups: readonly Group[], clients: readonly Client[] | null): Section {
  const { cluster } = facts;
  const isOwn = (each: { readonly group: Group | null }) => each.group !== null && groups.includes(each.group);
  const byPartition = <Item extends { readonly partition: Partition }>(items: readonly Item[]) =>
    indexed(items, ({ partition }) => partition.likely);
  const positions = byPartition(
    clients?.flatMap((client) => positionsByClient(cluster).get(client) ?? []) ?? positionsOf(cluster).filter(isOwn),
  );
  const deliveries = byPartition(facts.shareDeliveries.filter((each) => (clients ? clients.includes(each.client) : isOwn(each))));
  const [commits, reports] = [byPartition(facts.offsets.filter(isOwn)), byPartition(facts.shareOffsets.filter(isOwn))];
  const present = groups.flatMap((group) => facts.membersOf(group)).filter((member) => !isGone(cluster, member));
  const latest = present.flatMap((member) => cluster.groups.participants.of(member) ?? []);
  const owners = byPartition(
    latest.flatMap((each) => assignedPartitions(cluster, each).map((partition) => ({ partition, client: each.member?.latest.client }))),
  );
  const readers =
    clients ??
    unique(
      groups.flatMap((group) => facts.membersOf(group)),
      (member) => member.latest.client,
    );
  const subscribed = latest.flatMap((each) => subscribedTopics(cluster, each) ?? []);
  const assignedToOwn = [...owners].flatMap(([partition, all]) =>
    all.some(({ client }) => client && clients?.includes(client)) ? partition : [],
  );
  const others = clients
    ? assignedToOwn
    : [...commits.keys(), ...reports.keys(), ...owners.keys(), ...[...new Set(subscribed)].flatMap(partitionsOf)];
  const knowsOwners =
    clients === null &&
    facts.scope.filter === null &&
    latest.length > 0 &&
    latest.length === present.length &&
    latest.every(({ assignment }) => assignment !== undefined);
  const rows = [...new Set([...positions.keys(), ...deliveries.keys(), ...others])]
    .sort((one, other) => one.topic.serial - other.topic.serial || one.index - other.index)
    .map((partition) => {
      const [own = [], acquired = []] = [positions.get(partition), deliveries.get(partition)];
      const [committed, report] = [commits.get(partition)?.[0], reports.get(partition)?.[0]];
      const end = (facts.logOf(partition) ?? (own[0] && facts.logOf(own[0].partition)))?.highWatermark.value ?? null;
      const firstAcquired = acquired.flatMap(({ firstOffset }) => firstOffset ?? []).sort((one, other) => one - other)[0];
      const lastRead =
        Math.max(
          maxOf(own, ({ furthest }) => furthest),
          maxOf(acquired, ({ lastOffset }) => (lastOffset ?? -1) + 1),
        ) - 1;
      const values = {
        topic: partition.topic,
        start: logStartOf(facts, own[0]?.partition ?? partition),
        began:
          beginningOf(facts, partition, own, readers) ?? (firstAcquired === undefined ? null : { offset: firstAcquired, reason: null }),
        lastRead: facts.scope.filter?.options.until === undefined ? lastRead : null,
        commits: [committed?.committed.first?.value, committed?.committed.value],
        shareStart: [report?.first.startOffset, report?.latest.startOffset],
        end,
        lag: report?.latest.lag ?? lagOf(committed, end),
        owners: unique(owners.get(partition) ?? [], ({ client }) => client).filter((client) => client !== undefined),
      };
      return { partition, own, committed, values };
    });
  const folded = grouped(rows, ({ values }) => values).map((same) => ({
    indexes: same.map(({ partition }) => partition.index),
    ...same[0].values,
  }));
  const members = unique(present, (member) => member.latest.client);
  if (rows.length === 0) return { title: 'Offsets', note: clients ? undefined : plain('not seen') };
  return table(
    facts,
    'Offsets',
    folded,
    [
      { heading: 'topic', of: ({ topic }) => topicName(topic) },
      { heading: 'partition', of: ({ indexes }) => numberRanges(indexes) },
      { heading: 'log start', of: ({ start }) => offset(start), isNumber: true, isExtra: true },
      { heading: 'began at', of: ({ began }) => began && beginningText([began]) },
      { heading: 'read up to', of: ({ lastRead }) => offset(lastRead), isNumber: true },
      reports.size + deliveries.size === 0 && {
        heading: 'committed',
        of: ({ commits: [first, last] }) => offsetMove(first, last),
        isNumber: true,
        isExpected: true,
      },
      { heading: 'share start', of: ({ shareStart: [first, last] }) => offsetMove(first, last), isNumber: true },
      { heading: 'log end', of: ({ end }) => offset(end), isNumber: true, isExpected: true },
      { heading: 'lag', of: ({ lag }) => lag },
      knowsOwners && {
        heading: 'assigned to',
        of: (row) =>
          row.owners.length === 0 ? plain('nobody') : say.joined(', ', ...row.owners.map((client) => clientName(client, members))),
      },
    ],
    {
      weightOf: ({ lag, owners: assigned }) => (lag ?? 0) + Number(knowsOwners && assigned.length === 0),
      facts: [
        ...positionSentences(
          facts,
          rows.flatMap(({ own }) => own),
        ),
        ...commitSentences(
          facts,
          groups,
          rows.flatMap(({ committed }) => committed ?? []),
        ),
      ],
    },
  );
}

/** The most repeated reread, the largest reset and the longest wait for a transaction. */
function positionSentences({ scope }: PageFacts, positions: readonly FetchPosition[]): Sentences {
  const largest = <Item>(pick: (position: FetchPosition) => readonly (Item | null)[], amount: (item: Item) => number) =>
    positions
      .flatMap((position) =>
        pick(position).flatMap((item) =>
          item === null ? [] : { item, where: say.partitions([position.partition]), who: say.client(position.origin.client) },
        ),
      )
      .sort((one, other) => amount(other.item) - amount(one.item))[0];
  const inWindow = <Item extends { readonly last: FetchPosition['since'] }>(item: Item | null) =>
    item && scope.overlaps(item.last) ? item : null;
  const reread = largest(
    ({ reread: latest, longestReread }) => [latest, longestReread].map(inWindow),
    ({ count }) => count,
  );
  const reset = largest(
    (position) => [inWindow(position.reset)],
    ({ from, to }) => Math.abs(to - from),
  );
  const wait = largest(
    ({ wait: open }) => [open && scope.overlaps(open.first, null) ? open : null],
    ({ highWatermark, offset: stable }) => highWatermark - stable,
  );
  return [
    reread &&
      reread.item.count > 2 &&
      message`${reread.who} fetched offset ${reread.item.offset} of ${reread.where} ${say.times(reread.item.count)}`,
    reset &&
      reset.item.from >= 0 &&
      reset.item.to >= 0 &&
      message`offset ${reset.item.from} of ${reset.where} was out of range, and ${reset.who} went on at ${reset.item.to}${reset.item.logStart >= 0 ? message`; the log started at ${reset.item.logStart}` : ''}`,
    wait && message`${wait.who} reads committed records only, and reached the last stable offset ${wait.item.offset} of ${wait.where}`,
  ];
}

/** Committed offsets that went backwards or disappeared. */
function commitSentences(facts: PageFacts, groups: readonly Group[], offsets: readonly CommittedOffset[]): Sentences {
  const { cluster, details, scope } = facts;
  const backwards = offsets.flatMap(({ partition, committed }) =>
    committed.points().flatMap((point, at, points) => {
      const before = points[at - 1];
      return before && point.value < before.value && scope.overlaps(instantAt(point.time))
        ? { partition, from: before.value, ...point }
        : [];
    }),
  );
  const byPartition = indexed(offsets, ({ partition }) => partition);
  const gone = Array.from(details.partitions.uncommitted.values(), (each) => inPartition(cluster, each)).flatMap(
    ({ partition, group, origin, at }) => {
      const known = byPartition
        .get(partition)
        ?.find((each) => each.group === groupAt(cluster, group, origin.server) && groups.includes(each.group));
      const first = known?.committed.first;
      return known && first && first.time < secondsOf(at) ? { partition, at, value: known.committed.at(secondsOf(at)) ?? first.value } : [];
    },
  );
  const likewise = (all: readonly unknown[]) =>
    all.length > 1 ? message` (${say.counted(all.length - 1, 'more time')} in this or other partitions)` : [];
  const [[back], [lost]] = [backwards, gone];
  return [
    back &&
      message`at ${facts.when(instantAt(back.time))} the committed offset of ${say.partitions([back.partition])} went back from ${back.from} to ${back.value}${likewise(backwards)}`,
    lost &&
      message`at ${facts.when(lost.at)} the group had no committed offset for ${say.partitions([lost.partition])} any more; it had been ${Math.round(lost.value)}${likewise(gone)}`,
  ];
}
