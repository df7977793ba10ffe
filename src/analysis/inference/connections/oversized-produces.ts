import { groupBy, maxOf, sumOf } from '../../../base/collections.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { type Model, memoized } from '../../model/model.ts';

/** A smaller difference in size may be a coincidence. */
const MIN_FACTOR = 2;

/** How the Produce requests with acks=0 that were followed by a close differ in size from the others of their clients. */
export interface OversizedProduces {
  readonly sizes: readonly number[];
  readonly others: number;
  readonly largestOtherBytes: number;
}

/** The last Produce with acks=0 of each connection. */
const lastProduces = memoized(({ connections }) =>
  groupBy(
    [...connections.closeTriggers.values()].filter((each) => each.kind === 'acks-0'),
    ({ request }) => request.client,
  ),
);

/** Null unless all of `closing` are far larger than all other such requests that are known. */
export function oversizedProduces(model: Model, closing: readonly RequestInfo[]): OversizedProduces | null {
  const requests = new Set(closing);
  const all = [...new Set(closing.map(({ client }) => client))].flatMap((client) => lastProduces(model).get(client) ?? []);
  const sizes = all.flatMap(({ request, bytes }) => (requests.has(request) ? bytes : []));
  const others = sumOf(all, ({ earlier }) => earlier + 1) - sizes.length;
  const largestOtherBytes = maxOf(all, ({ request, bytes, earlierBytes }) => Math.max(earlierBytes, requests.has(request) ? 0 : bytes));
  return others > 0 && sizes.every((bytes) => bytes >= MIN_FACTOR * largestOtherBytes) ? { sizes, others, largestOtherBytes } : null;
}
