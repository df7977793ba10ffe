import test from 'ava';
import { Brokers } from '../../../../src/analysis/model/brokers/brokers.ts';
import { Limits } from '../../../../src/analysis/model/memory/store-limits.ts';
import { Server } from '../../../../src/request/server.ts';

type Advertised = readonly [nodeId: number, host: string, port?: number, clusterId?: string | null];

function brokersOf(...listeners: readonly Advertised[]): Brokers {
  const brokers = new Brokers(new Limits());
  for (const [nodeId, host, port = 9092, clusterId = 'a'] of listeners) brokers.recordListeners([{ nodeId, host, port, clusterId }]);
  return brokers;
}

const names: readonly (readonly [title: string, listeners: readonly Advertised[], server: string, name: string])[] = [
  ['by its address without Metadata', [], '10.0.0.1:9092', '10.0.0.1:9092'],
  ['by its address if it is advertised by host name', [[1, 'kafka-1']], '10.0.0.1:9092', '10.0.0.1:9092'],
  ['by the node at its IPv4 address', [[5, '10.0.0.1']], '10.0.0.1:9092', '5'],
  ['by the node at its IPv6 address in any spelling', [[5, '2001:DB8:0:0::1%eth0']], '[2001:db8::1]:9092', '5'],
  ['by the node at localhost, in IPv4', [[5, 'localhost']], '127.0.0.1:9092', '5'],
  ['by the node at localhost, in IPv6', [[5, 'localhost']], '[::1]:9092', '5'],
  [
    'by the node that took over its address',
    [
      [1, '10.0.0.1'],
      [2, '10.0.0.1'],
    ],
    '10.0.0.1:9092',
    '2',
  ],
  ['by Metadata without a cluster id', [[1, '10.0.0.1', 9092, null]], '10.0.0.1:9092', '1'],
  [
    'by Metadata with a cluster id rather than without',
    [
      [1, '10.0.0.1'],
      [9, '10.0.0.1', 9092, null],
    ],
    '10.0.0.1:9092',
    '1',
  ],
];

for (const [title, listeners, server, name] of names) {
  test(`a server is named ${title}`, (t) => {
    t.is(brokersOf(...listeners).statedIdentityOf(new Server(server)).name, name);
  });
}

test('two listeners of a node are one broker, and nodes of two clusters are two', (t) => {
  const brokers = brokersOf([1, '10.0.0.1'], [1, '10.0.0.1', 9094], [1, '10.0.0.2', 9092, 'b']);
  t.is(brokers.statedIdentityOf(new Server('10.0.0.1:9092')).id, brokers.statedIdentityOf(new Server('10.0.0.1:9094')).id);
  t.not(brokers.statedIdentityOf(new Server('10.0.0.1:9092')).id, brokers.statedIdentityOf(new Server('10.0.0.2:9092')).id);
  t.deepEqual([...brokers.clusterIds.keys()], ['a', 'b']);
});

test("a server that describes broker N on N's port is N", (t) => {
  const brokers = brokersOf([1, 'kafka-1']);
  const servers = Object.entries({ '10.0.0.1:9093': '1', '10.0.0.2:9092': '2', '10.0.0.1:9092': '1' }).map(
    ([address, nodeId]) => [new Server(address), nodeId] as const,
  );
  for (const [server, nodeId] of servers) brokers.recordDescribedConfigs(server, nodeId);
  t.deepEqual(
    servers.map(([server]) => brokers.statedIdentityOf(server).nodeId),
    [null, null, 1],
  );
});
