import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { scratchFolder } from '../helpers/scratch.ts';

const BUILD_TOOLS = ['build.ts', 'stale-build.ts', 'prepare.ts', 'declarations.tsconfig.json'].map((name) => `tools/${name}`);

/** A project with the real build scripts and compiler, whose sources are one line each. Its bundler prints "bundled". */
function tinyProject(t: ExecutionContext) {
  const folder = scratchFolder(t);
  const pathOf = (name: string) => join(folder, name);
  const write = (name: string, text: string) => {
    mkdirSync(dirname(pathOf(name)), { recursive: true });
    writeFileSync(pathOf(name), text);
  };
  const run = (commandLine: string, env = {}) =>
    spawnSync(commandLine, { shell: true, cwd: folder, env: { ...process.env, ...env }, encoding: 'utf8' });

  for (const name of ['package.json', 'tsconfig.json', ...BUILD_TOOLS]) cpSync(name, pathOf(name));
  symlinkSync(resolve('node_modules'), pathOf('node_modules'), 'junction');
  write('package-lock.json', '{}');
  write('src/index.ts', 'export {};');
  write('tools/bundle.ts', "console.log('bundled');");
  write('tools/report.ts', "import { cpSync } from 'node:fs'; cpSync('src/index.ts', 'dist/bundle/fill-report.cjs');");

  const { scripts } = JSON.parse(readFileSync('package.json', 'utf8'));
  return {
    write,
    remove: (name: string) => rmSync(pathOf(name)),
    pretest: () => run(scripts.pretest),
    prepare: (npmCommand: string) => run(scripts.prepare, { npm_command: npmCommand }),
  };
}

const BUNDLED = { status: 0, stdout: 'bundled\n' };
const NOT_BUNDLED = { status: 0, stdout: '' };

test.serial('npx keeps a current package and rebuilds a stale one, and npm pack always builds', (t) => {
  const project = tinyProject(t);
  t.like(project.prepare('ci'), BUNDLED);
  t.like(project.prepare('exec'), NOT_BUNDLED);
  t.like(project.prepare('pack'), BUNDLED);

  project.write('src/new.ts', 'export {};');
  t.like(project.prepare('exec'), BUNDLED);
});

test.serial('npm test bundles again after a file of src was deleted, but not for a new test', (t) => {
  const project = tinyProject(t);
  project.write('src/old.ts', 'export {};');
  project.prepare('ci');

  project.write('test/new.test.ts', 'export {};');
  t.like(project.pretest(), NOT_BUNDLED);

  project.remove('src/old.ts');
  t.like(project.pretest(), BUNDLED);
});
