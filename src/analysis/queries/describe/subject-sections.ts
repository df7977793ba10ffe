// The lists of topics, groups and brokers.

import { groupBy, sumOf } from '../../../base/collections.ts';
import { TOPIC } from '../../../protocol/schema/enums.ts';
import { UNKNOWN_TOPIC } from '../../../protocol/schema/error-codes.ts';
import type { Section } from '../../../wording/description.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import { type Broker, brokerAt, hasSeveralClusters } from '../../entities/brokers/brokers.ts';
import { topicsByGroup } from '../../entities/groups/assignments.ts';
import type { Group } from '../../entities/groups/groups.ts';
import type { ClientTopicTraffic, Topic } from '../../entities/topics/topics.ts';
import { blindSpotOf } from '../../inference/capture/blind-spots.ts';
import type { Member } from '../../model/groups/members.ts';
import * as say from '../../names/say.ts';
import { type Lag, lagColumns, lagOver } from '../shared/consumers/group-lag.ts';
import type { Offset } from '../shared/consumers/offset-lag.ts';
import { isOutOfSight } from '../shared/groups/member-states.ts';
import { offsetsAbout, trafficAbout } from '../shared/lookups.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import { listOf, name, sizeCell, topicName } from '../shared/tables/cells.ts';
import { countOrLowerBound, type Quantity, quantityColumn } from '../shared/tables/quantity.ts';
import { table } from '../shared/tables/table.ts';
import { type Column, prefixedWith } from '../shared/tables/table-column.ts';
import { ABNORMAL_WEIGHT } from '../shared/tables/table-rows.ts';
import { volumeOf } from '../shared/traffic/traffic-counts.ts';
import { volumeColumns } from './requests/request-sections.ts';

const NOT_FOUND = message`"Not found": a broker answered that it has no such topic, and no response lists the topic's partitions or configs`;

/** Topics without traffic are only counted, unless there are no others or the page is printed in full. */
export function topicSection(facts: ScopeFacts, topics: readonly Topic[]): Section {
  const trafficByTopic = groupBy(facts.traffic, ({ topic }) => topic);
  const trafficOf = (topic: Topic) => trafficByTopic.get(topic) ?? [];
  const bytesOf = (topic: Topic) => sumOf(trafficOf(topic), ({ bytes }) => bytes);

  const busyTopics = topics.filter((topic) => trafficByTopic.has(topic));
  const idleTopics = topics.filter((topic) => !trafficByTopic.has(topic));
  const omitsIdleTopics = busyTopics.length > 0 && !facts.isFull;
  const listedTopics = omitsIdleTopics ? busyTopics : topics;
  const missingTopics = topicsNotFound(facts);
  const isMissing = (topic: Topic) => missingTopics.has(topic) && bytesOf(topic) === 0;

  return table(
    facts,
    'Topics',
    listedTopics.toSorted((one, other) => bytesOf(other) - bytesOf(one)),
    [
      { heading: 'topic', of: (topic) => message`${topicName(topic)}${isMissing(topic) ? ' (not found)' : ''}`, isName: true },
      clusterColumn(facts),
      { heading: 'requests', of: (topic) => (trafficByTopic.has(topic) ? sumOf(trafficOf(topic), ({ requests }) => requests) : null) },
      quantityColumn(facts, 'records in', (topic: Topic) => volumeOf(facts, trafficOf(topic), 'producer', 'records')),
      quantityColumn(facts, 'bytes in', (topic: Topic) => volumeOf(facts, trafficOf(topic), 'producer', 'bytes'), sizeCell),
      quantityColumn(facts, 'records out', (topic: Topic) => volumeOf(facts, trafficOf(topic), 'consumer', 'records')),
      quantityColumn(facts, 'bytes out', (topic: Topic) => volumeOf(facts, trafficOf(topic), 'consumer', 'bytes'), sizeCell),
      { ...quantityColumn(facts, 'partitions', (topic: Topic) => facts.partitionCountOf(topic)), omitIfNarrow: true },
    ],
    {
      note: omitsIdleTopics ? idleTopicsNote(facts, idleTopics) : undefined,
      weightOf: bytesOf,
      footnotes: [listedTopics.some(isMissing) && NOT_FOUND],
    },
  );
}

function topicsNotFound(facts: ScopeFacts): Set<Topic> {
  const topics = facts.failures.flatMap(({ topic, code, recoveredAt, request }) => {
    if (topic === null || code !== UNKNOWN_TOPIC || recoveredAt !== null) return [];

    const isDescribed = Boolean(facts.model.configs.get(TOPIC, topic.name, request.server)?.descriptions.length);
    return isDescribed || facts.partitionCountOf(topic) !== null ? [] : [topic];
  });
  return new Set(topics);
}

function idleTopicsNote({ model }: ScopeFacts, topics: readonly Topic[]): Message | undefined {
  if (topics.length === 0) return undefined;

  const mayHaveTraffic = blindSpotOf(model, 'writes', { topics }) !== null || blindSpotOf(model, 'reads', { topics }) !== null;
  return message`${say.number(topics.length)} more had no ${mayHaveTraffic ? 'known ' : ''}Produce or Fetch`;
}

interface GroupRow extends Lag {
  readonly group: Group;
  readonly clusterId: string | null;
  readonly traffic: readonly ClientTopicTraffic[];
  readonly topics: readonly Topic[];
  readonly members: readonly Member[];
  readonly isInTrouble: boolean;
}

/**
 * A row for each group. On a topic's page, the lag covers only `pageTopic`, and there are no columns for records and bytes, because that
 * page has them in its table of readers.
 */
export function groupSection(facts: ScopeFacts, groups: readonly Group[], pageTopic?: Topic): Section {
  const rows = groupRowsOf(facts, groups, pageTopic);
  const isOverview = pageTopic === undefined;
  const isOfGroup = true;
  const readVolume = ({ traffic }: GroupRow, unit: 'records' | 'bytes') => volumeOf(facts, traffic, 'consumer', unit, isOfGroup);

  return table(
    facts,
    'Groups',
    rows,
    [
      { heading: 'group', of: ({ group }) => name('group', group.id), isName: true },
      isOverview && clusterColumn(facts),
      quantityColumn(facts, 'members seen at the end', ({ members }: GroupRow) => presentMemberCount(facts, members)),
      isOverview && { ...quantityColumn(facts, 'records', (row: GroupRow) => readVolume(row, 'records')), omitIfNarrow: true },
      isOverview && { ...quantityColumn(facts, 'bytes', (row: GroupRow) => readVolume(row, 'bytes'), sizeCell), omitIfNarrow: true },
      ...lagColumns(facts, rows),
      { heading: 'markers in the lag', of: ({ lag, markers }) => (lag === null ? null : markers), omitIfAllZero: true, omitIfNarrow: true },
      isOverview && {
        heading: 'topics',
        of: ({ topics }) => listOf(topics.map(topicName)),
        omitIfNarrow: true,
        titleNoteIfAllEqual: prefixedWith('all read'),
      },
    ],
    { weightOf: weightOfGroup },
  );
}

function groupRowsOf(facts: ScopeFacts, groups: readonly Group[], pageTopic: Topic | undefined): GroupRow[] {
  const offsetsByGroup = groupBy(pageTopic ? offsetsAbout(facts, [pageTopic]) : facts.offsets, ({ group }) => group);
  const rows = groups.map((group) => {
    const traffic = trafficAbout(facts, [group]);
    const offsets = offsetsByGroup.get(group) ?? [];
    const topics = topicsOfGroup(facts, group, traffic, offsets).filter((topic) => pageTopic === undefined || topic === pageTopic);
    const members = facts.membersOf(group);
    return {
      group,
      clusterId: group.clusterId,
      traffic,
      topics,
      members,
      isInTrouble: facts.lag.isInTrouble(group, pageTopic),
      ...lagOver(facts, offsets, topics),
    };
  });
  return rows.sort((one, other) => Number(other.isInTrouble) - Number(one.isInTrouble));
}

/** The topics that a group reads or has offsets in, and those that its members name. */
export function topicsOfGroup(
  { model }: ScopeFacts,
  group: Group,
  traffic: readonly ClientTopicTraffic[],
  offsets: readonly Offset[],
): Topic[] {
  const usedTopics = [...traffic, ...offsets].map(({ topic }) => topic);
  const memberTopics = topicsByGroup(model).get(group) ?? [];
  return [...new Set([...usedTopics, ...memberTopics])];
}

function presentMemberCount(facts: ScopeFacts, members: readonly Member[]): Quantity | null {
  if (members.length === 0) return null;

  const presentMembers = members.filter((member) => facts.absenceOf(member) === null);
  // A member that lost its coordinator without leaving the group may still be a member, at a coordinator outside the capture.
  const mayHaveMore = members.some((member) => isOutOfSight(facts, member));
  return countOrLowerBound(presentMembers.length, mayHaveMore);
}

/**
 * A long table keeps the groups in trouble, and then those that are furthest behind: by their lag, plus what was written since the lag was
 * measured. The extra 1 breaks ties in favour of groups that were reading.
 */
function weightOfGroup({ lag, writtenSince, traffic, isInTrouble }: GroupRow): number {
  return (isInTrouble ? ABNORMAL_WEIGHT : 0) + (lag?.value ?? 0) + writtenSince + (traffic.length > 0 ? 1 : 0);
}

export function brokerSection(facts: ScopeFacts, brokers: readonly Broker[]): Section {
  const usages = groupBy(facts.serverUsages, ({ request }) => brokerAt(facts.model, request.server));
  return table(
    facts,
    'Brokers',
    brokers,
    [
      { heading: 'broker', of: brokerCell },
      clusterColumn(facts),
      { heading: 'address', of: ({ servers }) => addressesOf(servers) },
      ...volumeColumns((broker: Broker) => usages.get(broker) ?? []),
    ],
    { weightOf: (broker) => sumOf(usages.get(broker) ?? [], ({ requests }) => requests) },
  );
}

function brokerCell({ nodeId, role }: Broker): Message {
  const id = nodeId === null ? null : say.node(nodeId);
  if (role === 'controller') return say.joined(' ', literal('controller'), id);
  return id ?? literal('id not seen');
}

/** `10.0.0.3:9092 and 1 other port` */
function addressesOf([first, ...others]: Broker['servers']): Message | null {
  if (first === undefined) return null;
  const noun = others.every(({ host }) => host === first.host) ? 'port' : 'address';
  return say.firstAndCount(say.server(first), others.length + 1, noun);
}

function clusterColumn<Item extends { readonly clusterId: string | null }>({ model }: ScopeFacts): Column<Item> | false {
  return (
    hasSeveralClusters(model) && { heading: 'cluster', of: ({ clusterId }) => (clusterId === null ? null : name('cluster', clusterId)) }
  );
}
