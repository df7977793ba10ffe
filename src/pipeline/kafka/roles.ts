import { int16, int32 } from '../../base/wire/bytes.ts';
import { PRODUCE } from '../../protocol/schema/api-keys.ts';
import type { Direction } from '../tcp/stream-sink.ts';
import { type FrameValidator, RequestFinder } from './frame-finder.ts';
import { FIXED_HEAD_BYTES, hasTextClientId, isLikelyHead } from './request-head.ts';
import type { SeekBuffer } from './seek-buffer.ts';

/**
 * Scores for a candidate request: it has a null client id; it has a client id that is text; it decodes exactly; a segment of the other side
 * begins with a response to it. `ENOUGH` is the score at which a side can be declared the client.
 */
const NAMELESS = 1;
const NAMED = 2;
const DECODES = 2;
const PAIRED = 3;
const ENOUGH = 2;
/** Partition counts and indexes are assumed to be below this, and any usual timeout in milliseconds is not. */
const FEW_PARTITIONS = 1000;

/**
 * Determines which direction holds the requests, by which one parses as requests and pairs with responses. Returns null while there is too
 * little evidence, or both score the same: a version 1 response can look like a Produce v3 request without a client id. `isFinal`: no more
 * bytes will arrive, so weak evidence is enough.
 */
export function clientByContent(a: SeekBuffer, b: SeekBuffer, validator: FrameValidator, isFinal: boolean): Direction | null {
  const [scoreOfA, scoreOfB] = [score(a, b, validator), score(b, a, validator)];
  const better = scoreOfA > scoreOfB ? 0 : 1;
  if (Math.max(scoreOfA, scoreOfB) >= ENOUGH) return scoreOfA === scoreOfB ? null : better;
  if (!isFinal) return null;
  return clientBySearch(a, b, validator) ?? (scoreOfA === scoreOfB ? null : better);
}

/** The fallback if no segment clearly begins with a request: the only direction that has a decodable request at any offset. */
function clientBySearch(a: SeekBuffer, b: SeekBuffer, validator: FrameValidator): Direction | null {
  const [inA, inB] = [a, b].map((buffer) => {
    const found = new RequestFinder(validator, buffer.length).find(buffer, true);
    buffer.searchAgain();
    const end = found + 4 + (found < 0 ? 0 : int32(buffer.bytes, found));
    return found >= 0 && end <= buffer.end && validator.isRequest(buffer.bytes, found, end) === true;
  });
  if (inA === inB) return null;
  return inA ? 0 : 1;
}

function score(requests: SeekBuffer, responses: SeekBuffer, validator: FrameValidator): number {
  let best = 0;
  const { bytes, marks } = requests;
  for (const mark of marks.slice(requests.marksRuledOut)) {
    const { offset } = mark;
    const available = requests.end - offset;
    if (available < FIXED_HEAD_BYTES) break;
    if (offset < requests.start || !isLikelyHead(bytes, offset, available, int32(bytes, offset))) {
      if (mark === marks[requests.marksRuledOut]) requests.marksRuledOut++;
      continue;
    }
    const name =
      hasTextClientId(bytes, offset, available) && !mayBeResponse(bytes, offset, available) ? nameScore(int16(bytes, offset + 12)) : 0;
    const end = offset + 4 + int32(bytes, offset);
    const decodes = end <= requests.end && validator.isRequest(bytes, offset, end) === true ? DECODES : 0;
    const paired = hasResponse(responses, int32(bytes, offset + 8)) ? PAIRED : 0;
    best = Math.max(best, name + decodes + paired);
  }
  return best;
}

/**
 * Whether an apparent Produce request may really be a response. While its correlation id is small, a response has the same first bytes.
 *
 * - Most responses begin with a throttle time of 0, which reads as correlation id 0. In flexible versions, an array length then reads as
 *   the length of a client id.
 * - Produce responses before version 9 begin with a topic, which reads as the client id. But a partition count and a partition index
 *   follow, where a request has acks and a timeout.
 */
function mayBeResponse(bytes: Uint8Array, offset: number, available: number): boolean {
  if (int16(bytes, offset + 4) !== PRODUCE) return false;
  if (int32(bytes, offset + 8) === 0) return true;
  const body = FIXED_HEAD_BYTES + Math.max(0, int16(bytes, offset + 12));
  if (available < body + 8) return false;
  const [count, partition] = [int32(bytes, offset + body), int32(bytes, offset + body + 4)];
  return count > 0 && count < FEW_PARTITIONS && partition >= 0 && partition < FEW_PARTITIONS;
}

/** An empty client id is no evidence: a response often has zeros there, and then looks like a Produce request. */
function nameScore(length: number): number {
  if (length === 0) return 0;
  return length < 0 ? NAMELESS : NAMED;
}

/** Whether a segment begins with a response with this correlation id. Segments too short for a header are no evidence. */
function hasResponse(responses: SeekBuffer, correlationId: number): boolean {
  const { bytes, marks } = responses;
  return marks.some(({ offset }, i) => {
    const length = (marks[i + 1]?.offset ?? responses.end) - offset;
    return offset >= responses.start && length >= 8 && int32(bytes, offset) >= 4 && int32(bytes, offset + 4) === correlationId;
  });
}
