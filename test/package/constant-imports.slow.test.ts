import { readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { build } from 'rolldown';
import { constantImports } from '../../tools/constant-imports.ts';
import { scratchFolder } from '../helpers/scratch.ts';

/** Bundles `main.js` with each module in a file of its own, and returns the path of the result. */
async function bundled(t: ExecutionContext, modules: Record<string, string>): Promise<string> {
  const folder = scratchFolder(t);
  for (const [name, code] of Object.entries(modules)) writeFileSync(join(folder, `${name}.js`), code);
  const groups = ['one', 'two'].map((name) => ({ name, test: new RegExp(`${name}\\.js$`), includeDependenciesRecursively: false }));
  await build({
    input: join(folder, 'main.js'),
    plugins: [constantImports],
    logLevel: 'silent',
    output: { format: 'cjs', dir: folder, entryFileNames: '[name].cjs', chunkFileNames: '[name].cjs', codeSplitting: { groups } },
  });
  return join(folder, 'main.cjs');
}

test('an import from another file of the bundle is bound once, and keeps its value', async (t) => {
  const main = await bundled(t, {
    main: "import { twice } from './one.js'; export const answer = twice(twice(3));",
    one: 'export function twice(value) { return 2 * value; }',
  });
  t.is(createRequire(import.meta.url)(main).answer, 12);
  t.regex(readFileSync(main, 'utf8'), /require_one\$twice\(require_one\$twice\(3\)\)/);
});

test('the build fails if a file exports a variable', async (t) => {
  const building = bundled(t, {
    main: "import { count, next } from './one.js'; next(); console.log(count);",
    one: 'export let count = 0; export function next() { count++; }',
  });
  await t.throwsAsync(building, { message: /one\.cjs exports the variable count/ });
});

test('the build fails if files import each other', async (t) => {
  const building = bundled(t, {
    main: "import { isEven } from './one.js'; console.log(isEven(4));",
    one: "import { isOdd } from './two.js'; export function isEven(n) { return n === 0 || isOdd(n - 1); }",
    two: "import { isEven } from './one.js'; export function isOdd(n) { return n !== 0 && isEven(n - 1); }",
  });
  await t.throwsAsync(building, { message: /depends on a cycle of imports/ });
});
