import { chmodSync, copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { delimiter, join, resolve } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { whyMissing } from '../helpers/maven.ts';
import { cliPath, type Ended, runScript } from '../helpers/run-cli.ts';
import { scratchFolder } from '../helpers/scratch.ts';
import { documents } from './documents.ts';

// Blocks of `console` are run by examples.test.ts, fleet.test.ts and integrations.test.ts.

const INCIDENT = 'captures/incident-orders-retention.pcap.gz';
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
  tshark: 'echo "not run: without -r, tshark captures from a network interface" >&2; exit 1',
  kcat: `openssl s_server -www -naccept 1 -unix broker -key '${resolve('test/data/tls/rsa.key.pem')}' -cert '${resolve('test/data/tls/rsa.cert.pem')}' &
    until [ -S broker ]; do sleep 0.1; done; openssl s_client -unix broker < /dev/null; kill $!`,
  'kafka-dissect': `exec '${process.execPath}' '${cliPath}' "$@"`,
};

/** What shows that a block worked: a part of the block, the command that follows it, and what both print. */
const proofs: readonly (readonly [part: string, command: string, printed: RegExp])[] = [
  ['keylog.so', 'cat client.keys', /^CLIENT_HANDSHAKE_TRAFFIC_SECRET /m],
  ['editcap', 'kafka-dissect kafka.pcapng', /"tls":\{"version":"TLSv1\.3"/],
  ['> kafka.pcap', 'kafka-dissect kafka.pcap', EXCHANGES],
  ['-w kafka.pcap', 'kafka-dissect kafka.pcap', EXCHANGES],
  ['| kafka-dissect -', '', EXCHANGES],
];

/** What stands for something else in a command, and what that is here. */
const placeholders: Readonly<Record<string, string>> = {
  CAPTURE: 'exchanges.pcap',
  'CAPTURE..': 'exchanges.pcap',
  BEFORE: 'exchanges.pcap',
  AFTER: 'exchanges.pcap',
  ID: 'x839d0b3f4bf3f4c',
  NAME: 'DescribeConfigs',
  CODE: 'tcp-gap',
  SHELL: 'bash',
};

/** Commands that are not run here, by how they begin, and why. Every other one is. */
const notRun: Readonly<Record<string, readonly string[]>> = {
  'test/newcomer/walk.sh installs, tests, packs, and reads the manual page': ['npm ci', 'npm install', 'man '],
  'measures speed for an hour': [
    'npm run bench',
    'time kafka-dissect',
    'valgrind',
    'tcpdump -w /dev/null',
    'tshark -Y kafka.api_key==32',
    'tshark -T ek',
    'jq -c .clientId',
    'gzip -dc',
    'node -e 0',
  ],
  'builds the page of the library, as .ci/run does': ['npm run docs:api'],
  "is of Windows alone: options and defaults are those of Microsoft's reference": ['pktmon'],
  'needs the right to capture, or gives it': ['dumpcap', 'sudo setcap'],
  'needs a broker that runs': ['java -jar extract-tls-secrets', 'kafka-topics', 'kafka-consumer-groups'],
  'test/docs/integrations.test.ts installs the same package': ['pip install duckdb-cli'],
};

interface CommandLine {
  readonly document: string;
  readonly command: string;
}

/** What `pattern` finds in the documents, once each. */
function find(pattern: RegExp, without = /^$/g): CommandLine[] {
  return documents.flatMap((document) => {
    const text = readFileSync(document, 'utf8').replaceAll(without, '');
    return [...new Set([...text.matchAll(pattern)].map(([, command = '']) => command.trimEnd()))].map((command) => ({ document, command }));
  });
}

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
  copyFileSync(INCIDENT, join(folder, 'capture.pcap'));
  copyFileSync(CAPTURE, join(folder, 'exchanges.pcap'));
  mkdirSync(join(folder, 'hosts', 'broker-1'), { recursive: true });
  copyFileSync(CAPTURE, join(folder, 'hosts', 'broker-1', 'capture.pcap'));
  copyFileSync('captures/kafka4.1-franz-v4.pcap.zst', join(folder, 'capture.pcap.zst'));
  for (const ending of ['pcap', 'keys']) copyFileSync(`${TLS}.${ending}`, join(folder, `kafka.${ending}`));
  const [, program = ''] = /^```c\n(.*?)^```$/ms.exec(readFileSync('docs/tls.md', 'utf8')) ?? [];
  writeFileSync(join(folder, 'keylog.c'), program);
  return runScript(script, { PATH: `${folder}${delimiter}${process.env['PATH'] ?? ''}` }, folder);
}

const blocks = find(/^```sh\n(.*?)^```$/gms);
const FENCED = /^```.*?^```$/gms;
const lines = [...find(/(?<!`)`([a-z][\w-]* [^`\n]+)`/g, FENCED), ...find(/^ {4}(\w.*)$/gm, FENCED)];

test('the documents have commands of every kind', (t) => {
  t.true(blocks.length > 5 && lines.length > 10);
});

for (const { document, command } of blocks) {
  const missing = whyNot(command, ['cc', 'openssl', 'editcap']);
  (missing.length === 0 ? test : test.skip)(`${document}, works: ${command}${missing.join()}`, async (t) => {
    const [, proof, printed] = proofs.find(([part]) => command.includes(part)) ?? [];
    if (printed === undefined) return t.fail('nothing says what shows that it worked');
    const { stdout, stderr } = await run(t, `${command}\n${proof}`);
    t.regex(stdout, printed, stderr);
  });
}

const known = Object.values(notRun).flat();
for (const { document, command } of lines.filter((line) => !known.some((beginning) => line.command.startsWith(beginning)))) {
  const missing = whyNot(command, ['jq', 'zstd']);
  (missing.length === 0 ? test : test.skip)(`${document}, runs: ${command}${missing.join()}`, async (t) => {
    const words = command.split(' ').map((word) => placeholders[word] ?? word);
    const { code, stderr } = await run(t, `set -o pipefail; { ${words.join(' ')}; } < exchanges.pcap`);
    t.is(code, 0, stderr);
  });
}

test('the documents have every command that is said not to be run', (t) => {
  t.deepEqual(
    known.filter((beginning) => !lines.some(({ command }) => command.startsWith(beginning))),
    [],
  );
});

test('every script of npm that the documents name is there', (t) => {
  const { scripts } = JSON.parse(readFileSync('package.json', 'utf8')) as { scripts: Record<string, string> };
  const names = find(/npm run ([\w:]+)/g).map(({ command }) => command);
  t.true(names.length > 0);
  t.deepEqual(
    names.filter((name) => scripts[name] === undefined),
    [],
  );
});
