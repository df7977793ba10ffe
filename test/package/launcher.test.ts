import { spawnSync } from 'node:child_process';
import { cpSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import test from 'ava';
import { scratchFile, scratchFolder } from '../helpers/scratch.ts';

const LAUNCHER = join('bin', 'kafka-dissect.js');

function launch(folder: string, before: readonly string[] = [], words = ['--help']) {
  return spawnSync(process.execPath, [...before, join(folder, LAUNCHER), ...words], { encoding: 'utf8' });
}

for (const [version, isSupported] of [
  ['12.22.12', false],
  ['20.18.3', false],
  ['20.19.0', true],
  ['22.12.0', false],
  ['22.13.0', true],
  ['23.4.0', false],
  ['23.5.0', true],
  ['24.0.0', true],
] as const) {
  test(`Node ${version} ${isSupported ? 'runs' : 'is refused in one sentence'}`, (t) => {
    t.is(JSON.parse(readFileSync('package.json', 'utf8')).engines.node, '^20.19 || ^22.13 || >=23.5');
    const stand = `Object.defineProperty(process, 'versions', { value: { ...process.versions, node: '${version}' } });`;
    const { status, stderr } = launch(resolve('.'), ['--require', scratchFile(t, 'version.cjs', stand)]);
    t.is(status, isSupported ? 0 : 1, stderr);
    if (!isSupported)
      t.regex(stderr, new RegExp(`^kafka-dissect: Node ${version} is not supported: install Node 20\\.19, 22\\.13, .*\\n$`));
  });
}

test('a clone that was not built says what to run', (t) => {
  const folder = scratchFolder(t);
  cpSync('bin', join(folder, 'bin'), { recursive: true });
  const { status, stderr } = launch(folder);
  t.is(status, 1);
  t.is(stderr, `kafka-dissect: not built yet: run  cd '${folder}' && npm install && npm run build\n`);
});

test('a package that is missing is named', (t) => {
  const folder = scratchFolder(t);
  for (const path of ['package.json', 'bin', 'dist/bundle']) cpSync(path, join(folder, path), { recursive: true });
  const { status, stderr } = launch(folder, [], ['explain', 'DescribeConfigs']);
  t.is(status, 1);
  t.is(stderr, "kafka-dissect: error: the package chalk isn't installed: run npm install where kafka-dissect is\n");
});

test('what few runs need is not loaded at the start', (t) => {
  const loaded = `process.on('exit', () => console.error([...Object.keys(require.cache), ...process.moduleLoadList].join('\\n')));`;
  const hook = scratchFile(t, 'loaded.cjs', loaded);
  const modules = (...words: string[]) => spawnSync(process.execPath, ['--require', hook, LAUNCHER, ...words], { encoding: 'utf8' }).stderr;
  const version = modules('--version');
  t.regex(version, /start\.cjs$/m);
  t.notRegex(version, /run\.cjs$/m);
  const capture = modules('--quiet', '--format', 'ndjson', 'captures/kafka4.1-platformatic-v4.pcapng');
  t.regex(capture, /run\.cjs$/m);
  t.notRegex(capture, /^NativeModule tty$/m);
});
