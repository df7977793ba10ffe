import test from 'ava';
import { readCommandLine } from '../../src/cli/arguments/command-line.ts';
import { COMMANDS } from '../../src/cli/arguments/commands.ts';
import { linuxTest } from '../helpers/linux.ts';
import { pcapFile, tcpConversation } from '../helpers/packets.ts';
import { runCli, runScript, spawnCli } from '../helpers/run-cli.ts';
import { sampleMessages } from '../helpers/sample-capture.ts';

/** Command lines that mean the same. */
const same: readonly (readonly [string, string])[] = [
  ['-q summary a.pcap', 'summary a.pcap -q'],
  ['--key retention.ms timeline a.pcap', 'timeline --key=retention.ms a.pcap'],
  ['-f table summary a.pcap', 'summary a.pcap --format=table'],
  ['-qf line a.pcap', '-q -fline a.pcap'],
  ['-f=line a.pcap', '--format line a.pcap'],
  ['-r a.pcap', 'a.pcap'],
  ['-r a.pcap b.pcap', 'a.pcap b.pcap'],
  ['-r a.pcap show 17', 'show 17 a.pcap'],
  ['a.pcap summary -q', 'summary a.pcap -q'],
  ['a.pcap show 17 b.pcap', 'show 17 a.pcap b.pcap'],
  ['-nnl a.pcap', 'a.pcap'],
  ['--json a.pcap', '-f ndjson a.pcap'],
  ['-V a.pcap', '-f tree --full a.pcap'],
  ['--clientId a a.pcap', '--client-id a a.pcap'],
  ['--client-id a --client-id b a.pcap', '--client-id a,b a.pcap'],
  ['--api 32 --api AlterConfigs a.pcap', '--api 32,AlterConfigs a.pcap'],
  ['--error --error 29 a.pcap', '--error= a.pcap'],
  ['--error a.pcap', '--error= a.pcap'],
  ['--error summary a.pcap', 'summary --error= a.pcap'],
  ['--error 29,3 a.pcap', '--error=29,3 a.pcap'],
  ['--redact a.pcap', '--redact= a.pcap'],
  ['-q -q a.pcap', '-q a.pcap'],
  ['-f json a.pcap', '--json -f ndjson a.pcap'],
  ['--strict=1 a.pcap', '--strict a.pcap'],
  ['--strict=true --full=false --json=0 a.pcap', '--strict a.pcap'],
  ['-q true', '-q ./true'],
  ['-qV -c3 -w- a.pcap', '--quiet --trees --count 3 --write - a.pcap'],
  ['diff a.pcap -rb.pcap', 'diff a.pcap b.pcap'],
  ['diff -r a.pcap -r a.pcap', 'diff a.pcap a.pcap'],
  ['show -r a.pcap 17', 'show 17 a.pcap'],
  ['--error -1,3 a.pcap', '--error=-1,3 a.pcap'],
  ['--keylog a,b --keylog c 007', '--keylog=a,b --keylog=c ./007'],
  ['--topic summary --topic b a.pcap', '--topic=summary,b a.pcap'],
  ['-- summary', './summary'],
];
for (const [line, other] of same) {
  test(`"${line}" means "${other}"`, (t) => {
    const read = (text: string) => {
      const line = readCommandLine(text.split(' '));
      if (line.asksFor !== 'run') throw new Error(`${text} asks for ${line.asksFor}`);
      const { r, afterRedact, nameHint, inputs, ...options } = line.parsed;
      return { command: line.command.name, options, inputs: inputs.map((word) => word.replace('./', '')) };
    };
    t.deepEqual(read(line), read(other));
  });
}

test('an option takes a value in every command, or in none', (t) => {
  const kinds = new Map<string, boolean>();
  for (const [name, { type }] of COMMANDS.flatMap(({ options }) => Object.entries(options))) {
    const valued = type === 'string';
    t.is(kinds.get(name) ?? valued, valued, name);
    kinds.set(name, valued);
  }
});

const CAPTURE = 'captures/kafka2.8-franz-v4.pcap';

linuxTest('a capture that is piped in, or a file as standard input, needs no name', async (t) => {
  const named = await runCli(['-q', '-f', 'line', CAPTURE]);
  for (const line of [`cat ${CAPTURE} | kafka_dissect -q -f line`, `kafka_dissect -q -f line < ${CAPTURE}`]) {
    const { code, stdout, stderr } = await runScript(line);
    t.is(code, 0, stderr);
    t.is(stdout, named.stdout);
  }
  t.is((await runScript('kafka_dissect < /dev/null')).code, 2);
});

test('--count stops after so many exchanges, and says what was read until then', async (t) => {
  const all = await runCli(['-q', CAPTURE]);
  const { code, stdout, stderr } = await runCli(['--count', '2', CAPTURE]);
  t.is(code, 0);
  t.is(stdout, all.stdout.split('\n').slice(0, 2).join('\n').concat('\n'));
  t.regex(stderr, /exchanges\s+2 complete, 0 partial, 0 unanswered/);
});

test('a time without a date refers to the day of the capture', async (t) => {
  const incident = 'captures/incident-orders-retention.pcap.gz';
  const short = await runCli(['-q', '-f', 'line', '--since', '18:17:07', incident]);
  const whole = await runCli(['-q', '-f', 'line', '--since', '2026-11-29T18:17:07Z', incident]);
  t.is(short.stdout, whole.stdout);
  t.true(short.stdout.length > 0);
  const sides = (day: string) => ['diff', '-q', '--left', `@${day}18:14:46`, '--right', `@${day}18:16:46`, incident];
  const diff = await runCli(sides(''));
  t.is(diff.stdout, (await runCli(sides('2026-11-29T'))).stdout, diff.stderr);
  t.true(diff.stdout.length > 0);
});

test('a pattern that no shell expanded means the files that it matches', async (t) => {
  const files = await runCli(['-q', 'captures/rotated-1.pcap', 'captures/rotated-2.pcap']);
  t.is((await runCli(['-q', 'captures/rotated-?.pcap'])).stdout, files.stdout);
  t.regex((await runCli(['captures/none-*.pcap'])).stderr, /none-\*\.pcap: capture-unreadable: no such file/);
});

test('a capture without DescribeConfigs says which APIs it has, and how to print them', async (t) => {
  const METADATA = 3;
  const messages = sampleMessages(1);
  const request = messages[0]?.bytes as Uint8Array;
  new DataView(request.buffer).setInt16(4, METADATA);
  const input = pcapFile(tcpConversation({ messages }));
  const hint =
    /^kafka-dissect: No DescribeConfigs in this capture\.\n {2}The capture has 1 Metadata request.*\n.* summary .*\n.* --api all -f line /;
  t.regex((await spawnCli(['-'], { input })).stderr, hint);
  for (const words of [['-q'], ['--api', 'all'], ['summary']]) t.notRegex((await spawnCli([...words, '-'], { input })).stderr, hint);
});
