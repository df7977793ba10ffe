import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { COMMANDS, DEFAULT_COMMAND, NAMED_COMMANDS } from '../../src/cli/arguments/commands.ts';
import { linuxTest } from '../helpers/linux.ts';
import { runCli, runScript } from '../helpers/run-cli.ts';
import { scratchFolder } from '../helpers/scratch.ts';

const { version: packageVersion } = JSON.parse(readFileSync('package.json', 'utf8')) as { version: string };

const errors: readonly (readonly [string, readonly string[], RegExp])[] = [
  ['no capture', [], /no capture given: name a file, or pipe one in/],
  ['an unknown option', ['--nope', 'x.pcap'], /there is no option --nope\n/],
  ['a misspelt option', ['--formt', 'tree', 'x.pcap'], /there is no option --formt: did you mean --format\?/],
  ['a misspelt command', ['summry', 'x.pcap'], /no command or file summry: did you mean summary\?/],
  ['the end of an option', ['--secrets', 'x.pcap'], /no option --secrets: did you mean --show-secrets\?/],
  ['the beginning of an option', ['--slow', '1s', 'x.pcap'], /no option --slow: did you mean --slower-than\?/],
  ['a part of two options', ['--id', '7', 'x.pcap'], /did you mean --client-id or --correlation-id\?/],
  ['an option with one more word', ['traffic', '--group-id', 'a', 'x.pcap'], /did you mean --group\?/],
  ['a guessed command', ['clients', 'x.pcap'], /no command or file clients\. Try:\n {2}kafka-dissect describe clients x\.pcap\n/],
  ['a guessed command in the singular', ['lag', 'x.pcap'], /no command or file lag\. Try:\n {2}kafka-dissect traffic --rows lag x\.pcap\n/],
  ["another command's option", ['show', '1', '--client-id', 'a', 'x.pcap'], /show has no option --client-id/],
  ["a command's option without the command", ['--left', 'broker:1', 'x.pcap'], /--left is an option of diff/],
  ['a command without its operand', ['show'], /show needs EXCHANGE behind it/],
  ['an unknown format', ['--format', 'xml', 'x.pcap'], /--format takes table, tree, ndjson, line, configs or csv, not xml/],
  ["tcpdump's filter as a format", ['-f', 'port 9092', 'x.pcap'], /not port 9092; write --filter "port 9092" with --interface/],
  ["tcpdump's filter behind captures", ['x.pcap', 'port', '9092'], /port 9092 is not a file: write --filter "port 9092" with --interface/],
  ["tcpdump's filter before a capture", ['trace', 'net', '10.0.0.0/8', 'x.pcap'], /write --filter "net 10\.0\.0\.0\/8" with --interface/],
  ["tcpdump's filter before the key of --redact", ['port', '9092', '--redact', 's3cret', 'x.pcap'], /: port 9092 is not a file/],
  [
    'a broker to connect to',
    ['--list', '--bootstrap-server', 'a:19092,b:19092'],
    /doesn't connect to a cluster\n.*\n.*tcpdump .*"port 19092"/,
  ],
  ['a broker beside a capture', ['describe', '-b', 'a:9092', 'x.pcap'], /no option -b: .* doesn't connect to a cluster\nTry/],
  ['a ZooKeeper to connect to', ['--zookeeper', 'a:2181'], /tcpdump .*"port 9092"/],
  ['a topic as in kafka-configs', ['--entity-type', 'topics', '--entity-name', 'orders', 'x.pcap'], /--entity-type: use --topic orders\n/],
  ['a broker as in kafka-configs', ['--entity-name=1', '--entity-type=brokers', 'x.pcap'], /--entity-name: use --resource broker:1\n/],
  ['a command as an option', ['--describe', 'x.pcap'], /describe is a command, so write it without dashes/],
  ['a write', ['--alter', 'my x.pcap'], /changes nothing\n.*\n {2}kafka-dissect timeline "my x\.pcap"\n/],
  ['a recipe for a capture that is read, not written', ['--list', '-w', 'out.pcap', '-r', 'x.pcap'], /describe topics x\.pcap\n/],
  ['a recipe without a capture', ['--list'], /describe topics CAPTURE\n/],
  ['a guessed command with --redact', ['topic', '--redact', 's3cret', 'acme/x.pcap'], /kafka-dissect describe topics --redact x\.pcap\n/],
  ['a key log as in tshark', ['-o', 'tls.keylog_file:a.keys', 'x.pcap'], /use --keylog a\.keys\n/],
  ['a port to decode as Kafka', ['-d', 'tcp.port==9093,kafka', 'x.pcap'], /no option -d: Kafka is found on any port/],
  ['a time format of tshark', ['-t', 'ad', 'x.pcap'], /no option -t: .*--local and --relative/],
  ["an option of Kafka's tools", ['--config', 'client.properties', 'x.pcap'], /--config takes a config key/],
  ['an option of tshark', ['-Y', 'kafka', 'x.pcap'], /there is no option -Y: --resource/],
  ['--broker after describe', ['describe', '--broker', '1', 'x.pcap'], /describe has no option --broker: use describe broker 1\n/],
  ['--broker after summary', ['summary', '--broker', '1', 'x.pcap'], /use --server ADDRESS for .* or --resource broker:ID/],
  ['a client id as an address', ['describe', '--client', 'billing', 'x.pcap'], /did you mean --client-id billing\?/],
  ['a kind without a name', ['describe', 'topic', 'x.pcap'], /describe topic needs a name; describe topics lists them/],
  ['a kind before a folder', ['describe', 'group', 'src', 'x.pcap'], /src is a file, so write group\/src/],
  ['a subject in words and in an option', ['describe', 'topic', 'a', '--group', 'b', 'x.pcap'], /describe takes one subject/],
  ['a list with a subject', ['describe', 'clients', '--topic', 'a', 'x.pcap'], /leave out either clients or the option/],
  ['a config of all clients', ['describe', 'clients', '--key', 'acks', 'x.pcap'], /use describe client NAME/],
  ["another command's option that resembles one of its own", ['summary', '--api', 'Produce', 'x.pcap'], /summary has no option --api\n/],
  ['the byte layout in lines', ['--hex', '-f', 'line', 'x.pcap'], /the format is line here: use --format tree/],
  ['a subject without a capture', ['describe', 'topic', 'a'], /no capture given/],
  ['a value for a flag', ['--strict=maybe', 'x.pcap'], /--strict stands alone, or takes true or false, not maybe/],
  ['two keys', ['--redact=a', '--redact=b', 'x.pcap'], /--redact is given twice: leave one out/],
  [
    "another command's format",
    ['-f', 'markdown', 'x.pcap'],
    /not markdown; that is for summary, describe, traffic, trace, timeline or diff/,
  ],
  ['a format left out', ['x.pcap', '--format'], /--format needs table, tree, ndjson, line, configs or csv/],
  ['an option in place of a value', ['--key', '--quiet', 'x.pcap'], /--key needs a value, and --quiet is an option/],
  ['standard input twice', ['-', '-'], /- is given more than once/],
  ['a size that is none', ['--max-frame', 'huge', 'x.pcap'], /--max-frame takes a number of bytes, as in 65536 or 100MiB, not huge/],
  ['a depth that is none', ['-f', 'tree', '--depth', '-1', 'x.pcap'], /--depth takes a whole number from 0, not -1/],
  ['a count of nothing', ['-c', '0', 'x.pcap'], /--count takes a whole number from 1, not 0/],
  ['the byte layout in NDJSON', ['--hex', 'x.pcap'], /--hex is for trees, but the format is ndjson here: add --format tree/],
  ['a depth in NDJSON', ['--depth', '1', '-f', 'ndjson', 'x.pcap'], /--depth is for trees/],
  ['events among trees', ['--events', '-f', 'tree', 'x.pcap'], /--events adds lines of NDJSON.*use --format ndjson/],
  ['a filter for files', ['--filter', 'port 9092', 'x.pcap'], /--filter needs --interface/],
  ['an interface beside files', ['-i', 'lo', 'x.pcap'], /--interface lo reads no files: leave out x\.pcap/],
  ['two wishes for colour', ['--color', 'always', '--no-color', 'x.pcap'], /--no-color and --color exclude each other/],
  ['two times', ['--since', '1s', '--since', '2s', 'x.pcap'], /--since is given twice, as 1s and as 2s: leave one out/],
  ['two formats', ['--json', '-V', 'x.pcap'], /--format is given twice, as ndjson and as tree: leave one out/],
  ['two regular expressions', ['--key', '/a/', '--key', 'b', 'x.pcap'], /--key is given twice, and a regular expression stands alone/],
];

for (const [title, words, message] of errors) {
  test(`${title} is a usage error`, async (t) => {
    const { code, stdout, stderr } = await runCli(words);
    t.is(code, 2, stderr);
    t.is(stdout, '');
    t.regex(stderr, message);
    t.true(stderr.startsWith('kafka-dissect: '), stderr);
    t.true(stderr.endsWith('Try kafka-dissect -h\n'), stderr);
    t.notRegex(stderr, /\n\s+at /);
  });
}

/** hints.nightly.test.ts runs these. */
const WHOLE_COMMAND = /^ {2}kafka-dissect .*/gm;

for (const { name, options } of COMMANDS) {
  test(`the advice of kafka-dissect ${name} names only its own options`, async (t) => {
    const mistakes = ['-A', '-T', '-X', '-Y', '-v', '--broker', '--host', '--port'].map((option) => [option]);
    for (const words of [...mistakes, ['bash', 'port', '9092']]) {
      const { stderr } = await runCli([name, ...words].filter(Boolean));
      const advice = stderr.replace(/^.*?(no option \S+|not a file)/, '').replaceAll(WHOLE_COMMAND, '');
      for (const [, option = ''] of advice.matchAll(/--([a-z-]+)/g)) t.true(option in options, stderr);
      t.true('trees' in options || !advice.includes('-V'), stderr);
    }
  });
}

test('wire text in a usage error is escaped', async (t) => {
  const { stderr } = await runCli(['--max-frame', '\u001b[31m1', 'x.pcap']);
  t.true(stderr.includes('not \\u001b[31m1'), stderr);
});

test('--help explains every option, below the examples', async (t) => {
  const { code, stdout, stderr } = await runCli(['--help']);
  t.is(code, 0);
  t.is(stderr, '');
  t.regex(stdout, /^kafka-dissect decodes Kafka's DescribeConfigs [\s\S]*?\nUsage: [\s\S]*?\nExamples:\n {2}kafka-dissect capture\.pcap/);
  for (const option of ['--format', '--events', '--quiet', '--strict', '--interface', '--no-about', 'explain'])
    t.true(stdout.includes(option), option);
});

test('-h fits on a terminal of 24 lines of 80 columns, for every command', async (t) => {
  for (const command of ['', 'summary', 'describe', 'traffic', 'timeline', 'diff', 'show', 'explain', 'schema', 'completion']) {
    const { code, stdout, stderr } = await runCli([...(command === '' ? [] : [command]), '-h']);
    t.is(code, 0, stderr);
    const lines = stdout.trimEnd().split('\n');
    t.true(lines.length <= 23, `${command}: ${lines.length} lines`);
    t.deepEqual(
      lines.filter((line) => line.length > 80),
      [],
    );
  }
});

for (const { name, options } of COMMANDS) {
  test(`kafka-dissect ${name} --help fits 80 columns, and names the value of each option that takes one`, async (t) => {
    const { stdout } = await runCli([name, '--help'].filter(Boolean));
    t.notRegex(stdout, /^.{81}|\[(string|boolean|array)\]/m);
    const others: string[] =
      stdout
        .split('\nAlso accepted')[1]
        ?.split(':')[1]
        ?.match(/(?<=--)[a-z-]+/g) ?? [];
    for (const option of others)
      t.is(options[option]?.describe, DEFAULT_COMMAND.options[option]?.describe, `the main help explains --${option}`);
    for (const [option, { type }] of Object.entries(options).filter(([each]) => !others.includes(each))) {
      const value = type === 'string' ? '( [A-Z:]+|\\[=[A-Z]+\\])' : '';
      t.regex(stdout, new RegExp(`^ {2}(-\\w, )?--${option}${value} +[A-Z][a-z]`, 'm'));
    }
  });
}

for (const { name, options } of NAMED_COMMANDS) {
  test(`the help of ${name} explains at most 25 options, and mentions none that it lacks`, async (t) => {
    const { stdout } = await runCli([name, '--help']);
    t.true((stdout.match(/^ {2}(-\w, )?--/gm) ?? []).length <= 25);

    const text = (stdout + (await runCli([name, '-h'])).stdout).replace('npm root -g', '');
    const accepted = Object.entries(options).flatMap(([option, { alias, longAlias }]) => [`--${option}`, `-${alias}`, `--${longAlias}`]);
    for (const [option] of text.matchAll(/(?<![\w-])--?[a-z][a-z-]*/gi)) t.true(accepted.includes(option), option);
    for (const [, format] of text.matchAll(/ (?:-f|--format) ([a-z]+)/g)) t.true(options['format']?.choices?.includes(format), format);
  });
}

test('--help groups the options, and lists the choices of an option', async (t) => {
  const { stdout } = await runCli(['--help']);
  const headings = stdout.match(/^[A-Z][a-z ]+(?=:$)/gm);
  t.deepEqual(headings, ['Examples', 'Commands', 'Input', 'Filters', 'Output', 'Trees', 'Privacy', 'Diagnostics', 'Help', 'Exit codes']);
  t.regex(stdout, /\nFilters:\n(?: .*\n)* {2}--since TIME /);
  t.regex(stdout.replaceAll(/\s+/g, ' '), /WHEN is always, auto or never/);
});

test('the whole help of a command begins with its usage and its examples', async (t) => {
  const { stdout } = await runCli(['diff', '--help']);
  t.regex(stdout, /^Usage: kafka-dissect diff \[NAME\] \[options\] CAPTURE\.\.\n.*\n\nSays which /);
  t.regex(stdout, /\nExamples:\n(?: {2}kafka-dissect diff (?:.*\\\n)?.*\.pcap\n {6}\w.*\n)+\n/);
  t.regex(stdout, /\n {2}--left SIDE {2,}One side: /);
});

test('help COMMAND is COMMAND --help', async (t) => {
  t.is((await runCli(['help', 'timeline'])).stdout, (await runCli(['timeline', '--help'])).stdout);
  t.is((await runCli(['help'])).stdout, (await runCli(['--help'])).stdout);
});

test('the version is that of the package', async (t) => {
  const { code, stdout } = await runCli(['--version']);
  t.is(code, 0);
  t.is(stdout, `${packageVersion}\n`);
});

linuxTest('--version loads no dependency', async (t) => {
  const folder = scratchFolder(t);
  for (const path of ['package.json', 'bin', 'dist/bundle']) cpSync(path, join(folder, path), { recursive: true });
  const { stdout, stderr } = await runScript(`'${process.execPath}' '${folder}/bin/kafka-dissect.js' --version`);
  t.is(stdout, `${packageVersion}\n`, stderr);
});

linuxTest('help and version into a full device say that they can’t be written', async (t) => {
  for (const option of ['--help', '--version']) {
    const { code, stderr } = await runScript(`kafka_dissect ${option} > /dev/full`);
    t.is(code, 74, stderr);
    t.regex(stderr, /^kafka-dissect: error: stdout can't be written: .*ENOSPC/);
    t.notRegex(stderr, /\n\s+at /);
  }
});
