import test from 'ava';
import { exchange, from, OK, orders } from '../cluster-lab.ts';
import type { Said } from '../lab.ts';
import { findingsIn } from '../rules/scene.ts';

const state = (at: number, isrNodes: number[], replicaNodes = [1, 2, 3]) => orders(at, { isrNodes, replicaNodes });

function reassign(at: number, replicas: number[]): Said {
  const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0, replicas, ...OK }] }];
  return exchange(at, 'AlterPartitionReassignments', 0, { topics }, { responses: topics });
}

// biome-ignore format: a table
const histories: readonly (readonly [about: string, says: readonly Said[], outOfSync: readonly string[]])[] = [
  ['leaves long after a reassignment', [orders(0), reassign(1, [1, 2, 3]), state(600, [1, 2])], ['3']],
  ['leaves right after a reassignment', [orders(0), reassign(1, [1, 2]), state(2, [1, 2])], []],
  ['leaves before a reassignment', [orders(0), state(10, [1, 2]), reassign(15, [1, 2, 3])], ['3']],
  ['is missing before a reassignment', [state(0, [1, 2]), reassign(15, [1, 2, 3])], ['3']],
  ['is first seen while it catches up', [reassign(1, [1, 2, 3]), state(600, [1, 2])], []],
  ['is added and catches up', [state(0, [1, 2], [1, 2]), state(10, [1, 2]), orders(600)], []],
  ['is added, catches up and leaves', [state(0, [1, 2], [1, 2]), state(10, [1, 2]), orders(20), state(600, [1, 2])], ['3']],
  ['gives its place to a new one', [orders(0), reassign(1, [1, 2, 4]), state(600, [1, 2, 4], [1, 2, 3, 4])], []],
  ['leaves and is removed at once', [orders(0), state(10, [1, 2]), state(13, [1, 2], [1, 2])], []],
  ['leaves and is removed much later', [orders(0), state(10, [1, 2]), state(600, [1, 2], [1, 2])], ['3']],
];

for (const [about, says, outOfSync] of histories) {
  test(`isr-shrunk is ${outOfSync.length > 0 ? '' : 'not '}reported for a replica that ${about}`, async (t) => {
    const shrinks = (await findingsIn([from('ops', says)])).filter(({ code }) => code === 'isr-shrunk');
    t.deepEqual(
      shrinks.map(({ text }) => /^Broker (\d+)/.exec(text)?.[1]),
      outOfSync,
    );
  });
}
