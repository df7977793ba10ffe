import { BUFFER_BYTES_PER_CONNECTION, KEPT_BYTES_PER_CONNECTION, MAX_CONNECTIONS } from '../limits.ts';

/** The heap that an open connection with a request in flight takes, with a margin. docs/limits.md has the measured figures. */
const CONNECTION_BYTES = { reading: 7000, decrypting: 7000, analysing: 15_000 };
/** The part of V8's heap limit that connections can't use: the young generation, the program, and buffers with limits of their own. */
const RESERVED_BYTES = 256 << 20;
/** So many connections fit into the reserved part. */
const MIN_CONNECTIONS = 4096;

export interface ConnectionWork {
  readonly isDecrypting: boolean;
  readonly isAnalysing: boolean;
  /** Less than 1 if another dissection uses the heap at the same time. */
  readonly heapShare: number;
}

/** How many connections can be open at once without running out of heap. Node chooses `heapBytes` by the memory of its host or container. */
export function connectionLimit(heapBytes: number, { isDecrypting, isAnalysing, heapShare }: ConnectionWork): number {
  let bytes = CONNECTION_BYTES.reading;
  if (isDecrypting) bytes += CONNECTION_BYTES.decrypting;
  if (isAnalysing) bytes += CONNECTION_BYTES.analysing;
  const fitting = Math.floor((heapShare * (heapBytes - RESERVED_BYTES)) / bytes);
  return Math.min(MAX_CONNECTIONS, Math.max(MIN_CONNECTIONS, fitting));
}

/** What the open connections add to the Kafka stage's memory budget. Like `maxConnections`, it is lower with a small heap. */
export function extraBudgetBytes(openConnections: number, maxConnections: number): number {
  return Math.min(KEPT_BYTES_PER_CONNECTION * openConnections, BUFFER_BYTES_PER_CONNECTION * maxConnections);
}
