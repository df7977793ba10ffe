import test, { type ExecutionContext } from 'ava';
import { alter, captureOf, describeConfigs, frame, metadata, type Raw, type ScriptedExchange, saslAuthenticate } from '../helpers/lab.ts';
import { runCli } from '../helpers/run-cli.ts';
import { scratchFile } from '../helpers/scratch.ts';
import { strictSummary } from '../helpers/strict-summary.ts';
import { screenOf } from './terminal-screen.ts';

type Side = 'request' | 'response';
type Edit = (frame: Buffer) => Buffer;

const recording = (name: string) => `test/data/malformed/${name}.pcap.gz`;
const listIn = (screen: string) => screen.split('\nThe fields of')[0] ?? '';
const listOf = async (t: ExecutionContext, script: readonly (ScriptedExchange | Raw)[], args: string[] = []) =>
  listIn(await screenOf(t, [{ script }], args, 300));

function bytesOf(exchange: ScriptedExchange, side: Side): Buffer {
  const header = side === 'request' ? { correlationId: 7, clientId: 'tool' } : { correlationId: 7 };
  return Buffer.from(frame(exchange.api, exchange.version, side, header, exchange[side] ?? {}));
}

/** The exchange with other bytes for one of its messages. */
function edited(exchange: ScriptedExchange, side: Side, edit: Edit): [Raw, Raw] {
  const bytes = (each: Side) => (each === side ? edit(bytesOf(exchange, each)) : bytesOf(exchange, each));
  return [
    { from: 'client', at: exchange.at, bytes: bytes('request') },
    { from: 'server', at: exchange.at + 0.001, bytes: bytes('response') },
  ];
}

function sized(parts: readonly Uint8Array[], excess = 0): Buffer {
  const bytes = Buffer.concat(parts);
  bytes.writeInt32BE(bytes.length - 4 + excess);
  return bytes;
}

const padded: Edit = (bytes) => sized([bytes, Buffer.from([9, 9, 9])]);
const withoutLastByte: Edit = (bytes) => sized([bytes.subarray(0, -1)]);
const retention = (at: number, value: string, version = 2) =>
  describeConfigs(at, 'topic:orders', [{ key: 'retention.ms', value, source: 1 }], { version });

for (const [name, ...facts] of [
  ['too-large', 'DescribeConfigs v1', 'partial: connection reset'],
  ['field-of-v3', '1 byte after the end of the body, at offset 37', 'the body fits version 3', '2592000000'],
  ['header-twice', 'offset 13, in results: null'],
  ['null-name', 'offset 31, in resources[0].resourceName: null', 'expected there: a string'],
  ['null-synonyms', 'offset 132, in results[0].configs[1].synonyms: null', 'expected there: a compact array'],
  ['old-header', 'fits header version 1 (without taggedFields)'],
  ['proxy-upgraded', 'offset 64', 'the body fits version 0'],
  ['request-size', 'the size prefix is 4 too large'],
  ['size-counts-itself', 'the size prefix is 4 too large', '2495 bytes', '2592000000'],
  ['tag-in-old-header', '1432 bytes after the end of the body', 'fits header version 1 (with taggedFields)'],
] as const) {
  test(`the list says what is wrong in ${name}, and concludes nothing from it`, async (t) => {
    const list = listIn((await runCli(['-f', 'table', recording(name)])).stdout);
    for (const fact of facts) t.true(list.includes(fact), `${fact} in ${list}`);
    t.notRegex(list, /changed since|Changes seen|quota|not in the response/);
  });
}

for (const [name, codes, exitCode] of [
  ['old-header', ['message-malformed', 'closed-unanswered'], 4],
  ['null-name', ['message-malformed', 'closed-unanswered'], 4],
  ['request-size', ['message-malformed', 'closed-unanswered'], 4],
  ['no-login', ['login-wanted'], 0],
  ['tag-in-old-header', ['message-malformed'], 4],
  ['size-counts-itself', ['message-malformed'], 4],
  ['field-of-v3', [], 0],
] as const) {
  test(`the summary of ${name} has ${codes.join(' and ') || 'no finding'}, and --fail-on incomplete exits with ${exitCode}`, async (t) => {
    const findings = (await strictSummary([recording(name)])).filter((row) => row.type === 'finding');
    t.deepEqual(
      findings.map((finding) => [finding.code, finding.text.includes('malformed')]),
      codes.map((code) => [code, code !== 'login-wanted']),
    );
    t.is((await runCli(['summary', '--fail-on', 'incomplete', recording(name)])).code, exitCode);
  });
}

test('a valid request that waits behind a malformed one shows no missing login', async (t) => {
  const [malformed] = edited(retention(1, '1'), 'request', withoutLastByte);
  const script = [malformed, { ...retention(1.001, '1'), correlationId: 8, response: null }];
  const rows = await strictSummary([scratchFile(t, 'a.pcap', captureOf({ script, closedBy: 'server' }))]);
  t.deepEqual(
    rows.flatMap((row) => (row.type === 'finding' ? row.code : [])),
    ['message-malformed', 'closed-unanswered'],
  );
});

test('a response with trailing bytes is partial and keeps its values, but is compared with no other', async (t) => {
  const script = [retention(0, '111'), ...edited(retention(1, '222'), 'response', padded), retention(2, '111')];
  const list = await listOf(t, script);
  t.regex(list, /partial: malformed.*3 bytes after the end of the body.*retention\.ms +222/s);
  t.notRegex(list, /changed/);

  const file = scratchFile(t, 'a.pcap', captureOf({ script }));
  const rows = await runCli(['-q', '--rows', 'config', file]);
  t.regex(rows.stdout, /"value":"222"/);
  t.regex(rows.stderr, /misread.* 1 malformed response, in exchange 2/);
  for (const format of ['line', 'configs']) t.regex((await runCli(['-q', '-f', format, file])).stdout, /malformed/);
});

test('the throttle time of a malformed response delays no later request', async (t) => {
  const throttled = { ...retention(0, '1'), response: { ...retention(0, '1').response, throttleTimeMs: 5000 } };
  const next = { ...retention(1, '2'), takes: 0.5 };
  t.regex(await listOf(t, [throttled, next]), /because of a quota/);
  t.notRegex(await listOf(t, [...edited(throttled, 'response', padded), next]), /quota/);
});

for (const [side, edit] of [
  ['request', withoutLastByte],
  ['response', padded],
] as const) {
  test(`a write with a malformed ${side} is neither accepted nor refused`, async (t) => {
    const write = edited(alter(1, 'topic:orders', [['retention.ms', 0, '2']]), side, edit);
    const list = await listOf(t, [retention(0, '1'), ...write, retention(20, '1')]);
    t.regex(list, new RegExp(`the ${side} is malformed, so the write may or may not have been applied\n.*offset`));
    t.notRegex(list, /not confirmed/);
  });
}

test('a size prefix that is too small is not mistaken for an older version', async (t) => {
  const request = retention(0, '1', 3);
  t.regex(await listOf(t, edited(request, 'request', withoutLastByte)), /the body fits versions 1, 2/);

  const tooSmall: Edit = (bytes) => sized([bytes], -1);
  t.regex(await listOf(t, edited(request, 'request', tooSmall)), /followed by 1 more byte/);
  for (const edit of [tooSmall, (bytes: Buffer) => Buffer.concat([tooSmall(bytes), bytes])])
    t.notRegex(await listOf(t, edited(request, 'request', edit)), /fits/);
});

test('the list, show and decode have the same notes', async (t) => {
  const script = edited(retention(0, '1'), 'response', (bytes) => sized([bytes.subarray(0, 8), bytes.subarray(12)]));
  const notes = (await listOf(t, script)).match(/(?<=^ {6}).+/gm) ?? [];
  t.is(notes.at(-1), 'the message fits the schema without throttleTimeMs');

  const shown = await runCli(['show', '1', '-f', 'tree', scratchFile(t, 'a.pcap', captureOf({ script }))]);
  const decoded = await runCli(['decode', '-f', 'tree', ...script.map(({ bytes }) => Buffer.from(bytes).toString('hex'))]);
  for (const note of notes) t.true(shown.stdout.includes(note), note);
  t.true(shown.stdout.includes('--show-secrets'));
  for (const note of notes) t.true(decoded.stderr.includes(note), decoded.stderr);
});

test('decode says if the correlation id may be a size prefix', async (t) => {
  const whole = bytesOf(retention(0, '1', 4), 'response');
  const notesOn = async (bytes: Buffer) =>
    (await runCli(['decode', '--response', '--api', 'DescribeConfigs', bytes.toString('hex')])).stderr;
  t.regex(await notesOn(sized([whole.subarray(0, 9), whole.subarray(13)])), /two readings.*without throttleTimeMs/);
  t.notRegex(await notesOn(whole.subarray(4)), /two readings/);
});

test('--redact keeps the hint of the original bytes, and masks the bytes that were read as a count', async (t) => {
  const { stdout, stderr } = await runCli(['--redact', '-f', 'table', recording('proxy-upgraded')]);
  t.regex(stdout, /array count \*\* exceeds.*the body fits version 0/s);
  t.notRegex(stdout + stderr, /2319730/);
});

const SECRET = 'hunter2-hunter2';
for (const [title, exchange, side, prefixBytes] of [
  ['written password', alter(0, 'broker:1', [['ssl.key.password', 0, SECRET]], { version: 0 }), 'request', 2],
  ['described password', describeConfigs(0, 'broker:1', [{ key: 'ssl.key.password', value: SECRET }], { version: 2 }), 'response', 2],
  ['SASL token', { ...saslAuthenticate(0, SECRET), version: 1 }, 'request', 4],
] as const) {
  test(`the first bytes of a ${title} without its length are not printed as a number`, async (t) => {
    const withoutLength: Edit = (bytes) =>
      sized([bytes.subarray(0, bytes.indexOf(SECRET) - prefixBytes), bytes.subarray(bytes.indexOf(SECRET))]);
    const file = scratchFile(t, 'a.pcap', captureOf({ script: edited(exchange, side, withoutLength) }));
    const revealsNumber = async (...args: string[]) => {
      const { stdout, stderr } = await runCli(['--api', 'all', ...args, file]);
      return (stdout + stderr).includes(`length ${Buffer.from(SECRET).readIntBE(0, prefixBytes)}`);
    };

    t.false(await revealsNumber('-f', 'table'));
    t.false(await revealsNumber('-f', 'ndjson'));
    t.is(await revealsNumber('-f', 'table', '--show-secrets'), title !== 'SASL token');
  });
}

test('a password is not printed as a number if decoding lost its place before the key', async (t) => {
  const exchange = alter(0, 'broker:1', [['ssl.key.password', 0, SECRET]], { version: 0 });
  const resourceNameUpToSecret: Edit = (bytes) => {
    const name = bytes.indexOf('\x04\x00\x011') + 3;
    bytes.writeInt16BE(bytes.indexOf(SECRET) - name, name - 2);
    return bytes;
  };
  t.regex(await listOf(t, edited(exchange, 'request', resourceNameUpToSecret)), /configs: array count \*\* exceeds/);
});

test('NDJSON counts the masked fields of a malformed message, and the warning names --show-secrets', async (t) => {
  const write = alter(0, 'broker:1', [['plugin.pin', 0, SECRET]]);
  const file = scratchFile(t, 'a.pcap', captureOf({ script: edited(write, 'request', withoutLastByte) }));

  const masked = await runCli(['--api', 'all', '-f', 'ndjson', file]);
  t.is(JSON.parse(masked.stdout).requestFrame.maskedFields, 2);
  t.regex(masked.stderr, /masked 2 fields.*--show-secrets/);

  const shown = await runCli(['--api', 'all', '-f', 'ndjson', '--show-secrets', file]);
  t.is(JSON.parse(shown.stdout).requestFrame.maskedFields, undefined);
  t.true(shown.stdout.includes(SECRET));
});

test('a malformed subscription is selected by --status malformed, and fails --strict', async (t) => {
  const { code, stdout } = await runCli(['--api', 'all', '--status', 'malformed', '--strict', '-f', 'ndjson', recording('subscription')]);
  const apis = stdout
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line).apiName);
  t.deepEqual(apis, ['JoinGroup', 'JoinGroup', 'JoinGroup']);
  t.is(code, 3);
});

test('a malformed subscription is named, but does not make a summary incomplete', async (t) => {
  const { code, stdout } = await runCli(['summary', '-f', 'table', '--fail-on', 'incomplete', recording('subscription')]);
  t.is(code, 0);
  t.regex(stdout, /Malformed subscription or assignment in 3 messages of JoinGroup/);
  t.notRegex(stdout, /in what could be read/);
});

test('a malformed message beside a malformed subscription makes a summary incomplete', async (t) => {
  const other = scratchFile(
    t,
    'a.pcap',
    captureOf({ script: edited(describeConfigs(0, 'topic:orders', []), 'response', withoutLastByte) }),
  );
  const { code, stderr } = await runCli(['summary', '--fail-on', 'incomplete', recording('subscription'), other]);
  t.is(code, 4);
  t.regex(stderr, /--fail-on incomplete: Not decoded: 1 malformed message of DescribeConfigs\b/);
});

test.serial('a malformed response gets no note that a value may be from the file of the broker', async (t) => {
  const described = describeConfigs(0, 'topic:orders', [{ key: 'retention.ms', value: '5' }]);
  t.regex(await listOf(t, [described]), /is not Kafka's built-in default/);

  const malformed = await listOf(t, edited(described, 'response', padded), ['--show-secrets']);
  t.regex(malformed, /retention\.ms +5 .*the broker's default/);
  t.notRegex(malformed, /server\.properties/);
});

test('an error code in a malformed response is marked as uncertain', async (t) => {
  const refused = describeConfigs(0, 'topic:orders', [], { errorCode: 3 });
  t.regex(await listOf(t, edited(refused, 'response', padded)), /UNKNOWN_TOPIC_OR_PARTITION \(may be misread\)/);
  t.notRegex(await listOf(t, [refused]), /misread/);
});

test('decode does not print a padded SASL response as the Produce request that it also is', async (t) => {
  const login = { ...saslAuthenticate(0, 'n,,n=alice,r=abc', `r=abc,s=${SECRET},i=4096`), version: 1 };
  const script = edited(login, 'response', (bytes) => sized([bytes, Buffer.alloc(2)]));
  const { stdout, stderr } = await runCli(['decode', ...script.map(({ bytes }) => Buffer.from(bytes).toString('hex'))]);
  t.regex(stdout, /SaslAuthenticate/);
  t.notRegex(stdout + stderr, /hunter2/);
});

test('a malformed exchange has its note each time, while a valid one is a repeat', async (t) => {
  const poll = (at: number) => metadata(at, [[1, 'broker', 9092]]);
  const malformed = [0, 1, 2].flatMap((at) => edited(poll(at), 'response', (bytes) => sized([bytes, Buffer.of(7, 7, 7)])));
  t.is((await listOf(t, malformed, ['--api', 'all'])).match(/the response is malformed/g)?.length, 3);
  t.regex(await listOf(t, [0, 1, 2].map(poll), ['--api', 'all']), /#2 to #3 {2}2 repeats/);
});
