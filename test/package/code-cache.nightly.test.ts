import { execFile } from 'node:child_process';
import {
  appendFileSync,
  chmodSync,
  chownSync,
  cpSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { ExecutionContext } from 'ava';
import { packageVersion } from '../../src/base/platform/version.ts';
import { captureOf, describeAll } from '../helpers/lab.ts';
import { linuxTest } from '../helpers/linux.ts';
import { cliPath } from '../helpers/run-cli.ts';
import { scratchFile, scratchFolder } from '../helpers/scratch.ts';

const CACHE = `kafka-dissect-cache-${process.geteuid?.()}`;
const NOBODY = 65_534;

const CAPTURE = 'captures/kafka4.1-platformatic-v4.pcapng';
const TREE = ['--format', 'tree', CAPTURE];

/** Names each file of the bundle on standard error, and says whether its code came from the cache. */
const LIST_FILES = `
  const vm = require('node:vm');
  vm.Script = class extends vm.Script {
    constructor(source, options) {
      super(source, options);
      console.error(this.cachedDataRejected === false ? 'cached' : 'compiled', options.filename);
    }
  };`;

interface Settings {
  readonly environment?: NodeJS.ProcessEnv;
  readonly prelude?: string;
  readonly nodeOptions?: readonly string[];
  readonly launcher?: string;
  readonly words?: readonly string[];
}

/** Runs the command with this temporary folder. `code` is the set of the words `cached` and `compiled`, and empty without a cache. */
async function run(t: ExecutionContext, temporary: string, settings: Settings = {}) {
  const { environment, prelude = '', nodeOptions = [], launcher = cliPath, words = TREE } = settings;
  // On a busy machine, any run could count as long.
  const hook = scratchFile(t, 'hook.cjs', `process.uptime = () => 0; ${prelude}; ${LIST_FILES}`);
  const { stdout, stderr } = await promisify(execFile)(process.execPath, [...nodeOptions, '--require', hook, launcher, ...words], {
    env: { TMPDIR: temporary, ...environment },
  });

  const fileLine = /^(cached|compiled) .*\n/gm;
  const code = new Set(stderr.matchAll(fileLine).map(([, word]) => word));
  return { output: { stdout, stderr: stderr.replaceAll(fileLine, '') }, code: [...code].sort() };
}

function filesIn(folder: string): string[] {
  const entries = readdirSync(folder, { recursive: true, withFileTypes: true });
  return entries.filter((entry) => entry.isFile()).map(({ parentPath, name }) => join(parentPath, name));
}

function outputWithoutCache(t: ExecutionContext) {
  return run(t, scratchFolder(t), { environment: { NODE_DISABLE_COMPILE_CACHE: '1' } }).then(({ output }) => output);
}

function folderWithMode(path: string, mode: number): string {
  mkdirSync(path);
  chmodSync(path, mode);
  return path;
}

linuxTest('the compile cache is a private folder in the real temporary folder, and needs no home', async (t) => {
  const root = scratchFolder(t);
  const shared = folderWithMode(join(root, 'shared'), 0o1777);
  symlinkSync(shared, join(root, 'link'));

  const environment = { HOME: '/nonexistent' };
  t.like(await run(t, join(root, 'link'), { environment }), { code: ['compiled'] });
  t.like(await run(t, shared, { environment }), { code: ['cached'] });
  t.deepEqual(readdirSync(shared), [CACHE]);
  t.is(statSync(join(shared, CACHE)).mode & 0o777, 0o700);
});

/** Each function changes the temporary folder `root/tmp`, which begins like `/tmp`. */
const unsafeCaches: Record<string, (temporary: string, root: string) => void> = {
  'others can write its folder': (temporary) => folderWithMode(join(temporary, CACHE), 0o1777),
  'its folder is a link': (temporary, root) => symlinkSync(folderWithMode(join(root, 'private'), 0o700), join(temporary, CACHE)),
  'its folder is a dangling link': (temporary, root) => symlinkSync(join(root, 'missing'), join(temporary, CACHE)),
  'its folder is a file': (temporary) => writeFileSync(join(temporary, CACHE), ''),
  'others can rename its folder': (temporary) => chmodSync(temporary, 0o777),
  'a group can rename the temporary folder': (_, root) => chmodSync(root, 0o770),
};
// Only root can give a folder away.
if (process.geteuid?.() === 0) {
  unsafeCaches['another user owns its folder'] = (temporary) => chownSync(folderWithMode(join(temporary, CACHE), 0o700), NOBODY, NOBODY);
  unsafeCaches["sudo has kept a user's temporary folder"] = (temporary) => chownSync(temporary, NOBODY, NOBODY);
  unsafeCaches['another user owns a folder above it'] = (_, root) => chownSync(root, NOBODY, NOBODY);
}
for (const [about, change] of Object.entries(unsafeCaches)) {
  linuxTest(`the command runs silently without a compile cache if ${about}`, async (t) => {
    const root = scratchFolder(t);
    const temporary = folderWithMode(join(root, 'tmp'), 0o1777);
    change(temporary, root);
    t.deepEqual(await run(t, temporary, { words: ['--version'] }), { output: { stdout: `${packageVersion()}\n`, stderr: '' }, code: [] });
  });
}

linuxTest('no cache folder is made if the temporary folder is missing, or the cache is turned off', async (t) => {
  const temporary = scratchFolder(t);
  t.deepEqual((await run(t, join(temporary, 'missing'))).code, []);
  t.deepEqual((await run(t, temporary, { environment: { NODE_DISABLE_COMPILE_CACHE: '1' } })).code, []);
  t.deepEqual(readdirSync(temporary), []);
});

linuxTest("NODE_COMPILE_CACHE doesn't move the compile cache out of its private folder", async (t) => {
  const temporary = scratchFolder(t);
  const chosen = scratchFolder(t);
  await run(t, temporary, { environment: { NODE_COMPILE_CACHE: chosen } });

  const isOurs = (path: string) => path.endsWith('run.cjs');
  t.true(filesIn(join(temporary, CACHE)).some(isOurs));
  t.false(filesIn(chosen).some(isOurs));
});

linuxTest("without user ids, as on Windows, the compile cache must be in the user's profile", async (t) => {
  const root = scratchFolder(t);
  const HOME = folderWithMode(join(root, 'bob'), 0o700);
  const inside = folderWithMode(join(HOME, 'Temp'), 0o700);
  const outside = folderWithMode(join(root, 'bobby'), 0o700);
  for (const temporary of [inside, outside]) await run(t, temporary, { environment: { HOME }, prelude: 'delete process.geteuid' });

  t.deepEqual(readdirSync(inside), ['kafka-dissect-cache']);
  t.deepEqual(readdirSync(outside), []);
});

linuxTest('a second run takes all its code from the cache, prints the same, and writes nothing', async (t) => {
  const temporary = scratchFolder(t);
  const output = await outputWithoutCache(t);
  const writeTimes = () => filesIn(temporary).map((path) => statSync(path).mtimeMs);
  t.deepEqual(await run(t, temporary), { output, code: ['compiled'] });

  const before = writeTimes();
  t.deepEqual(await run(t, temporary), { output, code: ['cached'] });
  t.deepEqual(writeTimes(), before);
});

linuxTest('the compile cache grows by the functions that a later run calls', async (t) => {
  const temporary = scratchFolder(t);
  const sizeOfStart = () => statSync(filesIn(temporary).find((path) => path.endsWith('start.cjs')) ?? '').size;
  await run(t, temporary, { words: ['--version'] });

  const before = sizeOfStart();
  t.deepEqual((await run(t, temporary)).code, ['cached', 'compiled']);
  t.true(sizeOfStart() > before);
});

linuxTest('a long run saves no code', async (t) => {
  const temporary = scratchFolder(t);
  await run(t, temporary, { prelude: 'process.uptime = () => 60' });
  t.deepEqual(filesIn(temporary), []);
});

linuxTest('the compile cache has nothing from the capture or the command line', async (t) => {
  const temporary = scratchFolder(t);
  const { output } = await run(t, temporary, { words: ['--client-id', '*,not-in-the-source', CAPTURE] });
  const cached = Buffer.concat(filesIn(temporary).map((path) => readFileSync(path)));
  t.true(cached.includes('correlationId'));

  const { clientId } = JSON.parse(output.stdout.split('\n')[0] ?? '');
  for (const text of [clientId, 'not-in-the-source', CAPTURE]) t.false(cached.includes(text), text);
});

function flipByte(path: string): void {
  const bytes = readFileSync(path);
  const middle = bytes.length >> 1;
  bytes.writeUInt8(bytes.readUInt8(middle) ^ 1, middle);
  writeFileSync(path, bytes);
}

/** Each function damages one file of the cache. `other` is the intact code of another file. */
const damages: Record<string, (path: string, other: Buffer) => void> = {
  'is empty': (path) => truncateSync(path, 0),
  'is cut short': (path) => truncateSync(path, statSync(path).size >> 1),
  'has a wrong bit': flipByte,
  'has bytes after its end': (path) => appendFileSync(path, 'x'),
  'has the code of another file': (path, other) => writeFileSync(path, other),
  'is missing': (path) => rmSync(path),
};
for (const [about, damage] of Object.entries(damages)) {
  linuxTest(`cached code that ${about} changes no output, and is replaced`, async (t) => {
    const temporary = scratchFolder(t);
    const { output } = await run(t, temporary);
    const paths = filesIn(temporary);
    const intact = paths.map((path) => readFileSync(path));
    for (const [index, path] of paths.entries()) damage(path, intact.at(index - 1) as Buffer);

    t.deepEqual(await run(t, temporary), { output, code: ['compiled'] });
    t.deepEqual(await run(t, temporary), { output, code: ['cached'] });
  });
}

linuxTest("a compile cache that can't be written changes no output", async (t) => {
  const temporary = scratchFolder(t);
  const { output } = await run(t, temporary);
  for (const path of filesIn(temporary)) {
    rmSync(path);
    mkdirSync(path);
  }
  t.deepEqual(await run(t, temporary), { output, code: ['compiled'] });
});

linuxTest('code that was cached under other V8 flags changes no output', async (t) => {
  const temporary = scratchFolder(t);
  const { output } = await run(t, temporary, { nodeOptions: ['--no-lazy'] });
  t.deepEqual(await run(t, temporary), { output, code: ['compiled'] });
  t.deepEqual(await run(t, temporary, { nodeOptions: ['--no-lazy'] }), { output, code: ['cached'] });
});

/** Names the V8 flags that are set on standard error. V8 reports there too if it doesn't know a flag. */
const LIST_FLAGS = `
  const v8 = require('node:v8');
  const { setFlagsFromString } = v8;
  v8.setFlagsFromString = (flags) => { console.error(flags); setFlagsFromString(flags); };`;

/** As after many objects have survived a collection. */
const GROWN_HEAP = `${LIST_FLAGS}
  v8.getHeapSpaceStatistics = () => [{ space_name: 'new_space', space_used_size: 0, space_available_size: 8 << 20 }];`;

/** The arguments for a capture of about 500 kB. */
function readingLargeCapture(t: ExecutionContext): string[] {
  const script = Array.from({ length: 500 }, (_, second) => describeAll(second, 'topic:orders'));
  return ['--quiet', '--since', '+498s', '--format', 'tree', scratchFile(t, 'large.pcap', captureOf({ script }))];
}

linuxTest('a large capture limits the growth of the heap, and saves code that a small one can use', async (t) => {
  const temporary = scratchFolder(t);
  const large = await run(t, temporary, { words: readingLargeCapture(t), prelude: GROWN_HEAP });
  t.regex(large.output.stderr, /^(--semi-space-growth-factor=\d --heap-growing-percent=\d+\n){2}$/);

  const small = await run(t, temporary, { words: ['--quiet', ...TREE], prelude: LIST_FLAGS });
  t.like(small, { output: { stderr: '' }, code: ['cached'] });
});

for (const [runtime, versions] of Object.entries({ 'Node 27': { node: '27.0.0' }, Bun: { bun: '1.5.0' } })) {
  linuxTest(`no V8 flag is set on ${runtime}`, async (t) => {
    const standIn = `Object.defineProperty(process, 'versions', { value: { ...process.versions, ...${JSON.stringify(versions)} } })`;
    const { output } = await run(t, scratchFolder(t), { words: readingLargeCapture(t), prelude: `${GROWN_HEAP}; ${standIn}` });
    t.is(output.stderr, '');
  });
}

linuxTest('after an upgrade, the cached code of a file with the same length is not run', async (t) => {
  const temporary = scratchFolder(t);
  const installed = scratchFolder(t);
  for (const path of ['package.json', 'bin', 'dist/bundle/cli']) cpSync(path, join(installed, path), { recursive: true });
  const settings = { launcher: join(installed, 'bin', 'kafka-dissect.js'), words: ['--version'] };
  await run(t, temporary, settings);

  const start = join(installed, 'dist/bundle/cli/start.cjs');
  const nextVersion = packageVersion().replaceAll(/\d/g, '9');
  writeFileSync(start, readFileSync(start, 'utf8').replace(`"${packageVersion()}"`, `"${nextVersion}"`));
  t.is((await run(t, temporary, settings)).output.stdout, `${nextVersion}\n`);
});

linuxTest('runs that write the compile cache at once print the same, and leave a cache that works', async (t) => {
  const temporary = scratchFolder(t);
  const expected = await outputWithoutCache(t);
  const runs = await Promise.all(Array.from({ length: 4 }, () => run(t, temporary)));
  for (const { output } of [...runs, await run(t, temporary)]) t.deepEqual(output, expected);

  t.deepEqual(await run(t, temporary), { output: expected, code: ['cached'] });
});
