// The leader and the ISR of each partition over time. A "listed state" is the leader, ISR and replicas as a message such as Metadata gave
// them. A "sign" shows only the leader: a message named it, or a broker served a request that only a leader serves.

import { groupBy } from '../../../base/collections.ts';
import { compareTimes } from '../../../request/instants.ts';
import { type Model, memoized } from '../../model/model.ts';
import type { LeaderSign } from '../../model/replication/leader-signs.ts';
import type { ListedState } from '../../model/replication/partition-states.ts';
import { brokerWithId } from '../brokers/brokers.ts';
import { type Partition, topicAt } from '../topics/topics.ts';
import type { LeaderState } from './leader-claims.ts';
import { leaderStates } from './leaders.ts';

/** A partition over time. */
interface PartitionHistory {
  readonly partition: Partition;
  /** The states that messages listed with their ISR. */
  readonly states: readonly ListedState[];
  /** Those states merged with the other evidence of the leader: see {@link leaderSignsOf}. */
  readonly leaders: readonly LeaderState[];
}

const changesByPartition = memoized((model) =>
  groupBy(model.topics.changes.values(), ({ topic, partition, to }) => topicAt(model, topic, to.server).partition(partition)),
);

/** For each topic that has signs, any one server of the topic's cluster. */
const serversByTopic = memoized(
  (model) => new Map(Array.from(model.topics.partitions('signs'), ({ topic, server }) => [topicAt(model, topic, server), server])),
);

/** The evidence of a partition's leader besides its listed states: messages that named it, and requests that only a leader serves. */
export function leaderSignsOf(model: Model, { topic, index }: Partition): LeaderSign[] {
  // A topic has a cluster id only if the capture has several clusters.
  const isOnlyCluster = topic.clusterId === null;
  if (isOnlyCluster) return model.topics.signsOf(topic.name, index);

  // The store needs a server to select one of the clusters.
  const server = serversByTopic(model).get(topic);
  return server === undefined ? [] : model.topics.signsOf(topic.name, index, server);
}

/** One history for each time that the partition's topic was created, in order of time. */
export function historiesOf(model: Model, partition: Partition): PartitionHistory[] {
  const historiesOfDeletedTopics: PartitionHistory[] = [];
  let states: ListedState[] = [];

  for (const state of listedStatesOf(model, partition)) {
    const isFirstOfTopic = state.replacedStates.length === 0;
    const wasTopicRecreated = isFirstOfTopic && states.length > 0;
    if (wasTopicRecreated) {
      // The signs of a deleted topic aren't kept, so its listed states are the only evidence of its leaders.
      historiesOfDeletedTopics.push({ partition, states, leaders: states });
      states = [];
    }
    states.push(state);
  }

  const leaders = leaderStates(model, states, leaderSignsOf(model, partition));
  return [...historiesOfDeletedTopics, { partition, states, leaders }];
}

/** Each listed state of a partition once, in order of time. */
function listedStatesOf(model: Model, partition: Partition): ListedState[] {
  const changes = changesByPartition(model).get(partition) ?? [];
  const states = changes.flatMap(({ from, to }) => [from, to]);
  const latestState = partition.topic.stateOf(partition.index);
  if (latestState !== undefined) states.push(latestState);

  // The changes A to B and B to C give the list A, B, B, C. Keep the second B, which may be a copy with a more recent time.
  return states.filter((state, index) => !areCopiesOfOneState(state, states[index + 1]));
}

/** The model's copies are shallow, so those of one state share the same `isr` array. */
function areCopiesOfOneState(one: ListedState, other: ListedState | undefined): boolean {
  return one.isr === other?.isr;
}

/**
 * The partitions with a listed state or a sign of their leader. `eventful` selects those that may have changed, or are offline or
 * under-replicated.
 */
export function knownPartitions(model: Model, which: 'all' | 'eventful'): Set<Partition> {
  const partitions = new Set(changesByPartition(model).keys());
  for (const { topic, partition, server } of model.topics.partitions(which))
    partitions.add(topicAt(model, topic, server).partition(partition));
  return partitions;
}

/** The histories of the partitions that may have changed, or are offline or under-replicated. */
export const partitionHistories = memoized((model) =>
  [...knownPartitions(model, 'eventful')].flatMap((partition) => historiesOf(model, partition)),
);

/** The changes of each partition's listed state, in order of time. `leader` is the leader after the change. */
export const partitionChanges = memoized((model) => {
  const changes = partitionHistories(model).flatMap((history) => changesIn(model, history));
  return changes.sort((one, other) => compareTimes(one.to.since, other.to.since));
});

/** Pairs each state with the one before it. */
function changesIn(model: Model, { partition, states }: PartitionHistory) {
  const changes = [];
  let from: ListedState | undefined;
  for (const to of states) {
    if (from !== undefined) {
      const leader = to.leader < 0 ? null : brokerWithId(model, to.leader, to.server);
      changes.push({ topic: partition.topic, leader, from, to });
    }
    from = to;
  }
  return changes;
}
