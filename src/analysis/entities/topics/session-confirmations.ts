// A response in a fetch session omits the partitions that have not changed, and so confirms their high watermarks (KIP-227). This file
// reads the stored positions and offsets, because the resolved ones refer to the logs that it helps to build. Times are seconds since 1970.

import { getOrCreate, groupBy, maxOf } from '../../../base/collections.ts';
import type { Client } from '../../../request/request-info.ts';
import type { Server } from '../../../request/server.ts';
import { type Model, memoized } from '../../model/model.ts';
import { secondsAt } from '../../model/statistics/series.ts';
import type { StoredPartitionLog } from '../../model/traffic/traffic-entries.ts';
import { brokerAt, clusterIdOf } from '../brokers/brokers.ts';

type Place = Pick<StoredPartitionLog, 'nameOrId' | 'index' | 'server'>;

/** For each connection that fetched a partition, its last response that listed the partition or omitted it as unchanged. */
export function lastResponsesOfSessions(model: Model, { nameOrId, index, server }: Place): number[] {
  const positions = positionsByPartition(model).get(`${index} ${topicKey(model, nameOrId, server)}`) ?? [];
  return positions.map(({ sessionRun, leftRunAt }) => secondsAt(sessionRun?.last ?? leftRunAt));
}

/**
 * The last unthrottled response of a server to a consumer of the topic whose fetch session is older than the capture; 0 if there is none.
 * Such a session may include a partition that it never lists.
 */
export function lastResponseThatMayOmit(model: Model, { nameOrId, server }: Place): number {
  const fetchers = oldSessionsByTopic(model).get(topicKey(model, nameOrId, server)) ?? [];
  const fetchersAtBroker = fetchers.filter(({ latestRound }) => brokerAt(model, latestRound.request.server) === brokerAt(model, server));
  return maxOf(fetchersAtBroker, ({ lastUnthrottledAt }) => secondsAt(lastUnthrottledAt));
}

const positionsByPartition = memoized((model) =>
  groupBy(storedPositions(model), ({ index, nameOrId, request }) => `${index} ${topicKey(model, nameOrId, request.server)}`),
);

const oldSessionsByTopic = memoized((model) => {
  const oldSessions = model.fetchers.all().filter(({ hasUnlistedPartitions }) => hasUnlistedPartitions);
  const sessionsByClient = groupBy(oldSessions, ({ latestRound }) => latestRound.request.client);
  return new Map(
    Array.from(consumersByTopic(model), ([key, clients]) => [key, [...clients].flatMap((client) => sessionsByClient.get(client) ?? [])]),
  );
});

/** The clients that fetched a topic, or committed offsets in it. */
function consumersByTopic(model: Model): Map<string, Set<Client>> {
  const consumers = new Map<string, Set<Client>>();
  const add = (nameOrId: string, { client, server }: { readonly client: Client; readonly server: Server }) =>
    getOrCreate(consumers, topicKey(model, nameOrId, server), () => new Set<Client>()).add(client);

  for (const { nameOrId, request } of storedPositions(model)) add(nameOrId, request);
  for (const { nameOrId, lastCommit } of model.offsets.all()) if (lastCommit !== null) add(nameOrId, lastCommit);
  return consumers;
}

function storedPositions({ fetchers }: Model) {
  return fetchers.all().flatMap((fetcher) => fetcher.allPositions());
}

function topicKey(model: Model, nameOrId: string, server: Server): string {
  return `${clusterIdOf(model, server)} ${model.topics.name(nameOrId)}`;
}
