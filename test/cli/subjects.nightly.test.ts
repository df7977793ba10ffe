import { copyFileSync, mkdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import test from 'ava';
import { linuxTest } from '../helpers/linux.ts';
import { cliPath, runCli, runInProcess, runScript, spawnCli } from '../helpers/run-cli.ts';
import { scratchFolder } from '../helpers/scratch.ts';

const INCIDENT = 'captures/incident-max-message-bytes.pcap.gz';
const CONFIGS = 'captures/incident-orders-retention.pcap.gz';
const GROUPS = 'test/data/cluster/healthy-steady.pcap.gz';
const TERMINAL = { columns: 120, rows: 50 };

const wordsOf = (line: string, capture: string) => [...line.split(' '), capture];

for (const [line, meaning, capture] of [
  ['trace client billing', 'trace --client-id billing', INCIDENT],
  ['trace client 127.0.20.7', 'trace --client 127.0.20.7', INCIDENT],
  ['trace terraform', 'trace --client-id terraform', INCIDENT],
  ['trace group/pricing', 'trace --group pricing', GROUPS],
  ['trace client billing --topic invoices', 'trace --client-id billing --topic invoices', INCIDENT],
  ['trace --errors client billing', 'trace --error= --client-id billing', INCIDENT],
  ['trace broker 2', 'trace --server 127.0.10.2:9092', INCIDENT],
  ['traffic 2', 'traffic --server 127.0.10.2:9092', INCIDENT],
  ['traffic broker 127.0.10.2:9092', 'traffic --server 127.0.10.2:9092', INCIDENT],
  ['traffic topic orders', 'traffic --topic orders', INCIDENT],
  ['timeline topic:invoices', 'timeline --topic invoices', INCIDENT],
  ['timeline invoices -f markdown', 'timeline --topic invoices -f markdown', INCIDENT],
  ['timeline broker 1', 'timeline --resource broker:1', CONFIGS],
  ['diff topic:orders topic:payments', 'diff --left topic:orders --right topic:payments', CONFIGS],
  ['diff topic orders payments', 'diff --left topic:orders --right topic:payments', CONFIGS],
  ['diff payments topic:orders', 'diff --left topic:payments --right topic:orders', CONFIGS],
  ['diff payments orders', 'diff --left topic:payments --right topic:orders', CONFIGS],
  ['diff topic orders --left @18:14 --right @18:18', 'diff --topic orders --left @18:14 --right @18:18', CONFIGS],
  ['--config max.message.bytes', '--key max.message.bytes', INCIDENT],
  ['describe --config=retention.*', 'describe --key retention.*', CONFIGS],
  ['--api Produce --errors', '--api Produce --error', INCIDENT],
  ['--api Produce --errors MESSAGE_TOO_LARGE', '--api Produce --error MESSAGE_TOO_LARGE', INCIDENT],
  ['--from 00:20:00 --to 00:20:10', '--since 00:20:00 --until 00:20:10', INCIDENT],
] as const) {
  test.serial(`${line} prints the same as ${meaning}`, async (t) => {
    const expected = await runCli(wordsOf(meaning, capture));
    t.not(expected.stdout, '');
    t.deepEqual(await runCli(wordsOf(line, capture)), expected);
  });
}

for (const [line, capture, message] of [
  ['trace client billing --client-id shipping', INCIDENT, /the subject means the same as --client-id/],
  ['trace pricing', GROUPS, /2 subjects are named pricing; choose one:\n.* trace group pricing .*\n.* trace client pricing /],
  ['diff topic:orders broker:1', CONFIGS, /diff compares two topics, two groups or two brokers/],
  ['diff client a b', CONFIGS, /diff compares two topics, two groups or two brokers/],
  ['diff topic a b --left @18:14', CONFIGS, /two subjects mean the same as --left and --right/],
  ['--config client.properties', INCIDENT, /--config takes a config key, such as retention\.ms, not the file client\.properties/],
  ['summary --config LICENSE', INCIDENT, /not the file LICENSE/],
  ['describe --errors', INCIDENT, /describe has no option --errors/],
  ['-o json', INCIDENT, /use --format json/],
  ['summary -o yaml', INCIDENT, /use --format with table, ndjson, csv or markdown/],
  ['--resource-type broker', INCIDENT, /--resource "broker:\*"/],
] as const) {
  test.serial(`${line} is refused with advice`, async (t) => {
    const { code, stdout, stderr } = await runCli(wordsOf(line, capture));
    t.deepEqual([code, stdout], [2, '']);
    t.regex(stderr, message);
  });
}

test.serial('--resource with a type alone says how to select that type', async (t) => {
  t.regex((await runCli(['--resource', 'broker', CONFIGS])).stderr, /write --resource "broker:\*"/);
  t.notRegex((await runCli(['--resource', 'topic:broker', CONFIGS])).stderr, /For all resources/);
});

test.serial('an unknown name gets only an error, on a terminal and in a pipe', async (t) => {
  const onTerminal = await runInProcess(['trace', 'terrafrom', INCIDENT], TERMINAL);
  const piped = await runInProcess(['trace', 'terrafrom', INCIDENT]);

  for (const { code, stderr } of [onTerminal, piped]) {
    t.is(code, 1);
    t.regex(stderr.toString(), /no file, topic, group, client or broker is named terrafrom\n.*Similar names: "terraform"/);
  }
  t.is(onTerminal.stdout.length, 0);
  t.is(piped.stdout.length, 0);
});

for (const line of ['traffic topics', 'trace topic', 'timeline groups']) {
  test.serial(`${line} fails, and says how to list the names`, async (t) => {
    const { code, stdout, stderr } = await runCli(wordsOf(line, INCIDENT));
    t.is(code, 1);
    t.is(stdout, '');
    t.regex(stderr, /Try:\n.* kafka-dissect describe (topics|groups) captures\//);
  });
}

test.serial('a name without its kind is looked up in a pipe too', async (t) => {
  const { code, stdout, stderr } = await spawnCli(['trace', 'missing', '-'], { input: readFileSync(INCIDENT) });
  t.deepEqual([code, stdout], [1, '']);
  t.regex(stderr, /no file, topic, group, client or broker is named missing/);
});

for (const command of ['trace', 'traffic']) {
  linuxTest(`${command} with --interface and a name without its kind fails`, async (t) => {
    const { code, stderr } = await spawnCli([command, 'orders', '--interface', 'eth7']);
    t.is(code, 1);
    t.regex(stderr, new RegExp(`give the kind too: ${command} topic orders`));
  });
}

for (const line of ['trace nothing missing.pcap', 'diff nothing invoices missing.pcap']) {
  test.serial(`${line} names the missing capture too, since the name may be in it`, async (t) => {
    const { code, stdout, stderr } = await runCli(wordsOf(line, INCIDENT));
    t.deepEqual([code, stdout], [1, '']);
    t.regex(stderr, /missing\.pcap.*no such file/i);
    t.regex(stderr, /is named nothing/);
  });
}

test.serial('a broker without a known address is an error, not an empty trace', async (t) => {
  const { code, stderr } = await runCli(['trace', 'broker', '9', INCIDENT]);
  t.is(code, 1);
  t.regex(stderr, /name it by its address/);
});

test.serial('names without a capture are missing files', async (t) => {
  const { code, stderr } = await runCli(['diff', 'before', 'after']);
  t.is(code, 1);
  t.regex(stderr, /before: capture-unreadable/);
});

linuxTest('an existing file, or a pattern that matches one, is a capture and no subject', async (t) => {
  const cwd = scratchFolder(t);
  mkdirSync(join(cwd, 'broker'));
  for (const name of ['client', 'terraform', 'broker/1']) copyFileSync(INCIDENT, join(cwd, name));

  for (const word of ['client', 'terraform', 'broker/*']) {
    const { code, stdout } = await runScript(`node '${cliPath}' trace '${word}' '${resolve(INCIDENT)}'`, {}, cwd);
    t.is(code, 0, word);
    t.regex(stdout, /"billing"/, word);
  }
});
