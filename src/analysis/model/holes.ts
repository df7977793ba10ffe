import { MAX_CONNECTION_EVENTS } from '../../limits.ts';
import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import { elapsed } from '../../request/instants.ts';
import type { Server } from '../../request/server.ts';
import { Store } from './bounded.ts';

/** If a connection has more holes than this, the two closest are merged. */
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

  /** The caller sets the end of the hole. */
  open(client: string, server: Server, from: PacketPosition | null): Hole {
    const { holes } = this.#byConnection.ensure(`${client} ${server}`, () => ({ server, holes: [] }));
    if (holes.length === KEPT_HOLES) joinClosest(holes);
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
}

function joinClosest(holes: Hole[]): void {
  const distances = holes.slice(1).map(({ from }, index) => elapsed(holes[index]?.to ?? null, from) || 0);
  const index = distances.indexOf(Math.min(...distances));
  const [earlier] = holes.splice(index, 1);
  (holes[index] as Hole).from = earlier?.from ?? null;
}
