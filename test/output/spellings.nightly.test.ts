import { readFileSync } from 'node:fs';
import test from 'ava';
import { unwrapped } from '../../src/base/text/no-break.ts';
import { DEFAULT_CONFIG } from '../../src/protocol/schema/enums.ts';
import { sourceText } from '../../src/wording/config-source.ts';
import { exactPattern } from '../../src/wording/exact-pattern.ts';
import { withSubjectWords } from '../../src/wording/page-command.ts';
import { captureOf, describeConfigs } from '../helpers/lab.ts';
import { runInProcess } from '../helpers/run-cli.ts';
import { scratchFile } from '../helpers/scratch.ts';

const INCIDENT = 'captures/incident-max-message-bytes.pcap.gz';
const RETENTION = 'captures/incident-orders-retention.pcap.gz';
const WIDE = { columns: 400, rows: 50 };

const OTHER_SPELLINGS = {
  'a value with a unit or separators after its key':
    /[a-z]\.[a-z]+(=| was | is )(\d+,\d{3}|[\d.]+ (bytes|[KMG]iB|day|hour|minute|second)|unlimited)/,
  'a changed value without its number': /\.(ms|bytes) of [^.\n]* (from|to) [\d,]+ (bytes|[KMG]iB|day|hour|minute|second)/,
  'spaces around the equals sign': /[a-z]\.[a-z]+ = /,
  'a source': /\b(DEFAULT|STATIC|DYNAMIC)_\w*CONFIG\b|\((default|static|static value)\)|\d\)? {2,}(default|static)$/m,
  'the time lag': /uncommitted for|time lag (with ">"|>|at least)/,
  'the log end': /(?<!the log end is the )high watermark|end of the log/i,
  'the command for a page': /kafka-dissect describe --(topic|group|client|resource)/,
};

async function shown(...words: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await runInProcess([...words, '--no-color'], WIDE);
  if (code > 1) throw new Error(`${words.join(' ')}: ${stderr}`);
  return unwrapped(stdout.toString());
}

for (const [file, ...ownCommands] of [
  [INCIDENT, 'describe topic invoices', 'describe group archiver', 'describe client terraform', 'diff --left @+5s --right @+20s'],
  [RETENTION, 'describe topic orders', 'describe broker 1 --full', 'diff --left @+20s --right @+100s'],
  ['test/data/configs/retention-in-hours.pcap.gz'],
  ['test/data/cluster/poison-record.pcap.gz', 'describe topic signups'],
  ['test/data/cluster/broker-killed.pcap.gz', 'describe broker 1'],
] as const) {
  test.serial(`all commands spell the facts of ${file} one way`, async (t) => {
    const commands = [
      ...['summary', 'summary --full', 'describe --full', 'traffic', 'traffic --rows lag'],
      ...['timeline', 'trace', '-f configs', '-f line'],
      ...ownCommands,
    ];
    const texts = new Map<string, string>();
    for (const command of commands) texts.set(command, await shown(...command.split(' '), file));

    const report = scratchFile(t, 'report.html', Buffer.alloc(0));
    t.is((await runInProcess(['report', '-o', report, file])).code, 0);
    texts.set('report', readFileSync(report, 'utf8').replace(/<(script|style)\b.*?<\/\1>|<[^>]*>/gs, ''));

    for (const [command, text] of texts)
      for (const [what, pattern] of Object.entries(OTHER_SPELLINGS)) {
        const lines = text.split('\n').filter((line) => pattern.test(line));
        t.deepEqual(lines, [], `${command}: ${what}`);
      }
  });
}

test.serial('redaction hides the meaning of a value, and keeps its source', async (t) => {
  const text = await shown('summary', '--full', '--redact=key', INCIDENT);
  t.notRegex(text, /\((2 KiB|1 MiB)/);
  t.regex(text, /value-\w+ \(set on the topic\)/);
});

test("only Kafka's own keys have Kafka's default", (t) => {
  const textOf = (key: string) => sourceText({ key, source: DEFAULT_CONFIG, isDefault: true });
  t.is(textOf('retention.ms'), "Kafka's default");
  t.is(textOf('confluent.tier.enable'), "the broker's default");
});

const PLAIN_IDS = ['billing', 'topic', 'clients', 'summary', 'help', 'group:a', 'my app', 'CN=a,OU=b', 'flows.pcap', '007', 'port'];
const MISREAD_IDS = ['-a', 'package.json', 'src', '10.0.0.1', 'cart-*', '/srv/a'];
for (const clientId of [...PLAIN_IDS, ...MISREAD_IDS]) {
  test.serial(`the command for the page of client ${clientId} opens it`, async (t) => {
    const file = scratchFile(t, 'a.pcap', captureOf({ script: [{ ...describeConfigs(1, 'topic:orders', []), clientId }] }));
    const withOption = ['describe', '--client-id', exactPattern(clientId)];
    const words = withSubjectWords(withOption);

    t.deepEqual(words, PLAIN_IDS.includes(clientId) ? ['describe', 'client', clientId] : withOption);
    t.true((await shown(...words, file)).startsWith(`Client "${clientId}"`));
    t.regex(await shown(...words, '--redact', file), /^Client "client-/);
  });
}

test.serial("a topic's writers and readers come before its partitions", async (t) => {
  t.regex(await shown('describe', 'topic', 'invoices', INCIDENT), /^Writers.*^Readers.*^Groups.*^Partitions/ms);
});

test.serial("a group's page explains a lag of 0 below a higher log end", async (t) => {
  t.regex(await shown('describe', 'group', 'archiver', INCIDENT), /6 → 15 +16 +0 .*its lag is measured at its commits\.\n/s);
});

test.serial('an overview without an abnormal row suggests no page', async (t) => {
  t.notRegex(await shown('describe', '--key', 'cleanup.policy', INCIDENT), /Related/);
});

test.serial('the command to run next has the normal text colour', async (t) => {
  const { stdout } = await runInProcess(['summary', '--color=always', INCIDENT], WIDE);
  t.regex(unwrapped(stdout.toString()), /Check\S+ +kafka-dissect describe topic invoices /);
});
