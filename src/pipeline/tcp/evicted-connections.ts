import type { Segment } from '../net/segment.ts';
import { sinkOpener } from './connection-view.ts';
import { FlowEntry, type SinkOpener } from './flow-entry.ts';
import { type FlowKey, FlowTable } from './flow-table.ts';
import type { Lifetime } from './lifetime.ts';
import type { Suspension } from './stream-sink.ts';

/** What it takes to resume a connection: a small part of its state. */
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
  /** Null where nothing was sent yet. */
  readonly sinks: Suspension | null;
}

/** Delivers what a connection holds, and returns what it takes to {@link resume} it; null if that can't be done. */
export function suspend({ key, stream, connection, otherHalf, rival }: FlowEntry): EvictedConnection | null {
  const { delivery, lifetime, lastDataSeconds } = connection;
  delivery.drain();
  const [a, b] = [connection.half(0), connection.half(1)];
  const isEstablished = [a, b].every((half) => half.hasNextSeq && half.hasPackets && !half.ended);
  if (!isEstablished || connection.closed || lifetime.isReset || otherHalf !== null || rival !== null) return null;
  const sinks = delivery.sink?.suspend?.() ?? null;
  if (sinks === null && delivery.sink !== null) return null;
  const numbers = { first: [a.first, b.first], base: [a.base, b.base], next: [a.next, b.next] } as const;
  return { key, chained: null, stream, lifetime, lastDataSeconds, sinks, ...numbers };
}

/** Continues an evicted connection. `openSink` is used if it had sent nothing before. */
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
    const all = this.#table.all().sort((a, b) => a.lastDataSeconds - b.lastDataSeconds || a.stream - b.stream);
    const excess = all.slice(0, Math.ceil(all.length / 4));
    for (const connection of excess) this.#table.remove(connection);
    return excess;
  }
}
