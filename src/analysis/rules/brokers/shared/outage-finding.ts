import { unique } from '../../../../printed/grouped.ts';
import { PRODUCE } from '../../../../schema/api-keys.ts';
import { brokerWithId } from '../../../entities/brokers.ts';
import { topicAt } from '../../../entities/topics.ts';
import { lagsOf } from '../../../entities/traffic.ts';
import { capturedUntil } from '../../../findings/coverage.ts';
import { countClients } from '../../../findings/harm.ts';
import { latestRequest } from '../../../findings/rule.ts';
import * as say from '../../../findings/say.ts';
import { elapsed } from '../../../instants.ts';
import { type Cluster, derived } from '../../../model/cluster.ts';
import { SILENCE_MILLIS } from '../../../model/servers.ts';
import { ISR_MILLIS, mayHost, type Outage, waitsByCause } from './outages.ts';
import { describeWaits } from './waits.ts';

const consumedTopics = derived((cluster) => unique(lagsOf(cluster), ({ topic }) => topic));

/** What the findings about outages have in common. */
export function describeOutage(cluster: Cluster, outage: Outage) {
  const { nodeId, first, back } = outage;
  const server = outage.servers[0] ?? (nodeId === null ? undefined : brokerWithId(cluster, nodeId, outage.seenAt).servers[0]);
  const all = waitsByCause(cluster).get(outage) ?? [];
  const ofRecords = all.filter(({ origin }) => origin.apiKey === PRODUCE);
  const [wait, ...others] = (ofRecords.length > 0 ? ofRecords : all).filter(({ millis }) => millis >= SILENCE_MILLIS);
  const cutOff = outage.stops.flatMap((stop) => stop.cutOff);
  const until = back ?? { ...first, seconds: first.seconds + ISR_MILLIS / 1000 };
  const consumed = outage.kind === 'shutdown' ? [] : consumedTopics(cluster);
  const topics = consumed.filter((topic) => mayHost(cluster, outage, topic)).map((topic) => topicAt(cluster, topic, outage.seenAt));
  return {
    broker: say.brokerNode(nodeId, server),
    clients: countClients([...all.map(({ origin }) => origin), ...cutOff]),
    millis: elapsed(first, back ?? capturedUntil(cluster, outage.seenAt)),
    delay: wait && describeWaits([wait, ...others]).members.harm,
    members: {
      first,
      last: back ?? first,
      until,
      proof: outage.kind === 'shutdown' ? null : (latestRequest(cutOff) ?? (wait ?? all[0])?.origin.first ?? null),
      ...(server && { server }),
      subjects: [outage, ...outage.servers, ...topics, ...all.map(({ origin }) => origin.client)],
    },
  };
}
