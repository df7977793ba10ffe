import type { Decoded } from '../protocol/decode/decoded.ts';
import type { Forwarded } from '../protocol/decode/forwarded.ts';
import type { MessageSide } from '../protocol/schema/schemas.ts';

export const SIZE_BYTES = 4;

/** A frame without a capture. */
export interface PastedFrame {
  readonly side: MessageSide;
  readonly apiKey: number;
  readonly apiVersion: number;
  /** Null for a response body without its header. */
  readonly correlationId: number | null;
  /** Of a response, that of its request. */
  readonly clientId: Uint8Array | null;
  /** As they were given: offsets count from the first. */
  readonly bytes: Uint8Array;
  /** What its size prefix says; null where it has none. */
  readonly size: number | null;
  /** Null where the version has no schema. */
  readonly decoded: Decoded | null;
  /** Of a response whose version nobody told: the versions in which it decodes to its last byte. */
  readonly fittingVersions?: readonly number[];
  /** What an Envelope holds. Valid until the next frame. */
  readonly forwarded?: Forwarded | null;
}

/** It decodes to its last byte, and no byte is missing. */
export function isWhole(frame: PastedFrame): boolean {
  return frame.decoded?.error === null && frame.decoded.trailingBytes === 0 && (frame.size === null || hasTrueSize(frame));
}

export function hasTrueSize({ size, bytes }: Pick<PastedFrame, 'size' | 'bytes'>): boolean {
  return size === bytes.length - SIZE_BYTES;
}
