import { groupBy, maxOf, sumOf, unique } from '../../../base/collections.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { type Model, memoized } from '../../model/model.ts';

// A Produce with acks=0 gets no response, so a broker can report an error only by closing the connection. If only unusually large requests
// were followed by a close, their size is the likely error.

/** A smaller difference in size may be a coincidence. */
const MIN_FACTOR = 2;

/** How the Produce requests with acks=0 that were followed by a close differ in size from the others of their clients. */
export interface OversizedProduces {
  /** The size in bytes of each request that was followed by a close. */
  readonly sizes: readonly number[];
  /** The number of the other requests. */
  readonly otherCount: number;
  readonly largestOtherBytes: number;
}

/** Null unless all requests that were followed by a close are far larger than their clients' other Produce requests with acks=0. */
export function oversizedProduces(model: Model, requestsBeforeClose: readonly RequestInfo[]): OversizedProduces | null {
  const suspects = new Set(requestsBeforeClose);
  const clients = unique(requestsBeforeClose, ({ client }) => client);
  const lastProduces = clients.flatMap((client) => lastProducesByClient(model).get(client) ?? []);
  const sizes = lastProduces.filter(({ request }) => suspects.has(request)).map(({ bytes }) => bytes);

  // The other requests are the last ones of the other connections, and the earlier ones of all connections.
  const otherLastProduces = lastProduces.filter(({ request }) => !suspects.has(request));
  const otherCount = otherLastProduces.length + sumOf(lastProduces, ({ earlierCount }) => earlierCount);
  if (otherCount === 0) return null;

  const largestOtherBytes = Math.max(
    maxOf(otherLastProduces, ({ bytes }) => bytes),
    maxOf(lastProduces, ({ largestEarlierBytes }) => largestEarlierBytes),
  );
  const areOversized = sizes.every((bytes) => bytes >= MIN_FACTOR * largestOtherBytes);
  return areOversized ? { sizes, otherCount, largestOtherBytes } : null;
}

/** The last Produce with acks=0 of each connection, with a summary of the earlier ones. */
const lastProducesByClient = memoized(({ connections }) => {
  const lastProduces = [...connections.closeTriggers.values()].filter((each) => each.kind === 'acks-0');
  return groupBy(lastProduces, ({ request }) => request.client);
});
