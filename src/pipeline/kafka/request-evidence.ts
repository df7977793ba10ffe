// Decides whether a frame is a Kafka request, when nothing else says that the connection is Kafka. A request has no magic number, and
// most binary protocols have many zero bytes. Any size followed by ten zeros is a valid header: Produce (API key 0) in version 0, with
// correlation id 0 and an empty client id.

import { int32 } from '../../base/wire/bytes.ts';
import { API_VERSIONS, PRODUCE } from '../../protocol/schema/api-keys.ts';
import {
  apiKeyAt,
  clientIdLengthAt,
  FIXED_HEAD_BYTES,
  hasTextClientId,
  isLikelyHead,
  isPossibleHead,
  RESPONSE_HEAD_BYTES,
} from './request-head.ts';

/** What the values in the body of an apparent request show. */
export type BodyEvidence =
  /** It names a topic, partition, group or resource, and the values before that are plausible. */
  | 'names-resource'
  /** It decodes to the last byte of the frame. */
  | 'decodes'
  /** The bytes end before the frame does, and their values are plausible. */
  | 'plausible-so-far'
  /** It is malformed or implausible, or its version has no schema. */
  | 'none';

export interface BodyReader {
  /** `bytes[start, end)` is a frame or its beginning, with the size prefix. */
  bodyEvidence(bytes: Uint8Array, start: number, end: number): BodyEvidence;
}

/** At most this much of a first frame is awaited. It is enough for the fields before a topic's name, and the longest such name. */
export const EVIDENCE_BYTES = 1024;
/** The default of `max.request.size`. A small little-endian number reads as a larger size: 1 reads as 16 MiB. */
export const USUAL_REQUEST_BYTES = 1 << 20;

/**
 * Whether a frame is a Kafka request, judged by its `available` bytes alone. `isCut` means that the capture lacks the next bytes, so that
 * no more evidence can come.
 *
 * A possible header is not enough. The request needs a client id that is text or null, or a body that fits its schema. A Produce needs
 * more than other APIs, since its key is 0.
 */
export function isConvincingRequest(bytes: Uint8Array, start: number, available: number, isCut: boolean, reader: BodyReader): boolean {
  const size = int32(bytes, start);
  const apiKey = apiKeyAt(bytes, start);
  const isUsualSize = size <= USUAL_REQUEST_BYTES;
  const acceptsPartialEvidence = isCut && isUsualSize;
  if (available < Math.min(FIXED_HEAD_BYTES, 4 + size)) return acceptsPartialEvidence;
  if (!isPossibleHead(bytes, start, available, size)) return false;

  const isLikely = isLikelyHead(bytes, start, available, size);
  const idLength = 4 + size < FIXED_HEAD_BYTES ? 0 : clientIdLengthAt(bytes, start);
  const hasTextId = idLength > 0 && hasTextClientId(bytes, start, available);
  if (hasTextId && (isLikely || apiKey !== PRODUCE)) return available >= FIXED_HEAD_BYTES + idLength || acceptsPartialEvidence;

  // A client may probe a broker with any version of ApiVersions (KIP-511).
  const isPlausibleApi = apiKey === API_VERSIONS || (isLikely && apiKey !== PRODUCE);
  const hasNullId = idLength < 0;
  if (hasNullId && isUsualSize && isPlausibleApi) return true;

  switch (reader.bodyEvidence(bytes, start, start + available)) {
    case 'names-resource':
      return true;
    case 'decodes':
      return apiKey !== PRODUCE;
    case 'plausible-so-far':
      return acceptsPartialEvidence && hasTextClientId(bytes, start, available);
    case 'none':
      return false;
  }
}

/** How many bytes after the client id {@link mayBeResponse} reads. */
export const RESPONSE_TEST_BYTES = 8;
/** Counts of topics and partitions, and partition indexes, are assumed to be below this. The usual timeout of a Produce is not. */
const MAX_COUNT = 10_000;

/**
 * Whether an apparent request may really be a response, whose correlation id reads as an API key and a version: 7 as Produce v7, and
 * 65,540 as Fetch v4.
 *
 * - Most responses begin with a throttle time of 0, which reads as correlation id 0. In flexible versions, an array length then reads as
 *   the length of a client id.
 * - Older responses, such as Produce before version 9, begin with a topic count, and a topic that reads as the client id. A partition
 *   count and a partition index follow.
 */
export function mayBeResponse(bytes: Uint8Array, start: number, available: number): boolean {
  const topics = int32(bytes, start + RESPONSE_HEAD_BYTES);
  if (topics === 0) return true;
  const body = FIXED_HEAD_BYTES + clientIdLengthAt(bytes, start);
  if (!isCount(topics) || body <= FIXED_HEAD_BYTES || available < body + RESPONSE_TEST_BYTES) return false;
  const partitions = int32(bytes, start + body);
  return partitions > 0 && isCount(partitions) && isCount(int32(bytes, start + body + 4));
}

function isCount(value: number): boolean {
  return value >= 0 && value < MAX_COUNT;
}
