import type { Segment } from '../net/segment.ts';
import { type FlowKey, FlowTable } from './flow-table.ts';
import type { Direction, Lifetime, Suspension } from './stream-sink.ts';

/** What it takes to resume a connection: a small part of its state. */
export interface EvictedConnection {
  readonly key: FlowKey;
  chained: EvictedConnection | null;
  readonly stream: number;
  readonly opener: Direction | null;
  readonly lifetime: Lifetime;
  readonly lastSeconds: number;
  /** Sequence numbers of each direction, as in `HalfStream`. */
  readonly first: readonly [number, number];
  readonly base: readonly [number, number];
  readonly next: readonly [number, number];
  /** Null where nothing was sent yet. */
  readonly sinks: Suspension | null;
}

/** Evicted connections that may go on. */
export class EvictedConnections {
  readonly #table = new FlowTable<EvictedConnection>();
  readonly #limit: number;

  constructor(limit: number) {
    this.#limit = limit;
  }

  add(connection: EvictedConnection): void {
    this.#table.add(connection);
  }

  /** Takes out the one between a segment's endpoints; null where there is none. */
  take(segment: Segment): EvictedConnection | null {
    const found = this.#table.find(segment);
    if (found !== null) this.#table.remove(found);
    return found;
  }

  /** Where there are too many, takes out the quarter that was silent for longest. */
  takeExcess(): EvictedConnection[] {
    if (this.#table.size <= this.#limit) return [];
    const all = this.#table.all().sort((a, b) => a.lastSeconds - b.lastSeconds || a.stream - b.stream);
    const excess = all.slice(0, Math.ceil(all.length / 4));
    for (const connection of excess) this.#table.remove(connection);
    return excess;
  }
}
