import test from 'ava';
import { summary } from '../../../../src/index.ts';
import { errorCodeOf } from '../../../helpers/error-codes.ts';
import { changed, connectionOnPort, epoch, heartbeat, join, range } from '../../../helpers/group-lab.ts';
import { captureOf, type ScriptedConnection, type ScriptedExchange } from '../../../helpers/lab.ts';
import { asStatic, rejoin, restart, synced } from '../../rebalance-lab.ts';

async function accountOf(...connections: readonly ScriptedConnection[]) {
  const rows = await summary(captureOf(...connections));
  return {
    rebalances: rows.filter((row) => row.type === 'rebalance'),
    codes: rows.flatMap((row) => (row.type === 'finding' ? row.code : [])),
  };
}

const BOTH = { a: 'orders', b: 'orders' };
const GIVEN = { a: ['orders', 0], b: ['orders', 1] } as const;
const inGeneration2 = (scripted: ScriptedExchange) => changed(scripted, { generationId: 2 });
const formation = ['a', 'b'].map((id, port) =>
  connectionOnPort(id, port, asStatic(rejoin(1, id, BOTH), id), asStatic(synced(2, id, GIVEN), id)),
);

const restarts = {
  'a follower': restart(10, 2, 'b', 'b2', 'a'),
  'the leader, which is told to skip the assignment': changed(restart(10, 2, 'a', 'a2', 'a2'), {}, { skipAssignment: true }),
  'the leader before version 9, which is told its former id': { ...restart(10, 2, 'a', 'a2', 'a'), version: 5 },
};

for (const [who, scripted] of Object.entries(restarts)) {
  test(`a static member restarts without a rebalance: ${who}`, async (t) => {
    const again = connectionOnPort('again', 2, scripted, synced(11, String(scripted.response?.['memberId']), { other: ['orders'] }));
    t.deepEqual((await accountOf(...formation, again)).rebalances, (await accountOf(...formation)).rebalances);
    t.deepEqual((await accountOf(connectionOnPort('a', 0, inGeneration2(heartbeat(1, 'a'))), again)).rebalances, []);
    t.deepEqual((await accountOf(again)).rebalances, []);
  });
}

test('a static member that joins a later generation, or has to wait, is part of a rebalance', async (t) => {
  const later = await accountOf(connectionOnPort('a', 0, heartbeat(1, 'a')), connectionOnPort('b', 1, restart(10, 2, 'b', 'b2', 'a')));
  const waiting = await accountOf(connectionOnPort('b', 1, { ...restart(10, 2, 'b', 'b2', 'a'), takes: 0.1 }));
  for (const { rebalances } of [later, waiting]) t.like(rebalances, [{ generation: 2, members: [{ outcome: 'joined' }] }]);
});

test('a static member that restarts during a rebalance rejoins, unless its session has expired', async (t) => {
  const after = async (at: number) =>
    (await accountOf(...formation, connectionOnPort('b', 2, restart(at, 3, 'b', 'b2', 'a')))).rebalances[1]?.members;
  t.like(await after(47), [{ memberId: 'b2', outcome: 'rejoined' }]);
  t.like(await after(48), [{ memberId: 'b2', outcome: 'joined' }]);
});

test('restarts of a static member are no loop of leaving and rejoining', async (t) => {
  const earlier = connectionOnPort('first', 9, join(0, 1, 'first'));
  const visits = range(3).map((n) => connectionOnPort('b', 2 + n, restart(60 + 60 * n, 2, 'b', `b${n}`, 'a')));
  const { rebalances, codes } = await accountOf(
    earlier,
    ...formation,
    ...visits,
    connectionOnPort('a', 8, inGeneration2(heartbeat(300, 'a'))),
  );
  t.is(rebalances.length, 2);
  t.deepEqual(codes, []);
});

test('requests of the process that a static member replaced do not count for the member', async (t) => {
  const fenced = connectionOnPort('old', 3, asStatic(heartbeat(12, 'b', errorCodeOf('FENCED_INSTANCE_ID')), 'b'));
  const next = connectionOnPort('a', 4, { ...changed(rejoin(20, 'a', { a: 'orders' }), {}, { generationId: 3 }), takes: 30 });
  const { rebalances } = await accountOf(...formation, connectionOnPort('new', 2, restart(10, 2, 'b', 'b2', 'a')), fenced, next);
  t.like(rebalances[1]?.members, [{ memberId: 'a' }, { memberId: 'b2', clientId: 'new', outcome: 'absent' }]);
  t.is(rebalances[1]?.members.length, 2);
});

test('a static member that misses a rebalance is waited for, and keeps its place', async (t) => {
  const gone = connectionOnPort('gone', 1, asStatic(heartbeat(1, 'b'), 'b'));
  const { rebalances } = await accountOf(
    gone,
    connectionOnPort('leader', 0, { ...rejoin(5, 'a', BOTH), takes: 60 }, synced(66, 'a', GIVEN)),
  );
  const member = { clientId: 'gone', outcome: 'absent', waitedFor: true, assignment: [{ topic: 'orders', partitions: [1] }] };
  t.like(rebalances[0]?.members, [{ clientId: 'leader' }, member]);
  t.is(rebalances[0]?.members.length, 2);
});

test('KIP-848: a static member that returns to the same epoch causes no rebalance', async (t) => {
  const as = (memberId: string, scripted: ScriptedExchange) => changed(scripted, { memberId, instanceId: 'pod' }, { memberId });
  const before = connectionOnPort('worker', 0, as('a', epoch(0, { from: 4, to: 4 })), as('a', epoch(1, { from: -2, to: -2 })));
  t.deepEqual(
    (await accountOf(before, connectionOnPort('worker', 1, as('b', epoch(5, { from: 0, to: 4, partitions: [0] }))))).rebalances,
    [],
  );
  t.like((await accountOf(before, connectionOnPort('worker', 1, as('b', epoch(50, { from: 0, to: 6, partitions: [0] }))))).rebalances, [
    { generation: 6 },
  ]);
});
