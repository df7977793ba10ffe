import test from 'ava';
import { connectionFrom, exchange, OK, ordersMetadata } from '../../helpers/cluster-lab.ts';
import type { ScriptedExchange } from '../../helpers/lab.ts';
import { findingsIn } from '../rules/scene.ts';

const state = (at: number, isrNodes: number[], replicaNodes = [1, 2, 3]) => ordersMetadata(at, { isrNodes, replicaNodes });

function reassign(at: number, replicas: number[]): ScriptedExchange {
  const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0, replicas, ...OK }] }];
  return exchange(at, 'AlterPartitionReassignments', 0, { topics }, { responses: topics });
}

// biome-ignore format: a table
const histories: readonly (readonly [about: string, script: readonly ScriptedExchange[], outOfSync: readonly string[]])[] = [
  ['leaves long after a reassignment', [ordersMetadata(0), reassign(1, [1, 2, 3]), state(600, [1, 2])], ['3']],
  ['leaves right after a reassignment', [ordersMetadata(0), reassign(1, [1, 2]), state(2, [1, 2])], []],
  ['leaves before a reassignment', [ordersMetadata(0), state(10, [1, 2]), reassign(15, [1, 2, 3])], ['3']],
  ['is missing before a reassignment', [state(0, [1, 2]), reassign(15, [1, 2, 3])], ['3']],
  ['is first seen while it catches up', [reassign(1, [1, 2, 3]), state(600, [1, 2])], []],
  ['is added and catches up', [state(0, [1, 2], [1, 2]), state(10, [1, 2]), ordersMetadata(600)], []],
  ['is added, catches up and leaves', [state(0, [1, 2], [1, 2]), state(10, [1, 2]), ordersMetadata(20), state(600, [1, 2])], ['3']],
  ['gives its place to a new one', [ordersMetadata(0), reassign(1, [1, 2, 4]), state(600, [1, 2, 4], [1, 2, 3, 4])], []],
  ['leaves and is removed at once', [ordersMetadata(0), state(10, [1, 2]), state(13, [1, 2], [1, 2])], []],
  ['leaves and is removed much later', [ordersMetadata(0), state(10, [1, 2]), state(600, [1, 2], [1, 2])], ['3']],
];

for (const [about, script, outOfSync] of histories) {
  test(`isr-shrunk is ${outOfSync.length > 0 ? '' : 'not '}reported for a replica that ${about}`, async (t) => {
    const shrinks = (await findingsIn([connectionFrom('ops', script)])).filter(({ code }) => code === 'isr-shrunk');
    t.deepEqual(
      shrinks.map(({ text }) => /broker (\d+)/.exec(text)?.[1]),
      outOfSync,
    );
  });
}
