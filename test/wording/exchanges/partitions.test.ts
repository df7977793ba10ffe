import test from 'ava';
import { Partitions } from '../../../src/wording/exchanges/transfer.ts';

for (const count of [3, 200]) {
  test(`each of ${count} partitions of a transfer is listed once, and found by its topic and number`, (t) => {
    const partitions = new Partitions();
    const keys = Array.from({ length: count }, (_, at) => [at % 2 === 0 ? 'orders' : 'audit', Math.floor(at / 2)] as const);
    const added = keys.map(([topic, partition]) => partitions.ensure(topic, partition));
    t.true(keys.every(([topic, partition], at) => partitions.ensure(topic, partition) === added[at]));
    t.deepEqual(
      partitions.all.map(({ topic, partition }) => [topic, partition]),
      keys,
    );
    t.is(partitions.find('orders', count), undefined);
    t.is(partitions.find('billing', 0), undefined);
  });
}
