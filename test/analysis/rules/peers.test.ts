import test from 'ava';
import { summary } from '../../../src/index.ts';
import { reads } from '../../helpers/consumer-lab.ts';
import { errorCodeOf } from '../../helpers/error-codes.ts';
import { changed, heartbeat, join, range } from '../../helpers/group-lab.ts';
import {
  apiVersions,
  captureOf,
  metadata,
  type Raw,
  type ScriptedConnection,
  type ScriptedExchange,
  saslAuthenticate,
  saslHandshake,
} from '../../helpers/lab.ts';
import { runCli } from '../../helpers/run-cli.ts';
import { scratchFile } from '../../helpers/scratch.ts';
import { batch, produce } from '../../helpers/traffic-lab.ts';
import { findingsIn } from './scene.ts';

// What a finding says about a peer that succeeded, and the near misses in which it must say nothing.

const NOT_ENOUGH_REPLICAS = errorCodeOf('NOT_ENOUGH_REPLICAS');
const INCONSISTENT_GROUP_PROTOCOL = 23;
const TOPIC_AUTHORIZATION_FAILED = 29;
const UNSUPPORTED_SASL_MECHANISM = 33;
const SASL_AUTHENTICATION_FAILED = errorCodeOf('SASL_AUTHENTICATION_FAILED');
const INVALID_RECORD = errorCodeOf('INVALID_RECORD');
const PEER_WORDS = /logged in (as the same|at the same)|wrote to|read from|succeeded with|working connection|while .* used/;

let ports = 40_000;
function connection(
  clientId: string,
  host: string,
  script: readonly ScriptedExchange[],
  more: Partial<ScriptedConnection> = {},
): ScriptedConnection {
  return { client: `${host}:${ports++}`, script: script.map((scripted) => ({ ...scripted, clientId })), ...more };
}
const old = (script: readonly ScriptedExchange[], more?: Partial<ScriptedConnection>) => connection('old', '10.0.0.8', script, more);
const peer = (script: readonly ScriptedExchange[], more?: Partial<ScriptedConnection>) => connection('new', '10.0.0.9', script, more);

function hello(at: number, version: string): ScriptedExchange {
  const apiKeys = [0, 1, 3, 32].map((apiKey) => ({ apiKey, minVersion: 3, maxVersion: 12 }));
  return changed(apiVersions(at, 'librdkafka', version), {}, { apiKeys });
}

function scram(
  at: number,
  version: string,
  errorCode: number,
  { user = 'ann', nonce = 'abcXYZ', mechanism = 'SCRAM-SHA-512' } = {},
): ScriptedExchange[] {
  return [
    hello(at, version),
    saslHandshake(at + 0.1, mechanism),
    saslAuthenticate(at + 0.2, `n,,n=${user},r=abc`, 'r=abcXYZ,s=c2FsdA==,i=4096'),
    saslAuthenticate(at + 0.3, `c=biws,r=${nonce},p=cHJvb2Y=`, errorCode === 0 ? 'v=c2ln' : '', errorCode),
  ];
}
const refusedLogins = [1, 5].map((at) => old(scram(at, '2.3.0', SASL_AUTHENTICATION_FAILED)));
const plainLogin = (user: string) => [saslHandshake(0.1, 'PLAIN'), saslAuthenticate(0.2, `\0${user}\0secret`)];

const writes = (errorCode: number, version = 9, topic = 'orders', acks = -1) =>
  range(20).map((at) => produce(at + 1, { [`${topic}-0`]: { errorCode, baseOffset: at, records: [batch(1)] } }, { version, acks }));
const inCluster = (id: string, host: string) => metadata(0.5, [[1, host, 9092]], id);
const stays = range(8).map((at) => metadata(at, [[1, '10.0.0.1', 9092]]));
const syns = (syn: 'refused' | 'ignored', client: string, server: string): ScriptedConnection => ({
  client,
  server,
  script: [],
  syn,
  closedAt: 3,
  retransmissions: syn === 'ignored' ? 3 : 0,
});
const overIpv4 = syns('refused', '10.0.0.8:50000', '10.0.0.1:9092');
const overIpv6 = (script: readonly ScriptedExchange[]) => connection('new', '[2001:db8::9]', script, { server: '[2001:db8::1]:9092' });
const unanswered = (version: number) =>
  old([hello(1, '1.9.2'), produce(2, { 'orders-0': { records: [batch(1)] } }, { version, response: null })], { closedBy: 'server' });
const tls = (at: number, from: Raw['from'], text: string): Raw => ({ at, from, bytes: Buffer.from(text, 'latin1') });
const clientHello = tls(1, 'client', '\x16\x03\x01\x00\x05\x01\x00\x00\x01\x00');
const alerted: ScriptedConnection = { client: '10.0.0.8:50000', script: [clientHello, tls(1.1, 'server', '\x15\x03\x03\x00\x02\x02\x28')] };
const encrypted = (responses: number): ScriptedConnection => ({
  client: '10.0.0.9:50000',
  script: range(2 * responses).map((at) => tls(at + 1, at % 2 ? 'server' : 'client', `\x17\x03\x03\x00\x40${'x'.repeat(64)}`)),
});
const refusedJoins = range(20).map((at) => changed(join(at + 1, -1, ''), {}, { errorCode: INCONSISTENT_GROUP_PROTOCOL }));
const member = [hello(0, '2.16.0'), join(0.5, 1), heartbeat(10)];

/** How the text of the finding ends; null where it must name no peer. */
const cases: Record<string, [code: string, connections: ScriptedConnection[], comparison: string | null]> = {
  'the same user with other software': [
    'login-refused',
    [...refusedLogins, peer(scram(3, '2.16.0', 0))],
    'Client "new" logged in as the same user. It used librdkafka 2.16.0, while client "old" used librdkafka 2.3.0.',
  ],
  'the same user with another mechanism, earlier': [
    'login-refused',
    [...refusedLogins, peer(scram(0, '2.3.0', 0, { mechanism: 'SCRAM-SHA-256' }))],
    'Client "new" logged in as the same user before the first failure. It used SCRAM-SHA-256, while client "old" used SCRAM-SHA-512.',
  ],
  'a peer whose software is known, rather than one whose is not': [
    'login-refused',
    [...refusedLogins, connection('unknown', '10.0.0.7', scram(2, '', 0).slice(1)), peer(scram(3, '2.16.0', 0))],
    'Client "new" logged in as the same user. It used librdkafka 2.16.0, while client "old" used librdkafka 2.3.0.',
  ],
  'a peer that does not differ, rather than one that does': [
    'login-refused',
    [...refusedLogins, peer(scram(2, '2.16.0', 0)), connection('twin', '10.0.0.7', scram(3, '2.3.0', 0))],
    'Client "twin" logged in as the same user.',
  ],
  'another process with the same client id': [
    'login-refused',
    [...refusedLogins, old(scram(9, '2.16.0', 0))],
    'Client "old" on 10.0.0.8 logged in as the same user after the last failure. It used librdkafka 2.16.0, while the failed attempts used librdkafka 2.3.0.',
  ],
  'failing clients that differ among themselves': [
    'login-refused',
    [...refusedLogins, connection('older', '10.0.0.7', scram(2, '1.9.2', SASL_AUTHENTICATION_FAILED)), peer(scram(3, '2.16.0', 0))],
    'Client "new" logged in as the same user.',
  ],
  'a login of the failing client itself': ['login-refused', [...refusedLogins, old(scram(0, '2.3.0', 0))], null],
  'a login of another user': ['login-refused', [...refusedLogins, peer(scram(3, '2.16.0', 0, { user: 'bob' }))], null],
  'a login that is not finished': ['login-refused', [...refusedLogins, peer(scram(3, '2.16.0', 0).slice(0, 3))], null],
  'a login at a server that may be of another cluster': [
    'login-refused',
    [...refusedLogins, peer(scram(3, '2.16.0', 0), { server: '10.0.0.2:9092' })],
    null,
  ],
  'a mechanism that the listener has': [
    'login-refused',
    [old([changed(saslHandshake(1, 'GSSAPI'), {}, { errorCode: UNSUPPORTED_SASL_MECHANISM })]), peer(scram(3, '2.16.0', 0))],
    'Client "new" logged in at the same listener after the last failure. It used SCRAM-SHA-512, while client "old" used GSSAPI.',
  ],
  'a writer of the same topic': [
    'records-refused',
    [old([hello(0, '1.9.2'), ...writes(INVALID_RECORD, 7)]), peer([hello(0, '2.16.0'), ...writes(0)])],
    'Client "new" wrote to topic "orders". It used librdkafka 2.16.0 and Produce version 9, while client "old" used librdkafka 1.9.2 and Produce version 7.',
  ],
  'a writer with another principal': [
    'right-missing',
    [old([...plainLogin('ann'), ...writes(TOPIC_AUTHORIZATION_FAILED)]), peer([...plainLogin('bob'), ...writes(0)])],
    'Client "new" wrote to topic "orders". It used principal "User:bob", while client "old" used principal "User:ann".',
  ],
  'a reader of the same topic': [
    'right-missing',
    [
      old(range(5).map((at) => reads(at, { offset: 0, count: 0, highWatermark: -1, errorCode: TOPIC_AUTHORIZATION_FAILED }))),
      peer([reads(2, { offset: 0, count: 5, highWatermark: 5 })]),
    ],
    'Client "new" read from topic "orders".',
  ],
  'a reader, where a writer fails': [
    'records-refused',
    [old(writes(INVALID_RECORD)), peer([reads(2, { offset: 0, count: 5, highWatermark: 5 })])],
    null,
  ],
  'a writer of another topic': ['records-refused', [old(writes(INVALID_RECORD)), peer(writes(0, 9, 'bills'))], null],
  'a writer with acks=0': ['records-refused', [old(writes(INVALID_RECORD)), peer(writes(0, 9, 'orders', 0))], null],
  'a writer, where the error is a state of the cluster': ['records-refused', [old(writes(NOT_ENOUGH_REPLICAS, 7)), peer(writes(0))], null],
  'a writer in another cluster': [
    'records-refused',
    [
      old([inCluster('cluster-a', '10.0.0.1'), ...writes(INVALID_RECORD)]),
      peer([inCluster('cluster-b', '10.0.0.2'), ...writes(0)], { server: '10.0.0.2:9092' }),
    ],
    null,
  ],
  'a member of the same group': [
    'request-refused',
    [old([hello(0, '1.9.2'), ...refusedJoins]), peer(member)],
    'Client "new" succeeded with JoinGroup as a member of group "billing". It used librdkafka 2.16.0, while client "old" used librdkafka 1.9.2.',
  ],
  'a member of another group': [
    'request-refused',
    [old(refusedJoins), peer(member.map((scripted) => changed(scripted, { groupId: 'audit' })))],
    null,
  ],
  'the same port in the other address family': [
    'connection-refused',
    [overIpv4, overIpv6(stays)],
    'Client "new" had a working connection to the same port ([2001:db8::1]:9092). It used IPv6, while host 10.0.0.8 used IPv4.',
  ],
  'a connection that ended before': ['connection-refused', [overIpv4, overIpv6(stays.slice(0, 2))], null],
  'a connection to another broker': ['connection-refused', [syns('refused', '10.0.0.8:50000', '10.0.0.2:9092'), peer(stays)], null],
  'another host that gets a reply': [
    'server-silent',
    [syns('ignored', '10.0.0.8:50000', '10.0.0.1:9092'), peer(stays)],
    'Client "new" had a working connection to the same address.',
  ],
  'a TLS connection that lasts': [
    'tls-refused',
    [alerted, { ...encrypted(10), handshake: false }],
    'Host 10.0.0.9 had a working connection to the same address.',
  ],
  'a TLS connection no longer than a login': ['tls-refused', [alerted, { ...encrypted(5), handshake: false }], null],
  'a version that the broker supports': [
    'version-refused',
    [unanswered(2), peer(writes(0))],
    'Client "new" succeeded with Produce at the same listener. It used Produce version 9, while client "old" used Produce version 2.',
  ],
  'a request that gets a response': [
    'closed-unanswered',
    [unanswered(9), peer([hello(0, '2.16.0'), ...writes(0)])],
    'Client "new" succeeded with Produce at the same listener. It used librdkafka 2.16.0, while client "old" used librdkafka 1.9.2.',
  ],
  'a client that sends other requests': ['closed-unanswered', [unanswered(9), peer(stays)], null],
};

async function textOf(code: string, connections: readonly ScriptedConnection[]): Promise<string> {
  const found = await findingsIn(connections);
  const text = found.find((finding) => finding.code === code)?.text;
  if (text === undefined) throw new Error(`no ${code} among ${found.map((finding) => finding.code)}`);
  return text;
}

for (const [name, [code, connections, comparison]] of Object.entries(cases))
  test(`${code} ${comparison === null ? 'does not compare' : 'compares'} with ${name}`, async (t) => {
    const text = await textOf(code, connections);
    t.true(text.includes(comparison ?? ''), text);
    t.notRegex(text.replace(comparison ?? '', ''), PEER_WORDS);
  });

test('login-refused says that the SCRAM nonce differs, without printing it', async (t) => {
  const text = await textOf('login-refused', [old(scram(1, '2.3.0', SASL_AUTHENTICATION_FAILED, { nonce: 'abcabcXYZ' }))]);
  t.regex(text, /final SCRAM message does not repeat the broker's nonce exactly/);
  t.notRegex(text, /XYZ|cHJvb2Y/);
  t.notRegex(await textOf('login-refused', refusedLogins), /nonce/);
});

test('--redact replaces the names of a peer, and keeps its software', async (t) => {
  const capture = captureOf(...refusedLogins, connection('payroll', '10.0.0.9', scram(3, '2.16.0', 0)));
  const { stdout } = await runCli(['summary', '--redact', '--rows', 'finding', '-f', 'ndjson', scratchFile(t, 'peers.pcap', capture)]);
  t.regex(stdout, /Client \\"client-\w+\\" logged in as the same user\. It used librdkafka 2\.16\.0/);
  t.notRegex(stdout, /payroll/);
});

test('a filter for the peer does not choose the finding, and one for the failing client keeps the comparison', async (t) => {
  const capture = captureOf(...refusedLogins, peer(scram(3, '2.16.0', 0)));
  const textsFor = async (clientId: string) =>
    (await summary(capture, { filter: { clientId } })).flatMap((row) => (row.type === 'finding' ? row.text : []));
  t.deepEqual(await textsFor('new'), []);
  t.regex((await textsFor('old')).join(), /Client "new" logged in as the same user/);
});
