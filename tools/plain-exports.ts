import type { Plugin } from 'rolldown';

const EXPORTED_GETTER = /^Object\.defineProperty\(exports, "([\w$]+)", \{[^}]+return ([\w$]+);\s+\}\s+\}\);$/gm;

/**
 * In CommonJS, Rolldown exports each name of a chunk through a getter, so that it may be reassigned. Every call into another chunk then
 * takes a lookup and a second call. No module here exports a `let`, so plain properties do. They are at the end, so the source map stays.
 */
export const plainExports: Plugin = {
  name: 'plain-exports',
  renderChunk: (code) => ({ code: code.replaceAll(EXPORTED_GETTER, (_, name, value) => `exports.${name} = ${value};`), map: null }),
};
