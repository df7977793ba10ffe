import type { Plugin } from 'rolldown';

const EXPORTED_GETTER = /^Object\.defineProperty\(exports, "([\w$]+)", \{[^}]+return ([\w$]+);\s+\}\s+\}\);$/gm;
/** The top-level names that are never reassigned. Rolldown declares a class as `var NAME = class`. */
const CONSTANT = /(?<=^(?:const|(?:async )?function\*?) )[\w$]+|(?<=^var )[\w$]+(?= = class\b)/gm;

/**
 * In CommonJS, Rolldown exports each name of a chunk through a getter, so that it may be reassigned. Every call into another chunk then
 * takes a lookup and a second call. This exports constants as plain properties instead.
 */
export const plainExports: Plugin = {
  name: 'plain-exports',
  renderChunk(code) {
    const constants = new Set(code.match(CONSTANT));
    const plain = code.replaceAll(EXPORTED_GETTER, (getter, name, value) =>
      constants.has(value) ? `exports.${name} = ${value};` : getter,
    );

    // The exports come after all mapped code, so the source map is still right.
    return { code: plain, map: null };
  },
};
