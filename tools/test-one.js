// `npm run test:one -- PATH..`: compiles the changed files, and runs the test files or folders with these source paths.
// Other arguments, such as `--match`, are passed to AVA.
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { relative, sep } from 'node:path';
import './compile-changed.js';

function compiledPath(argument) {
  const path = relative('.', argument).replaceAll(sep, '/');
  return /^test(\/|$)/.test(path) && existsSync(path) ? `dist/${path.replace(/\.ts$/, '.js')}` : argument;
}

const args = process.argv.slice(2).map(compiledPath);
if (args.length === 0) {
  console.error('Name a test file or folder, for example: npm run test:one -- test/pipeline/tcp');
  process.exit(2);
}
process.exitCode = spawnSync(process.execPath, ['node_modules/ava/entrypoints/cli.mjs', ...args], { stdio: 'inherit' }).status ?? 1;
