import type { Decoded } from '../protocol/decode/decoded.ts';
import type { Forwarded } from '../protocol/decode/forwarded.ts';
import { SIZE_PREFIX_BYTES } from '../protocol/schema/headers.ts';
import type { MessageSide } from '../protocol/schema/schemas.ts';

/** A Kafka frame that was given directly, not in a capture. */
export interface PastedFrame {
  readonly side: MessageSide;
  readonly apiKey: number;
  readonly apiVersion: number;
  /** Null for a response body without its header. */
  readonly correlationId: number | null;
  /** For a response, the client id of its request. */
  readonly clientId: Uint8Array | null;
  /** The bytes as given, including any size prefix. Offsets count from the first of them. */
  readonly bytes: Uint8Array;
  /** The value of the size prefix; null if there is none. */
  readonly size: number | null;
  /** The paste has an ellipsis after the bytes. */
  readonly isShortened?: boolean;
  /** How many bytes follow the frame in the same piece of the paste. */
  readonly followingBytes?: number;
  /** Null if no schema fits the version. */
  readonly decoded: Decoded | null;
  /** For a frame that was read as having no size prefix, but begins with the length of its rest: the malformed message with that prefix. */
  readonly withSizePrefix?: Decoded | null;
  /** For a response of unknown version: the versions in which it decodes to its last byte. */
  readonly fittingVersions?: readonly number[];
  /** If there are none: the versions in which the most bytes have plausible values. */
  readonly closestVersions?: readonly number[];
  /** The content of an Envelope. Valid until the next frame is read. */
  readonly forwarded?: Forwarded | null;
}

/** Whether the frame decodes to its last byte, and no byte is missing. */
export function isWhole(frame: PastedFrame): boolean {
  return frame.decoded?.error === null && frame.decoded.trailingBytes === 0 && (frame.size === null || matchesSizePrefix(frame));
}

export function matchesSizePrefix({ size, bytes }: Pick<PastedFrame, 'size' | 'bytes'>): boolean {
  return size === bytes.length - SIZE_PREFIX_BYTES;
}
