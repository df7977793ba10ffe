import test, { type ExecutionContext } from 'ava';
import type { FindingCode } from '../../../src/contract/findings.ts';
import type { FindingRow } from '../../../src/contract/rows.ts';
import { runCli, runInProcess } from '../../helpers/run-cli.ts';
import { scratchFile } from '../../helpers/scratch.ts';
import { sweep } from '../../helpers/sweep.ts';
import { inputOf } from './scene.ts';
import { scenes } from './scenes.ts';

const SCREEN = { columns: 80, rows: 24 };
const KEY = 'swordfish';
const ERROR = /[A-Z]{3,}_[A-Z_]+|throttled|acks=0/;
const UNANSWERED = /no response/;
const SLOW = /\d s\b|\d{4} ms|no response|sent none/;
const PACKETS = /Wireshark: tcp\.port/;
const CLOSED = /server (closed|reset)/;

/** What the first screen of a finding's command must have. A rule without an entry must show a name, key or error from its sentence. */
const evidence: Partial<Record<FindingCode, RegExp>> = {
  'address-shared': /brokers? \d/,
  'advertised-unreachable': /brokers? \d at/,
  'answer-overdue': UNANSWERED,
  'answers-slow': SLOW,
  'api-not-offered': /\d APIs?/,
  'assignment-empty': /assigned nothing|last assigned .* nothing/,
  'began-at-end': /latest|ShareFetch .* (@10|no records)/,
  'broker-stopped': /server (closed|reset|refused)|slow: /,
  'broker-unresponsive': SLOW,
  'capture-incomplete': /Incomplete capture|Not decrypted|encrypted with TLS|0 Kafka connections/,
  'clients-fenced': ERROR,
  'closed-after-handshake': CLOSED,
  'closed-unanswered': CLOSED,
  'connection-churn': /opened [\d,]+ connections/,
  'connection-limit': CLOSED,
  'connection-refused': /server (refused|closed)/,
  'delivery-limit-reached': /delivery count \d/,
  'fetch-busy-loop': /no records/,
  'fetch-sessions-lost': ERROR,
  'follower-slow': /Fetch.*record/,
  'given-up': UNANSWERED,
  'health-checks': /before any data/,
  'isr-shrunk': /ISR/,
  'lag-growing': /PARTITION|Fetch|, lag \d/i,
  'leader-changed': /leader/,
  'lock-expired': /delivery count 2/,
  'login-ran-out': CLOSED,
  'login-refused': ERROR,
  'login-wanted': CLOSED,
  'nagle-delay': PACKETS,
  'never-acknowledged': PACKETS,
  'not-a-kafka-client': CLOSED,
  'packet-loss': PACKETS,
  'reset-in-transit': PACKETS,
  'window-limited': PACKETS,
  'zero-window': PACKETS,
  'partition-hot': /\d%/,
  'plain-to-tls': CLOSED,
  'producer-backlog': /s old/,
  'producer-stopped': ERROR,
  'rebalance-slow': /Group .* \d+(\.\d)? s\b|epoch \d.*epoch \d/,
  'records-refused': ERROR,
  'request-refused': ERROR,
  'response-too-large': /client (closed|reset)/,
  'right-missing': /AUTHORIZATION_FAILED/,
  'server-silent': /no (TLS )?reply/,
  throttled: /throttled|THROTTLING/,
  'timestamps-skewed': /timestamps/,
  'tls-refused': /TLS alert|during the TLS handshake/,
  'tls-to-plain': /without a reply/,
  'version-refused': CLOSED,
};

/** Without the line that repeats the filter. */
async function firstScreen(words: readonly string[]): Promise<string> {
  const { stdout } = await runInProcess([...words, '--no-color'], SCREEN);
  const wrapped = stdout.toString().match(new RegExp(`.{0,${SCREEN.columns}}\n|.{${SCREEN.columns}}`, 'g')) ?? [];
  const text = wrapped.slice(0, SCREEN.rows).join('');
  return text.startsWith('Nothing matches') ? '' : text.replace(/^Filter:.*/, '').replaceAll(/\s+/g, ' ');
}

async function findings(...words: readonly string[]): Promise<FindingRow[]> {
  const { stdout } = await runCli(['summary', '--rows', 'finding', ...words]);
  return stdout.split('\n').flatMap((line) => (line === '' ? [] : JSON.parse(line)));
}

async function showsEvidence(t: ExecutionContext, { code, text, see }: FindingRow, files: readonly string[]): Promise<void> {
  const screen = await firstScreen([...see, ...files]);
  const named = text.match(/(?<=")[\w.-]+(?=")|\w+(\.\w+)+|[A-Z]+_[A-Z_]+/g) ?? [];
  // A record that no response had can't be shown. The evidence is then the responses without it.
  const isUndelivered = code === 'delivery-limit-reached' && text.includes('the broker archived');
  const pattern = isUndelivered ? /ShareFetch .* no records/ : evidence[code];
  t.true(pattern?.test(screen) ?? named.some((name) => screen.includes(name)), `${see.join(' ')} shows: ${screen}`);
}

for (const { code, about, trigger } of sweep(scenes)) {
  test.serial(`the command of ${code} shows its evidence, and keeps the options: ${about}`, async (t) => {
    const files = inputOf(trigger).map((input, at) => (typeof input === 'string' ? input : scratchFile(t, `${at}.pcap`, input)));
    const found = async (...options: string[]) => (await findings(...options, ...files)).find((row) => row.code === code) as FindingRow;
    const row = await found();
    if (code === 'clock-offset') return void t.deepEqual(row.see, []);
    await showsEvidence(t, row, files);
    if (row.client) {
      const narrowed = await found('--client', '0.0.0.0/0,::/0');
      t.true(narrowed.see.includes('--client'));
      await showsEvidence(t, narrowed, files);
    }
    const { stdout, stderr } = await runCli([
      'summary',
      '-f',
      'table',
      `--redact=${KEY}`,
      '--keylog',
      scratchFile(t, 'a.keys', ''),
      ...files,
    ]);
    t.false((stdout + stderr).includes(KEY));
    // If all traffic is encrypted, the heading replaces the notice and its command.
    const expected = stdout.includes('The traffic is encrypted') ? [] : ['none'];
    for (const command of stdout.match(/kafka-dissect .*/g) ?? expected) {
      t.regex(command, / --redact .*--keylog /);
      t.notRegex(command, /--(client|server|topic|group)|topic:|group:/);
    }
  });
}

for (const name of ['acl-deleted', 'broker-frozen', 'broker-killed', 'open-transaction', 'poison-record', 'slow-consumer']) {
  test.serial(`the commands for ${name} show their evidence amid real traffic`, async (t) => {
    const file = `test/data/cluster/${name}.pcap.gz`;
    for (const row of await findings(file)) await showsEvidence(t, row, [file]);
  });
}

test.serial("a command has its finding's time and topic, and drops a filter that would hide the evidence", async (t) => {
  const rows = await findings('--client-id', 'billing', '--until', '00:20:05', 'captures/incident-max-message-bytes.pcap.gz');
  const [cause, symptom] = rows.map(({ see }) => see.join(' '));
  t.is(cause, 'timeline --topic invoices --key max.message.bytes');
  t.regex(symptom ?? '', /--client-id billing --error MESSAGE_TOO_LARGE --topic invoices\S* --since 00:19:54\S* --until 00:20:05$/);
});

for (const [name, code, group, view] of [
  ['one-group-for-two-topics', 'assignment-mismatch', 'backend', 'trace'],
  ['member-without-partitions', 'assignment-empty', 'trading', 'trace'],
  ['commits-one-too-low', 'commit-too-low', 'refunding', 'traffic'],
] as const) {
  test.serial(`${code} suggests the page of its group, unless that would drop the user's filter`, async (t) => {
    const see = async (...options: string[]) =>
      (await findings(...options, `test/data/findings/${name}.pcap.gz`)).find((row) => row.code === code)?.see;
    t.deepEqual(await see(), ['describe', '--group', group]);
    t.is((await see('--client', '0.0.0.0/0'))?.[0], view);
  });
}
