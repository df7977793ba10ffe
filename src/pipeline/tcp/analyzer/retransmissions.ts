import { nanosBetween } from '../../capture/packet.ts';
import { MAX_WINDOW_BYTES, type Segment } from '../../net/segment.ts';
import { STALL_MILLIS } from '../connection-facts.ts';
import { seqAdd, seqDiff, seqGe, seqGt, seqLt } from '../seq.ts';
import { type DirectionStats, MIN_MSS, type OpenEpisode, type SenderState } from './path.ts';
import type { Recovery } from './recovery.ts';
import type { Tap } from './tap.ts';

/** The most retransmissions that are remembered. Older ones are forgotten, so the measured loss is a lower bound. */
const REMEMBERED = 64;

/** Data sent again within this time after an ICMP "packet too big" is the sender's reaction to that message. */
const RESEGMENTING_NANOS = 1e9;

/** The retransmissions of the data that was in flight at the first retransmission. `end` is "recover" in RFC 6582. */
interface Burst {
  readonly end: number;
  /** About how many segments were in flight then. */
  readonly flight: number;
  isCounted: boolean;
}

interface Retransmission {
  readonly burst: Burst;
  readonly sentAt: number;
  readonly seq: number;
  readonly end: number;
  readonly tsValue: number;
  readonly segments: number;
  verdict: 'pending' | 'lost' | 'spurious' | 'unknown';
  episode: OpenEpisode | null;
}

/** A sender's retransmissions. They count as loss only if the receiver shows that it needed them. */
export class Retransmissions {
  readonly #latest: Retransmission[] = [];
  #isPending = false;
  #burst: Burst | null = null;

  retransmitted({ seq, payloadLength, packet }: Segment, { sums, view, next }: SenderState, { details, now }: Tap): void {
    // Path MTU discovery is not loss.
    const tooBig = view.path.tooBig[sums.sender];
    if (tooBig !== null && nanosBetween(tooBig.last, packet) < RESEGMENTING_NANOS) return;
    const end = seqAdd(seq, payloadLength);
    if (this.#latest.some((each) => overlaps(each, seq, end))) return;
    if (this.#latest.length === REMEMBERED) this.#latest.shift();
    const segmentBytes = Math.min(sums.mss, Math.max(payloadLength, MIN_MSS));
    this.#burst ??= { end: next, flight: Math.ceil(seqDiff(next, seq) / segmentBytes), isCounted: false };
    this.#latest.push({
      burst: this.#burst,
      sentAt: now,
      seq,
      end,
      tsValue: details.tsValue,
      segments: sums.wireSegments(payloadLength),
      verdict: 'pending',
      episode: null,
    });
    this.#isPending = true;
  }

  /** Handles an ACK of new bytes. */
  acknowledged(segment: Segment, sender: SenderState, recovery: Recovery | null, tap: Tap): void {
    // Sequence numbers repeat after 4 GiB.
    const oldest = this.#latest[0];
    if (oldest !== undefined && seqDiff(segment.ack, oldest.end) > MAX_WINDOW_BYTES) this.#latest.shift();
    if (this.#burst !== null && seqGe(segment.ack, this.#burst.end)) this.#burst = null;
    if (!this.#isPending) return;
    const pending = this.#latest.filter(({ verdict }) => verdict === 'pending');
    const covered = pending.filter(({ seq }) => seqGt(segment.ack, seq));
    this.#isPending = covered.length < pending.length;
    if (covered.length > 0) judge(covered, segment, sender, recovery, tap);
  }

  /** Handles a D-SACK: the original was only late, so its retransmission was spurious. */
  arrivedTwice({ sums }: SenderState, { details }: Tap): void {
    const [left = 0, right = 0] = details.sacks;
    for (const each of this.#latest) {
      if (each.verdict === 'spurious' || !overlaps(each, left, right)) continue;
      if (each.verdict === 'lost') sums.lost -= each.segments;
      if (each.episode !== null) {
        each.episode.amount -= each.segments;
        each.episode.contradicted += each.segments;
      }
      each.verdict = 'spurious';
      sums.spurious += each.segments;
    }
  }
}

function overlaps({ seq, end }: Retransmission, left: number, right: number): boolean {
  return seqGt(right, seq) && seqLt(left, end);
}

function judge(covered: readonly Retransmission[], { packet }: Segment, sender: SenderState, recovery: Recovery | null, tap: Tap): void {
  const { sums, view } = sender;
  const hasHole = recovery !== null && recovery.holeAt !== null;
  const isLossSignalled = hasHole || (recovery?.retransmissions ?? 0) > 1;
  // Segments lost in an outage don't count towards the loss rate of an episode.
  const isOutage = recovery !== null && tap.now - recovery.since >= STALL_MILLIS;
  let episode: OpenEpisode | null = null;
  for (const each of covered) {
    each.verdict = verdictOf(each, isLossSignalled, sums, tap);
    if (each.verdict === 'unknown') continue;

    sums[each.verdict] += each.segments;
    if (each.verdict === 'spurious' || isOutage) continue;
    episode ??= view.addEvent('loss', sender, recovery?.first ?? packet, packet, view.segments);
    addLoss(episode, each);
  }
  if (episode !== null && hasHole) episode.confirmed++;
}

function addLoss(episode: OpenEpisode, retransmission: Retransmission): void {
  const { burst, segments } = retransmission;
  if (episode.bursts === 0) {
    // The first flight was sent before the episode began, but counts towards its loss rate.
    episode.chancesBefore -= burst.flight;
    episode.chances += burst.flight;
  }
  if (!burst.isCounted || episode.bursts === 0) episode.bursts++;
  burst.isCounted = true;
  episode.amount += segments;
  retransmission.episode = episode;
}

function verdictOf(
  retransmission: Retransmission,
  isLossSignalled: boolean,
  sums: DirectionStats,
  tap: Tap,
): 'lost' | 'spurious' | 'unknown' {
  if (!isNeeded(retransmission, isLossSignalled, sums, tap)) return 'spurious';
  if (isLossSignalled || sums.isQueueing) return 'lost';

  // The capture may lack the first ACK, which would have had the D-SACK. Later ACKs look the same whether or not the copy was needed.
  return sums.isSlowAck(tap.now - retransmission.sentAt) ? 'unknown' : 'lost';
}

function isNeeded({ tsValue, sentAt }: Retransmission, isLossSignalled: boolean, sums: DirectionStats, { details, now }: Tap): boolean {
  if (details.hasTimestamps) {
    // The receiver echoes the timestamp of the copy that filled its hole (RFC 3522).
    const echo = seqDiff(details.tsEcho, tsValue);
    return echo === 0 || (echo > 0 && isLossSignalled);
  }
  // A receiver with SACK reports a spurious retransmission by a D-SACK (RFC 8985, section 7.4). An ACK that comes too soon after the
  // retransmission acknowledges the original.
  return isLossSignalled || (sums.hasSack && now - sentAt >= sums.ackMillis / 2);
}
