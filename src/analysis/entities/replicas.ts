import { type Cluster, derived } from '../model/cluster.ts';
import { brokerWithId } from './brokers.ts';
import { topicAt } from './topics.ts';

/** The states, in order of time, of the partitions that changed or are under-replicated. */
export function* partitionHistories(cluster: Cluster) {
  for (const { topic, partition, states } of cluster.topics.histories())
    yield { partition: topicAt(cluster, topic, states[0].server).partition(partition), states };
}

/** The changes of each partition's leader, ISR or replicas. `leader` is the leader after the change. */
export const partitionChanges = derived((cluster) =>
  Array.from(cluster.topics.changes.values(), ({ topic, from, to }) => ({
    topic: topicAt(cluster, topic, to.server),
    leader: to.leader < 0 ? null : brokerWithId(cluster, to.leader, to.server),
    from,
    to,
  })),
);
