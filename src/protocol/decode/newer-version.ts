// Many new versions of an API keep the layout of the previous one, and only allow a new error code or header field. So a message of a
// version above the known ones is decoded with the newest schema (`Schemas.decodingPlan`). This file decides whether to trust the result.

import type { Decoded } from './decoded.ts';
import { hasEncodingFault } from './malformed.ts';
import { firstImplausibleEntry } from './plausibility.ts';
import { mayHoldSecrets } from './secrets.ts';
import { NO_ENTRY } from './walk.ts';

/**
 * Whether a message is of a newer version, and the newest schema doesn't fit it. It must then be left undecoded. It is not malformed, since
 * its version may have other fields.
 *
 * It fits if it decodes exactly to its last byte. If the capture lacks its end, plausible values must do, unless it may hold a secret.
 */
export function needsNewerSchema(message: Decoded): boolean {
  const { plan, error } = message;
  if (!plan.isForNewerVersion) return false;
  if (hasEncodingFault(message)) return true;
  if (error === null) return false;

  return mayHoldSecrets(plan.apiKey, false) || firstImplausibleEntry(message) !== NO_ENTRY;
}

/** The version of the schema with which either message was decoded, if its own version is newer. */
export function decodedAsVersion(request: Decoded | null, response: Decoded | null = null): number | undefined {
  if (request?.plan.isForNewerVersion) return request.plan.version;
  return response?.plan.isForNewerVersion ? response.plan.version : undefined;
}
