// A capture that starts during congestion may begin with retransmissions. Say the sender had sent all bytes up to 9000, and the first
// captured segment repeats 1000 to 1999. The next one begins at 9000. Bytes 2000 to 8999 look like a loss, but were sent before the
// capture began, so it is complete without them.

import { HeaderDetails } from '../net/header-details.ts';
import type { Segment } from '../net/segment.ts';
import type { HalfStream } from './half-stream.ts';
import { seqGt, seqLe, seqMax } from './seq.ts';

const details = new HeaderDetails();

/**
 * Updates `capturedFrom` of both directions of a connection without a handshake. `half` sent the segment, and has not recorded it yet.
 *
 * Until the first captured byte is acknowledged, SACK blocks (RFC 2018) report what was in flight when the capture began. In the example,
 * a block from 2000 to 9000 shows that the receiver already had those bytes.
 */
export function noteCaptureStart(segment: Segment, half: HalfStream, other: HalfStream): void {
  if (!half.seen) raiseCapturedFrom(half, segment.seq);
  if (other.seen && seqGt(segment.ack, other.lowestSeen)) return;

  segment.readDetails(details);
  // The edges are pairs of a block's start and end.
  for (let edge = 1; edge < details.sackEdges; edge += 2) raiseCapturedFrom(other, details.sacks[edge] as number);
}

function raiseCapturedFrom(half: HalfStream, seq: number): void {
  half.capturedFrom = seqMax(half.capturedFrom ?? seq, seq);
}

/** Whether the bytes before `until` were first sent before the capture began. */
export function precedesCapture(half: HalfStream, until: number): boolean {
  return half.capturedFrom !== null && half.isNearBeginning && seqLe(until, half.capturedFrom);
}
