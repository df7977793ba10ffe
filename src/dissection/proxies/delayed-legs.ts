// A capture at a proxy or NAT has each exchange on two connections, called legs: the original on the client's side (front), and its copy on
// the broker's (back). Two legs are linked once an exchange has proven that one repeats the other.

import type { WaitingConnection } from '../../pipeline/tcp/stream-sink.ts';
import type { WaitingConnections } from '../../pipeline/tcp/waiting-connections.ts';
import type { Leg, LegExchange, Transport } from './leg.ts';
import { mayForward, type Route, routeOf } from './route.ts';

/**
 * Finds the other leg of an exchange while TCP reassembly holds it back, as it does after a loss and at the start of a capture.
 *
 * Say the capture lacks a packet from the client. Reassembly then holds the client's next request, of 87 bytes, for seconds, while the
 * proxy's copy arrives at once and seems to have no original. So the held segments of other connections are searched for a frame of 87
 * bytes. If such a frame is found, the copy waits for it. Linked legs already refer to each other, and need no search.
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

  /** A connection that may hold back the copy of an exchange. `requestBytes` is null if the capture has only the response. */
  backOf(transport: Transport, requestBytes: number | null): WaitingConnection | null {
    const route = transport.route;
    const { stream } = transport.connection;
    return this.#waiting().findOther(stream, (other) => {
      if (other.natTwinStream === stream) return true;
      return requestBytes !== null && mayForward(route, waitingRouteOf(other)) && other.holdsFrame(requestBytes);
    });
  }

  /** Looks for a connection that may hold back the exchange's original, and stores it in `leg.delayedFront`. Returns whether one exists. */
  updateFront({ leg, request }: LegExchange): boolean {
    if (leg.delayedFront?.isWaiting) return true;

    const needsFront = request !== null && leg.front === null && !leg.isRuledOut;
    leg.delayedFront = needsFront ? this.frontOf(leg.transport, request.bytes) : null;
    return leg.delayedFront !== null;
  }

  /** Looks for a connection that may hold back the copy of a request on `leg`, and stores it in `leg.delayedBack`. */
  updateBack(leg: Leg, requestBytes: number | null): void {
    if (leg.delayedBack?.isWaiting) return;

    leg.delayedBack = null;
    if (leg.backs.length > 0) return;

    leg.delayedBack = leg.possibleBack?.isWaiting ? leg.possibleBack : this.backOf(leg.transport, requestBytes);
    if (leg.delayedBack !== null) leg.noteHint();
  }
}

function waitingRouteOf(connection: WaitingConnection): Route {
  // `route` is a cache that the TCP stage provides without knowing its type, hence the cast.
  connection.route ??= routeOf(connection, connection.localSide);
  return connection.route as Route;
}
