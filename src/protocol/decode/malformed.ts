import { int32 } from '../../base/wire/bytes.ts';
import { SIZE_PREFIX_BYTES } from '../schema/headers.ts';
import type { Decoded } from './decoded.ts';

/**
 * Whether a message violates its schema or its size prefix. Any of its fields may then have been read at a wrong position, so its values
 * may be shown, but nothing may be concluded from them. A message that merely lacks bytes in the capture is not malformed.
 *
 * Nor is a request with bytes after its body: brokers ignore those, and act on the fields that we read (`RequestContext.parseRequest`).
 */
export function isMalformed(message: Decoded | null): boolean {
  if (message === null) return false;
  if (message.error !== null) return message.error.code === 'malformed';
  if (message.trailingBytes > 0) return message.plan.side === 'response';
  return excessSize(message) > 0;
}

/** Whether there is something to tell the author of a message's encoder: it is malformed, or is a request with bytes after its body. */
export function hasEncodingFault(message: Decoded | null): boolean {
  return message !== null && (message.trailingBytes > 0 || isMalformed(message));
}

/** By how many bytes the size prefix exceeds the header and the body, whether or not such bytes followed. 0 if either length is unknown. */
export function excessSize({ plan, error, bytes, origin, length, trailingBytes }: Decoded): number {
  if (error !== null || plan.frame === null) return 0;
  return SIZE_PREFIX_BYTES + int32(bytes, origin) - (length - trailingBytes);
}
