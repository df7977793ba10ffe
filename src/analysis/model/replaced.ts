import { groupBy, maxOf } from '../../base/collections.ts';
import { REPLACED_CONNECTION_SECONDS } from '../../limits.ts';
import type { RequestInfo } from '../../request/request-info.ts';
import { secondsOf } from './series.ts';

/**
 * Removes and returns the connections whose last activity was long before that of another connection between the same client and server.
 */
export function takeReplaced<Item>(byStream: Map<number, Item>, latestOf: (item: Item) => RequestInfo): Item[] {
  const all = Array.from(byStream, ([stream, item]) => ({ stream, item, request: latestOf(item) }));
  const replaced = [...groupBy(all, ({ request }) => `${request.client.serial} ${request.server}`).values()].flatMap((same) => {
    const now = maxOf(same, ({ request }) => secondsOf(request.answeredAt));
    return same.filter(({ request }) => now - secondsOf(request.answeredAt) > REPLACED_CONNECTION_SECONDS);
  });
  for (const { stream } of replaced) byStream.delete(stream);
  return replaced.map(({ item }) => item);
}
