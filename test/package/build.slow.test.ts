import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { scratchFolder } from '../helpers/scratch.ts';

const BUILD_FILES = ['package.json', 'tsconfig.json', 'tools/build.js', 'tools/prepare.js', 'tools/package.tsconfig.json'];
const TYPE_ERROR = "export const count: number = 'one';";
const COMPILED_TEST = 'dist/test/index.slow.test.js';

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

  for (const name of BUILD_FILES) cpSync(name, pathOf(name));
  symlinkSync(resolve('node_modules'), pathOf('node_modules'), 'junction');
  write('package-lock.json', '{}');
  write('src/index.ts', 'export {};');
  write('test/index.slow.test.ts', 'export {};');
  write('tools/bundle.ts', "console.log('bundled');");
  write('tools/report.ts', "import { cpSync } from 'node:fs'; cpSync('dist/src/index.js', 'dist/bundle/fill-report.cjs');");

  const { scripts } = JSON.parse(readFileSync('package.json', 'utf8'));
  return {
    write,
    remove: (name: string) => rmSync(pathOf(name)),
    has: (name: string) => existsSync(pathOf(name)),
    build: () => run(scripts.build),
    pretest: () => run(scripts.pretest),
    prepare: (npmCommand: string) => run(scripts.prepare, { npm_command: npmCommand }),
  };
}

const BUNDLED = { status: 0, stdout: 'bundled\n' };
const NOT_BUNDLED = { status: 0, stdout: '' };

test.serial('installing compiles no test, and npm test compiles the tests without bundling again', (t) => {
  const project = tinyProject(t);

  t.like(project.prepare('ci'), BUNDLED);
  t.false(project.has('dist/test'));

  t.like(project.pretest(), NOT_BUNDLED);
  t.true(project.has(COMPILED_TEST));
});

test.serial('npx keeps a current package and rebuilds a stale one, and npm pack always builds', (t) => {
  const project = tinyProject(t);
  project.prepare('ci');

  project.write('test/new.test.ts', 'export {};');
  t.like(project.prepare('exec'), NOT_BUNDLED);
  t.like(project.prepare('pack'), BUNDLED);

  project.write('src/new.ts', 'export {};');
  t.like(project.prepare('exec'), BUNDLED);
});

test.serial('npm test drops a deleted test, and bundles again after a change in src', (t) => {
  const project = tinyProject(t);
  project.write('test/old.test.ts', 'export {};');
  t.like(project.build(), BUNDLED);
  t.true(project.has('dist/test/old.test.js'));

  project.remove('test/old.test.ts');
  t.like(project.pretest(), NOT_BUNDLED);
  t.false(project.has('dist/test/old.test.js'));

  project.write('src/new.ts', 'export {};');
  t.like(project.pretest(), BUNDLED);
});

test.serial('a type error that installing ignores fails the build, and npm test each time', (t) => {
  const project = tinyProject(t);
  project.write('src/index.ts', TYPE_ERROR);
  t.like(project.prepare('ci'), BUNDLED);

  for (const { status, stdout } of [project.pretest(), project.pretest(), project.build()]) {
    t.not(status, 0);
    t.regex(stdout, /src\/index\.ts.*TS2322/);
  }
});
