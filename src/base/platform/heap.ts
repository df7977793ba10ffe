import { getHeapStatistics } from 'node:v8';

/** The size at which V8 ends the process because its heap is full. */
export function heapLimitBytes(): number {
  return getHeapStatistics().heap_size_limit;
}
