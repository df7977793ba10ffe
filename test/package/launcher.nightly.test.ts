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
  ['25.9.0', false],
  ['26.0.0', true],
  ['27.0.0', true],
] as const) {
  test(`Node ${version} ${isSupported ? 'runs' : 'is refused in one sentence'}`, (t) => {
    t.is(JSON.parse(readFileSync('package.json', 'utf8')).engines.node, '>=26');
    const stand = `Object.defineProperty(process, 'versions', { value: { ...process.versions, node: '${version}' } });`;
    const { status, stderr } = launch(resolve('.'), ['--require', scratchFile(t, 'version.cjs', stand)]);
    t.is(status, isSupported ? 0 : 1, stderr);
    if (!isSupported) t.regex(stderr, new RegExp(`^kafka-dissect: Node ${version} is not supported: install Node 26 or later .*\\n$`));
  });
}

test('a clone that was not built says what to run', (t) => {
  const folder = scratchFolder(t);
  cpSync('bin', join(folder, 'bin'), { recursive: true });
  const { status, stderr } = launch(folder);
  t.is(status, 1);
  t.is(stderr, `kafka-dissect: not built yet: in ${folder}, run npm install and then npm run build\n`);
});

test('a package that is missing is named', (t) => {
  const folder = scratchFolder(t);
  for (const path of ['package.json', 'bin', 'dist/bundle']) cpSync(path, join(folder, path), { recursive: true });
  const { status, stderr } = launch(folder, [], ['captures/kafka2.8-franz-v4.pcap']);
  t.is(status, 1);
  t.is(stderr, "kafka-dissect: error: the package pcap-parser isn't installed: run npm install where kafka-dissect is\n");
});

test('rarely needed modules are not loaded at startup', (t) => {
  const loaded = `process.on('exit', () => console.error([...Object.keys(require.cache), ...process.moduleLoadList].join('\\n')));`;
  const hook = scratchFile(t, 'loaded.cjs', loaded);
  // Without the cache, Node itself loads the bundle's files, and lists them.
  const options = { encoding: 'utf8', env: { NODE_DISABLE_COMPILE_CACHE: '1' } } as const;
  const modules = (...words: string[]) => spawnSync(process.execPath, ['--require', hook, LAUNCHER, ...words], options).stderr;
  const version = modules('--version');
  t.regex(version, /start\.cjs$/m);
  t.notRegex(version, /run\.cjs$/m);
  const { sources } = JSON.parse(readFileSync('dist/bundle/cli/start.cjs.map', 'utf8'));
  t.notRegex(sources.join('\n'), /\/src\/(?:pipeline|analysis)\//);
  const capture = modules('--quiet', '--format', 'ndjson', 'captures/kafka4.1-platformatic-v4.pcapng');
  t.regex(capture, /run\.cjs$/m);
  t.notRegex(capture, /^NativeModule (tty|crypto)$/m);
});

test('a runtime that takes the launcher for an ES module, as Deno does, is refused in one sentence', (t) => {
  const { status, stderr } = spawnSync(process.execPath, [scratchFile(t, 'launcher.mjs', readFileSync(LAUNCHER))], { encoding: 'utf8' });
  t.is(status, 1);
  t.is(stderr, 'kafka-dissect: this file must run as CommonJS: run it with Node\n');
});

test('on Bun, files are read, and a pipe is refused with advice', (t) => {
  const asBun = ['--require', scratchFile(t, 'bun.cjs', 'globalThis.Bun = {};')];
  t.is(launch(resolve('.'), asBun, ['captures/kafka2.8-franz-v4.pcap']).status, 0);
  const { status, stderr } = launch(resolve('.'), asBun, ['-']);
  t.is(status, 1);
  t.regex(stderr, /a pipe can't be read with Bun; name a file, or run kafka-dissect with Node/);
});
