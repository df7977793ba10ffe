import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import type { Closing } from '../../pipeline/kafka/exchange.ts';
import { elapsed } from '../instants.ts';

/** A reconnect within this time is no restart if the client had only bootstrapped or sent admin requests, or had abandoned a request. */
const RECONNECT_MILLIS = 500;

/** A period in which a client has at least one open connection: usually one run of its process. */
export class ConnectedPeriod {
  /** The position among the client's periods, from 1. */
  readonly number: number;
  /** The number of the client's periods so far. All of them share this object. */
  readonly total: { count: number };
  /** The time since the end of the previous period. */
  readonly awayMillis: number;
  openConnections = 0;
  /** How often bytes of the client's connections were missing or not decoded. */
  losses = 0;
  /** When the client itself closed the last connection. */
  #closedAt: PacketPosition | null = null;
  #hasWorked = false;
  #hasAbandonedRequest = false;

  constructor(total = { count: 0 }, awayMillis = 0) {
    this.total = total;
    this.number = ++total.count;
    this.awayMillis = awayMillis;
  }

  closed({ by, at }: Closing, hasWorked: boolean, hasAbandonedRequest: boolean): void {
    this.#closedAt = --this.openConnections === 0 && by === 'client' ? at : null;
    this.#hasWorked ||= hasWorked;
    this.#hasAbandonedRequest = hasAbandonedRequest;
  }

  /** Adds a connection to this period or to a new one, and returns that period. `at` is null if the TCP handshake wasn't captured. */
  opened(at: PacketPosition | null): ConnectedPeriod {
    const awayMillis = this.openConnections === 0 ? elapsed(this.#closedAt, at) : Number.NaN;
    const isNew = awayMillis >= (this.#hasWorked && !this.#hasAbandonedRequest ? 0 : RECONNECT_MILLIS);
    const period = isNew ? new ConnectedPeriod(this.total, awayMillis) : this;
    period.openConnections++;
    return period;
  }
}
