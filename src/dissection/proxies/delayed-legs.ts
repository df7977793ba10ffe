// A capture at a proxy or NAT has each exchange on two connections, called legs: the original on the client's side (front), and its copy on
// the broker's (back). Two legs are linked once an exchange has proven that one repeats the other.

import type { WaitingConnection } from '../../pipeline/tcp/stream-sink.ts';
import type { WaitingConnections } from '../../pipeline/tcp/waiting-connections.ts';
import type { Leg, LegExchange, Transport } from './leg.ts';
import { mayForward, type Route, routeOf } from './route.ts';

/**
 * Finds the other leg of an exchange while TCP reassembly holds it back, as it does after a loss and at the start of a capture.
 *
 * Say the capture lacks a packet of the client. Its next request, of 87 bytes, is then held for seconds, while the proxy's copy arrives at
 * once and seems to have no original. So the held segments of other connections are searched for a frame of 87 bytes, and if one has it,
 * the copy waits too. Legs that are linked know each other without this. `requestBytes` is null for a lone response.
 */
export class DelayedLegs {
  readonly #waiting: () => WaitingConnections;

  constructor(waiting: () => WaitingConnections) {
    this.#waiting = waiting;
  }

  /** A connection that may hold back the original of a request. */
  frontOf(transport: Transport, requestBytes: number): WaitingConnection | null {
    const route = transport.route;
    const mayHaveOriginal = (other: WaitingConnection) => mayForward(waitingRouteOf(other), route) && other.holdsFrame(requestBytes);
    return this.#waiting().findOther(transport.connection.stream, mayHaveOriginal);
  }

  /** A connection that may hold back the copy of an exchange. */
  backOf(transport: Transport, requestBytes: number | null): WaitingConnection | null {
    const route = transport.route;
    const { stream } = transport.connection;
    return this.#waiting().findOther(stream, (other) => {
      if (other.natTwinStream === stream) return true;
      return requestBytes !== null && mayForward(route, waitingRouteOf(other)) && other.holdsFrame(requestBytes);
    });
  }

  /** Updates `delayedFront` of the exchange's leg, and returns whether it has one. */
  updateFront({ leg, request }: LegExchange): boolean {
    if (leg.delayedFront?.isWaiting) return true;

    const needsFront = request !== null && leg.front === null && !leg.isRuledOut;
    leg.delayedFront = needsFront ? this.frontOf(leg.transport, request.bytes) : null;
    return leg.delayedFront !== null;
  }

  /** Updates `delayedBack` of a leg. */
  updateBack(leg: Leg, requestBytes: number | null): void {
    if (leg.delayedBack?.isWaiting) return;

    leg.delayedBack = null;
    if (leg.backs.length > 0) return;

    leg.delayedBack = leg.possibleBack?.isWaiting ? leg.possibleBack : this.backOf(leg.transport, requestBytes);
    if (leg.delayedBack !== null) leg.noteHint();
  }
}

function waitingRouteOf(connection: WaitingConnection): Route {
  // The TCP stage only keeps this value for us, and doesn't know its type.
  connection.route ??= routeOf(connection, connection.localSide);
  return connection.route as Route;
}
