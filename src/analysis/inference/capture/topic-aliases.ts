import { groupBy } from '../../../base/collections.ts';
import { type ClientTopicTraffic, type Topic, trafficOf } from '../../entities/topics/topics.ts';
import { memoized } from '../../model/model.ts';

/** Whether any of the facts may concern one of the topics under another identifier. */
export function hasPossibleAlias(topics: readonly Topic[], facts: readonly { readonly topic: Topic }[]): boolean {
  return topics.some((topic) => facts.some((fact) => mayBeSameTopic(topic, fact.topic)));
}

/** Whether two topics of the model may be one, because no message relates the name of one to the id of the other (KIP-516). */
function mayBeSameTopic(one: Topic, other: Topic): boolean {
  if (one.clusterId !== other.clusterId) return false;
  return (one.isUnnamed && other.id === null) || (other.isUnnamed && one.id === null);
}

/**
 * Shrinks the traffic for {@link hasPossibleAlias}. That test depends only on a topic's cluster, and on whether its name and its id are
 * known, so one entry for each role and each such combination gives the same result as all entries.
 */
export function onePerKindOfTopic(traffic: readonly ClientTopicTraffic[]): ClientTopicTraffic[] {
  const kindOf = ({ role, topic }: ClientTopicTraffic) => `${role} ${topic.clusterId} ${topic.isUnnamed} ${topic.id === null}`;
  return Array.from(groupBy(traffic, kindOf).values(), ([first]) => first);
}

export const representativeTrafficByRole = memoized((model) => groupBy(onePerKindOfTopic(trafficOf(model)), ({ role }) => role));
