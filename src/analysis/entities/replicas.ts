import { groupBy, type NonEmpty } from '../../base/collections.ts';
import { compareTimes } from '../../request/instants.ts';
import { type Model, memoized } from '../model/model.ts';
import type { ListedState } from '../model/topics.ts';
import { brokerWithId } from './brokers.ts';
import { type LeaderState, leaderStates } from './leaders.ts';
import { type Partition, topicAt } from './topics.ts';

/** A partition over time. */
interface PartitionHistory {
  readonly partition: Partition;
  /** The states that messages listed with their ISR. */
  readonly states: readonly ListedState[];
  /** Those states merged with all other signs of the leader. */
  readonly leaders: readonly LeaderState[];
}

const changesByPartition = memoized((model) =>
  groupBy(model.topics.changes.values(), ({ topic, partition, to }) => topicAt(model, topic, to.server).partition(partition)),
);

/** A server of each topic's cluster. */
const serversByTopic = memoized(
  (model) => new Map(Array.from(model.topics.partitions('signs'), ({ topic, server }) => [topicAt(model, topic, server), server])),
);

export function leaderSignsOf(model: Model, { topic, index }: Partition) {
  const server = topic.clusterId === null ? undefined : serversByTopic(model).get(topic);
  return topic.clusterId !== null && server === undefined ? [] : model.topics.signsOf(topic.name, index, server);
}

/** One history for each time that the partition's topic was created, in order of time. */
export function historiesOf(model: Model, partition: Partition): PartitionHistory[] {
  const changed = changesByPartition(model).get(partition) ?? [];
  const latest = partition.topic.stateOf(partition.index);
  const lives: NonEmpty<ListedState[]> = [[]];
  let states = lives[0];
  for (const state of changed.flatMap(({ from, to }) => [from, to]).concat(latest ?? [])) {
    // A state that is seen again is replaced by a copy, which shares its lists.
    if (states.at(-1)?.isr === state.isr) states.pop();
    else if (states.length > 0 && state.replaced.length === 0) {
      states = [];
      lives.push(states);
    }
    states.push(state);
  }
  const leaders = leaderStates(model, states, leaderSignsOf(model, partition));
  return lives.map((each) => ({ partition, states: each, leaders: each === states ? leaders : each }));
}

/** The partitions with a listed state or a sign of their leader. */
export function knownPartitions(model: Model, which: 'all' | 'eventful'): Set<Partition> {
  const all = new Set(changesByPartition(model).keys());
  for (const { topic, partition, server } of model.topics.partitions(which)) all.add(topicAt(model, topic, server).partition(partition));
  return all;
}

/** The histories of the partitions that may have changed, or are offline or under-replicated. */
export const partitionHistories = memoized((model) =>
  [...knownPartitions(model, 'eventful')].flatMap((partition) => historiesOf(model, partition)),
);

/** The changes of each partition's listed state, in order of time. `leader` is the leader after the change. */
export const partitionChanges = memoized((model) =>
  partitionHistories(model)
    .flatMap(({ partition: { topic }, states }) =>
      states.slice(1).map((to, index) => {
        const leader = to.leader < 0 ? null : brokerWithId(model, to.leader, to.server);
        return { topic, leader, from: states[index] as ListedState, to };
      }),
    )
    .sort((one, other) => compareTimes(one.to.since, other.to.since)),
);
