import test, { type ExecutionContext } from 'ava';
import { ALTERNATIVES, GUESSED_COMMANDS, OTHER_COMMANDS, RECIPES } from '../../src/cli/arguments/guesses.ts';
import { runInProcess } from '../helpers/run-cli.ts';

// Makes each mistake that has a hint, runs what the hint suggests, and looks for an answer.

const INCIDENT = 'captures/incident-max-message-bytes.pcap.gz';
const REBALANCES = 'test/data/findings/restart-waits-for-the-dead.pcap.gz';
const BROKER_CONFIGS = 'captures/incident-orders-retention.pcap.gz';
const TERMINAL = { columns: 120, rows: 50 };

/** Values from the capture for the placeholders of hints. */
const PLACEHOLDERS = {
  'TOPIC-PARTITION': 'orders-0',
  TOPIC: 'invoices',
  GROUP: 'shipping',
  USER: 'ANONYMOUS',
  OFFSET: '5',
  NUMBER: '3',
  '-c N': '-c 1',
  TEXT: 'tenant-10',
  '"*WORD*"': '*message*',
  NAME: 'max.message.bytes',
  ID: '1',
  '--client ADDRESS': '--client 127.0.20.0/24',
  ADDRESS: '127.0.10.1',
  PORT: '9092',
  TIME: '+10s',
  ' CAPTURE': '',
  [` ${INCIDENT}`]: '',
};

const RECORD = /tenant-10/;
const RECORD_OR_KEY = /tenant-10|max\.message\.bytes/;
const ANY_SUBJECT = /invoices|orders|kafka-ui/;
const BYTES = /00 00 00/;

/** What the answer to a guessed option or command must contain. */
const ANSWERS: Readonly<Record<string, RegExp>> = {
  A: RECORD,
  X: BYTES,
  x: BYTES,
  broker: /127\.0\.10\.1|invoices|broker 1/,
  client: /kgo v1/,
  config: /max\.message\.bytes|Overrides/,
  connection: /billing/,
  change: /max\.message\.bytes/,
  error: /MESSAGE_TOO_LARGE/,
  'from-beginning': RECORD,
  grep: RECORD_OR_KEY,
  group: /shipping/,
  header: RECORD,
  lag: /shipping/,
  latency: /Produce/,
  message: RECORD,
  offset: RECORD,
  override: /Overrides/,
  rebalance: /welcome-mailer/,
  record: RECORD,
  search: RECORD_OR_KEY,
  unanswered: /Fetch/,
  value: RECORD,
  z: /Produce/,
};

/** The hints for these only describe other options or programs, or need a network interface. subjects.nightly.test.ts has the last. */
const WITHOUT_COMMAND = [
  ...['D', 'R', 'Y', 'd', 's', 't', 'v', 'decode-as', 'display-filter', 'read-filter', 'selector', 'output'],
  ...['follow', 'live', 'watch', 'resource-type'],
];

function captureFor(line: string): string {
  if (line.includes('rebalance')) return REBALANCES;
  return /broker:ID|timeline broker|--principal/.test(line) ? BROKER_CONFIGS : INCIDENT;
}

const outputs = new Map<string, Promise<string>>();

/** What a command line prints on a terminal, or through its grep. */
async function outputOf(line: string, capture: string): Promise<string> {
  const filledIn = Object.entries(PLACEHOLDERS).reduce((text, [placeholder, value]) => text.replace(placeholder, value), line);
  const [command = '', pattern] = filledIn.trim().split(' | grep ');
  const { code, stdout, stderr } = await runInProcess([...command.split(' '), '--no-color', capture], pattern ? null : TERMINAL);
  if (code !== 0) throw new Error(`${line}: ${stderr}`);

  const wanted = pattern?.replaceAll('"', '') ?? '';
  return stdout
    .toString()
    .split('\n')
    .filter((each) => each.includes(wanted))
    .join('\n');
}

async function assertAnswers(t: ExecutionContext, guess: string, line: string): Promise<void> {
  const output = await outputs.getOrInsertComputed(line, () => outputOf(line, captureFor(line)));
  t.regex(output, ANSWERS[guess] ?? ANY_SUBJECT, line);
  t.notRegex(output, /Nothing matches|No rows/, line);
}

async function hintFor(line: string): Promise<string> {
  return (await runInProcess([...line.trim().split(' '), INCIDENT])).stderr.toString();
}

/** The command lines in a hint. Options alone are meant for the `command` that was typed. */
function suggestedLines(hint: string, command: string): string[] {
  const advice = /no option \S+: (?:use )?(.*)/.exec(hint)?.[1];
  if (advice === undefined) return hint.match(/(?<=^ {2}kafka-dissect ).*/gm) ?? [];

  const choices = advice.split(/,? or |, /).map((each) => each.replace(/ (prints|whole|for) .*/, ''));
  return choices.map((each) => (each.startsWith('-') ? `${command} ${each}` : each));
}

for (const guess of Object.keys({ ...ALTERNATIVES, ...RECIPES }).filter((each) => !WITHOUT_COMMAND.includes(each))) {
  const option = `${guess.length === 1 ? '-' : '--'}${guess}`;
  for (const command of ['', 'summary', 'describe', 'traffic', 'trace', 'timeline']) {
    test.serial(`the hint for ${command} ${option} leads to an answer`, async (t) => {
      const lines = suggestedLines(await hintFor(`${command} ${option}`), command);
      t.true(lines.length > 0 || (command !== '' && guess.length === 1));
      for (const line of lines) await assertAnswers(t, guess, line);
    });
  }
}

for (const guess of Object.keys(GUESSED_COMMANDS)) {
  test.serial(`the hint for the command ${guess}s leads to an answer`, async (t) => {
    const [line = ''] = suggestedLines(await hintFor(`${guess}s`), '');
    t.not(line, '');
    await assertAnswers(t, guess, line);
  });
}

for (const [guess, command] of [
  ['get topics', 'describe topics'],
  ['get topic invoices', 'describe topic invoices'],
  ['get pods', 'describe'],
  ['list groups', 'describe groups'],
  ['topics list', 'describe topics'],
  ['topic invoices', 'describe topic invoices'],
  ['topic delete invoices', 'timeline'],
  ['logs client billing', 'trace client billing'],
  ...Object.entries(OTHER_COMMANDS),
] as const) {
  test.serial(`${guess} fails, and suggests a command that runs as printed`, async (t) => {
    const mistake = await runInProcess([...guess.split(' '), INCIDENT], TERMINAL);
    const [line = ''] = suggestedLines(mistake.stderr.toString(), '');
    t.not(mistake.code, 0);
    t.is(line, `${command} ${INCIDENT}`.trim());

    const { code, stdout } = await runInProcess(line.split(' '), TERMINAL);
    t.is(code, 0);
    t.regex(stdout.toString(), /invoices|shipping/);
  });
}

test.serial("a broker's address instead of a capture is told how to record one", async (t) => {
  const { code, stderr } = await runInProcess(['summary', 'kafka-1:9093'], TERMINAL);

  t.is(code, 1);
  t.regex(stderr.toString(), /doesn't connect to a cluster\n.*\n.*tcpdump .*"port 9093"/);
});

for (const [mistake, suggestion, guess] of [
  ['describe overrides', /^ {2}kafka-dissect (.*)/m, 'override'],
  ['describe lag', /^ {2}kafka-dissect (.*)/m, 'lag'],
  ['describe group', /; (.*) lists them/, 'group'],
  ['--records', /--records: (.*) prints/, 'record'],
  ['--key tenant-10', /kafka-dissect (--rows .*)/, 'record'],
] as const) {
  test.serial(`${mistake} names a command that has the answer`, async (t) => {
    const [, line = ''] = suggestion.exec(await hintFor(mistake)) ?? [];
    t.not(line, '');
    await assertAnswers(t, guess, line);
  });
}

for (const [mistake, hint] of [
  ['summary orders.v1', /orders\.v1 is not a file: if it is a name, write --client-id, --topic or --group before it/],
  ['summary topic orders', /topic is not a file: write --topic in its place/],
  ['trace topic invoices client billing', /client is not a file: write --client-id in its place/],
  ['get topics', /no command or file get\. Try:\n {2}kafka-dissect describe topics /],
  ['retention.ms', /retention\.ms is not a file: to select that config, write --key retention\.ms\n/],
  ['summary retention.ms=1000', /write --key retention\.ms\n/],
  ['timeline max.message.bytes', /is named max\.message\.bytes: to select that config, write --key max\.message\.bytes\n/],
  ['describe topic invoices retention.ms', /write --key retention\.ms\n/],
  ['summary 127.0.10.1:9092', /is not a file: write --server or --client before an address/],
  ['kafka.api_key==32', /is not a file: --resource, --client-id, --server and other filters/],
  ['diff @18:14', /write --left before one and --right before the other/],
  ['-n 1', /1 is not a file: -c 1 stops after/],
  ['summary 1', /1 is not a file: if it is a name/],
] as const) {
  test.serial(`${mistake} gets only a hint, on a terminal and in a pipe`, async (t) => {
    const words = [...mistake.split(' '), INCIDENT];
    const onTerminal = await runInProcess(words, TERMINAL);
    const piped = await runInProcess(words);

    t.deepEqual([onTerminal.code, piped.code], [1, 1]);
    t.regex(onTerminal.stderr.toString(), hint);
    t.regex(piped.stderr.toString(), hint);
    t.is(onTerminal.stdout.length, 0);
    t.is(piped.stdout.length, 0);
  });
}

test.serial('a missing capture gets no hint about names, and the other files are read on a terminal too', async (t) => {
  const { code, stdout, stderr } = await runInProcess(['trace', 'missing.pcap', INCIDENT], TERMINAL);

  t.is(code, 1);
  t.regex(stdout.toString(), /terraform/);
  t.notRegex(stderr.toString(), /--client-id/);
});

test.serial('the key of --redact is not repeated in a hint about names', async (t) => {
  t.notRegex((await runInProcess(['trace', '--redact', 's3cret', INCIDENT], TERMINAL)).stderr.toString(), /s3cret/);
});

for (const command of ['', 'summary'])
  test.serial(`the hint for ${command} -o FILE says how to save the output`, async (t) => {
    t.regex(await hintFor(`${command} -o out.ndjson`), /redirect it with > FILE/);
  });

for (const command of ['', 'summary', 'traffic'])
  test.serial(`the hint for ${command} --live names --interface`, async (t) => {
    t.regex(await hintFor(`${command} --live`), /no option --live: use --interface NAME/);
  });

for (const [mistake, hint] of [
  ['--tail 5', /: use --since TIME/],
  ['--grep retention', /--key "\*WORD\*".*--rows record/s],
  ['-T fields', /--rows config --format csv/],
  ['summary -T fields', /NDJSON, --format csv/],
] as const) {
  test.serial(`the hint for ${mistake} has the option that does the same`, async (t) => {
    t.regex(await hintFor(mistake), hint);
  });
}
