import { hash } from 'node:crypto';

/** In base64. Only the terminal's output uses it, so it has no twin for browsers. */
export function sha256(bytes: Uint8Array): string {
  return hash('sha256', bytes, 'base64');
}
