import { createRequire } from 'node:module';

const require = createRequire(import.meta.url);

/** The question at an offset of a DNS message; throws where it is cut or malformed. The package is loaded by the first call. */
export function decodeQuestion(message: Uint8Array, offset: number): { readonly name: string; readonly type: string } {
  return (require('dns-packet') as typeof import('dns-packet')).question.decode(Buffer.from(message), offset);
}
