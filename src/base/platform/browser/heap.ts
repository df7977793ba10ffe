/** A worker can't ask for its heap limit, so this assumes a modest one. */
export function heapLimitBytes(): number {
  return 2 ** 31;
}

export const spareHeapBytes = heapLimitBytes;

export function scaledToHeap(limit: number): number {
  return limit;
}
