import { MAX_CONNECTION_EVENTS } from '../../limits.ts';
import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import { elapsed } from '../../request/instants.ts';
import type { Server } from '../../request/server.ts';
import { Store } from './bounded.ts';
import { MIN_PAUSE_SECONDS } from './thinning.ts';

/** Of this many latest holes of a connection, the two closest are merged, unless a stall would fit between them. */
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
  readonly #furtherHoles = this.budget('times of missing bytes', MAX_CONNECTION_EVENTS / KEPT_HOLES);

  /** The caller sets the end of the hole. */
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

  #joinClosest(holes: Hole[]): void {
    const start = holes.length - KEPT_HOLES;
    const distances = holes.slice(start + 1).map(({ from }, index) => elapsed(holes[start + index]?.to ?? null, from) || 0);
    const closest = Math.min(...distances);
    if (closest >= MIN_PAUSE_SECONDS * 1000 && this.#furtherHoles.take()) return;
    const index = start + distances.indexOf(closest);
    const [earlier] = holes.splice(index, 1);
    (holes[index] as Hole).from = earlier?.from ?? null;
  }
}
