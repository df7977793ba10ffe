// Without a handshake, a direction begins at its first captured byte. The other side's acknowledgments can show that there were earlier
// bytes. Those were either in flight when the capture began, or lost from it. TCP can't tell which, but the next stage can: if a request
// lacks its response, these bytes held it.
//
// Say a request acknowledges the server's bytes up to 5000, and the server's first captured segment begins at 5200. The 200 bytes between
// are the start gap. They reached the client after it had sent the request, so they may be its response. To find that out later, the
// acknowledgment numbers of a direction's first segments are kept. They are called early acknowledgments.
//
// If the capture seems to have only one direction, that one is delivered without waiting for the other. Packets of the other that come
// after all are then delivered too late. The same acknowledgments show which bytes they should have preceded.

import type { HalfStream } from './half-stream.ts';
import type { HeldSegment } from './held-segment.ts';
import { seqDiff, seqGt, seqLt } from './seq.ts';
import type { StartGap } from './stream-sink.ts';

/** Limits the list in a capture that lacks the other direction. A real start gap has a few responses at most. */
const MAX_EARLY_ACKS = 8;

/** Call it for each delivered segment of a connection without a handshake. `half` sent the segment. */
export function noteEarlyAck({ seq, end, ack }: HeldSegment, half: HalfStream, other: HalfStream): void {
  if (ack === null || !mayPrecedeStart(ack, other)) return;

  const hasData = end !== seq;
  if (hasData && !other.hasNextSeq) other.ackedBeforeStart = ack;

  const last = half.earlyAck;
  const count = last?.count ?? 0;
  if (last?.ack === ack) last.end = end;
  else if (count < MAX_EARLY_ACKS) half.earlyAck = { end, ack, earlier: last, count: count + 1 };
}

/** The acknowledgment number with which the byte `seq` was sent; null if it was not noted. */
function earlyAckAt(seq: number, half: HalfStream): number | null {
  let ack: number | null = null;
  for (let entry = half.earlyAck; entry !== null && seqLt(seq, entry.end); entry = entry.earlier) ack = entry.ack;
  return ack;
}

/** Whether an acknowledgment number may lie before the first captured byte of the direction that it acknowledges. */
function mayPrecedeStart(ack: number, half: HalfStream): boolean {
  return !half.hasNextSeq || (half.isNearBeginning && seqLt(ack, half.first));
}

/** Whether data that acknowledges the byte `seq` was delivered before that byte. */
export function isDeliveredLate(seq: number, half: HalfStream): boolean {
  return half.ackedBeforeStart !== null && half.isNearBeginning && seqLt(seq, half.ackedBeforeStart);
}

/** The stream offset in `other` that was acknowledged when `half` sent the byte `seq`; null if it was not noted. */
export function acknowledgedOffsetAt(seq: number, half: HalfStream, other: HalfStream): number | null {
  const ack = earlyAckAt(seq, half);
  if (ack === null || !other.hasNextSeq || !half.isNearBeginning || !other.isNearBeginning) return null;
  return seqDiff(ack, other.first);
}

/** The bytes that `other` may have sent, before its first captured byte, in reply to the byte `seq` of `half`; null if there are none. */
export function startGapAfter(seq: number, half: HalfStream, other: HalfStream): StartGap | null {
  const ack = earlyAckAt(seq, half);
  // After about 1 GiB of a stream, its first sequence numbers can no longer be compared with the current ones.
  if (ack === null || !half.isNearBeginning || !other.isNearBeginning) return null;

  // If the first captured packet of `other` doesn't acknowledge that byte, whatever preceded that packet is no reply to it.
  if (half.ackSeen && !seqGt(half.lowestAck, seq)) return null;

  const bytes = seqDiff(other.hasNextSeq ? other.first : other.acked, ack);
  // One byte may be a FIN that wasn't captured.
  if (bytes <= 1) return null;
  return { bytes, unreportedBytes: other.hasNextSeq ? Math.max(0, seqDiff(other.base, ack)) : bytes };
}
