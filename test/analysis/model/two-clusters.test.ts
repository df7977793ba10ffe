import test from 'ava';
import { traffic } from '../../../src/index.ts';
import { everySecond, reads, writes } from '../../helpers/consumer-lab.ts';
import { errorCodeOf } from '../../helpers/error-codes.ts';
import { changed, connectionOnPort, endTxn, initProducerId } from '../../helpers/group-lab.ts';
import { captureOf, describeConfigs, metadata, type ScriptedConnection, type ScriptedExchange } from '../../helpers/lab.ts';
import { batch, commit, fetchExchange, produce } from '../../helpers/traffic-lab.ts';
import { findingsIn } from '../rules/scene.ts';
import * as transaction from '../transaction-lab.ts';

const inB = (connection: ScriptedConnection): ScriptedConnection => ({ ...connection, server: '10.5.0.1:9092' });
const clusterA = (at: number) =>
  connectionOnPort(
    'admin',
    90,
    metadata(at, [
      [1, '10.0.0.1', 9092],
      [3, '10.0.0.3', 9092],
    ]),
  );
const clusterB = (at: number) => inB(connectionOnPort('admin', 91, metadata(at, [[1, '10.5.0.1', 9092]], 'cluster-b')));
const codesIn = async (...connections: ScriptedConnection[]) => (await findingsIn(connections)).map(({ code }) => code);

test("another cluster's EndTxn doesn't commit the offsets of a transaction with the same producer id", async (t) => {
  const worker = connectionOnPort(
    'worker',
    0,
    commit(1, 'billing', { 'orders-0': { committedOffset: 0 } }),
    fetchExchange(2, { 'orders-0': {} }, { 'orders-0': { highWatermark: 100 } }),
    commit(3, 'billing', { 'orders-0': { committedOffset: 100 } }, { api: 28, version: 3 }),
    changed(endTxn(5, 'txn'), { committed: false }),
  );
  const rows = await traffic(captureOf(clusterA(0), clusterB(0), worker, inB(connectionOnPort('other', 1, endTxn(4, 'txn')))));
  t.deepEqual(
    rows.flatMap((row) => (row.type === 'lag' ? row.lag : [])),
    [100],
  );
});

for (const [when, at] of [
  ['before', 0],
  ['only after', 70],
] as const) {
  test(`a fencing is found if an unrelated cluster appears after the takeover, and the own cluster ${when} it`, async (t) => {
    const rivals = [
      connectionOnPort('a', 0, endTxn(3, 'pay', errorCodeOf('PRODUCER_FENCED'))),
      connectionOnPort('b', 1, initProducerId(2, 'pay')),
    ];
    t.true((await codesIn(...rivals, clusterA(at), clusterB(2.5))).includes('clients-fenced'));
  });

  test(`a transaction times out if an unrelated cluster appears while it is open, and the own cluster ${when} it`, async (t) => {
    const { job, init, add, write, FENCED } = transaction;
    const slow = job(init(1), add(2), write(3, { baseOffset: 0 }), transaction.commit(30, { errorCode: FENCED }));
    t.true((await codesIn(slow, clusterA(at), clusterB(10))).includes('transaction-timed-out'));
  });
}

test("a follower's silence isn't hidden by the follower with the same node id in another cluster", async (t) => {
  const polls = (isActive: (at: number) => boolean) =>
    Array.from({ length: 30 }, (_, index) => 2 * index + 1)
      .filter(isActive)
      .map((at) => fetchExchange(at, {}, {}, { fields: { replicaId: 3 } }));
  const write = (at: number, takes: number) => produce(at, { 'orders-0': { records: [batch(1)] } }, { takes });
  const findings = await findingsIn([
    clusterA(0),
    clusterB(0),
    connectionOnPort('shop', 0, write(1, 0.001), write(6, 10)),
    connectionOnPort(
      'follower',
      1,
      polls((at) => at < 6 || at > 24),
    ),
    inB(
      connectionOnPort(
        'follower',
        2,
        polls(() => true),
      ),
    ),
  ]);
  t.regex(findings.find(({ code }) => code === 'broker-unresponsive')?.text ?? '', /Broker 3 .* 20 s.* did not fetch/);
});

test('a batch with the producer id and sequence of a batch in another cluster is no retry', async (t) => {
  const write = produce(1, { 'orders-0': { records: [batch(5, { producerId: 7, sequence: 0 })] } });
  const rows = await traffic(captureOf(clusterA(0), clusterB(0), connectionOnPort('a', 0, write), inB(connectionOnPort('b', 1, write))));
  t.deepEqual(
    rows.flatMap((row) => (row.type === 'topic' ? row.records : [])),
    [5, 5],
  );
});

test("a filter for a server doesn't select the group with the same id in another cluster", async (t) => {
  const worker = (port: number) => connectionOnPort('worker', port, commit(1, 'billing', { 'orders-0': { committedOffset: port } }));
  const rows = await traffic(captureOf(clusterA(0), clusterB(0), worker(1), inB(worker(2))), { filter: { server: '10.5.0.1' } });
  t.deepEqual(
    rows.flatMap((row) => (row.type === 'lag' ? row.committed : [])),
    [2],
  );
});

test('a client that writes each batch to two clusters duplicates nothing', async (t) => {
  const write = (at: number, baseOffset: number): ScriptedExchange =>
    produce(at, { 'orders-0': { records: [batch(5, { timestamp: 1_700_000_000_000 })], baseOffset } });
  const [first, second] = [connectionOnPort('a', 0, { ...write(1, 0), takes: 2 }), connectionOnPort('a', 1, write(2, 50))];
  t.true((await codesIn(clusterA(0), clusterB(0), first, second)).includes('records-duplicated'));
  t.false((await codesIn(clusterA(0), clusterB(0), first, inB(second))).includes('records-duplicated'));
});

test('a client that floods one of two clusters with DescribeConfigs is said to concern that one', async (t) => {
  const polls = Array.from({ length: 120 }, (_, index) => describeConfigs(1 + index / 10, 'topic:orders', []));
  const findings = await findingsIn([clusterA(0), clusterB(0), inB(connectionOnPort('ui', 0, ...polls))]);
  t.regex(findings.find(({ code }) => code === 'config-storm')?.text ?? '', /This concerns cluster "cluster-b"/);
});

const inTransaction = (at: number, offset: number) =>
  changed(writes(at, offset, { attributes: 0x10, producerId: 7, producerEpoch: 0 }), { transactionalId: 'import-7' });
const waitAt = (at: number) =>
  changed(reads(at, { offset: 50, count: 0, highWatermark: 500, lastStableOffset: 50 }), { isolationLevel: 1 });
const BLOCKED_READER = connectionOnPort(
  'reader',
  2,
  everySecond(16, (n) => waitAt(n + 4)),
);

test('a producer that left a transaction open is not excused by the writes of the same transactional id in another cluster', async (t) => {
  const importer = { ...connectionOnPort('importer', 1, inTransaction(3, 50)), closedBy: 'client' as const };
  const namesake = inB(
    connectionOnPort(
      'importer',
      3,
      everySecond(20, (n) => inTransaction(n, 1000 + 10 * n)),
    ),
  );

  const findings = await findingsIn([clusterA(0), clusterB(0), importer, BLOCKED_READER, namesake]);
  t.like(
    findings.filter(({ code }) => code === 'transaction-open'),
    [{ severity: 'problem' }],
  );
});

for (const knownAt of [2.6, 3.6]) {
  test(`a producer's earlier transactions are kept if a namesake's cluster is known only at ${knownAt} s`, async (t) => {
    const transactions = (starts: readonly number[]) => starts.flatMap((at) => [inTransaction(at, 10 * at), endTxn(at + 0.1, 'import-7')]);
    const importer = connectionOnPort('importer', 1, transactions([0, 1, 2]), inTransaction(3, 50));
    const namesake = { ...inB(connectionOnPort('importer', 3, transactions([2.4]))), client: '10.5.0.9:40003' };

    const findings = await findingsIn([clusterA(0), clusterB(knownAt), importer, BLOCKED_READER, namesake]);
    const [finding] = findings.filter(({ code }) => code === 'transaction-open');
    t.is(finding?.severity, 'problem');
    t.regex(finding?.text ?? '', /previous transactions took at most/);
  });
}
