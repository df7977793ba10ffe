import { assignPosition, copyPosition, noPosition, type PacketPosition } from '../../capture/packet.ts';
import {
  type Replies,
  SHORTEST_SILENCE_MILLIS,
  STALL_MILLIS,
  type Stall,
  type StallCore,
  type WaitInSilence,
} from '../connection-facts.ts';
import { seqLt } from '../seq.ts';
import type { Listener } from './listener.ts';
import { isSameWait, ReplyTimes } from './reply-times.ts';

// A producer with acks=0 seems to wait whenever it writes. It gets responses only to its handshake, login and Metadata requests, which are
// few, and which a broker doesn't hold back. acks=0 is therefore ruled out by many prompt responses, or by several held ones.
const PROMPT_MILLIS = 1000;
const MIN_PROMPT = 20;
const MIN_PROMPT_SHARE = 0.8;
const HELD_MILLIS = 100;
const MIN_HELD = 5;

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
  /** The times of the client's first and latest unanswered data, and of the server's latest data. */
  #requestedAt = 0;
  #lastRequestedAt = 0;
  #respondedAt = Number.NaN;
  #prompt = 0;
  #held = 0;
  #replyTimes: ReplyTimes | null = null;

  get isWaiting(): boolean {
    return this.#state !== 'idle';
  }

  requested(end: number, now: number): void {
    this.#lastRequestedAt = now;
    if (this.#state !== 'idle') return;
    this.#state = 'requested';
    this.#requestEnd = end;
    this.#requestedAt = now;
  }

  /** Handles an ACK without data from the server. */
  acknowledged(ack: number, packet: PacketPosition, now: number): void {
    if (this.#state !== 'requested' || seqLt(ack, this.#requestEnd)) return;
    this.#state = 'received';
    this.#since = now;
    this.#first ??= noPosition();
    assignPosition(this.#first, packet);
  }

  /** The server sent data that the capture lacks. */
  missed(listener: Listener, now: number): void {
    if (this.#state !== 'idle') this.responses++;
    this.#state = 'idle';
    listener.sentBefore(now);
  }

  /** Records the time of the reply that ends the current wait. Call it before {@link responded}. */
  timeReply(listener: Listener, now: number, mayBeAlert: boolean): void {
    const millis = now - this.#requestedAt;
    const expectsResponse = this.#expectsResponse(now, !mayBeAlert);
    // The reply may be to the client's latest data, after writes with acks=0.
    const isAmbiguous = !expectsResponse && this.#lastRequestedAt - this.#requestedAt >= PROMPT_MILLIS;
    if (isAmbiguous || !(millis >= 0)) return;
    this.#replyTimes ??= new ReplyTimes();
    this.#replyTimes.add(millis, this.#requestedAt - this.#respondedAt);
    const silence = expectsResponse ? this.#silence(listener, now) : null;
    if (silence !== null) this.#replyTimes.addSilence(silence);
  }

  /** The server sent data. Returns the stall that this ends, if any. */
  responded(listener: Listener, packet: PacketPosition, now: number, mayBeAlert: boolean): StallCore | null {
    let stall: StallCore | null = null;
    if (this.#state === 'received' && now - this.#since >= STALL_MILLIS) {
      const millis = now - this.#since;
      if (isSameWait(millis, this.#waitBefore)) this.longPollMillis = millis;
      else stall = this.stall(listener, 'recovered', packet, now, !mayBeAlert);
      this.#waitBefore = millis;
    }
    if (this.#state !== 'idle') this.#countResponse(now);
    this.#state = 'idle';
    this.#respondedAt = now;
    listener.sent(now);
    return stall;
  }

  #countResponse(now: number): void {
    this.responses++;
    if (this.#heldMillis(now) >= HELD_MILLIS) this.#held++;
    if (now - this.#requestedAt < PROMPT_MILLIS) this.#prompt++;
  }

  /** For how long the server has had all of the client's data. */
  #heldMillis(now: number): number {
    return this.#state === 'received' ? now - Math.max(this.#since, this.#lastRequestedAt) : 0;
  }

  /** Whether the earlier responses rule out acks=0, or the one that arrives `now` does. */
  #expectsResponse(now: number, isAnswered: boolean): boolean {
    if (isAnswered && this.#heldMillis(now) >= PROMPT_MILLIS) return true;
    return this.#prompt >= Math.max(MIN_PROMPT, MIN_PROMPT_SHARE * this.responses) || this.#held >= MIN_HELD;
  }

  #silence(listener: Listener, now: number): WaitInSilence | null {
    if (this.#state !== 'received' || this.#first === null || !(now - this.#since >= SHORTEST_SILENCE_MILLIS)) return null;
    const silence = listener.longestSilence(this.#since, now);
    return silence.millis >= SHORTEST_SILENCE_MILLIS ? { ...silence, first: copyPosition(this.#first) } : null;
  }

  #unendedSilence(listener: Listener, now: number): WaitInSilence | null {
    return this.#expectsResponse(now, false) ? this.#silence(listener, now) : null;
  }

  /** Records the silence of the current wait, if any, when the connection ends or is no longer followed. */
  keepSilence(listener: Listener, now: number): void {
    const silence = this.#unendedSilence(listener, now);
    if (silence !== null) this.#replyTimes?.addSilence(silence);
  }

  /** `now` is NaN if the connection has ended. */
  replies(listener: Listener, now: number): Replies | null {
    return this.#replyTimes?.facts(this.#unendedSilence(listener, now)) ?? null;
  }

  /** A long poll also keeps a client waiting. So only that part of a wait counts in which the server sent no data to any client. */
  stall(listener: Listener, outcome: Stall['outcome'], last: PacketPosition, now: number, isAnswered = false): StallCore | null {
    const silence = this.#silence(listener, now);
    if (silence === null || silence.millis < STALL_MILLIS) return null;
    const { first, millis } = silence;
    return {
      kind: 'unanswered',
      first,
      last: copyPosition(last),
      millis,
      outcome,
      expectsResponse: this.#expectsResponse(now, isAnswered),
    };
  }
}
