import type { Decoded } from '../../../protocol/decode/decoded.ts';
import { firstError } from '../../../protocol/decode/first-error.ts';
import { auxAt, NO_ENTRY } from '../../../protocol/decode/walk.ts';

/** The code of the first error at any level of a response, or of the first one that passes `test`; null if there is none. */
export function firstErrorCode(response: Decoded, test?: (errorCode: number) => boolean): number | null {
  const entry = firstError(response, test);
  // The decoder keeps an error code as the auxiliary value of its field's entry.
  return entry === NO_ENTRY ? null : auxAt(response, entry);
}
