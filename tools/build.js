// The build. Plain JavaScript, because it runs before anything is compiled.
//
//   node tools/build.js    compiles and type-checks everything, and bundles the package
//   --package              builds only what is installed, without checking types
//   --if-stale             keeps the parts of the last build that are newer than their sources
import { spawnSync } from 'node:child_process';
import { readdirSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';

/** Only two outputs are checked. An early one reveals edits made during the build, and the last one is missing if the build failed. */
const PACKAGE = {
  sources: ['src', 'tools', 'package.json', 'package-lock.json', 'tsconfig.json'],
  outputs: ['dist/src/index.d.ts', 'dist/bundle/fill-report.cjs'],
};
/** The output is a declaration, because `npm run test:one` writes JavaScript too, but checks no types. */
const TESTS = { sources: ['test'], outputs: ['dist/test/index.slow.test.d.ts'] };

const { values: options } = parseArgs({ options: { package: { type: 'boolean' }, 'if-stale': { type: 'boolean' } } });

if (!options['if-stale'] || isStale(PACKAGE)) {
  rmSync('dist', { recursive: true, force: true });
  // The bundler reads the sources. From tsc, the package needs only declarations and the two scripts below.
  compile(options.package ? 'tools/package.tsconfig.json' : 'tsconfig.json');
  runNode('dist/tools/bundle.js');
  runNode('dist/tools/report.js');
} else if (!options.package && isStale(TESTS)) {
  rmSync('dist/test', { recursive: true, force: true });
  compile('tsconfig.json');
}

function compile(project) {
  runNode('node_modules/typescript/bin/tsc', '--project', project, '--noEmitOnError');
}

function runNode(...args) {
  const { status } = spawnSync(process.execPath, args, { stdio: 'inherit' });
  if (status !== 0) process.exit(status ?? 1);
}

function isStale({ sources, outputs }) {
  return Math.max(...sources.map(latestChange)) >= Math.min(...outputs.map(modified));
}

/** Folders count too, because a folder's modification time changes when a file in it is deleted. */
function latestChange(path) {
  const names = statSync(path).isDirectory() ? readdirSync(path).filter((name) => name !== 'node_modules') : [];
  return Math.max(modified(path), ...names.map((name) => latestChange(join(path, name))));
}

function modified(path) {
  return statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0;
}
