// Beyond its limit, the TCP analysis keeps only some connections (pipeline/tcp/analyzer/drop-policy.ts). So the length of a list of
// connections is not their number. Similar connections form a `series`, which counts how many of them were kept and how many dropped.
// `hasUncountedPeers` means that similar connections were dropped without being counted.

import { groupBy, sumOf } from '../../../base/collections.ts';
import type { ConnectionFacts } from '../../../pipeline/tcp/connection-facts.ts';

export type Countable = Pick<ConnectionFacts, 'synCount' | 'series' | 'hasUncountedPeers'>;

export interface ConnectionCount {
  readonly count: number;
  readonly syns: number;
  readonly isLowerBound: boolean;
}

/** Counts these distinct connections and their SYNs, including the dropped connections that they stand for. */
export function countConnections(connections: readonly Countable[]): ConnectionCount {
  let count = connections.length;
  let syns = sumOf(connections, ({ synCount }) => synCount);
  let isLowerBound = connections.some(({ hasUncountedPeers }) => hasUncountedPeers);

  for (const [series, listedConnections] of groupBy(connections, (connection) => connection.series)) {
    if (!series) continue;

    // If the list has all kept connections of a series, they stand for the whole series: 10 kept and 90 dropped count as 100.
    if (listedConnections.length === series.kept) {
      count += series.dropped;
      syns += series.droppedSyns;
    } else if (series.dropped > 0) {
      // The caller selected only a part of the series, and it is unknown how many of the dropped connections belong to that part.
      isLowerBound = true;
    }
  }
  return { count, syns, isLowerBound };
}

export function connectionCount(connections: readonly Countable[]): number {
  return countConnections(connections).count;
}

/** Whether connections like this one were dropped. A count that needs the details of each is then a lower bound. */
export function wereSimilarConnectionsDropped(connection: Countable | undefined): boolean {
  return Boolean(connection?.hasUncountedPeers || connection?.series?.dropped);
}
