import { readFileSync } from 'node:fs';
import test from 'ava';
import { exchange } from '../helpers/cluster-lab.ts';
import { alter, captureOf, describeConfigs, type Raw, type ScriptedExchange } from '../helpers/lab.ts';
import { inNextVersion, spliced } from '../helpers/newer-versions.ts';
import { readAll } from '../helpers/read-all.ts';
import { firstMistake } from '../helpers/record-schema.ts';
import { runCli, runInProcess } from '../helpers/run-cli.ts';
import { scratchFile } from '../helpers/scratch.ts';
import { batch, produce } from '../helpers/traffic-lab.ts';

const SECRET = 'hunter2-x9';
const TERMINAL = { columns: 200, rows: 50 };

const read = (at: number, value = '1000') => describeConfigs(at, 'topic:orders', [{ key: 'retention.ms', value }], { correlationId: at });
const withNewField = (each: Raw): Raw => ({ ...each, bytes: spliced(each.bytes, -1, 0, [9, 9]) });
const withNewTag = (each: Raw): Raw => ({ ...each, bytes: spliced(each.bytes, -1, 1, [1, 5, SECRET.length, ...Buffer.from(SECRET)]) });
const hexOf = ({ bytes }: Raw) => Buffer.from(bytes).toString('hex');
const [request, response] = inNextVersion(read(1));

const fits = {
  'both fit': { script: [request, response], decoded: [true, true], reason: undefined },
  'only the request fits': { script: [request, withNewField(response)], decoded: [true, false], reason: 'version-unsupported' },
  'only the response fits': { script: [withNewField(request), response], decoded: [false, true], reason: 'version-unsupported' },
  'neither fits': { script: [request, response].map(withNewField), decoded: [false, false], reason: 'version-unsupported' },
};

for (const [name, { script, decoded, reason }] of Object.entries(fits)) {
  test(`of a newer version, the messages that fit are decoded and none is malformed: ${name}`, async (t) => {
    for (const handshake of [true, false]) {
      const path = scratchFile(t, 'v5.pcap', captureOf({ script, handshake }));
      const { stdout } = await runCli([path]);
      const record = JSON.parse(stdout);
      t.like(record, { apiVersion: 5, decodedAsVersion: decoded.includes(true) ? 4 : undefined, reason, error: undefined });
      t.deepEqual([record.request !== null, record.response !== null], decoded);
      t.is(firstMistake(stdout), null);

      t.is((await runCli(['--status', 'malformed', path])).stdout, '');
      t.notRegex((await runCli(['trace', '--status', 'malformed', path])).stdout, /DescribeConfigs/);
    }
  });
}

test("the tree of a newer version doesn't call the message by the version of its schema", async (t) => {
  const { stdout } = await runCli(['-f', 'tree', scratchFile(t, 'v5.pcap', captureOf({ script: [request, response, read(2)] }))]);
  t.deepEqual(stdout.match(/(?<=^DescribeConfigsRequest )message.* v\d/gm), ['message decoded as v4', 'message v4']);
});

test('filters see the fields of a newer version, and its version on the wire', async (t) => {
  const capture = captureOf({ script: [request, response, read(2)] });
  const versions = async (filter: object) => (await readAll(capture, { filter })).exchanges.map(({ apiVersion }) => apiVersion);
  t.deepEqual(await versions({ topic: 'orders', key: 'retention.ms' }), [5, 4]);
  t.deepEqual(await versions({ apiVersion: '5' }), [5]);
});

test('equal large frames of a known and a newer version keep their versions', async (t) => {
  const configs = Array.from({ length: 100 }, (_, index) => ({ key: `key.${index}`, value: '1' }));
  const large = (at: number) => describeConfigs(at, 'topic:orders', configs, { correlationId: at });
  const [unfitting, fitting] = inNextVersion(large(4));
  const { exchanges } = await readAll(captureOf({ script: [large(1), large(2), large(3), withNewField(unfitting), fitting, large(5)] }));
  t.deepEqual(
    exchanges.map(({ decodedAsVersion }) => decodedAsVersion),
    [undefined, undefined, undefined, 4, undefined],
  );
});

test('of a newer version without its end, Produce is decoded as far as it goes, and DescribeConfigs not at all', async (t) => {
  const [written] = inNextVersion(produce(1, { 'orders-0': { records: [batch(3)] } }, { version: 13 }));
  const cut = (each: Raw): Raw => ({ ...each, bytes: each.bytes.subarray(0, -8) });
  const first = async (...script: Raw[]) => (await readAll(captureOf({ script, closedBy: null }), { apis: 'all' })).exchanges[0];
  t.like(await first(cut(written)), { decodedAsVersion: 13, request: { acks: -1 }, error: { code: 'truncated' } });
  t.like(await first(request, cut(response)), { response: null, reason: 'capture-ended' });
});

for (const command of [[], ['-f', 'line'], ['-f', 'tree'], ['summary'], ['timeline'], ['trace'], ['show', '2']]) {
  test(`"${command.join(' ')}" says once that it used an older schema`, async (t) => {
    const script = [read(1), alter(2, 'topic:orders', [['retention.ms', 0, '5']]), read(3, '5')].flatMap(inNextVersion);
    const { stdout, stderr } = await runInProcess([...command, scratchFile(t, 'v5.pcap', captureOf({ script }))], TERMINAL);
    t.is(`${stdout}${stderr}`.match(/version 5 is newer than kafka-dissect knows.* schema of version 4/g)?.length, 1);
  });
}

test('decode reads a newer version with or without size prefixes, and says so once', async (t) => {
  for (const start of [0, 8]) {
    const { stdout, stderr } = await runCli([
      'decode',
      '-f',
      'ndjson',
      [request, response].map((each) => hexOf(each).slice(start)).join(''),
    ]);
    const frames = stdout
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line));
    t.like(frames, [
      { apiVersion: 5, decodedAsVersion: 4 },
      { apiVersion: 5, decodedAsVersion: 4, body: { throttleTimeMs: 0 } },
    ]);
    t.is(stderr.match(/is newer than/g)?.length, 1);
  }
  t.like(JSON.parse((await runCli(['decode', '-f', 'ndjson', hexOf(withNewField(request))])).stdout), { body: null, error: undefined });
});

test('a redacted extract of a newer version can be decoded', async (t) => {
  const extract = scratchFile(t, 'extract.pcapng', '');
  await runCli(['--redact', '-w', extract, scratchFile(t, 'v5.pcap', captureOf({ script: [request, response] }))]);
  t.like((await readAll(extract)).exchanges, [{ status: 'complete', apiVersion: 5, decodedAsVersion: 4 }]);
  t.false(readFileSync(extract).includes('orders'));
});

test('an unknown resource type or config source is printed as its number, and is not taken for a default', async (t) => {
  const ofMirror = (each: ScriptedExchange): ScriptedExchange =>
    JSON.parse(JSON.stringify(each).replaceAll('"resourceType":2', '"resourceType":64'));
  const script = [alter(1, 'topic:m', [['a', 0, '2']]), describeConfigs(2, 'topic:m', [{ key: 'a', value: '2', source: 9 }])];
  const path = scratchFile(t, 'mirror.pcap', captureOf({ script: script.map(ofMirror).flatMap(inNextVersion) }));
  const printed = async (...command: string[]) => (await runInProcess([...command, path], TERMINAL)).stdout.toString();
  t.regex(await printed(), /type 64 .*UNKNOWN\(9\)/s);
  t.regex(await printed('summary'), /UNKNOWN\(64\)/);
  t.notRegex(await printed('timeline'), /no override/);
});

const refusal = {
  errorCode: 40,
  errorMessage: `Invalid value ${SECRET} for configuration ssl.key.password`,
  resourceType: 4,
  resourceName: '1',
};
const withSecrets: Readonly<Record<string, ScriptedExchange>> = {
  DescribeConfigs: describeConfigs(1, 'broker:1', [{ key: 'ssl.key.password', value: SECRET, isSensitive: true }]),
  IncrementalAlterConfigs: alter(1, 'broker:1', [['ssl.key.password', 0, SECRET]], {
    response: { throttleTimeMs: 0, responses: [refusal] },
  }),
  SaslAuthenticate: exchange(
    1,
    'SaslAuthenticate',
    2,
    { authBytes: Buffer.from(`\0alice\0${SECRET}`).toString('base64') },
    { errorCode: 0, errorMessage: null, authBytes: '', sessionLifetimeMs: 0 },
  ),
};

/** The text, with the rows of hex dumps and the hex strings in it also as the bytes that they stand for. */
function readable(text: string): string {
  const dumped = text.match(/(?<= )[\da-f]{2}(?= )/g)?.join('') ?? '';
  return [text, ...[dumped, ...(text.match(/(?:[\da-f]{2}){8,}/g) ?? [])].map((hex) => Buffer.from(hex, 'hex').toString('latin1'))].join();
}

for (const [api, scripted] of Object.entries(withSecrets)) {
  test(`a newer ${api} prints no secret, whether or not it fits`, async (t) => {
    const [sent, answered] = inNextVersion(scripted);
    const variants = [[sent, answered], [withNewField(sent), answered], [sent, withNewField(answered)], [sent, answered].map(withNewTag)];
    for (const script of variants) {
      const path = scratchFile(t, 'secret.pcap', captureOf({ script }));
      const listings = [
        ['-f', 'ndjson'],
        ['-f', 'line'],
        ['-f', 'table'],
        ['-f', 'tree', '--hex'],
      ].map((format) => ['--api', 'all', ...format, path]);
      for (const command of [...listings, ['summary', path], ['decode', ...script.map(hexOf)]]) {
        const { code, stdout, stderr } = await runCli(command);
        t.is(code, 0, stderr);
        t.false(readable(stdout + stderr).includes(SECRET), command.join(' '));
      }
    }
  });
}
