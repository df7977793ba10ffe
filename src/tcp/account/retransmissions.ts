import { MAX_WINDOW_BYTES, type Segment } from '../../net/segment.ts';
import { STALL_MILLIS } from '../connection-facts.ts';
import { seqAdd, seqDiff, seqGt, seqLt } from '../seq.ts';
import type { OpenEpisode, SenderState } from './path.ts';
import type { Recovery } from './recovery.ts';
import type { Tap } from './tap.ts';

/** Older ones are forgotten: loss is a lower bound. */
const REMEMBERED = 64;

interface Retransmission {
  readonly seq: number;
  readonly end: number;
  readonly tsValue: number;
  readonly segments: number;
  verdict: 'pending' | 'lost' | 'spurious';
  episode: OpenEpisode | null;
}

/** A sender's retransmissions. They count as loss only if the receiver shows that it needed them. */
export class Retransmissions {
  readonly #latest: Retransmission[] = [];
  #isPending = false;

  retransmitted({ seq, payloadLength }: Segment, { sums }: SenderState, { details }: Tap): void {
    const end = seqAdd(seq, payloadLength);
    if (this.#latest.some((each) => overlaps(each, seq, end))) return;
    if (this.#latest.length === REMEMBERED) this.#latest.shift();
    this.#latest.push({
      seq,
      end,
      tsValue: details.tsValue,
      segments: sums.wireSegments(payloadLength),
      verdict: 'pending',
      episode: null,
    });
    this.#isPending = true;
  }

  /** An ACK of new bytes. */
  acknowledged(segment: Segment, sender: SenderState, recovery: Recovery | null, tap: Tap): void {
    // Sequence numbers repeat after 4 GiB.
    const oldest = this.#latest[0];
    if (oldest !== undefined && seqDiff(segment.ack, oldest.end) > MAX_WINDOW_BYTES) this.#latest.shift();
    if (!this.#isPending) return;
    const pending = this.#latest.filter(({ verdict }) => verdict === 'pending');
    const covered = pending.filter(({ seq }) => seqGt(segment.ack, seq));
    this.#isPending = covered.length < pending.length;
    if (covered.length > 0) judge(covered, segment, sender, recovery, tap);
  }

  /** A D-SACK: the original was only late. */
  arrivedTwice({ sums }: SenderState, { details }: Tap): void {
    const [left = 0, right = 0] = details.sacks;
    for (const each of this.#latest) {
      if (each.verdict === 'spurious' || !overlaps(each, left, right)) continue;
      if (each.verdict === 'lost') sums.lost -= each.segments;
      if (each.episode !== null) {
        each.episode.amount -= each.segments;
        each.episode.revoked += each.segments;
      }
      each.verdict = 'spurious';
      sums.spurious += each.segments;
    }
  }
}

function overlaps({ seq, end }: Retransmission, left: number, right: number): boolean {
  return seqGt(right, seq) && seqLt(left, end);
}

function judge(
  covered: readonly Retransmission[],
  { packet }: Segment,
  { sums, view }: SenderState,
  recovery: Recovery | null,
  tap: Tap,
): void {
  const hasHole = recovery !== null && recovery.holeAt !== null;
  const isAskedFor = hasHole || (recovery?.retransmissions ?? 0) > 1;
  // An outage has no rate of loss.
  const isOutage = recovery !== null && tap.now - recovery.since >= STALL_MILLIS;
  let episode: OpenEpisode | null = null;
  for (const each of covered) {
    each.verdict = isNeeded(each, isAskedFor, tap) ? 'lost' : 'spurious';
    sums[each.verdict] += each.segments;
    if (each.verdict === 'spurious' || isOutage) continue;
    episode ??= view.note('loss', null, recovery?.first ?? packet, packet, view.segments);
    episode.amount += each.segments;
    each.episode = episode;
  }
  if (episode !== null && hasHole) episode.confirmed++;
}

/** The receiver echoes the timestamp of the copy that filled its hole (RFC 3522). */
function isNeeded({ tsValue }: Retransmission, isAskedFor: boolean, { details }: Tap): boolean {
  const echo = details.hasTimestamps ? seqDiff(details.tsEcho, tsValue) : 1;
  return echo === 0 || (echo > 0 && isAskedFor);
}
