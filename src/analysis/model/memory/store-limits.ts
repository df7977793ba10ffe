import { HeapBudget } from '../../../base/platform/heap-budget.ts';
import type { PacketTime } from '../../../pipeline/capture/packet.ts';
import type { Resource } from '../../../protocol/decode/resources.ts';
import type { Client } from '../../../request/request-info.ts';

/**
 * The members of a store's entry that say which request, topic, group or resource it is about. They determine its {@link Priority}.
 * They are optional and found by name, so the compiler doesn't notice if a stored type renames one.
 */
export interface PrioritizedEntry {
  readonly request?: { readonly sentAt: PacketTime; readonly client?: Client };
  readonly topic?: unknown;
  readonly group?: unknown;
  readonly resource?: Resource | { readonly typeName: string; readonly name: string } | null;
}

/**
 * How an entry is treated when its store is full. `chosen` entries match the user's filter and are dropped last. `context` entries are
 * dropped and reported. `unrelated` entries have nothing to do with the filter, and are dropped without a report.
 */
export type Priority = 'chosen' | 'context' | 'unrelated';

/** Counts the entries that the model dropped at its limits. The key is a plural noun that the user sees, such as "errors". */
export class Limits {
  readonly dropped = new Map<string, number>();
  priorityOf: (item: PrioritizedEntry) => Priority = () => 'context';
  readonly heap: HeapBudget;

  constructor(heap = new HeapBudget()) {
    this.heap = heap;
  }

  /** Limits that use the same heap budget, but have their own counts of dropped entries. */
  separate(): Limits {
    return new Limits(this.heap);
  }

  countDropped(what: string, count = 1): void {
    this.dropped.set(what, (this.dropped.get(what) ?? 0) + count);
  }
}
