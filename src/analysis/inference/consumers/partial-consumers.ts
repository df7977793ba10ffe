import { getOrCreate, groupBy, unique } from '../../../base/collections.ts';
import type { Client } from '../../../request/request-info.ts';
import { type Broker, brokerAt } from '../../entities/brokers.ts';
import { connectionOf } from '../../entities/connections.ts';
import { isMemberOf } from '../../entities/memberships.ts';
import { fetchersByClient, positionsOf } from '../../entities/positions.ts';
import type { Flow, Partition, Topic } from '../../entities/topics.ts';
import { type Model, memoized } from '../../model/model.ts';
import { secondsOf } from '../../model/series.ts';
import { hasDropped } from '../blind-spots.ts';
import { isCapturedAtServer, wouldShowAllBrokers } from '../capture-point.ts';
import { wouldShow } from '../coverage.ts';
import { groupsOfFlow } from './consumer-groups.ts';

/** A consumer that has just started may not have found the offsets of all its partitions yet. */
const STARTUP_SECONDS = 5;

/** A client that fetches some partitions of a topic, but not some others. Partitions about which the capture can't tell are in neither list. */
export interface PartialConsumer {
  readonly fetched: readonly Partition[];
  readonly omitted: readonly Partition[];
}

const positionsByTopic = memoized((model) => groupBy(positionsOf(model), ({ topic }) => topic));
const knownConsumers = memoized(() => new Map<Topic, ReadonlyMap<Client, PartialConsumer>>());

/**
 * The clients that leave out some partitions of a topic. That is normal for the members of a group. Clients whose group is unknown may be
 * members too, so one of them counts only if it leaves out a partition that none of the others has taken.
 */
export function partialConsumersOf(model: Model, topic: Topic): ReadonlyMap<Client, PartialConsumer> {
  return getOrCreate(knownConsumers(model), topic, () => {
    const positions = groupBy(positionsByTopic(model).get(topic) ?? [], ({ request }) => request.client);
    const consumers = topic.flows.flatMap((flow) => {
      const { client } = flow.request;
      if (flow.role !== 'consumer' || groupsOfFlow(model, flow).some((group) => isMemberOf(model, client, group))) return [];
      const fetched = unique(positions.get(client) ?? [], ({ partition }) => partition);
      const omitted = omittedPartitions(model, flow, new Set(fetched));
      return omitted.length > 0 ? { client, fetched, omitted } : [];
    });
    const taken = new Set(consumers.flatMap(({ fetched }) => fetched));
    return new Map(
      consumers.filter(({ omitted }) => omitted.some((each) => !taken.has(each))).map((consumer) => [consumer.client, consumer]),
    );
  });
}

/** The other partitions whose Fetch requests the capture would show. One at a broker has only those for the partitions that it leads. */
function omittedPartitions(model: Model, { topic, request, first }: Flow, fetched: ReadonlySet<Partition>): Partition[] {
  const from = secondsOf(first);
  const to = secondsOf(request.answeredAt);
  if (fetched.size === 0 || to - from < STARTUP_SECONDS || hasDropped(model, 'positions')) return [];
  const fetchers = groupBy(fetchersByClient(model).get(request.client) ?? [], ({ latest }) => brokerAt(model, latest.request.server));

  // A capture at one broker has requests to the other brokers too, but only those of its followers.
  const isCapturedAtClient = wouldShowAllBrokers(model) && !isCapturedAtServer(model, request.server);

  // Within a fetch session, messages name only the partitions that have changed (KIP-227).
  const wouldShowFetch = ({ log }: Partition, leader: Broker) => {
    const toLeader = fetchers.get(leader) ?? [];
    if (toLeader.length === 0) return isCapturedAtClient || leader.servers.some((server) => isCapturedAtServer(model, server));
    const hasGrown =
      (log?.highWatermark.at(to - STARTUP_SECONDS) ?? 0) > (log?.highWatermark.at(from) ?? log?.highWatermark.first?.value ?? 0) &&
      !log?.highWatermark.mayBeUnchanged(from, to - STARTUP_SECONDS);
    return toLeader.every(
      ({ latest, reusesSessions }) =>
        wouldShow(model, latest.request, first, request.answeredAt) &&
        (!reusesSessions || hasGrown || (connectionOf(model, latest.request)?.attempts ?? 0) > 0),
    );
  };
  return Array.from({ length: topic.partitionCount ?? 0 }, (_, index) => topic.partition(index)).filter((partition) => {
    const { leader } = partition;
    return !fetched.has(partition) && leader !== null && wouldShowFetch(partition, leader);
  });
}
