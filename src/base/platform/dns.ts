import { createRequire } from 'node:module';

const require = createRequire(import.meta.url);

/** Decodes the question at an offset of a DNS message; throws if it is truncated or malformed. The first call loads the package. */
export function decodeQuestion(message: Uint8Array, offset: number): { readonly name: string; readonly type: string } {
  return (require('dns-packet') as typeof import('dns-packet')).question.decode(Buffer.from(message), offset);
}
