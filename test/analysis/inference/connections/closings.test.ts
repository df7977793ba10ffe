import test from 'ava';
import { unanswered } from '../../../helpers/cluster-lab.ts';
import { errorCodeOf } from '../../../helpers/error-codes.ts';
import { connectionOnPort } from '../../../helpers/group-lab.ts';
import { metadata, type ScriptedConnection } from '../../../helpers/lab.ts';
import { batch, produce } from '../../../helpers/traffic-lab.ts';
import { findingsIn } from '../../rules/scene.ts';

// A producer without idempotence writes at second 0, and then the same batch at second 640 and again later.

const monitor = (end: number) =>
  connectionOnPort(
    'monitor',
    0,
    [0, 300, end].map((at) => metadata(at, [[1, '10.0.0.1', 9092]])),
  );
const firstWrite = produce(0, { 'orders-0': { records: [batch(1)] } });
const secondWrite = (at: number, { valueBytes = 10, errorCode = 0 } = {}) =>
  produce(at, { 'orders-0': { baseOffset: 1, errorCode, records: [batch(1, { timestamp: 1_700_000_630_000, valueBytes })] } });

const closedConnection = (more: Partial<ScriptedConnection> = {}): ScriptedConnection => ({
  ...connectionOnPort('shipper', 1, firstWrite, unanswered(secondWrite(640))),
  rejectsLastMessage: 'after-fin',
  closedAt: 600,
  ...more,
});
const retry = (at = 640.1) => connectionOnPort('shipper', 2, secondWrite(at));

async function verdictsOf(connections: readonly ScriptedConnection[], end = 700): Promise<string[]> {
  const findings = await findingsIn([monitor(end), ...connections]);
  return findings.filter(({ code }) => code !== 'capture-incomplete').map(({ severity, code }) => `${severity} ${code}`);
}

const olderThanCapture = { handshake: false, script: connectionOnPort('shipper', 1, unanswered(secondWrite(640))).script };

for (const [about, connection] of [
  ['40 s after the FIN', closedConnection()],
  ['just after the FIN', closedConnection({ closedAt: 640 })],
  ['after a FIN that the capture lost', closedConnection({ rejectsLastMessage: 'after-missing-fin' })],
  ['after a FIN before the capture', closedConnection({ ...olderThanCapture, rejectsLastMessage: 'without-fin' })],
] as const) {
  test(`a write ${about} is neither a failure nor a duplicate if the client reconnects`, async (t) => {
    t.deepEqual(await verdictsOf([connection, retry()]), []);
  });
}

test('a write after the FIN is a problem if the client stays away, and a notice if the capture ends', async (t) => {
  t.deepEqual(await verdictsOf([closedConnection()]), ['problem closed-unanswered']);
  t.deepEqual(await verdictsOf([closedConnection()], 641), ['notice closed-unanswered']);
});

test('a write after the FIN is no duplicate even if the client reconnects late', async (t) => {
  t.deepEqual(await verdictsOf([closedConnection(), retry(670)]), ['problem closed-unanswered']);
});

test('a new connection that the server closes again is no recovery', async (t) => {
  const { script, client } = connectionOnPort('shipper', 2, metadata(640.1, [[1, '10.0.0.1', 9092]]), unanswered(secondWrite(640.2)));
  const findings = await findingsIn([monitor(700), closedConnection(), { script, client: client as string, closedBy: 'server' }]);
  t.true(findings.some(({ title }) => title?.includes('already closed')));
});

test('closes during the login are one problem, whether the FIN or the next request comes first', async (t) => {
  const findings = await findingsIn('test/data/answers/versions/two-interfaces-dup.pcapng.gz');
  t.like(findings, { length: 1, 0: { code: 'closed-unanswered', severity: 'problem', count: 24 } });
});

test('a write that the server received before it closed an old connection may be a duplicate', async (t) => {
  const received = { client: '10.0.0.9:40001', ...olderThanCapture, closedBy: 'server' } as const;
  t.true((await verdictsOf([received, retry()])).some((verdict) => verdict.endsWith('records-duplicated')));
});

test('a retry after the FIN does not hide that the attempt before it may have been written', async (t) => {
  const timedOut = connectionOnPort('shipper', 3, secondWrite(639, { errorCode: errorCodeOf('REQUEST_TIMED_OUT') }));
  t.true((await verdictsOf([timedOut, closedConnection(), retry()])).some((verdict) => verdict.endsWith('records-duplicated')));
});

test('an idle connection that the server resets without a FIN is reported, without a duplicate or advice for keepalives', async (t) => {
  const sarama = ({ script, ...connection }: ScriptedConnection) => ({
    ...connection,
    script: script.map((exchange) => ({ ...exchange, clientId: 'sarama' })),
  });
  const findings = await findingsIn([monitor(700), ...[closedConnection({ rejectsLastMessage: 'without-fin' }), retry()].map(sarama)]);
  t.like(findings, { length: 1, 0: { code: 'closed-unanswered' } });
  t.notRegex(findings[0]?.advice ?? '', /keepalive/i);
});
