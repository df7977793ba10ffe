import { chmodSync, copyFileSync, linkSync, lstatSync, readdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { linuxTest } from '../helpers/linux.ts';
import { runCli, runScript } from '../helpers/run-cli.ts';
import { scratchFolder } from '../helpers/scratch.ts';

/** A folder of files that must not be lost, and a way to run a command line in which `@` stands for it. */
function evidence(t: ExecutionContext) {
  const folder = scratchFolder(t);
  chmodSync(folder, 0o755);
  const path = (name: string) => join(folder, name);
  copyFileSync('captures/kafka2.8-franz-v4.pcap', path('a.pcap'));
  copyFileSync('captures/kafka4.1-kafkajs-v2.pcap.gz', path('b.gz'));
  copyFileSync('captures/kafka4.1-tls-failing-handshakes.keys', path('keys'));
  writeFileSync(path('old'), '<html>');
  symlinkSync('a.pcap', path('soft'));
  linkSync(path('a.pcap'), path('hard'));
  const run = (line: string) =>
    line.includes('kafka_dissect') ? runScript(line, {}, folder) : runCli(line.split(' ').map((word) => word.replace('@', `${folder}/`)));
  return { path, run, contents: () => readdirSync(folder).map((name) => [name, readFileSync(path(name), 'hex')]) };
}

const failures = [
  ['report @a.pcap -o @a.pcap', 2, /would write over .*a\.pcap/],
  ['report @a.pcap -o @soft', 2, /would write over/],
  ['-w @hard @a.pcap', 2, /would write over/],
  ['--keylog @keys -w @keys @a.pcap', 2, /would write over .*keys/],
  ['report -o @b.gz @a.pcap', 2, /would replace a capture/],
  ['report -o @keys @a.pcap', 2, /would replace a capture, key log/],
  ['report --empty -o @a.pcap', 2, /would replace a capture/],
  ['-w @a.pcap @missing', 1, /a\.pcap was not replaced/],
  ['--redact -w @a.pcap @b.gz @missing', 1, /a\.pcap was not replaced/],
  ['-w @new @missing', 1, /new was not written/],
  ['report -o @old @missing', 1, /old was not replaced/],
  ['report -o @nowhere/x.html @a.pcap', 74, /nowhere\/x\.html.*ENOENT/],
  ['-w @a.pcap/x @a.pcap', 74, /a\.pcap\/x.*ENOTDIR/],
  ['report -o @ @a.pcap', 74, /EISDIR/],
  ['kafka_dissect --redact -w a.pcap < a.pcap', 2, /would write over standard input/],
  ['kafka_dissect -w - a.pcap >> a.pcap', 2, /would write over a\.pcap/],
  ['ulimit -f 2; kafka_dissect -w old a.pcap', 74, /old.*EFBIG/],
  ['ulimit -f 2; kafka_dissect report -o old a.pcap', 74, /old.*EFBIG/],
] as const;
for (const [line, code, message] of failures) {
  linuxTest(`${line} exits ${code} and leaves the folder as it was`, async (t) => {
    const { run, contents } = evidence(t);
    const before = contents();
    const ended = await run(line);
    t.is(ended.code, code);
    t.regex(ended.stderr, message);
    t.deepEqual(contents(), before);
  });
}

linuxTest('a file is replaced through its link, and keeps its mode', async (t) => {
  const { run, path } = evidence(t);
  symlinkSync('old', path('latest'));
  for (const name of ['old', 'a.pcap']) chmodSync(path(name), 0o660);
  for (const _ of ['text', 'page']) t.is((await run('report -o @latest @a.pcap')).code, 0);
  t.true(lstatSync(path('latest')).isSymbolicLink() && readFileSync(path('old')).includes('<title>'));
  t.is(statSync(path('old')).mode & 0o777, 0o660);
});

/** Each line writes the file `new`, with a umask of 022. The inputs begin with mode 644. */
const modes = [
  ['kafka_dissect -w new a.pcap', 0o644],
  ['umask 077; kafka_dissect -w new a.pcap', 0o600],
  ['chmod 600 a.pcap; kafka_dissect -w new a.pcap', 0o600],
  ['chmod 640 a.pcap; kafka_dissect report -o new a.pcap', 0o640],
  ['chmod 400 a.pcap; kafka_dissect --redact -w new a.pcap', 0o600],
  ['chmod 600 b.gz; kafka_dissect -w new a.pcap b.gz', 0o600],
  ['chmod 600 keys; kafka_dissect report --keylog keys -o new a.pcap', 0o600],
  ['chmod 600 a.pcap; kafka_dissect -w new soft', 0o600],
  ['chmod 600 a.pcap; touch new; kafka_dissect -w new a.pcap', 0o600],
  ['touch new; chmod 600 new; kafka_dissect -w new a.pcap', 0o600],
  ['chmod 640 a.pcap; kafka_dissect report -o new < a.pcap', 0o640],
  ['mkdir -m 700 in; cp a.pcap in; kafka_dissect -w new in/a.pcap', 0o600],
  ['mkdir -m 750 in; cp a.pcap in; kafka_dissect -w new in', 0o640],
  ['mkdir -p in/deep; chmod 700 in; cp a.pcap in/deep; ln -s in/deep link; kafka_dissect report -o new link/a.pcap', 0o600],
  ['mkdir -m 700 in; ln -s ../a.pcap in; kafka_dissect -w new in/a.pcap', 0o644],
  ['mkdir -m 700 in; cp keys in; kafka_dissect report --keylog in/keys -o new a.pcap', 0o600],
  ['mkdir -m 700 in; cp a.pcap in; kafka_dissect report -o new < in/a.pcap', 0o600],
  ['cat a.pcap | kafka_dissect report -o new', 0o600],
  ['kafka_dissect report --empty -o new', 0o644],
] as const;
for (const [line, mode] of modes) {
  linuxTest(`${line} gives mode ${mode.toString(8)}`, async (t) => {
    const { run, path } = evidence(t);
    const { code, stderr } = await run(`umask 022; chmod 644 a.pcap b.gz keys; ${line}`);
    t.is(code, 0, stderr);
    t.is(statSync(path('new')).mode & 0o777, mode);
  });
}

linuxTest('- and pipes are written directly', async (t) => {
  const { run, path } = evidence(t);
  t.true((await run('kafka_dissect report -o - a.pcap')).stdout.includes('<title>'));
  t.true((await run('mkfifo pipe; cat pipe & kafka_dissect -w pipe a.pcap; wait')).stdout.includes('Extract by'));
  t.true(statSync(path('pipe')).isFIFO());
});
