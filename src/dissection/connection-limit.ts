import { scaledToHeap } from '../base/platform/heap.ts';
import { HeapAccount, type HeapBudget, type HeapShares } from '../base/platform/heap-budget.ts';
import {
  BUFFER_BYTES_PER_CONNECTION,
  KEPT_BYTES_PER_CONNECTION,
  MAX_ENDED_CONNECTIONS,
  MAX_PATHS,
  MAX_WATCHED_CONNECTIONS,
} from '../limits.ts';
import type { AnalyzerLimits } from '../pipeline/tcp/analyzer/tcp-analyzer.ts';
import type { ReassemblerLimits } from '../pipeline/tcp/tracked-connections.ts';

/** What a dissection does: it prints exchanges, builds a model from them, or reads ahead of another one for the names of topic ids. */
type Purpose = 'printing' | 'analysing' | 'reading-ahead';

export interface ConnectionWork {
  readonly purpose: Purpose;
  /** What an observer adds to the heap size of each open or evicted connection. */
  readonly extraBytes: number;
  /** It may become true at any time, when TLS secrets arrive. */
  isDecrypting(): boolean;
}

/** The estimated heap sizes of an open connection with a request in flight and of an evicted one, and the shares of all together. */
interface Costs extends HeapShares {
  readonly openBytes: number;
  readonly evictedBytes: number;
}

const COSTS: Record<Purpose, Costs> = {
  printing: { openBytes: 7000, evictedBytes: 1500, reserved: 0.45, most: 1 },
  // A connection keeps its client's entries in memory even if the model has dropped them.
  analysing: { openBytes: 9500, evictedBytes: 3000, reserved: 0.25, most: 0.6 },
  // It meets the connections first, and must leave room for them. If it skips some, a topic may be named later than it could be.
  'reading-ahead': { openBytes: 7000, evictedBytes: 1500, reserved: 0.05, most: 0.2 },
};
/** What decryption adds to an open connection. */
const TLS_BYTES = 7000;
/** Evicted connections displace open ones, up to this part of the memory for both. */
const MAX_EVICTED_SHARE = 0.75;

/** What the TCP analysis keeps of a network path, and of a connection that has ended. */
const PATH = { bytes: 2000, reserved: 0.05, most: 0.15 };
const ENDED_ANALYSIS = { bytes: 2500, reserved: 0.1, most: 0.2 };

/** How many connections fit in the heap. */
export function reassemblerLimits(heap: HeapBudget, { purpose, extraBytes, isDecrypting }: ConnectionWork) {
  const costs = COSTS[purpose];
  const evictedBytes = costs.evictedBytes + extraBytes;
  const account = new HeapAccount(heap, costs);

  return {
    endedConnections: purpose === 'printing' ? MAX_ENDED_CONNECTIONS : scaledToHeap(MAX_ENDED_CONNECTIONS),
    fitting({ open, evicted }) {
      const openBytes = costs.openBytes + extraBytes + (isDecrypting() ? TLS_BYTES : 0);
      const bytes = account.claim(open * openBytes + evicted * evictedBytes);
      return {
        open: Math.floor((bytes - evicted * evictedBytes) / openBytes),
        evicted: Math.floor((MAX_EVICTED_SHARE * bytes) / evictedBytes),
      };
    },
  } satisfies Partial<ReassemblerLimits>;
}

export function analyzerLimits(heap: HeapBudget): AnalyzerLimits {
  const limitOf = (cost: typeof PATH, maxCount: number) => {
    const account = new HeapAccount(heap, cost);
    return (count: number) => Math.min(maxCount, Math.floor(account.claim(count * cost.bytes) / cost.bytes));
  };
  return { paths: limitOf(PATH, MAX_PATHS), ended: limitOf(ENDED_ANALYSIS, scaledToHeap(MAX_WATCHED_CONNECTIONS)) };
}

/** What the open connections add to the Kafka stage's memory budget. Like `maxConnections`, it is lower with a small heap. */
export function extraBudgetBytes(openConnections: number, maxConnections: number): number {
  return Math.min(KEPT_BYTES_PER_CONNECTION * openConnections, BUFFER_BYTES_PER_CONNECTION * maxConnections);
}
