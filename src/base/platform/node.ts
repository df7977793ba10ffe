/** What the rest takes of Node's own modules, so that one folder says what another platform must have. */
export { isUtf8 } from 'node:buffer';
export { createHmac, randomBytes } from 'node:crypto';
export { isIP } from 'node:net';

export function emitWarning(text: string, code: string): void {
  // biome-ignore lint/style/noRestrictedGlobals: a library has no other way to warn the program that uses it
  process.emitWarning(text, { code });
}
