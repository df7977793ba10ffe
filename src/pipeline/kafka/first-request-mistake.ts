// Recognises the usual mistakes of a new client in its first request, which would otherwise pass for another protocol. Each mistake is
// undone in a copy of the bytes, and counts only if the result is clearly a request.

import { int16, int32 } from '../../base/wire/bytes.ts';
import { API_VERSIONS, apiFacts, apiNames, PRODUCE } from '../../protocol/schema/api-keys.ts';
import { SIZE_PREFIX_BYTES } from '../../protocol/schema/headers.ts';
import { type FirstRequestMistake, MISTAKE_WORDS } from './foreign-protocol.ts';
import { type BodyReader, EVIDENCE_BYTES, USUAL_REQUEST_BYTES } from './request-evidence.ts';
import { FIXED_HEAD_BYTES, isPossibleHead, PAIRING_HEAD_BYTES } from './request-head.ts';

/** A shorter client id is text by chance too often. */
const MIN_CLIENT_ID_BYTES = 3;

/** Returns the frame as it would be without the mistake; null if the bytes can't have that mistake. */
type Repair = (bytes: Buffer) => Buffer | null;

const repairs: readonly (readonly [FirstRequestMistake['kind'], Repair])[] = [
  ['no-size', (bytes) => withSize(bytes.length, bytes)],
  ['little-endian-size', (bytes) => withSize(bytes.readInt32LE(0), bytes.subarray(SIZE_PREFIX_BYTES))],
  ['little-endian-header', withBigEndianHeader],
  ['compact-client-id', (bytes) => withClientIdLength(bytes, 1)],
  ['int32-client-id', (bytes) => withClientIdLength(bytes, 4)],
];

/** The mistake in a client's first bytes, which are borrowed; null if they don't resemble a request. */
export function firstRequestMistake(bytes: Uint8Array, start: number, end: number, reader: BodyReader): FirstRequestMistake | null {
  const head = Buffer.from(bytes.subarray(start, Math.min(end, start + EVIDENCE_BYTES)));
  if (head.length < FIXED_HEAD_BYTES - SIZE_PREFIX_BYTES) return null;

  for (const [kind, repair] of repairs) {
    const frame = repair(head);
    if (frame !== null && isClearlyRequest(frame, reader)) return mistakeOf(kind, frame);
  }

  // Nearly all clients begin with ApiVersions, so its key and version after the exact size are enough.
  const isApiVersions = int32(head, 0) === head.length - SIZE_PREFIX_BYTES && int16(head, 4) === API_VERSIONS && hasKnownVersion(head);
  return isApiVersions && !isPossibleHead(head, 0, head.length, int32(head, 0)) ? mistakeOf('header', head) : null;
}

/** `a request for ApiVersions v3 without a size prefix` */
export function mistakeText({ kind, apiKey, apiVersion }: FirstRequestMistake): string {
  return `a request for ${apiNames.get(apiKey)} v${apiVersion} ${MISTAKE_WORDS[kind]}`;
}

function mistakeOf(kind: FirstRequestMistake['kind'], frame: Buffer): FirstRequestMistake {
  return { kind, apiKey: int16(frame, 4), apiVersion: int16(frame, 6) };
}

function isClearlyRequest(frame: Buffer, reader: BodyReader): boolean {
  const size = int32(frame, 0);
  if (size > USUAL_REQUEST_BYTES || !isPossibleHead(frame, 0, frame.length, size) || !hasKnownVersion(frame)) return false;

  const apiKey = int16(frame, 4);
  // The zeros that most binary protocols have read as Produce.
  if (apiKey !== PRODUCE && hasPrintableClientId(frame)) return true;

  const evidence = reader.bodyEvidence(frame, 0, Math.min(frame.length, SIZE_PREFIX_BYTES + size));
  if (evidence === 'decodes') return apiKey === API_VERSIONS;
  return evidence === 'names-resource';
}

function hasKnownVersion(frame: Buffer): boolean {
  const version = int16(frame, 6);
  return version >= 0 && version <= (apiFacts(int16(frame, 4))?.lastVersion ?? -1);
}

function hasPrintableClientId(frame: Buffer): boolean {
  const length = int16(frame, PAIRING_HEAD_BYTES);
  if (length < MIN_CLIENT_ID_BYTES || FIXED_HEAD_BYTES + length > frame.length) return false;
  return /^[ -~]+$/.test(frame.toString('latin1', FIXED_HEAD_BYTES, FIXED_HEAD_BYTES + length));
}

function withSize(size: number, message: Buffer): Buffer {
  const frame = Buffer.concat([Buffer.alloc(SIZE_PREFIX_BYTES), message]);
  frame.writeInt32BE(size | 0);
  return frame;
}

function withBigEndianHeader(bytes: Buffer): Buffer | null {
  if (bytes.length < FIXED_HEAD_BYTES) return null;

  const frame = withSize(bytes.readInt32LE(0), bytes.subarray(SIZE_PREFIX_BYTES));
  // The API key and the version, and then the length of the client id. Any correlation id is valid.
  frame.subarray(4, 8).swap16();
  frame.subarray(PAIRING_HEAD_BYTES, FIXED_HEAD_BYTES).swap16();
  return frame;
}

/** Replaces the length of the client id with an int16. A field of one byte is that of a compact string: the length plus 1. */
function withClientIdLength(bytes: Buffer, fieldBytes: 1 | 4): Buffer | null {
  if (bytes.length < PAIRING_HEAD_BYTES + fieldBytes) return null;

  const length = fieldBytes === 1 ? bytes.readInt8(PAIRING_HEAD_BYTES) - 1 : int32(bytes, PAIRING_HEAD_BYTES);
  if (length < -1 || PAIRING_HEAD_BYTES + fieldBytes + length > bytes.length) return null;

  const field = Buffer.alloc(2);
  field.writeInt16BE(length);
  const message = [bytes.subarray(SIZE_PREFIX_BYTES, PAIRING_HEAD_BYTES), field, bytes.subarray(PAIRING_HEAD_BYTES + fieldBytes)];
  return withSize(int32(bytes, 0) - fieldBytes + field.length, Buffer.concat(message));
}
