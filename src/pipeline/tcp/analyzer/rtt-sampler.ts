import { assignPosition, noPosition } from '../../capture/packet.ts';
import type { Segment } from '../../net/segment.ts';
import { FULL_SIZE_BYTES, STALL_MILLIS } from '../connection-facts.ts';
import { seqDiff, seqGe, seqLt } from '../seq.ts';
import type { SenderState } from './path.ts';
import { MIN_RTT_SAMPLES } from './path.ts';
import type { Tap } from './tap.ts';

/** An ACK that is this much later than the fastest counts as delayed. Linux delays by 40 to 200 ms (`TCP_DELACK_MIN`, `TCP_DELACK_MAX`). */
const DELAYED_ACK_MILLIS = 30;
/**
 * Less data in flight may wait for a delayed ACK; more may be limited by a window. A receiver should acknowledge every second full segment
 * (RFC 9293, section 3.8.6.3), and hardly any socket buffer is smaller than this.
 */
const SMALL_FLIGHT_BYTES = 4096;
/** With a shorter round trip, scheduling delays of the sender look like waiting for ACKs. */
const MIN_LIMITED_RTT_MILLIS = 5;
/**
 * The measured round trip to a host includes up to this much time for generating the ACK. A write that Nagle's algorithm held back is sent
 * without that delay.
 */
const ACK_WORK_MILLIS = 0.2;
/** A flight of this share of the receive window counts as filling it: a sender leaves up to a segment unused, and windows vary. */
const FULL_WINDOW = 0.75;

/**
 * Samples the round trip time of one sender, one segment at a time. A round lasts from that segment to its ACK, and on to the first data
 * that the sender sent after receiving the ACK.
 *
 * A sender that resumes exactly when the ACK arrives was blocked: by Nagle's algorithm if little data was in flight, or by a window or
 * buffer if as much was in flight as in the previous round.
 */
export class RttSampler {
  /** The peer sent data in this round. The sender may be reacting to that data, so the round says nothing about blocking. */
  hasPeerData = false;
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
  /** The round had a segment of less than full size, so the sender ran out of data. */
  #ranOutOfData = false;
  /** The end of the latest small segment, while that is unacknowledged. */
  #smallEnd = 0;
  #isSmallInFlight = false;
  /** Small segments sent while another was unacknowledged, which Nagle's algorithm forbids (RFC 9293, section 3.7.4). */
  #nagleViolations = 0;
  #nagleWaits = 0;

  /** Discards the current sample: the ACK of a retransmitted segment is ambiguous (RFC 6298, section 3). */
  cancel(): void {
    this.#state = 'none';
  }

  /** Handles new data up to `end`. `sender` must not have been updated with this segment yet. */
  sent(segment: Segment, end: number, isSyn: boolean, sender: SenderState, tap: Tap): void {
    const { now } = tap;
    const { payloadLength } = segment;
    if (payloadLength > 0 && payloadLength < FULL_SIZE_BYTES && payloadLength < sender.sums.fullSegmentBytes) this.#sentSmall(end);
    if (this.#state !== 'none') {
      if (now - sender.sentAt > this.#longestPause) this.#longestPause = now - sender.sentAt;
      if (this.#state === 'sent') return;
      const { samples, ackMillis } = sender.peer.sums;
      if (!this.hasPeerData && samples > 0) {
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
    this.hasPeerData = false;
    this.#ranOutOfData = false;
    assignPosition(this.#first, segment.packet);
  }

  #sentSmall(end: number): void {
    if (this.#isSmallInFlight) this.#nagleViolations++;
    this.#isSmallInFlight = true;
    this.#smallEnd = end;
    this.#ranOutOfData = true;
  }

  acknowledged({ ack, payloadLength }: Segment, { sums }: SenderState, { now, details }: Tap): void {
    if (seqGe(ack, this.#smallEnd)) this.#isSmallInFlight = false;
    if (this.#state !== 'sent' || seqLt(ack, this.#end)) return;
    this.#state = 'acknowledged';
    this.#ackedAt = now;
    const millis = now - this.#startedAt;
    // An older timestamp echo may belong to an original transmission that the capture lacks.
    const isValid = millis >= 0 && (!details.hasTimestamps || seqGe(details.tsEcho, this.#tsValue));
    if (!isValid) return;
    // The ACK of a SYN is never delayed, so this one sample is enough.
    sums.samples += this.#isSyn && payloadLength === 0 ? MIN_RTT_SAMPLES : 1;
    if (payloadLength === 0) {
      sums.bareAcks++;
      if (sums.isSlowAck(millis)) sums.slowAcks++;
    }
    if (millis >= sums.ackMillis) return;
    sums.ackMillis = millis;
    sums.isAckBare = payloadLength === 0;
  }

  /** The time from the ACK's arrival at the sender until the sender sent more data. */
  #reactionMillis({ peer }: SenderState, now: number): number {
    return now - this.#ackedAt - peer.sums.ackMillis;
  }

  #judgeNagle({ seq, packet }: Segment, sender: SenderState, now: number): void {
    const { sums, peer, view, sentAt, next } = sender;
    if (this.#ackedAt - sentAt - sums.ackMillis < DELAYED_ACK_MILLIS) return;
    if (seq !== next || seqDiff(seq, this.#seq) >= SMALL_FLIGHT_BYTES) return;
    sums.delayedAcks++;
    if (this.#reactionMillis(sender, now) >= 1 + peer.sums.ackMillis / 10) return;
    const episode = view.addEvent('nagle', sender, this.#first, packet, sums.delayedAcks);
    // Wherever the capture lacks an ACK, a few segments seem to violate Nagle's algorithm, so compare the counts.
    if (this.#nagleViolations > ++this.#nagleWaits) episode.contradicted++;
  }

  #judgeWindow({ seq, packet }: Segment, sender: SenderState, now: number): void {
    const flight = seqDiff(seq, this.#seq);
    const isSteady = Math.abs(flight - this.#flightBefore) < flight / 4;
    this.#flightBefore = flight;
    if (flight < SMALL_FLIGHT_BYTES || !isSteady) return;
    const { peer, view } = sender;
    const { rttMillis } = view;
    // On a saturated link, queueing makes the rounds longer. The limit is then the link, not a window.
    if (rttMillis < MIN_LIMITED_RTT_MILLIS || now - this.#startedAt > 1.6 * rttMillis) return;
    const isScaleKnown = !Number.isNaN(peer.windowFactor);
    const fillsWindow = flight > FULL_WINDOW * peer.window * (isScaleKnown ? peer.windowFactor : leastFactor(peer.window, flight));
    // A producer with acks=0 that writes by a timer has a steady flight too, but neither follows ACKs nor gets responses.
    const isBlocked = this.#reactionMillis(sender, now) < rttMillis / 10 || now - peer.sentAt < STALL_MILLIS;
    const hasPaused = isBlocked && this.#longestPause > rttMillis / 4;
    // A sender that paces its segments never pauses. A guessed window scale may fit by chance, so then the sender must also have had data
    // left.
    if (!hasPaused && !(fillsWindow && (isScaleKnown || !this.#ranOutOfData))) return;
    const episode = view.addEvent('window', sender, this.#first, packet, 0);
    episode.amount += flight;
    if (isScaleKnown) episode[fillsWindow ? 'confirmed' : 'contradicted']++;
  }
}

/** The smallest window scale factor that allows this flight. The tap may see the flight one segment longer than the sender does. */
function leastFactor(window: number, flight: number): number {
  return 2 ** Math.max(0, Math.ceil(Math.log2((flight - FULL_SIZE_BYTES) / window)));
}
