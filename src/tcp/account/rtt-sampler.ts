import { assignPosition, noPosition } from '../../capture/packet.ts';
import type { Segment } from '../../net/segment.ts';
import { STALL_MILLIS } from '../connection-facts.ts';
import { seqDiff, seqGe, seqLt } from '../seq.ts';
import type { SenderState } from './path.ts';
import { MIN_RTT_SAMPLES } from './path.ts';
import type { Tap } from './tap.ts';

/** Linux delays an ACK by 40 to 200 ms (`TCP_DELACK_MIN`, `TCP_DELACK_MAX`). */
const DELAYED_ACK_MILLIS = 30;
/** A receiver should acknowledge every second full segment (RFC 9293, section 3.8.6.3), and hardly any socket buffer is smaller. */
const SMALL_FLIGHT_BYTES = 4096;
/** On a shorter round trip, the scheduling of the sender looks like a wait for ACKs. */
const MIN_LIMITED_RTT_MILLIS = 5;

/**
 * Times one segment of a sender at a time, up to its ACK, and on to the first data sent in knowledge of that ACK. A sender that goes on
 * just then was held: by Nagle's algorithm if little was in flight, by a window or buffer if as much as in the round before.
 */
export class RttSampler {
  /** The peer sent data in this round, which is reason enough for the sender to go on. */
  isAnswered = false;
  #state: 'none' | 'sent' | 'acknowledged' = 'none';
  #seq = 0;
  #end = 0;
  #isSyn = false;
  #tsValue = 0;
  #startedAt = 0;
  #ackedAt = 0;
  #longestPause = 0;
  #flightBefore = 0;
  readonly #first = noPosition();

  /** The ACK of a retransmitted segment times nothing (RFC 6298, section 3). */
  cancel(): void {
    this.#state = 'none';
  }

  /** New data up to `end`, which `sender` has not counted yet. */
  sent(segment: Segment, end: number, isSyn: boolean, sender: SenderState, tap: Tap): void {
    const { now } = tap;
    if (this.#state !== 'none') {
      if (now - sender.sentAt > this.#longestPause) this.#longestPause = now - sender.sentAt;
      if (this.#state === 'sent') return;
      const { samples, ackMillis } = sender.peer.sums;
      if (!this.isAnswered && samples > 0) {
        // The ACK has to travel from the tap to the sender, and the data back.
        if (now - this.#ackedAt < 0.95 * ackMillis) return;
        if (now - this.#startedAt >= MIN_LIMITED_RTT_MILLIS) this.#judge(segment, sender, now);
      }
    }
    this.#state = 'sent';
    this.#seq = segment.seq;
    this.#end = end;
    this.#isSyn = isSyn;
    this.#tsValue = tap.details.tsValue;
    this.#startedAt = now;
    this.#longestPause = 0;
    this.isAnswered = false;
    assignPosition(this.#first, segment.packet);
  }

  acknowledged({ ack, payloadLength }: Segment, { sums }: SenderState, { now, details }: Tap): void {
    if (this.#state !== 'sent' || seqLt(ack, this.#end)) return;
    this.#state = 'acknowledged';
    this.#ackedAt = now;
    const millis = now - this.#startedAt;
    // An older echo may be that of an original which the capture lacks.
    const isValid = millis >= 0 && (!details.hasTimestamps || seqGe(details.tsEcho, this.#tsValue));
    if (!isValid) return;
    // No ACK of a SYN is delayed.
    sums.samples += this.#isSyn && payloadLength === 0 ? MIN_RTT_SAMPLES : 1;
    if (millis >= sums.ackMillis) return;
    sums.ackMillis = millis;
    sums.isAckBare = payloadLength === 0;
  }

  #judge({ seq, packet }: Segment, { sums, peer, view, next, sentAt }: SenderState, now: number): void {
    const { rttMillis } = view;
    const flight = seqDiff(seq, this.#seq);
    const isSteady = Math.abs(flight - this.#flightBefore) < flight / 4;
    const reaction = now - this.#ackedAt - peer.sums.ackMillis;
    this.#flightBefore = flight;
    if (flight < SMALL_FLIGHT_BYTES) {
      if (seq !== next || this.#ackedAt - sentAt - sums.ackMillis < DELAYED_ACK_MILLIS) return;
      sums.delayedAcks++;
      if (reaction < 1 + peer.sums.ackMillis / 10) view.note('nagle', sums.sender, this.#first, packet, sums.delayedAcks);
      return;
    }
    const fillsWindow = flight > 0.75 * peer.windowBytes;
    // A producer with acks=0 that writes by a timer has a steady flight too, but neither follows ACKs nor gets responses.
    const isHeld = reaction < rttMillis / 10 || now - peer.sentAt < STALL_MILLIS;
    const hasWaited = fillsWindow || (isHeld && this.#longestPause > rttMillis / 4);
    // On a saturated link the queue makes rounds longer.
    if (!isSteady || !hasWaited || rttMillis < MIN_LIMITED_RTT_MILLIS || now - this.#startedAt > 1.6 * rttMillis) return;
    const episode = view.note('window', sums.sender, this.#first, packet, 0);
    episode.amount += flight;
    if (fillsWindow) episode.confirmed++;
  }
}
