import { groupByFields } from '../../base/collections.ts';
import { plural, pluralize } from '../../base/text/quantities.ts';
import { crc32c } from '../../base/wire/crc32c.ts';
import { Word } from '../../protocol/decode/decoded.ts';
import { type Bodies, entryOf, viewOf } from '../../protocol/decode/views.ts';
import type { Context, PartitionState, Phrase, Phrases, TopicState } from './description.ts';
import { subjectText } from './fields.ts';
import { clauses, joined, LISTED, type NameFormatter, numbersText, partitionsText, shortList } from './words.ts';

type Topic = Bodies['MetadataResponse']['topics'][number];

/**
 * A response with more topics is compared with the broker's previous response instead of the client's, because a copy of a large cluster's
 * state for each client would take too much memory.
 */
const MANY_TOPICS = 1000;
const PARTITION_BYTES = 80;

export const metadataPhrases: Phrases = {
  // Version 0 has no null, and asks for all topics by an empty list.
  MetadataRequest: ({ topics }, context) =>
    subjectText(context) || (topics === null || context.message.plan.version === 0 ? 'all topics' : { text: 'no topics', isSetup: true }),
  MetadataResponse({ brokers, topics, clusterId }, context) {
    const addresses = brokersText(brokers, context.say);
    if (topics.length === 0) return wantsAllTopics(context) ? { text: pluralize(0, 'topic'), detail: addresses } : addresses;
    // Leave out the address of a single broker that advertises the address which the client connected to.
    const isObvious = brokers.length === 1 && `${brokers[0]?.host}:${brokers[0]?.port}` === context.decoded.exchange.connection.server;
    return { ...topicsPhrase(topics, clusterId, context), detail: isObvious ? '' : addresses };
  },
  DescribeTopicPartitionsResponse: ({ topics }, context) => topicsPhrase(topics, null, context),
  DescribeClusterRequest: () => '',
  DescribeClusterResponse: ({ clusterId, brokers }, { say }) => ({
    text: `cluster ${say.value('cluster', clusterId)}`,
    detail: brokersText(
      brokers.map(({ brokerId, host, port }) => ({ nodeId: brokerId, host, port })),
      say,
    ),
  }),
  FindCoordinatorRequest: (_, context) => subjectText(context),
  FindCoordinatorResponse: ({ nodeId = -1, host = '', port = 0, coordinators = [{ nodeId, host, port }] }, { say }) =>
    brokersText(coordinators, say),
  AlterPartitionRequest({ topics }, { say }) {
    const changes = topics.flatMap(({ topicName, topicId = '', partitions }) =>
      partitions.map(({ partitionIndex, newIsr, newIsrWithEpochs = [] }) => {
        const isr = numbersText(newIsr ?? newIsrWithEpochs.map(({ brokerId }) => brokerId));
        return `${say.topic(topicName ?? topicId, topicName === undefined)}-${partitionIndex}: ISR ${isr}`;
      }),
    );
    return shortList(changes, String, '; ');
  },
  LeaderAndIsrRequest: leadersText,
  UpdateMetadataRequest: (body, context) => ({
    text: leadersText(body, context),
    detail: `live brokers ${numbersText(body.liveBrokers.map(({ id }) => id))}`,
  }),
  AlterPartitionResponse: () => 'accepted',
  BrokerHeartbeatRequest: ({ brokerId, wantFence, wantShutDown }) =>
    clauses(`broker ${brokerId}`, wantFence && 'wants to be fenced', wantShutDown && 'wants to shut down'),
  BrokerHeartbeatResponse: ({ isCaughtUp, isFenced, shouldShutDown }) =>
    clauses(isFenced ? 'fenced' : 'unfenced', !isCaughtUp && 'not caught up', shouldShutDown && 'may shut down'),
};

/** The leaders and ISRs that the controller of a ZooKeeper cluster sends to a broker. */
function leadersText(
  { topicStates = [], ungroupedPartitionStates = [] }: Bodies['LeaderAndIsrRequest' | 'UpdateMetadataRequest'],
  { say }: Context,
): string {
  const states = [
    ...ungroupedPartitionStates.map((state) => ({ topicName: state.topicName, state })),
    ...topicStates.flatMap(({ topicName, partitionStates }) => partitionStates.map((state) => ({ topicName, state }))),
  ];
  const textOf = ({ topicName, state: { partitionIndex, leader, isr } }: (typeof states)[number]) =>
    `${say.topic(topicName)}-${partitionIndex}: leader ${leaderText(leader)}, ISR ${numbersText(isr) || 'empty'}`;
  return shortList(states, textOf, '; ');
}

function leaderText(leader: number): string {
  return leader < 0 ? 'none' : `${leader}`;
}

/** `broker 1 at kafka-1:9092, 2 at kafka-2:9092`; only the ids if there are many addresses. */
function brokersText(brokers: readonly { nodeId: number; host: string; port: number }[], say: NameFormatter): string {
  const ids = (some: typeof brokers) => numbersText(some.map(({ nodeId }) => nodeId));
  const byAddress = groupByFields(
    brokers.toSorted((a, b) => a.nodeId - b.nodeId),
    ({ host, port }) => `${host}:${port}`,
  );
  const where =
    byAddress.length > LISTED
      ? ids(brokers)
      : shortList(byAddress, (same) => `${ids(same)} at ${say.value('host', same[0].host)}:${same[0].port}`);
  return where === '' ? 'no brokers' : `${plural(new Set(brokers.map(({ nodeId }) => nodeId)).size, 'broker')} ${where}`;
}

/** A broker leaves out the topics that the client may not describe, so an empty response to a request for all topics is worth showing. */
function wantsAllTopics({ decoded, message }: Context): boolean {
  const request = viewOf<'MetadataRequest'>(decoded.request);
  return request !== null && (request.topics === null || (message.plan.version === 0 && request.topics.length === 0));
}

/** The changes since the client's last response, or the topics' state if nothing changed. */
function topicsPhrase(topics: readonly Topic[], cluster: string | null | undefined, context: Context): Phrase {
  const { message, say, topicStates, client, decoded } = context;
  const { bytes, origin, tape } = message;
  const viewer = `${cluster} ${topics.length > MANY_TOPICS ? decoded.exchange.connection.server : client}`;
  const changes: string[] = [];
  const all: PartitionState[] = [];
  for (const topic of topics) {
    const name = topic.name ?? '';
    const entry = entryOf(topic);
    const checksum = crc32c(bytes, origin + (tape[entry + Word.start] as number), origin + (tape[entry + Word.end] as number));
    const key = `${viewer} ${name}`;
    const before = topicStates.get(key);
    const state = before?.checksum === checksum ? before : { checksum, id: topic.topicId, partitions: partitionStates(topic) };
    for (const partition of state.partitions) all.push(partition);
    if (state === before) continue;
    topicStates.set(key, state, state.partitions.length * PARTITION_BYTES);
    if (before !== undefined) for (const change of changesOf(say.topic(name), before, state)) changes.push(change);
  }
  if (changes.length > 0) return { text: shortList(changes, String, '; '), isChange: true };
  return { text: clauses(topics.length !== 1 && pluralize(topics.length, 'topic'), stateText(all)) };
}

function partitionStates({ partitions }: Topic): PartitionState[] {
  const states = partitions.map(({ partitionIndex, leaderId, isrNodes, replicaNodes }) => ({
    index: partitionIndex,
    leader: leaderId,
    isr:
      shortList(
        isrNodes.sort((a, b) => a - b),
        String,
        ',',
        3 * LISTED,
      ) || 'empty',
    isUnderReplicated: leaderId >= 0 && isrNodes.length < replicaNodes.length,
  }));
  return states.sort((a, b) => a.index - b.index);
}

/** `3 partitions, leaders 1-3, ISR 1,2,3` */
function stateText(partitions: readonly PartitionState[]): string {
  const leaders = new Set(partitions.map(({ leader }) => leader));
  const offline = leaders.delete(-1) ? partitions.filter(({ leader }) => leader === -1).length : 0;
  const short = partitions.filter(({ isUnderReplicated }) => isUnderReplicated).length;
  const isr = partitions[0]?.isr;
  return clauses(
    pluralize(partitions.length, 'partition'),
    leaders.size > 0 && `${plural(leaders.size, 'leader')} ${numbersText(leaders)}`,
    isr && partitions.every((each) => each.isr === isr) && `ISR ${isr}`,
    offline > 0 && `${offline} without leader`,
    short > 0 && `${short} under-replicated`,
  );
}

function changesOf(topic: string, before: TopicState, { id, partitions }: TopicState): string[] {
  if (id && before.id && id !== before.id) return [`${topic}: new topic id, ${stateText(partitions)}`];
  // DescribeTopicPartitions may return another page of the same topic (KIP-966).
  if (partitions[0]?.index !== before.partitions[0]?.index) return [];
  if (partitions.length > before.partitions.length) return [`${topic}: ${partitions.length} partitions (was ${before.partitions.length})`];
  const changes = partitions.flatMap(({ index, leader, isr }, at) => {
    const old = before.partitions[at];
    if (old?.index !== index || (leader === old.leader && isr === old.isr)) return [];
    const moved = leader !== old.leader && `leader ${leaderText(leader)} (was ${leaderText(old.leader)})`;
    return { index, text: clauses(moved, isr !== old.isr && `ISR ${isr} (was ${old.isr})`) };
  });
  return groupByFields(changes, ({ text }) => text).map((same) =>
    joined(
      ': ',
      partitionsText(
        topic,
        same.map(({ index }) => index),
      ),
      same[0].text,
    ),
  );
}
