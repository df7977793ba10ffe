// Beyond its limit, the TCP analysis keeps only some connections (pipeline/tcp/analyzer/drop-policy.ts). So the length of a list of
// connections is not their number.

import { groupBy, sumOf } from '../../base/collections.ts';
import type { ConnectionFacts } from '../../pipeline/tcp/connection-facts.ts';

export type Countable = Pick<ConnectionFacts, 'attempts' | 'series' | 'hasUncountedPeers'>;

export interface ConnectionCount {
  readonly count: number;
  readonly syns: number;
  readonly isLowerBound: boolean;
}

/** Counts distinct connections. The dropped ones of a series count if all its kept ones are given; if only some are, that is unknown. */
export function countConnections(connections: readonly Countable[]): ConnectionCount {
  let count = connections.length;
  let syns = sumOf(connections, ({ attempts }) => attempts);
  let isLowerBound = connections.some(({ hasUncountedPeers }) => hasUncountedPeers);
  for (const [series, { length }] of groupBy(connections, (each) => each.series)) {
    if (length === series?.kept) {
      count += series.dropped;
      syns += series.droppedAttempts;
    } else if (series?.dropped) isLowerBound = true;
  }
  return { count, syns, isLowerBound };
}

export function connectionCount(connections: readonly Countable[]): number {
  return countConnections(connections).count;
}

/** Whether connections like this one were dropped. A count that needs the details of each is then a lower bound. */
export function hasDroppedPeers(connection: Countable | undefined): boolean {
  return Boolean(connection?.hasUncountedPeers || connection?.series?.dropped);
}
