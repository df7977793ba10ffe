import type { Segment } from '../net/segment.ts';
import { sinkOpener } from './connection-view.ts';
import { FlowEntry, type SinkOpener } from './flow-entry.ts';
import { type FlowKey, FlowTable } from './flow-table.ts';
import type { Lifetime } from './lifetime.ts';
import type { Suspension } from './stream-sink.ts';

/** The small part of an evicted connection's state that is needed to resume it. */
export interface EvictedConnection {
  readonly key: FlowKey;
  chained: EvictedConnection | null;
  readonly stream: number;
  readonly lifetime: Lifetime;
  readonly lastDataSeconds: number;
  /** Sequence numbers of each direction, as in `HalfStream`. */
  readonly first: readonly [number, number];
  readonly base: readonly [number, number];
  readonly next: readonly [number, number];
  /** Opens the sink that continues the connection; null if it had no sink yet. */
  readonly sinks: Suspension | null;
}

/** Whether an {@link EvictedConnection} can hold a connection's TCP state. */
export function isResumable({ connection, otherHalf, rival }: FlowEntry): boolean {
  const isEstablished = [connection.half(0), connection.half(1)].every((half) => half.hasNextSeq && half.hasPackets && !half.ended);
  return isEstablished && !connection.closed && !connection.lifetime.isReset && otherHalf === null && rival === null;
}

/** Delivers a connection's buffered segments, and returns the state needed to {@link resume} it; null if it can't be resumed. */
export function suspend(entry: FlowEntry): EvictedConnection | null {
  const { key, stream, connection } = entry;
  const { delivery, lifetime, lastDataSeconds } = connection;
  delivery.drain();
  if (!isResumable(entry)) return null;
  const a = connection.half(0);
  const b = connection.half(1);
  const sinks = delivery.sink?.suspend?.() ?? null;
  if (sinks === null && delivery.sink !== null) return null;
  const numbers = { first: [a.first, b.first], base: [a.base, b.base], next: [a.next, b.next] } as const;
  return { key, chained: null, stream, lifetime, lastDataSeconds, sinks, ...numbers };
}

/** Continues an evicted connection. `openSink` is used if the connection had no sink before the eviction. */
export function resume(evicted: EvictedConnection, openSink: SinkOpener): FlowEntry {
  const entry = new FlowEntry(evicted.stream, evicted.key, evicted.sinks === null ? openSink : sinkOpener(evicted.sinks), evicted.lifetime);
  const { connection } = entry;
  connection.lastDataSeconds = evicted.lastDataSeconds;
  for (const direction of [0, 1] as const) {
    const half = connection.half(direction);
    half.startAt(evicted.first[direction], evicted.lifetime.opener !== null);
    half.base = evicted.base[direction];
    half.advanceTo(evicted.next[direction]);
    half.sawSeq(half.base, half.next);
    half.hasPackets = true;
  }
  if (evicted.sinks !== null) connection.delivery.openSink();
  return entry;
}

/** Evicted connections, which are resumed if another of their segments arrives. */
export class EvictedConnections {
  readonly #table = new FlowTable<EvictedConnection>();

  get size(): number {
    return this.#table.size;
  }

  add(connection: EvictedConnection): void {
    this.#table.add(connection);
  }

  /** Removes and returns the connection between a segment's endpoints; null if there is none. */
  take(segment: Segment): EvictedConnection | null {
    const found = this.#table.find(segment);
    if (found !== null) this.#table.remove(found);
    return found;
  }

  /** If the limit is exceeded, removes and returns the quarter of the connections that has been idle longest. */
  takeExcess(limit: number): EvictedConnection[] {
    if (this.#table.size <= limit) return [];
    const all = this.#table.all().sort((a, b) => a.lastDataSeconds - b.lastDataSeconds || a.stream - b.stream);
    const excess = all.slice(0, Math.ceil(all.length / 4));
    for (const connection of excess) this.#table.remove(connection);
    return excess;
  }
}
