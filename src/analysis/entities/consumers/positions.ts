import { groupBy } from '../../../base/collections.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import type { StoredFetchPosition } from '../../model/consumers/fetch-position.ts';
import type { StoredGroupStart } from '../../model/consumers/group-starts.ts';
import { type Model, memoized } from '../../model/model.ts';
import { brokerAt } from '../brokers/brokers.ts';
import { type Group, groupOfConsumer } from '../groups/groups.ts';
import { type InPartition, inPartition, type Partition, type Topic, withPartition } from '../topics/topics.ts';

/** A consumer's request for a partition. */
export interface ConsumerRead {
  readonly request: RequestInfo;
  readonly topic: Topic;
  readonly partition: Partition;
  /** Null if the capture shows no group for the client, or several. */
  readonly group: Group | null;
}

/** Queries only read a position, so they don't get the methods that update it. */
type WritingMethod = 'recordFetchOffset' | 'leaveRun' | 'recordResponse';

/** Where a consumer is in a partition, on one connection. */
export type FetchPosition = InPartition<Omit<StoredFetchPosition, 'group' | WritingMethod>> & ConsumerRead;

/** A member learned that its group has no committed offset in a partition. */
export type GroupStart = InPartition<StoredGroupStart> & ConsumerRead;

/** The fetch positions of all consumers, in the order of their connections. */
export const positionsOf = memoized((model): FetchPosition[] => {
  const storedPositions = model.fetchers.all().flatMap((fetcher) => fetcher.allPositions());
  return storedPositions.map((position) => {
    const { request, nameOrId: topic } = position;
    // The stored position gets its topic, partition and group in place, because copies would cost too much memory.
    return Object.assign(withPartition(model, position, request.server), { group: groupOfConsumer(model, { request, topic }) });
  });
});

export const positionsByClient = memoized((model) => groupBy(positionsOf(model), ({ request }) => request.client));

export function groupStartsOf(model: Model): GroupStart[] {
  return model.groupStarts.all().map((start) => ({ ...inPartition(model, start), group: groupOfConsumer(model, start) }));
}

/** A "fetcher" is the state of one connection that sends Fetch requests. */
export const fetchersByClient = memoized((model) => groupBy(model.fetchers.all(), ({ latestRound }) => latestRound.request.client));

/** The connections that fetch from each broker. */
export function fetchersByBroker(model: Model) {
  return groupBy(model.fetchers.all(), ({ latestRound }) => brokerAt(model, latestRound.request.server));
}
