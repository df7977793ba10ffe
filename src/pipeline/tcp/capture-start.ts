// A capture that joins a congested connection may begin with retransmissions. The bytes between those and the first new data were sent
// before the capture began, so the capture is complete without them.

import { HeaderDetails } from '../net/header-details.ts';
import type { Segment } from '../net/segment.ts';
import type { HalfStream } from './half-stream.ts';
import { seqGt, seqLe, seqMax } from './seq.ts';

const details = new HeaderDetails();

/**
 * Updates `capturedFrom` of both directions of a connection without a handshake. `half` sent the segment, and has not recorded it yet.
 *
 * Until the first captured byte is acknowledged, SACK blocks (RFC 2018) report what was in flight when the capture began.
 */
export function noteCaptureStart(segment: Segment, half: HalfStream, other: HalfStream): void {
  if (!half.seen) advance(half, segment.seq);
  if (other.seen && seqGt(segment.ack, other.lowestSeen)) return;
  segment.readDetails(details);
  for (let edge = 1; edge < details.sackEdges; edge += 2) advance(other, details.sacks[edge] as number);
}

function advance(half: HalfStream, seq: number): void {
  half.capturedFrom = seqMax(half.capturedFrom ?? seq, seq);
}

/** Whether the bytes before `until` were first sent before the capture began. */
export function precedesCapture(half: HalfStream, until: number): boolean {
  return half.capturedFrom !== null && half.isNearBeginning && seqLe(until, half.capturedFrom);
}
