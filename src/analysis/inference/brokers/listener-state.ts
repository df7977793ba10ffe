import { lastWhere } from '../../../base/collections.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { elapsed, isAfter, isKnownBefore } from '../../../request/instants.ts';
import type { CapturedConnection } from '../../entities/connections/connections.ts';
import { isServed, provesListenerRan } from './connection-outcomes.ts';
import { BROKER_SHUTDOWN_MILLIS, STOP_MILLIS } from './outages/stop-timings.ts';

// A connection is "served" if the listener accepted it and did not just drop it.

/** What the connections of a listener show about it at one time. That time only moves forward, so all closures are found in one pass. */
export class ListenerState {
  /** Sorted by start time. */
  readonly #connections: readonly CapturedConnection[];
  readonly #refused: readonly CapturedConnection[];
  /** Connections that the server may have closed although the client's FIN came first: a network outage can delay the server's FIN. */
  readonly #mayHaveDelayedFin: ReadonlySet<CapturedConnection>;
  /** The number of connections that have begun. */
  #begunCount = 0;
  /** The index of the latest connection so far that proves that the listener was running; -1 if there is none. */
  #lastProofIndex = -1;
  /** The index of the next such connection; past the end if there is none. */
  #nextProofIndex = 0;
  /** The latest end of the served connections that have begun. */
  #lastEnd: PacketPosition | null = null;
  /** The same, but only of the connections that the server didn't close. */
  #lastEndNotByServer: PacketPosition | null = null;
  #isStopped = false;

  constructor(connections: readonly CapturedConnection[], mayHaveDelayedFin: ReadonlySet<CapturedConnection>) {
    this.#connections = connections;
    this.#refused = connections.filter(({ outcome }) => outcome === 'refused');
    this.#mayHaveDelayedFin = mayHaveDelayedFin;
  }

  advanceTo(time: PacketPosition): void {
    const begunCount = skipWhile(this.#connections, this.#begunCount, ({ first }) => !isAfter(first, time));
    for (let index = this.#begunCount; index < begunCount; index++) this.#recordConnection(index);
    this.#begunCount = begunCount;

    // Resume the previous search, so that the same connections are not scanned again.
    const searchStart = Math.max(this.#nextProofIndex, begunCount);
    this.#nextProofIndex = skipWhile(this.#connections, searchStart, (each) => !provesListenerRan(each));
  }

  #recordConnection(index: number): void {
    const connection = this.#connections[index] as CapturedConnection;
    if (!isServed(connection)) return;

    if (provesListenerRan(connection)) {
      this.#lastProofIndex = index;
      this.#isStopped = false;
    }

    this.#lastEnd = later(this.#lastEnd, endOf(connection));
    const mayBeClosedByServer = connection.endedBy === 'server' || this.#mayHaveDelayedFin.has(connection);
    if (!mayBeClosedByServer) this.#lastEndNotByServer = later(this.#lastEndNotByServer, endOf(connection));
  }

  markStopped(): void {
    this.#isStopped = true;
  }

  /** The listener has not been seen running since its last closure, so it can't stop again. */
  get isStopped(): boolean {
    return this.#isStopped;
  }

  get nextSeenRunningAt(): PacketPosition | null {
    return this.#connections[this.#nextProofIndex]?.first ?? null;
  }

  /** Whether no connection survived a stop that began at this time. */
  hasClosedAll(stopAt: PacketPosition): boolean {
    return this.#lastEnd !== null && elapsed(stopAt, this.#lastEnd) < STOP_MILLIS;
  }

  /**
   * Whether the broker stopped although some of its FINs came more than STOP_MILLIS later. That happens during a network outage, because
   * the kernel sends a FIN only after the data before it has been acknowledged. The listener must have refused a new connection at once,
   * and must have closed all remaining connections itself, within BROKER_SHUTDOWN_MILLIS and before it ran again.
   */
  hasLateFins(stopAt: PacketPosition): boolean {
    const keptOneOpen = this.#lastEndNotByServer !== null && elapsed(stopAt, this.#lastEndNotByServer) >= STOP_MILLIS;
    const ranBeforeLastClose = isKnownBefore(this.nextSeenRunningAt, this.#lastEnd);
    const closedAllInTime = elapsed(stopAt, this.#lastEnd) < BROKER_SHUTDOWN_MILLIS;
    return this.#refusedRightAfter(stopAt) && closedAllInTime && !keptOneOpen && !ranBeforeLastClose;
  }

  /** Whether a connection was refused in the STOP_MILLIS that followed a stop. */
  #refusedRightAfter(stopAt: PacketPosition): boolean {
    const millisSinceStop = (connection: CapturedConnection) => elapsed(stopAt, connection.first);
    const refusal = lastWhere(this.#refused, (connection) => millisSinceStop(connection) < STOP_MILLIS);
    return refusal !== undefined && millisSinceStop(refusal) >= 0;
  }

  /** The connections that were not served between the last and the next time at which the listener was seen running. */
  unservedAttempts(): CapturedConnection[] {
    return this.#connections.slice(this.#lastProofIndex + 1, this.#nextProofIndex).filter((each) => !isServed(each));
  }
}

/** The index of the first connection from `start` on that fails the test, or else the length of the list. */
export function skipWhile(
  connections: readonly CapturedConnection[],
  start: number,
  test: (connection: CapturedConnection) => boolean,
): number {
  let index = start;
  while (index < connections.length && test(connections[index] as CapturedConnection)) index++;
  return index;
}

export function endOf({ ended, last }: CapturedConnection): PacketPosition {
  return ended ?? last;
}

function later(one: PacketPosition | null, other: PacketPosition): PacketPosition {
  return one === null || isAfter(other, one) ? other : one;
}
