import { MAX_CONNECTION_EVENTS } from '../../limits.ts';
import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import { elapsed } from '../../request/instants.ts';
import type { Server } from '../../request/server.ts';
import { Store } from './bounded.ts';
import { MIN_PAUSE_SECONDS } from './gauge-intervals.ts';

/** Once a connection has this many holes, two of its latest ones are merged for each new one. */
const KEPT_HOLES = 8;

/**
 * The time from the last response before missing bytes to the first complete exchange after them. An end is null if there is no such
 * message.
 */
export interface Hole {
  from: PacketPosition | null;
  to: PacketPosition | null;
}

/** The periods in which messages of a connection may be missing from the capture. */
export class Holes extends Store {
  readonly #byConnection = this.map<string, { readonly server: Server; readonly holes: Hole[] }>(
    'connections with missing bytes',
    MAX_CONNECTION_EVENTS,
  );
  /** Limits the holes that all connections keep beyond {@link KEPT_HOLES} each. */
  readonly #extraHoleBudget = this.budget('times of missing bytes', MAX_CONNECTION_EVENTS / KEPT_HOLES);

  /** Begins a hole on the connection from `client`, an address and port. The caller sets `to` in the result when the hole ends. */
  open(client: string, server: Server, from: PacketPosition | null): Hole {
    const { holes } = this.#byConnection.ensure(`${client} ${server}`, () => ({ server, holes: [] }));
    if (holes.length >= KEPT_HOLES) this.#joinClosest(holes);

    const hole = { from, to: null };
    holes.push(hole);
    return hole;
  }

  of(client: string, server: Server): readonly Readonly<Hole>[] {
    return this.#byConnection.get(`${client} ${server}`)?.holes ?? [];
  }

  connections(): Iterable<{ readonly server: Server; readonly holes: readonly Readonly<Hole>[] }> {
    return this.#byConnection.values();
  }

  /** Merges the two neighbours among the latest holes that have the least time between them. */
  #joinClosest(holes: Hole[]): void {
    const latestHoles = holes.slice(-KEPT_HOLES);
    const neighbours = latestHoles.slice(1).map((later, index) => {
      const earlier = latestHoles[index] as Hole;
      // An unknown distance is NaN, and counts as 0.
      return { earlier, later, distanceMillis: elapsed(earlier.to, later.from) || 0 };
    });
    const closest = neighbours.reduce((one, other) => (other.distanceMillis < one.distanceMillis ? other : one));

    // The capture is complete between the two holes. If that time is long enough to show that a client stalled, merging would lose the
    // evidence. So such holes stay apart as long as the budget lasts.
    const mayShowStall = closest.distanceMillis >= MIN_PAUSE_SECONDS * 1000;
    if (mayShowStall && this.#extraHoleBudget.take()) return;

    closest.later.from = closest.earlier.from;
    holes.splice(holes.lastIndexOf(closest.earlier), 1);
  }
}
