import { assignPosition, copyPosition, noPosition, type PacketPosition } from '../../capture/packet.ts';
import { STALL_MILLIS, type Stall, type StallCore } from '../connection-facts.ts';
import { seqLt } from '../seq.ts';
import type { Listener } from './path.ts';

/** Who spoke last on a connection. It is the server's turn from when its kernel acknowledges the client's data until it sends some. */
export class ServerWait {
  /** How often the server sent data after the client had. */
  responses = 0;
  /** The length of two long waits in a row that were alike; else 0. */
  longPollMillis = 0;
  #state: 'idle' | 'requested' | 'received' = 'idle';
  #requestEnd = 0;
  #first: PacketPosition | null = null;
  #since = 0;
  #waitBefore = 0;

  requested(end: number): void {
    if (this.#state !== 'idle') return;
    this.#state = 'requested';
    this.#requestEnd = end;
  }

  /** An ACK of the server without data. */
  acknowledged(ack: number, packet: PacketPosition, now: number): void {
    if (this.#state !== 'requested' || seqLt(ack, this.#requestEnd)) return;
    this.#state = 'received';
    this.#since = now;
    this.#first ??= noPosition();
    assignPosition(this.#first, packet);
  }

  /** The server sent data that the capture lacks, at an unknown time: what looked like its silence may not have been one. */
  missed(listener: Listener, now: number): void {
    if (this.#state !== 'idle') this.responses++;
    this.#state = 'idle';
    listener.lastSentMillis = Math.max(listener.lastSentMillis, now);
  }

  /** The server sent data. Returns the stall that this ends, if any. */
  responded(listener: Listener, packet: PacketPosition, now: number): StallCore | null {
    let stall: StallCore | null = null;
    if (this.#state === 'received' && now - this.#since >= STALL_MILLIS) {
      const millis = now - this.#since;
      if (Math.abs(millis - this.#waitBefore) < millis / 20) this.longPollMillis = millis;
      else stall = this.stall(listener, 'recovered', packet, now);
      this.#waitBefore = millis;
    }
    if (this.#state !== 'idle') this.responses++;
    this.#state = 'idle';
    if (now - listener.lastSentMillis >= STALL_MILLIS) {
      listener.silentFrom = listener.lastSentMillis;
      listener.silentUntil = now;
    }
    if (now > listener.lastSentMillis) listener.lastSentMillis = now;
    return stall;
  }

  /** A long poll is the server's turn too, so only that part of a wait counts in which the server sent nothing to anybody. */
  stall(
    { lastSentMillis, silentFrom, silentUntil }: Listener,
    outcome: Stall['outcome'],
    last: PacketPosition,
    now: number,
  ): StallCore | null {
    if (this.#state !== 'received' || this.#first === null) return null;
    const millis = Math.max(now - Math.max(lastSentMillis, this.#since), silentUntil - Math.max(silentFrom, this.#since));
    if (millis >= STALL_MILLIS) return { kind: 'unanswered', first: copyPosition(this.#first), last: copyPosition(last), millis, outcome };
    return null;
  }
}
