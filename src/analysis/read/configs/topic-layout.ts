import type { TopicLayout } from '../../../configs/messages/facts.ts';
import type { Bodies, PartialBody } from '../../../protocol/decode/views.ts';

/** A number of partitions or replicas that leaves the choice to the broker (KIP-464), or to the assignments. */
const UNSPECIFIED_COUNT = -1;

type NewTopic = PartialBody<Omit<Bodies['CreateTopicsRequest']['topics'][number], 'configs'>>;

/**
 * The partitions and replicas of a new topic. Reuses `previous` if it is equal, because the topics of a request mostly share one layout.
 */
export function layoutOf(requested: NewTopic, result: NewTopic | undefined, previous: TopicLayout | null): TopicLayout {
  const countOrNull = (count: number | undefined) => (count === undefined || count === UNSPECIFIED_COUNT ? null : count);
  const layout = {
    // A request has either explicit assignments or the two counts.
    partitions: requested.assignments?.length || countOrNull(requested.numPartitions),
    replicas: requested.assignments?.[0]?.brokerIds?.length ?? countOrNull(requested.replicationFactor),
    reportedPartitions: countOrNull(result?.numPartitions),
    reportedReplicas: countOrNull(result?.replicationFactor),
  };
  return previous !== null && JSON.stringify(previous) === JSON.stringify(layout) ? previous : layout;
}
