import test from 'ava';
import { covers } from '../../../../src/analysis/inference/connections/certificates.ts';
import { alertedHandshakes } from '../../../../src/analysis/inference/connections/tls-alerts.ts';
import { diagnoseAlert } from '../../../../src/analysis/wording/connections/alert-advice.ts';
import type { CertificateFacts } from '../../../../src/pipeline/tls/tls-facts.ts';
import { messageText } from '../../../../src/wording/message.ts';
import type { ScriptedConnection } from '../../../helpers/lab.ts';
import { runCli } from '../../../helpers/run-cli.ts';
import { strictSummary } from '../../../helpers/strict-summary.ts';
import { findingsIn, inputOf, modelOf } from '../scene.ts';
import { alert, closedAfter, served } from './connection-lab.ts';
import { tlsTo } from './tls-lab.ts';

const recording = (name: string) => `test/data/findings/${name}.pcapng.gz`;
const timesOut = (at: number, seconds = 1): ScriptedConnection => ({
  ...tlsTo('b1.example', at, false),
  closedBy: 'client',
  closedAt: at + seconds,
});
const timeouts = (times: readonly number[], seconds = 1) => times.map((at) => timesOut(at, seconds));
const answered = (at: number, name = 'b1.example') => tlsTo(name, at, true);

const cases: [about: string, connections: ScriptedConnection[], counts: number[]][] = [
  ['three in a row', timeouts([1, 3, 5]), [3]],
  ['two short ones', timeouts([1, 3]), []],
  ['two long ones', timeouts([1, 12], 10), [2]],
  ['one long one', timeouts([1], 30), []],
  ['three at the same time', timeouts([1, 2, 3], 4), []],
  ['probes that do not wait', timeouts([1, 3, 5, 7], 0.01), []],
  ['probes that close after the reply', [1, 4, 7].map((at) => ({ ...answered(at), closedBy: 'client', closedAt: at + 2 })), []],
  ['a short pause of the server', [...timeouts([1, 3, 5]), answered(7)], []],
  ['a long pause of the server', [...timeouts([1, 6, 11], 4), answered(20)], [3]],
  ['retries that succeed', [...timeouts([1, 5, 9]), answered(3), answered(7), answered(11)], []],
  ['beside another client that connects', [...timeouts([1, 5, 9]), ...[3, 7, 11].map((at) => answered(at, 'bootstrap.example'))], [3]],
  ['one from each of three hosts', [1, 3, 5].map((at) => ({ ...timesOut(at), client: `10.0.1.${at}:40000` })), []],
  ['one at each of three servers', [1, 3, 5].map((at) => ({ ...timesOut(at), server: `10.0.0.${at}:9092` })), [1, 1, 1]],
  ['at a web server', [served, ...timeouts([1, 3, 5]).map((each) => ({ ...each, server: '10.0.5.5:443' }))], []],
];

for (const [about, connections, counts] of cases)
  test(`abandoned ClientHellos are ${counts.length > 0 ? 'a' : 'no'} problem: ${about}`, async (t) => {
    const problems = (await findingsIn(connections)).filter(({ code, severity }) => code === 'server-silent' && severity === 'problem');
    t.deepEqual(
      problems.map(({ count }) => count),
      counts,
    );
  });

test('abandoned ClientHellos that are no problem are still listed as failed attempts', async (t) => {
  const [failure] = (await strictSummary(inputOf(timeouts([1, 3])))).filter((row) => row.type === 'failure');
  t.like(failure, { count: 2, outcome: 'closed-by-client' });
  t.regex(failure?.text ?? '', /closed by the client after its TLS ClientHello got no reply/);
});

test('recorded handshakes that time out fail --fail-on problem', async (t) => {
  const { code, stdout } = await runCli([
    'summary',
    '--rows',
    'finding',
    '--fail-on',
    'problem',
    'test/data/tls/handshakes-time-out.pcap.gz',
  ]);
  t.is(code, 4);
  t.regex(stdout, /"server-silent".*On 1 connection, a reply came after.*"count":14,.*max.connection.creation.rate/);
});

test('a refused certificate is shown beside the address that the client used', async (t) => {
  const [finding] = await findingsIn(recording('certificate-lacks-the-address'));
  t.regex(finding?.text ?? '', /connected to 10.91.0.1\d, and the certificate is for kafka-1.example.test/);
  t.regex(finding?.advice ?? '', /instead of 10.91.0.1\d in advertised.listeners/);
});

test('--redact hides the names of a refused certificate', async (t) => {
  const { stdout } = await runCli(['summary', '--redact', '-f', 'table', recording('certificate-lacks-the-address')]);
  t.regex(stdout, /certificate is for host-/);
  t.notRegex(stdout, /example\.test|10\.91\./);
});

test('a missing client certificate is one entry, although the capture begins in a handshake', async (t) => {
  const { stdout } = await runCli(['summary', '-f', 'table', recording('client-chain-is-incomplete')]);
  t.is(stdout.match(/✖/g)?.length, 1);
  t.regex(stdout, /sent none.*incomplete chain/);
});

test('only programs are told that a capture of failed handshakes has no Kafka connection', async (t) => {
  const summary = async (...options: string[]) =>
    (await runCli(['summary', ...options, 'test/data/answers/network/tls-expired-at-client.pcap.gz'])).stdout;
  t.regex(await summary('-f', 'ndjson'), /has no Kafka connection/);
  t.notRegex(await summary('-f', 'table'), /has no Kafka connection/);
  t.notRegex(await summary('-f', 'table', '--full'), /has no Kafka connection/);
});

const valid = { subject: 'CN=kafka', notAfter: '2099-01-01T00:00:00.000Z' };
const refusals: [about: string, serverName: string | null, certificate: CertificateFacts, advice: RegExp][] = [
  ['has expired', 'b1.example', { ...valid, notAfter: '2020-01-01T00:00:00.000Z' }, /^renew/],
  ['has the name', 'B1.example', { ...valid, altNames: ['b1.example'] }, /^if you trust the CA/],
  ['has a wildcard for the name', 'b1.example', { ...valid, altNames: ['*.example'] }, /^if you trust the CA/],
  ['has a wildcard for fewer labels', 'b1.eu.example', { ...valid, altNames: ['*.example'] }, /instead of b1.eu.example/],
  ['has only a common name', 'kafka', valid, /^Check that the host/],
  ['may have the name of a client without SNI', null, { ...valid, altNames: ['kafka'] }, /^Check that the host/],
];

for (const [about, serverName, certificate, advice] of refusals)
  test(`the advice fits a refused certificate that ${about}`, async (t) => {
    const certificateUnknown = { ...alert('client', 46), at: 2 };
    const { model } = await modelOf([closedAfter(...tlsTo(serverName, 1, true).script, certificateUnknown)]);
    const [handshakes] = alertedHandshakes(model);
    if (handshakes === undefined) return t.fail('no alert was read');
    t.regex(messageText(diagnoseAlert(model, { ...handshakes, certificate }).action), advice);
  });

test('a refused client certificate with an empty subject is named by its alternative names', async (t) => {
  const certificateUnknown = { ...alert('client', 46), at: 2 };
  const { model } = await modelOf([closedAfter(...tlsTo('b1.example', 1, true).script, certificateUnknown)]);
  const [handshakes] = alertedHandshakes(model);
  if (handshakes === undefined) return t.fail('no alert was read');

  const clientCertificate = { ...valid, subject: '', altNames: ['billing.example'] };
  const { certificateSentence } = diagnoseAlert(model, {
    ...handshakes,
    alert: { ...handshakes.alert, from: 'server' },
    clientCertificate,
  });
  t.regex(certificateSentence ? messageText(certificateSentence) : '', /certificate for billing\.example$/);
});

test('a certificate covers an IPv6 address in any notation', (t) => {
  t.true(covers('FD00:0:0:0:0:0:0:1', 'fd00::1'));
  t.false(covers('FD00:0:0:0:0:0:0:1', 'fd00::2'));
});
