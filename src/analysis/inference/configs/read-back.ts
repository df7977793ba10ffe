import { groupBy } from '../../../base/collections.ts';
import type { ConfigChange } from '../../../configs/levels/change.ts';
import { TOPIC } from '../../../protocol/schema/enums.ts';
import { isAfter } from '../../../request/instants.ts';
import { partitionChanges } from '../../entities/replication/replicas.ts';
import { topicOfConfig } from '../../entities/resources.ts';
import { type Model, memoized } from '../../model/model.ts';
import type { ReplicationState } from '../../model/replication/partition-states.ts';

/** For each topic, the partition changes that added or removed replicas. An empty list of replicas means that they were unknown. */
const resizesByTopic = memoized((model) =>
  groupBy(
    partitionChanges(model).filter(({ from, to }) => from.replicas.length !== to.replicas.length && from.replicas.length > 0),
    ({ topic }) => topic,
  ),
);

/**
 * The replica counts before and after a change of `replication.factor`. Redpanda changes a topic's replicas through that config, and only
 * Metadata shows the result. Null for other keys, and if no later Metadata response has the requested count.
 */
export function replicasAfter(change: ConfigChange, model: Model): { readonly before: number | null; readonly after: number } | null {
  const { resource, key, to, at } = change;
  if (resource.type !== TOPIC || key !== 'replication.factor' || !to.isSet) return null;

  const topic = topicOfConfig(model, change);
  const after = Number(to.value);
  const confirmsChange = ({ since, replicas }: ReplicationState) => isAfter(since, at) && replicas.length === after;

  const topicResizes = resizesByTopic(model).get(topic);
  const resize = topicResizes?.find((each) => confirmsChange(each.to));
  if (resize !== undefined) return { before: resize.from.replicas.length, after };

  // If the topic was first listed after the change, the earlier count is unknown. Partition 0 stands for the whole topic.
  const state = topic.stateOf(0);
  return state !== undefined && confirmsChange(state) ? { before: null, after } : null;
}
