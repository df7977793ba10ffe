import { assignPosition, copyPosition, noPosition, type PacketPosition } from '../../capture/packet.ts';
import { STALL_MILLIS, type Stall, type StallCore } from '../connection-facts.ts';
import { seqLt } from '../seq.ts';
import type { Listener } from './path.ts';

/**
 * Tracks whether a client waits for its server: from when the server's kernel acknowledges the client's data until the server sends data.
 */
export class ServerWait {
  /** How often the server sent data after data from the client. */
  responses = 0;
  /** If two long waits in a row had nearly the same length, they are long polls, and this is their length; else 0. */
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

  /** Handles an ACK without data from the server. */
  acknowledged(ack: number, packet: PacketPosition, now: number): void {
    if (this.#state !== 'requested' || seqLt(ack, this.#requestEnd)) return;
    this.#state = 'received';
    this.#since = now;
    this.#first ??= noPosition();
    assignPosition(this.#first, packet);
  }

  /** The server sent data that the capture lacks, at an unknown time. So the server may not have been silent, though it seemed to be. */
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

  /** A long poll also keeps a client waiting. So only that part of a wait counts in which the server sent no data to any client. */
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
