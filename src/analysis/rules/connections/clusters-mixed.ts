import { groupByFields } from '../../../base/collections.ts';
import { METADATA } from '../../../protocol/schema/api-keys.ts';
import { spanOf } from '../../../request/instants.ts';
import type { Client } from '../../../request/request-info.ts';
import { message, typed } from '../../../wording/message.ts';
import { trafficByClient } from '../../entities/topics/topics.ts';
import type { Finding, Rule } from '../../findings/rule.ts';
import type { SeenIds } from '../../model/connections/bootstraps.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../names/say.ts';
import { clientIdOrCount } from '../../wording/connections/per-server.ts';

export const clustersMixed: Rule = {
  code: 'clusters-mixed',
  docs: {
    title: 'Metadata from several clusters',
    what: 'One client id on one host got metadata from several clusters.',
    causes: [
      "The client's bootstrap.servers has addresses of different clusters.",
      'The client works with several clusters on purpose, as MirrorMaker does.',
      'Several programs on the host share the client id.',
      'The client was moved to another cluster.',
    ],
    routineWhen: 'The client is meant to use each of these clusters.',
    action:
      "Unless the client is meant to use several clusters, keep only one cluster's addresses in its bootstrap.servers. Records that " +
      'it wrote to another cluster stay there.',
  },
  *find(model) {
    const { clustersOf: clustersByClient, clustersAt: clustersByServer } = model.bootstraps;
    for (const [client, clusters] of clustersByClient) {
      if (clusters.ids.length < 2 || client.id === null) continue;

      // If the responses from one address alternate between clusters, the rule `address-shared` reports that instead.
      const usesSharedAddress = clusters.ids.some(({ request }) => clustersByServer.get(request.server)?.alternates);
      if (!usesSharedAddress) yield findingOf(model, client, clusters);
    }
  },
};

function findingOf(model: Model, client: Client, { ids, alternates }: SeenIds): Finding {
  const servers = ids.map(({ request }) => request.server);
  const clusters = say.list(ids.map(({ id, request }) => message`${typed('cluster', id)} (${say.server(request.server)})`));

  // Traffic is counted by cluster, so several entries with one topic name go to different clusters.
  const writes = (trafficByClient(model).get(client) ?? []).filter(({ role }) => role === 'producer');
  const splitWrites = groupByFields(writes, ({ topic }) => topic.name).filter((traffic) => traffic.length > 1);

  // A client picks a bootstrap server at random each time it starts. That can explain a return to an earlier cluster (A, B, A), but only
  // with a start for each cluster and one more for the return.
  const startCount = model.profiles.of(client)?.lifeCycle.starts ?? 0;
  const picksClusterAtStart = alternates && startCount >= ids.length + 1;

  return {
    title: message`${clientIdOrCount([client])} got metadata from ${ids.length} clusters`,
    text: [
      message`client ${say.clientId(client.id)} on ${say.host(client.host)} got metadata from clusters ${clusters}`,
      splitWrites.length > 0 && message`it wrote to ${say.topics(splitWrites.map(([{ topic }]) => topic))} in more than one of them`,
    ],
    probableCause: picksClusterAtStart && message`the client's bootstrap.servers has addresses of different clusters`,
    about: { servers, clients: [client], hosts: [client.host], topics: splitWrites.flat().map(({ topic }) => topic) },
    count: ids.length,
    ...spanOf(ids.map(({ request }) => request.answeredAt)),
    client: client.host,
    clientId: client.id,
    evidence: { view: 'lines', apis: [METADATA], clients: [client] },
  };
}
