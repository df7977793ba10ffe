import { groupBy, sumOf } from '../../../base/collections.ts';
import { BROKER } from '../../../protocol/schema/enums.ts';
import type { Section } from '../../../wording/description.ts';
import { literal, message } from '../../../wording/message.ts';
import type { Broker } from '../../entities/brokers.ts';
import type { Partition, PartitionLog, Topic } from '../../entities/topics.ts';
import type { Sentences } from '../../findings/rule.ts';
import * as say from '../../wording/say.ts';
import { type Volume, volumeAt } from '../brokers.ts';
import { configsOf, lastValuesOf } from '../shared/last-values.ts';
import { lookup } from '../shared/lookups.ts';
import { count, quantityColumn, quantityText } from '../shared/quantity.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import { ABNORMAL, after, type Column, type List, name, numberList, size, table, topicName, topRowsOf } from '../shared/table.ts';

// What brokers lead, carry and store.

const undercountedFlows = lookup(
  (facts) => facts.flows.filter((flow) => facts.isUndercounted(flow)),
  ({ role }) => [role],
);

/** A sum over some logs. Records that got no response may have been written too. */
function volumeColumn<Item>(
  facts: ScopeFacts,
  heading: string,
  member: Volume,
  logsOf: (item: Item) => readonly PartitionLog[],
): Column<Item> {
  const role = roleBehind(member);
  const undercounted = new Set(undercountedFlows(facts, [role]).map(({ topic }) => topic));
  const isIncomplete = (log: PartitionLog) => undercounted.has(log.topic) || (role === 'producer' && Boolean(log.recordsUnconfirmed));
  const sum = (item: Item) => count(volumeAt(logsOf(item), member), logsOf(item).some(isIncomplete));
  return quantityColumn(facts, heading, sum, member.startsWith('bytes') ? size : say.number);
}

function roleBehind(volume: Volume) {
  if (volume === 'bytesConsumed') return 'consumer';
  if (volume === 'bytesReplicated') return 'follower';
  return 'producer';
}

/** The brokers side by side; nothing for a single broker. With `own`, it also says why that one leads more or less than it should. */
export function leadershipSection(facts: ScopeFacts, all: readonly Broker[], own?: Broker): Section {
  const title = 'Leaders and load';
  const { brokers } = facts;
  const rows = all
    .filter(({ nodeId }) => nodeId !== null)
    .map((broker) => ({ broker, row: brokers.row(broker), logs: brokers.logs.get(broker) ?? [] }));
  if (rows.length < 2 || rows.every(({ row }) => row.leads === null && row.rack === null && row.isListed !== false)) return { title };
  const logsOf = ({ logs }: (typeof rows)[number]) => logs;
  // Traffic shows the leaders of more partitions than Metadata has the replicas of.
  const clusters = new Set(all.map(({ clusterId }) => clusterId));
  const totalOf = (partitions: typeof brokers.led | typeof brokers.preferred) =>
    sumOf([...partitions], ([broker, { length }]) => (broker && clusters.has(broker.clusterId) ? length : 0));
  const led = totalOf(brokers.led);
  const preferred = totalOf(brokers.preferred);
  const leastFree = (broker: Broker) =>
    (brokers.disks.get(broker) ?? []).flatMap(({ usableBytes }) => usableBytes ?? []).sort((one, other) => one - other)[0];
  return table(
    facts,
    title,
    rows,
    [
      { heading: 'broker', of: ({ row }) => message`${say.node(Number(row.broker))}${row.isListed === false ? ' (not in Metadata)' : ''}` },
      { heading: 'cluster', of: ({ row }) => (row.clusterId && !own ? name('cluster', row.clusterId) : null) },
      { heading: 'rack', of: ({ row }) => (row.rack === null ? null : name('text', row.rack)), ifSame: after('all in rack') },
      { heading: 'leader of', of: ({ row }) => row.leads },
      quantityColumn(facts, 'preferred leader of', ({ row }: (typeof rows)[number]) => count(row.preferredFor, preferred < led)),
      volumeColumn(facts, 'records in', 'recordsProduced', logsOf),
      volumeColumn(facts, 'bytes in', 'bytesProduced', logsOf),
      volumeColumn(facts, 'bytes out', 'bytesConsumed', logsOf),
      { heading: 'least free disk', of: ({ broker }) => size(leastFree(broker) ?? null), isNumber: true, isExtra: true },
    ],
    {
      note: led > 0 ? message`the capture shows the ${say.plural(led, 'leader')} of ${say.pluralize(led, 'partition')}` : undefined,
      weightOf: ({ broker, row }) =>
        broker === own || row.isListed === false ? ABNORMAL : Math.abs((row.leads ?? 0) - (row.preferredFor ?? 0)),
      facts: [
        rows.some(({ logs }) => logs.some(({ recordsUnconfirmed }) => recordsUnconfirmed)) &&
          literal('"≥" marks a minimum: the capture lacks the responses to some requests'),
        ...(own ? [replicaSentence(facts, own), ...preferenceSentences(facts, own, all)] : []),
      ],
    },
  );
}

/** Nothing if the capture lists no replicas of the broker's cluster. */
function replicaSentence({ brokers, leaders }: ScopeFacts, broker: Broker): Sentences[number] {
  const { nodeId, clusterId } = broker;
  const listed = sumOf([...brokers.preferred], ([first, { length }]) => (first?.clusterId === clusterId ? length : 0));
  if (nodeId === null || listed === 0) return null;
  const held = brokers.held.get(broker) ?? [];
  const offline = held.filter((partition) => leaders.stateOf(partition)?.offlineReplicas?.includes(nodeId)).length;
  const some = held.length === listed && listed > 1 ? literal('all') : message`${say.number(held.length)} of the`;
  const replicas = held.length === 0 ? literal('no replica of the') : message`a replica of ${some}`;
  return say.joined(
    '; ',
    message`${say.broker(broker)} holds ${replicas} ${say.pluralize(listed, 'known partition')}`,
    offline > 0 && message`${say.number(offline)} of its replicas ${offline === 1 ? 'is' : 'are'} offline`,
  );
}

function preferenceSentences(facts: ScopeFacts, broker: Broker, all: readonly Broker[]): Sentences {
  const { brokers, leaders } = facts;
  const given = (brokers.preferred.get(broker) ?? []).filter((partition) => (leaders.leadingBroker(partition) ?? broker) !== broker);
  const taken = (brokers.led.get(broker) ?? []).filter(
    (partition) => (leaders.stateOf(partition)?.replicas[0] ?? broker.nodeId) !== broker.nodeId,
  );
  if (given.length + taken.length === 0) return [];
  const inSync = given.filter((partition) => leaders.stateOf(partition)?.isr.includes(Number(broker.nodeId))).length;
  const them = given.length === 1 ? 'that partition' : 'those partitions';
  const state =
    inSync === 0 || inSync === given.length
      ? message`${inSync === 0 ? 'not ' : ''}in sync for ${them}`
      : message`in sync for only ${say.number(inSync)} of ${them}`;
  const others = say.brokers(given.flatMap((partition) => leaders.leadingBroker(partition) ?? []));
  const withoutBalancing = all.filter(({ nodeId, clusterId }) => {
    const configured = configsOf(facts, BROKER, `${nodeId}`, clusterId);
    return (
      configured &&
      lastValuesOf(configured, facts.options).some(({ key, value }) => key === 'auto.leader.rebalance.enable' && value === 'false')
    );
  });
  return [
    given.length > 0 && message`${say.broker(broker)} is the preferred leader of ${say.partitions(given)}, led by ${others} instead`,
    given.length > 0 && message`${say.broker(broker)} is ${state}`,
    taken.length > 0 && message`${say.broker(broker)} leads ${say.partitions(taken)} without being the preferred leader`,
    withoutBalancing.length > 0 &&
      message`the config auto.leader.rebalance.enable is false on ${say.brokers(withoutBalancing)}; if the controller has the same value, only a preferred leader election moves the leaders back`,
  ];
}

/** In brackets, so that a single partition doesn't read as a count. */
function ledList(partitions: readonly Partition[]): List | null {
  const list = numberList(partitions.map(({ index }) => index));
  return partitions.length === 0 ? null : (most) => message`${say.plural(partitions.length, 'partition')} ${list(most)}`;
}

/** The index has these numbers for a cluster of one broker. */
export function brokerTopicSection(facts: ScopeFacts, broker: Broker): Section {
  const logs = facts.brokers.logs.get(broker) ?? [];
  const hasPeers = facts.brokers.members.length > 1 || facts.brokers.logs.size > 1 || volumeAt(logs, 'bytesReplicated') !== null;
  if (!hasPeers && !facts.isFull) return { title: 'Topics' };
  const led = groupBy(facts.brokers.led.get(broker) ?? [], ({ topic }) => topic);
  const byTopic = groupBy(logs, ({ topic }) => topic);
  const logsOf = (topic: Topic) => byTopic.get(topic) ?? [];
  const bytesOf = (topic: Topic) =>
    sumOf(logsOf(topic), (log) => (log.bytesProduced ?? 0) + (log.bytesConsumed ?? 0) + (log.bytesReplicated ?? 0));
  const topics = [...new Set([...byTopic.keys(), ...led.keys()])].sort((one, other) => bytesOf(other) - bytesOf(one));
  return table(
    topRowsOf(facts, topics.length),
    'Topics',
    topics,
    [
      { heading: 'topic', of: topicName, isName: true },
      {
        heading: 'leader of',
        of: (topic) => ledList(led.get(topic) ?? []),
      },
      volumeColumn(facts, 'records in', 'recordsProduced', logsOf),
      volumeColumn(facts, 'bytes in', 'bytesProduced', logsOf),
      volumeColumn(facts, 'bytes out', 'bytesConsumed', logsOf),
      volumeColumn(facts, 'to followers', 'bytesReplicated', logsOf),
    ],
    {
      note: topics.some((topic) => volumeAt(logsOf(topic), 'bytesProduced') === null) ? literal('"-" means not seen') : undefined,
      weightOf: bytesOf,
    },
  );
}

export function diskSection(facts: ScopeFacts, broker: Broker): Section {
  return table(
    facts,
    'Disks',
    facts.brokers.disks.get(broker) ?? [],
    [
      { heading: 'log directory', of: ({ path }) => name('text', path) },
      { heading: 'error', of: ({ errorCode }) => (errorCode === 0 ? null : say.error(errorCode)) },
      {
        heading: 'Kafka logs',
        of: (disk) => quantityText(facts, count(disk.replicaBytes, !disk.hasAllReplicas || disk.errorCode !== 0), size),
        isNumber: true,
      },
      { heading: 'volume', of: ({ totalBytes }) => size(totalBytes), isNumber: true },
      { heading: 'free', of: ({ usableBytes }) => size(usableBytes), isNumber: true },
      { heading: 'described at', of: ({ request }) => facts.when(request.answeredAt), isExtra: true, ifSame: after('described at') },
    ],
    { weightOf: ({ errorCode }) => (errorCode === 0 ? 0 : ABNORMAL) },
  );
}
