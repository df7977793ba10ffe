import test from 'ava';
import { summary } from '../../../../src/index.ts';
import { reads } from '../../../helpers/consumer-lab.ts';
import { errorCodeOf } from '../../../helpers/error-codes.ts';
import {
  changed,
  connectionOnPort,
  endTxn,
  epoch,
  heartbeat,
  initProducerId,
  join,
  listOffsets,
  offsetFetch,
  range,
} from '../../../helpers/group-lab.ts';
import { captureOf, metadata, type ScriptedConnection } from '../../../helpers/lab.ts';
import { asStatic } from '../../rebalance-lab.ts';
import { findingsIn } from '../../rules/scene.ts';

const atSecondServer = (connection: ScriptedConnection): ScriptedConnection => ({ ...connection, server: '10.0.0.2:9092' });

/** The first server is of `cluster-a`. Both say so only at the time `at`. */
const clusters = (secondId: string, at: number) => [
  connectionOnPort('admin', 90, metadata(at, [[1, '10.0.0.1', 9092]])),
  atSecondServer(connectionOnPort('admin', 91, metadata(at, [[2, '10.0.0.2', 9092]], secondId))),
];

const deployment = range(6).map((n) => connectionOnPort(`worker-${n}`, n, join(1 + n, n + 1, `m${n}`)));

/** Connections that give a finding in one cluster, and none in two. */
const mixed = {
  'rebalance-slow': [
    connectionOnPort('old', 0, heartbeat(1, 'a')),
    atSecondServer(connectionOnPort('new', 1, { ...join(5, 2, 'b'), takes: 20 })),
  ],
  'group-started-over': [...deployment.slice(0, 3), ...deployment.slice(3).map(atSecondServer)],
  'clients-fenced': [
    connectionOnPort('a', 0, endTxn(3, 'pay', errorCodeOf('PRODUCER_FENCED'))),
    atSecondServer(connectionOnPort('b', 1, initProducerId(2, 'pay'))),
  ],
};

for (const [when, at] of [
  ['before', 0],
  ['after', 30],
] as const) {
  const texts = async (code: keyof typeof mixed, secondId: string) =>
    (await findingsIn([...mixed[code], ...clusters(secondId, at)])).flatMap((row) => (row.code === code ? row.text : []));

  test(`a rebalance does not wait for a member of another cluster, whose id comes ${when} it`, async (t) => {
    t.regex((await texts('rebalance-slow', 'cluster-a')).join(), /client "old"/);
    t.regex((await texts('rebalance-slow', 'cluster-b')).join(), /in a rebalance\. The capture shows no member of the previous generation/);
  });

  for (const code of ['group-started-over', 'clients-fenced'] as const) {
    test(`${code} does not mix two clusters, whose ids come ${when} it`, async (t) => {
      t.is((await texts(code, 'cluster-a')).length, 1);
      t.deepEqual(await texts(code, 'cluster-b'), []);
    });
  }
}

test('a static member of another cluster is not taken for the rival of a fenced one', async (t) => {
  const fenced = connectionOnPort('fenced', 0, asStatic(heartbeat(4, 'a', errorCodeOf('FENCED_INSTANCE_ID')), 'pod'));
  const rival = connectionOnPort('rival', 1, asStatic(join(2, 1, 'b'), 'pod'));
  const namesake = atSecondServer(connectionOnPort('namesake', 2, asStatic(heartbeat(3, 'c'), 'pod')));
  const findings = await findingsIn([fenced, rival, namesake, ...clusters('cluster-b', 0)]);
  t.regex(findings.find(({ code }) => code === 'clients-fenced')?.text ?? '', /^Client "rival" took over .* client "fenced" /);
});

test('the same epoch of a group in two clusters is two rebalances', async (t) => {
  const other = atSecondServer(
    connectionOnPort('worker', 1, changed(epoch(1, { from: 0, to: 1, partitions: [0] }), { memberId: 'b' }, { memberId: 'b' })),
  );
  const rows = await summary(
    captureOf(connectionOnPort('worker', 0, epoch(1, { from: 0, to: 1, partitions: [0] })), other, ...clusters('cluster-b', 5)),
  );
  t.deepEqual(
    rows.flatMap((row) => (row.type === 'rebalance' ? `${row.server} ${row.members.length}` : [])),
    ['10.0.0.1:9092 1', '10.0.0.2:9092 1'],
  );
});

test('a member of a group in one cluster does not read for that group in another', async (t) => {
  const groupRead = async (secondId: string) => {
    const consumer = atSecondServer(connectionOnPort('app', 1, reads(2, { offset: 0, count: 10, highWatermark: 10 })));
    const rows = await summary(captureOf(connectionOnPort('app', 0, heartbeat(1)), consumer, ...clusters(secondId, 0)));
    return rows.flatMap((row) => (row.type === 'profile' ? row.reads.map(({ group }) => group) : []));
  };
  t.deepEqual([await groupRead('cluster-a'), await groupRead('cluster-b')], [['billing'], [null]]);
});

test('a member of a group in one cluster does not begin at the end for that group in another', async (t) => {
  const codes = async (secondId: string) => {
    const script = [
      offsetFetch(2, -1),
      listOffsets(2.2, { timestamp: -1, offset: 50 }),
      reads(3, { offset: 50, count: 0, highWatermark: 50 }),
    ];
    const connections = [connectionOnPort('app', 0, join(1, 1)), atSecondServer(connectionOnPort('app', 1, script))];
    return (await findingsIn([...connections, ...clusters(secondId, 0)])).map(({ code }) => code);
  };
  t.deepEqual([await codes('cluster-a'), await codes('cluster-b')], [['began-at-end'], ['clusters-mixed']]);
});
