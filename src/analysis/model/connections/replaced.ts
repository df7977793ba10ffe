import { groupBy, maxOf } from '../../../base/collections.ts';
import { REPLACED_CONNECTION_SECONDS } from '../../../limits.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { secondsOf } from '../statistics/series.ts';

/**
 * Removes and returns the entries of connections that a client seems to have replaced: the client was still active on another connection to
 * the same server long after it last used them. `byStream` has one entry for each connection, by TCP stream number.
 */
export function takeReplaced<Item>(byStream: Map<number, Item>, latestOf: (item: Item) => RequestInfo): Item[] {
  const connections = Array.from(byStream, ([stream, item]) => ({ stream, item, request: latestOf(item) }));
  const byClientAndServer = groupBy(connections, ({ request }) => `${request.client.serial} ${request.server}`);

  const replacedItems: Item[] = [];
  for (const siblings of byClientAndServer.values()) {
    const latestSeconds = maxOf(siblings, ({ request }) => secondsOf(request.answeredAt));
    for (const { stream, item, request } of siblings) {
      const idleSeconds = latestSeconds - secondsOf(request.answeredAt);
      if (idleSeconds > REPLACED_CONNECTION_SECONDS) {
        byStream.delete(stream);
        replacedItems.push(item);
      }
    }
  }
  return replacedItems;
}
