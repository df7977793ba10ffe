import type { OutputChunk, Plugin } from 'rolldown';

const CHUNK_IMPORT = /^const (require_[\w$]+) = require\(['"]\.\/.+$/gm;
const TOP_LEVEL_LET = /^let ([\w$]+)/gm;

/**
 * A plugin for CommonJS bundles. It copies each import from another chunk into a local constant. Otherwise each use calls a getter, which
 * costs `summary` 2 % of its time.
 *
 * A constant would keep a stale value if its export were reassigned, or if chunks imported each other in a cycle. So an exported `let`
 * or a cycle fails the build.
 */
export const constantImports: Plugin = {
  name: 'constant-imports',
  renderChunk(code, { exports, fileName }) {
    for (const [, name = ''] of code.matchAll(TOP_LEVEL_LET))
      if (exports.includes(name)) this.error(`${fileName} exports the variable ${name}`);
    return { code: withConstantImports(code), map: null };
  },
  generateBundle(_options, bundle) {
    const chunks = Object.values(bundle).filter((each) => each.type === 'chunk');
    const [cyclic] = dependingOnCycle(chunks);
    if (cyclic !== undefined) this.error(`${cyclic.fileName} depends on a cycle of imports`);
  },
};

/** `require_run.int32` becomes `require_run$int32`. That has the same length, so the source map stays valid. */
function withConstantImports(original: string): string {
  let code = original;
  for (const [line, chunk = ''] of original.matchAll(CHUNK_IMPORT)) {
    const uses = new RegExp(`(?<![\\w$])${chunk.replaceAll('$', '\\$')}\\.([\\w$]+)`, 'g');
    const bindings = new Set(Array.from(code.matchAll(uses), ([, name]) => `${name}: ${chunk}$${name}`));
    code = code.replace(uses, (use) => use.replace('.', '$')).replace(line, () => `${line} const { ${[...bindings]} } = ${chunk};`);
  }
  return code;
}

/** The chunks that are left after repeatedly removing those that import none of the others. */
function dependingOnCycle(chunks: readonly OutputChunk[]): readonly OutputChunk[] {
  const left = chunks.filter(({ imports }) => chunks.some(({ fileName }) => imports.includes(fileName)));
  return left.length === chunks.length ? left : dependingOnCycle(left);
}
