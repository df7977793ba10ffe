import type { WaitingConnection } from '../../pipeline/tcp/stream-sink.ts';
import type { WaitingConnections } from '../../pipeline/tcp/waiting-connections.ts';
import type { LegExchange } from './leg.ts';
import { mayForward, type Route, routeOf } from './route.ts';

/**
 * Finds the other leg of an exchange while TCP reassembly holds it back, as it does after a loss and at the start of a capture. Legs that
 * are linked know each other without this.
 */
export class DelayedLegs {
  readonly #waiting: () => WaitingConnections;

  constructor(waiting: () => WaitingConnections) {
    this.#waiting = waiting;
  }

  /** Updates `delayedFront` of the exchange's leg, and returns whether it has one. */
  findFront({ leg, request }: LegExchange): boolean {
    const { stream } = leg.connection;
    if (leg.delayedFront?.isWaiting) return true;

    leg.delayedFront = null;
    if (request === null || leg.front !== null || leg.isRuledOut || !this.#waiting().hasOthers(stream)) return false;

    const mayHaveOriginal = (other: WaitingConnection) => mayForward(waitingRouteOf(other), leg.route) && other.holdsFrame(request.bytes);
    leg.delayedFront = this.#waiting().findOther(stream, mayHaveOriginal);
    return leg.delayedFront !== null;
  }

  /** Updates `delayedBack` of the exchange's leg. */
  findBack({ leg, request }: LegExchange): void {
    const { stream } = leg.connection;
    if (leg.delayedBack?.isWaiting) return;

    leg.delayedBack = null;
    if (leg.backs.length > 0 || !this.#waiting().hasOthers(stream)) return;

    const mayHaveCopy = (other: WaitingConnection) => {
      if (other.natTwinStream === stream) return true;
      return request !== null && mayForward(leg.route, waitingRouteOf(other)) && other.holdsFrame(request.bytes);
    };
    leg.delayedBack = leg.possibleBack?.isWaiting ? leg.possibleBack : this.#waiting().findOther(stream, mayHaveCopy);
    if (leg.delayedBack !== null) leg.noteSign();
  }
}

function waitingRouteOf(connection: WaitingConnection): Route {
  connection.route ??= routeOf(connection, connection.localSide);
  return connection.route as Route;
}
