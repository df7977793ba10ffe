import test from 'ava';
import type { ExchangeRecord } from '../../src/contract/records.ts';
import { errorCodeOf } from '../helpers/error-codes.ts';
import {
  apiVersions,
  bareToken,
  captureOf,
  describeConfigs,
  type ScriptedConnection,
  saslAuthenticate,
  saslHandshake,
} from '../helpers/lab.ts';
import { runCli } from '../helpers/run-cli.ts';
import { scratchFile } from '../helpers/scratch.ts';

const ORDERS = 'captures/incident-orders-retention.pcap.gz';
const read = (at: number) => describeConfigs(at, 'topic:orders', []);
const plain = (at: number, user: string, errorCode = 0) => [
  saslHandshake(at, 'PLAIN'),
  saslAuthenticate(at + 0.1, `\0${user}\0hunter2`, '', errorCode),
];
const scram = [saslHandshake(0, 'SCRAM-SHA-256'), saslAuthenticate(1, 'n,,n=bob,r=abc', 'r=abcd,s=c2FsdA==,i=4096')];

async function recordsOf(...args: readonly string[]): Promise<ExchangeRecord[]> {
  return (await runCli(['-q', ...args])).stdout.split('\n').flatMap((line) => (line === '' ? [] : JSON.parse(line)));
}

const cases: readonly (readonly [string, ScriptedConnection, (string | null)[]])[] = [
  ['no login', { script: [read(0)] }, ['User:ANONYMOUS']],
  ['a connection that is older than the capture', { handshake: false, script: [read(0), read(1)] }, [null, null]],
  ['PLAIN', { script: [...plain(0, 'alice'), read(1)] }, ['User:alice']],
  ['a refused login', { script: [...plain(0, 'alice', errorCodeOf('SASL_AUTHENTICATION_FAILED')), read(1)] }, [null]],
  ['SCRAM', { script: [...scram, saslAuthenticate(2, 'c=biws,r=abcd,p=AA==', 'v=AA=='), read(3)] }, ['User:bob']],
  ['an unfinished SCRAM login', { script: [...scram, read(3)] }, [null]],
  ['a reauthentication', { script: [...plain(0, 'alice'), read(1), ...plain(2, 'bob'), read(3)] }, ['User:alice', 'User:bob']],
  [
    'a reauthentication that is refused',
    { script: [...plain(0, 'alice'), ...plain(2, 'bob', errorCodeOf('SASL_AUTHENTICATION_FAILED')), read(3)] },
    ['User:alice'],
  ],
  ['a mechanism that hides the user', { script: [saslHandshake(0, 'GSSAPI'), saslAuthenticate(1, 'ticket'), read(2)] }, [null]],
  [
    'tokens without a Kafka header',
    { script: [saslHandshake(0, 'PLAIN', 0), bareToken(1, 'client', '\0alice\0hunter2'), bareToken(2, 'server', ''), read(3)] },
    ['User:alice'],
  ],
];

for (const [title, connection, principals] of cases) {
  test(`the principal of an exchange: ${title}`, async (t) => {
    const file = scratchFile(t, 'a.pcap', captureOf(connection));
    t.deepEqual(
      (await recordsOf(file)).map(({ principal }) => principal),
      principals,
    );
    const { stdout, stderr } = await runCli(['--verbose', '--show-secrets', file]);
    t.notRegex(stdout + stderr, /hunter2|sensitive-value-exposed/);
  });
}

/** A classic capture without one of its packets, counted from 0. */
function withoutPacket(capture: Uint8Array, index: number): Uint8Array {
  const bytes = Buffer.from(capture);
  const next = (at: number) => at + 16 + bytes.readUInt32LE(at + 8);
  let start = 24;
  for (let skipped = 0; skipped < index; skipped++) start = next(start);
  return Buffer.concat([bytes.subarray(0, start), bytes.subarray(next(start))]);
}

for (const [title, lostPacket, principal] of [
  ['before anything was served may have held a login', 3, null],
  ['after something was served changes nothing', 5, 'User:ANONYMOUS'],
] as const) {
  test(`a lost request ${title}`, async (t) => {
    const script = [0, 1, 2, 3].map((at) => ({ ...read(at), correlationId: at }));
    const records = await recordsOf(scratchFile(t, 'a.pcap', withoutPacket(captureOf({ script }), lostPacket)));
    const lone = records.filter(({ reason }) => reason === 'request-missing');
    t.deepEqual([records.length, records.at(-1)?.principal], [4, principal]);
    t.deepEqual(
      lone.map((record) => record.principal),
      [principal],
    );
  });
}

test('ApiVersions before a login is not called anonymous', async (t) => {
  const script = [apiVersions(0, 'a', '1'), ...plain(1, 'alice'), apiVersions(2, 'a', '1')];
  const records = await recordsOf('--api', 'all', scratchFile(t, 'a.pcap', captureOf({ script })));
  t.deepEqual(
    records.map(({ principal }) => principal),
    [null, null, 'User:alice', 'User:alice'],
  );
});

test('the principal of an exchange may be the name in its certificate', async (t) => {
  const name = 'captures/kafka4.1-java-tls1.3-client-certificate';
  const [{ principal = null } = {}] = await recordsOf('--keylog', `${name}.keys`, `${name}.pcap`);
  t.regex(principal ?? '', /^User:.*CN=/);
  t.not((await recordsOf('--principal', principal ?? '', '--keylog', `${name}.keys`, `${name}.pcap`)).length, 0);
});

test('an extract without the login does not call its client anonymous', async (t) => {
  const file = scratchFile(t, 'extract.pcapng', '');
  await runCli(['--principal', 'alice', '-w', file, ORDERS]);
  t.deepEqual([...new Set((await recordsOf(file)).map(({ principal }) => principal))], [null]);
});

test('show and --principal say who changed the retention, and --redact hides it', async (t) => {
  t.regex(
    (await runCli(['show', 'packet:2010', '-f', 'tree', ORDERS])).stdout,
    /^ {4}client "terraform-provider" .*, logged in as User:ops$/m,
  );
  for (const asked of ['ops', 'User:ops', 'o*', '/:ops$/']) {
    const records = await recordsOf('--principal', asked, '--api', 'all', ORDERS);
    t.deepEqual([...new Set(records.map(({ principal, clientId }) => `${principal} ${clientId}`))], ['User:ops terraform-provider']);
  }
  t.regex((await recordsOf('--principal', 'ops', '--redact', ORDERS))[0]?.principal ?? '', /^User:user-\w{12}$/);
  const writes = await recordsOf('summary', '--rows', 'alteration', '--principal', 'ops', ORDERS);
  t.deepEqual([...new Set(writes.map(({ principal }) => principal))], ['User:ops']);
});

test('--principal selects the same client in trace and summary as its client id does', async (t) => {
  for (const command of ['trace', 'summary']) {
    const ids = async (...filter: string[]) =>
      new Set((await recordsOf(command, ...filter, ORDERS)).flatMap(({ clientId }) => clientId ?? []));
    t.deepEqual(await ids('--principal', 'ops'), await ids('--client-id', 'terraform-provider'), command);
  }
});
