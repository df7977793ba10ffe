import { decompress } from 'fzstd';
import { fromBase85 } from '../base/text/base85.ts';

export function textIn(id: string): string {
  return (document.getElementById(id)?.textContent ?? '').trim();
}

/** A script that tools/page.ts stored in an element, as zstd in base85. */
export function storedScript(id: 'views' | 'worker'): Uint8Array<ArrayBuffer> {
  return decompress(fromBase85(textIn(id))) as Uint8Array<ArrayBuffer>;
}

declare global {
  interface Window {
    /** https://www.w3.org/TR/trusted-types/; TypeScript's DOM library doesn't declare it yet. */
    readonly trustedTypes?: {
      createPolicy<Rules>(name: string, rules: Rules): Rules;
    };
  }
}
