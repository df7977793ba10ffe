import { decompress } from 'fzstd';
import { fromBase85 } from '../base/text/base85.ts';

export function textIn(id: string): string {
  return (document.getElementById(id)?.textContent ?? '').trim();
}

/** tools/page.ts stores both scripts in one element, as zstd in base85. Between them is the byte 0xff, which UTF-8 never has. */
export function storedScript(name: 'views' | 'worker'): Uint8Array<ArrayBuffer> {
  const both = decompress(fromBase85(textIn('scripts'))) as Uint8Array<ArrayBuffer>;
  const separator = both.indexOf(0xff);
  return name === 'views' ? both.subarray(0, separator) : both.subarray(separator + 1);
}

declare global {
  interface Window {
    /** https://www.w3.org/TR/trusted-types/; TypeScript's DOM library doesn't declare it yet. */
    readonly trustedTypes?: {
      createPolicy<Rules>(name: string, rules: Rules): Rules;
    };
  }
}
