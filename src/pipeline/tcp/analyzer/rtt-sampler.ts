import { assignPosition, noPosition } from '../../capture/packet.ts';
import type { Segment } from '../../net/segment.ts';
import { FULL_SIZE_BYTES, STALL_MILLIS } from '../connection-facts.ts';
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
/** The time to a host and back includes up to so much for making the ACK. A write that Nagle's algorithm held leaves without that delay. */
const ACK_WORK_MILLIS = 0.2;
/** A flight of this share of the receive window fills it: a sender leaves room for less than a segment unused, and windows vary. */
const FULL_WINDOW = 0.75;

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
  /** The round had a segment of less than full size: its sender ran out of data. */
  #hasRunDry = false;
  /** The end of the latest small segment, while that is unacknowledged. */
  #smallEnd = 0;
  #isSmallInFlight = false;
  /** Small segments sent while another was unacknowledged, which Nagle's algorithm forbids (RFC 9293, section 3.7.4). */
  #eagerSegments = 0;
  #nagleWaits = 0;

  /** The ACK of a retransmitted segment times nothing (RFC 6298, section 3). */
  cancel(): void {
    this.#state = 'none';
  }

  /** New data up to `end`, which `sender` has not counted yet. */
  sent(segment: Segment, end: number, isSyn: boolean, sender: SenderState, tap: Tap): void {
    const { now } = tap;
    const { payloadLength } = segment;
    if (payloadLength > 0 && payloadLength < FULL_SIZE_BYTES && payloadLength < sender.sums.fullSegmentBytes) this.#sentSmall(end);
    if (this.#state !== 'none') {
      if (now - sender.sentAt > this.#longestPause) this.#longestPause = now - sender.sentAt;
      if (this.#state === 'sent') return;
      const { samples, ackMillis } = sender.peer.sums;
      if (!this.isAnswered && samples > 0) {
        // The ACK has to travel from the tap to the sender, and the data back.
        const earlyMillis = 0.95 * ackMillis - (now - this.#ackedAt);
        if (earlyMillis <= ACK_WORK_MILLIS) this.#judgeNagle(segment, sender, now);
        if (earlyMillis > 0) return;
        if (now - this.#startedAt >= MIN_LIMITED_RTT_MILLIS) this.#judgeWindow(segment, sender, now);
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
    this.#hasRunDry = false;
    assignPosition(this.#first, segment.packet);
  }

  #sentSmall(end: number): void {
    if (this.#isSmallInFlight) this.#eagerSegments++;
    this.#isSmallInFlight = true;
    this.#smallEnd = end;
    this.#hasRunDry = true;
  }

  acknowledged({ ack, payloadLength }: Segment, { sums }: SenderState, { now, details }: Tap): void {
    if (seqGe(ack, this.#smallEnd)) this.#isSmallInFlight = false;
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

  /** The time from the ACK's arrival at the sender until it went on. */
  #reactionMillis({ peer }: SenderState, now: number): number {
    return now - this.#ackedAt - peer.sums.ackMillis;
  }

  #judgeNagle({ seq, packet }: Segment, sender: SenderState, now: number): void {
    const { sums, peer, view, sentAt, next } = sender;
    if (this.#ackedAt - sentAt - sums.ackMillis < DELAYED_ACK_MILLIS) return;
    if (seq !== next || seqDiff(seq, this.#seq) >= SMALL_FLIGHT_BYTES) return;
    sums.delayedAcks++;
    if (this.#reactionMillis(sender, now) >= 1 + peer.sums.ackMillis / 10) return;
    const episode = view.note('nagle', sender, this.#first, packet, sums.delayedAcks);
    // A few segments look eager wherever the capture lacks an ACK.
    if (this.#eagerSegments > ++this.#nagleWaits) episode.contradicted++;
  }

  #judgeWindow({ seq, packet }: Segment, sender: SenderState, now: number): void {
    const flight = seqDiff(seq, this.#seq);
    const isSteady = Math.abs(flight - this.#flightBefore) < flight / 4;
    this.#flightBefore = flight;
    if (flight < SMALL_FLIGHT_BYTES || !isSteady) return;
    const { peer, view } = sender;
    const { rttMillis } = view;
    // On a saturated link the queue makes rounds longer.
    if (rttMillis < MIN_LIMITED_RTT_MILLIS || now - this.#startedAt > 1.6 * rttMillis) return;
    const isScaleKnown = !Number.isNaN(peer.windowFactor);
    const fillsWindow = flight > FULL_WINDOW * peer.window * (isScaleKnown ? peer.windowFactor : leastFactor(peer.window, flight));
    // A producer with acks=0 that writes by a timer has a steady flight too, but neither follows ACKs nor gets responses.
    const isHeld = this.#reactionMillis(sender, now) < rttMillis / 10 || now - peer.sentAt < STALL_MILLIS;
    const hasPaused = isHeld && this.#longestPause > rttMillis / 4;
    // A sender that paces its segments never pauses. A guessed scale may fit by chance, so it must also have had data left.
    if (!hasPaused && !(fillsWindow && (isScaleKnown || !this.#hasRunDry))) return;
    const episode = view.note('window', sender, this.#first, packet, 0);
    episode.amount += flight;
    if (isScaleKnown) episode[fillsWindow ? 'confirmed' : 'contradicted']++;
  }
}

/** The least window scale, as a factor, that allows a flight. The tap may see the flight one segment longer than the sender does. */
function leastFactor(window: number, flight: number): number {
  return 2 ** Math.max(0, Math.ceil(Math.log2((flight - FULL_SIZE_BYTES) / window)));
}
