import { hash } from 'node:crypto';

/** The hash in base64. Only terminal output uses it, so there is no browser version. */
export function sha256(bytes: Uint8Array): string {
  return hash('sha256', bytes, 'base64');
}
