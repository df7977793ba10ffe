import { sumOf } from '../../../base/collections.ts';
import type { Replies } from '../../../pipeline/tcp/connection-facts.ts';
import type { CapturedConnection } from '../../entities/connections/connections.ts';
import { medianOf } from '../../model/statistics/percentiles.ts';
import { MIN_RESPONSES } from '../brokers/outages/silent-servers.ts';

/** This many reply times are enough for a median. It is a prime, so that the draws don't hit the same reply of each connection. */
const MAX_DRAWN = 1009;

/** The statistics of a connection's reply times; null if the server responded too few times for them to be meaningful. */
export function repliesOf({ responses, replies }: CapturedConnection): Replies | null {
  return responses >= MIN_RESPONSES ? replies : null;
}

/**
 * The median reply time of several connections. Each connection keeps only a sample of its reply times, which must be weighted by its
 * number of replies. So this steps evenly through the replies of all connections, and draws the corresponding sample value at each step.
 *
 * For example, with 10,000 replies on one connection and 90 on another, the step is 10. Replies 5, 15, 25 and so on are drawn, which gives
 * 1,000 values from the first connection's sample and 9 from the second's.
 */
export function medianMillis(repliesByConnection: readonly Replies[]): number {
  const totalReplies = sumOf(repliesByConnection, ({ count }) => count);
  const step = Math.max(1, totalReplies / MAX_DRAWN);

  const drawnMillis: number[] = [];
  let replyIndex = step / 2;
  for (const { count, sampleMillis } of repliesByConnection) {
    for (; replyIndex < count; replyIndex += step) {
      const sampleIndex = Math.floor((replyIndex / count) * sampleMillis.length);
      drawnMillis.push(sampleMillis[sampleIndex] as number);
    }
    // The rest of the last step carries over to the next connection.
    replyIndex -= count;
  }

  return medianOf(drawnMillis);
}
