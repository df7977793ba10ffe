import { groupBy } from '../../../base/collections.ts';
import { type Model, memoized } from '../../model/model.ts';
import { type ClientTopicTraffic, clientTopicKey, topicAt } from '../topics/topics.ts';

const keySamplesByClientTopic = memoized((model) =>
  groupBy(model.keyPresence.all(), ({ request, topic }) => clientTopicKey({ request, topic: topicAt(model, topic, request.server) })),
);

/** Whether some records of a producer were sampled, and all of them have a key. */
export function hasOnlyKeyedSamples(model: Model, clientTraffic: ClientTopicTraffic): boolean {
  const samples = keySamplesByClientTopic(model).get(clientTopicKey(clientTraffic)) ?? [];
  return samples.some(({ records }) => records > 0) && samples.every(({ records, recordsWithKey }) => recordsWithKey === records);
}
