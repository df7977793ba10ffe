import { chmodSync, copyFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { delimiter, join, resolve } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { readCommandLine } from '../../src/cli/arguments/command-line.ts';
import { summaryOptions } from '../../src/cli/arguments/options.ts';
import { linuxTest } from '../helpers/linux.ts';
import { whyMissing } from '../helpers/maven.ts';
import { cliPath, type Ended, runCli, runScript } from '../helpers/run-cli.ts';
import { scratchFolder } from '../helpers/scratch.ts';
import { blocksMarked, mentionedArguments } from './commands.ts';
import { brokenLinks, documents } from './documents.ts';

// Runs the blocks marked `sh test`. Commands in prose are parsed, never executed, except those of docs/questions.md.
// Blocks of `console` are run by examples.nightly.test.ts, fleet.nightly.test.ts and integrations.nightly.test.ts.

const CAPTURE = resolve('captures/kafka2.8-franz-v4.pcap');
const TLS = resolve('captures/kafka4.1-java-tls1.3-client-certificate');
const EXCHANGES = /^(\{"type":"exchange".*\n){8}$/;

/** In the place of what needs a network, rights or a cluster: each hands on to the next, and tcpdump writes a capture. */
const standIns: Record<string, string> = {
  sudo: 'exec "$@"',
  ssh: 'shift; exec sh -c "$*"',
  docker: '[ "$1" != cp ] || exec tar -c exchanges.pcap; while [ "$1" != tcpdump ]; do shift; done; exec "$@"',
  kubectl: 'while [ "$1" != -- ]; do shift; done; shift; [ "$1" = sleep ] || exec "$@"',
  tcpdump: `while [ "$1" != -w ]; do shift; done; if [ "$2" = - ]; then cat '${CAPTURE}'; else cp '${CAPTURE}' "$2"; fi`,
  kcat: `openssl s_server -www -naccept 1 -unix broker -key '${resolve('test/data/tls/rsa.key.pem')}' -cert '${resolve('test/data/tls/rsa.cert.pem')}' &
    until [ -S broker ]; do sleep 0.1; done; openssl s_client -unix broker < /dev/null; kill $!`,
  'kafka-dissect': `exec '${process.execPath}' '${cliPath}' "$@"`,
};

/** What shows that a block worked: a part of the block, the command that follows it, and what both print. */
const proofs: readonly (readonly [part: string, command: string, printed: RegExp])[] = [
  ['keylog.so', 'cat client.keys', /^CLIENT_HANDSHAKE_TRAFFIC_SECRET /m],
  ['docker cp', '', /^\{"type":"capture".*"complete":8,/],
  ['editcap', 'kafka-dissect kafka.pcapng', /"tls":\{"version":"TLSv1\.3"/],
  ['> kafka.pcap', 'kafka-dissect kafka.pcap', EXCHANGES],
  ['-w kafka.pcap', 'kafka-dissect kafka.pcap', EXCHANGES],
  ['| kafka-dissect -', '', EXCHANGES],
];

const pages = documents.map((document) => ({ document, markdown: readFileSync(document, 'utf8') }));

/** Which of these programs a command needs that aren't installed. */
function whyNot(command: string, programs: readonly string[]): string[] {
  return programs.filter((name) => new RegExp(`\\b${name} `).test(command)).flatMap((name) => whyMissing(name) ?? []);
}

/** Runs commands where the stand-ins and the files that the documents speak of are. */
async function run(t: ExecutionContext, script: string): Promise<Ended> {
  const folder = scratchFolder(t);
  for (const [name, lines] of Object.entries(standIns)) {
    writeFileSync(join(folder, name), `#!/bin/sh\n${lines}\n`);
    chmodSync(join(folder, name), 0o755);
  }
  copyFileSync(CAPTURE, join(folder, 'exchanges.pcap'));
  for (const ending of ['pcap', 'keys']) copyFileSync(`${TLS}.${ending}`, join(folder, `kafka.${ending}`));
  const [, program = ''] = /^```c\n(.*?)^```$/ms.exec(readFileSync('docs/tls.md', 'utf8')) ?? [];
  writeFileSync(join(folder, 'keylog.c'), program);
  return runScript(script, { PATH: `${folder}${delimiter}${process.env['PATH'] ?? ''}` }, folder);
}

const blocks = pages.flatMap(({ document, markdown }) =>
  [...new Set(blocksMarked(markdown, 'sh test'))].map((command) => ({ document, command })),
);

test('the documents have commands of every kind', (t) => {
  t.true(blocks.length > 5 && pages.flatMap(({ markdown }) => mentionedArguments(markdown)).length > 10);
});

test('only marked blocks are run; other commands are split into arguments', (t) => {
  const markdown = [
    "Never run `touch FILE`, but `cat x | kafka-dissect --filter 'port 9092' 2> log`.",
    '    kafka-dissect summary \\\n      x.pcap | jq .',
    '```sh\nkafka-dissect -h\n```',
    '```sh test\necho marked\n```',
  ].join('\n\n');
  t.deepEqual(blocksMarked(markdown, 'sh test'), ['echo marked']);
  t.deepEqual(mentionedArguments(markdown), [['--filter', 'port 9092'], ['summary', 'x.pcap'], ['-h']]);
});

for (const { document, command } of blocks) {
  const missing = whyNot(command, ['cc', 'openssl', 'editcap']);
  (missing.length === 0 ? linuxTest : test.skip)(`${document}, works: ${command}${missing.join()}`, async (t) => {
    const [, proof, printed] = proofs.find(([part]) => command.includes(part)) ?? [];
    if (printed === undefined) return t.fail('nothing says what shows that it worked');
    const { stdout, stderr } = await run(t, `${command}\n${proof}`);
    t.regex(stdout, printed, stderr);
  });
}

for (const { document, markdown } of pages) {
  for (const [line, args] of new Map(mentionedArguments(markdown).map((each) => [each.join(' '), each]))) {
    test(`${document}, parses: kafka-dissect ${line}`, (t) => {
      t.notThrows(() => readCommandLine(args.map((arg) => (arg === 'SHELL' ? 'bash' : arg))));
    });
  }
}

test('every script of npm that the documents name is there', (t) => {
  const { scripts } = JSON.parse(readFileSync('package.json', 'utf8')) as { scripts: Record<string, string> };
  const names = pages.flatMap(({ markdown }) => markdown.match(/(?<=npm run )[\w:]+/g) ?? []);
  t.true(names.length > 0);
  t.deepEqual(
    names.filter((name) => scripts[name] === undefined),
    [],
  );
});

/** The questions use the names in these captures. */
const INCIDENTS = ['captures/incident-max-message-bytes.pcap.gz', 'captures/incident-orders-retention.pcap.gz'];
const questions = readFileSync('docs/questions.md', 'utf8').match(/(?<=\| `)[^`]+(?=` \|$)/gm) ?? [];

test('the commands of docs/questions.md are found', (t) => {
  t.true(questions.length >= 20);
});

for (const question of questions) {
  test(`docs/questions.md, has a result for a sample capture: ${question}`, async (t) => {
    const report = join(scratchFolder(t), 'report.html');
    const args = question.split(' ').map((word) => (word === 'report.html' ? report : word));
    let hasResult = false;
    for (const capture of INCIDENTS) {
      const { code, stdout } = await runCli([...args, capture]);
      const hasRows = stdout !== '' && !stdout.startsWith('{"type":"unseen"');
      hasResult = code === 0 && (hasRows || existsSync(report));
      if (hasResult) break;
    }
    t.true(hasResult);
  });
}

test('docs/summary.md explains each type of row', (t) => {
  const explained =
    readFileSync('docs/summary.md', 'utf8')
      .split('## Row types')[1]
      ?.match(/(?<=^\| `)\w+/gm) ?? [];
  t.deepEqual([...explained].sort(), [...summaryOptions.rows.choices].sort());
});

for (const document of [
  'ARCHITECTURE.md',
  'CHANGELOG.md',
  'CONTRIBUTING.md',
  'SECURITY.md',
  '.ci/README.md',
  'src/analysis/README.md',
  'test/README.md',
]) {
  test(`${document} links to what is there`, (t) => {
    t.deepEqual(brokenLinks(document), []);
  });
}
