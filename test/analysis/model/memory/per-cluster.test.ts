import test from 'ava';
import { Brokers } from '../../../../src/analysis/model/brokers/brokers.ts';
import { PerCluster } from '../../../../src/analysis/model/memory/per-cluster.ts';
import { Limits } from '../../../../src/analysis/model/memory/store-limits.ts';
import { MAX_CLUSTERS_PER_NAME } from '../../../../src/limits.ts';
import { Server } from '../../../../src/request/server.ts';

const [a1, a2, b1, other] = ['10.0.0.1', '10.0.0.2', '10.5.0.1', '10.9.0.1'].map((host) => new Server(`${host}:9092`)) as [
  Server,
  Server,
  Server,
  Server,
];

function create() {
  const limits = new Limits();
  const brokers = new Brokers(limits);
  return { limits, brokers, values: new PerCluster<string, string>(brokers, limits, 'things', 10) };
}

test('the brokers of a cluster share a value, and another cluster has its own', (t) => {
  const { brokers, values } = create();
  for (const server of [a1, a2]) brokers.recordClusterId(server, 'a');
  brokers.recordClusterId(b1, 'b');
  values.set(a1, 'key', 'of a');
  t.is(values.get(b1, 'key'), undefined);
  values.set(b1, 'key', 'of b');
  t.deepEqual([values.get(a2, 'key'), values.get(b1, 'key')], ['of a', 'of b']);
  values.delete(a2, 'key');
  t.deepEqual([...values.values()], ['of b']);
});

test("a value stays with its server when that server's cluster and an unrelated cluster become known", (t) => {
  const { brokers, values } = create();
  values.set(a1, 'key', 'of a');
  brokers.recordClusterId(b1, 'b');
  t.is(values.get(a2, 'key'), 'of a');
  for (const server of [a1, a2]) brokers.recordClusterId(server, 'a');
  t.deepEqual([values.get(a2, 'key'), values.get(b1, 'key')], ['of a', undefined]);
});

test('a server of unknown cluster gets a value only while one cluster has the key', (t) => {
  const { brokers, values } = create();
  brokers.recordClusterId(a1, 'a');
  brokers.recordClusterId(b1, 'b');
  values.set(a1, 'key', 'of a');
  t.deepEqual([values.get(other, 'key'), values.clusterOf(other, 'key')], ['of a', 'a']);
  values.set(b1, 'key', 'of b');
  t.deepEqual([values.get(other, 'key'), values.clusterOf(other, 'key')], [undefined, null]);
});

test('two known clusters never share the value of a server of unknown cluster', (t) => {
  const { brokers, values } = create();
  brokers.recordClusterId(a1, 'a');
  brokers.recordClusterId(b1, 'b');
  values.set(other, 'key', 'first');
  t.deepEqual(
    [a1, b1, other].map((server) => values.ensure(server, 'key', () => 'second')),
    ['first', 'second', 'first'],
  );
});

test('a name is tracked in a limited number of clusters, and further ones are reported', (t) => {
  const { brokers, limits, values } = create();
  for (let port = 0; port <= MAX_CLUSTERS_PER_NAME; port++) {
    const server = new Server(`10.0.0.1:${port}`);
    brokers.recordClusterId(server, `${port}`);
    values.set(server, 'key', `${port}`);
  }
  t.is(values.allOf('key').length, MAX_CLUSTERS_PER_NAME);
  t.deepEqual([...limits.dropped], [['things', 1]]);
});
