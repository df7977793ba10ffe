import { connectionFrom, exchange, ordersMetadata } from '../../../helpers/cluster-lab.ts';
import { metadata } from '../../../helpers/lab.ts';
import { batch, produce } from '../../../helpers/traffic-lab.ts';
import type { Scene } from '../scene.ts';
import { read, served } from './connection-lab.ts';

const byName = [1, 2, 3, 4, 5, 6].map((at) => ordersMetadata(at, { host: 'kafka-N.example' }));
const local = metadata(1, [[1, 'localhost', 9092]]);
const wrongPort = (server: string) =>
  connectionFrom(
    'ops',
    [1, 2, 3, 4, 5].map((at) => metadata(at, [[1, '10.0.0.1', 9093]])),
    { server },
  );
const producerId = exchange(
  1.5,
  'InitProducerId',
  1,
  { transactionalId: null, transactionTimeoutMs: 1 },
  { producerId: 1, producerEpoch: 0 },
);

const written = produce(3, { 'orders-0': { records: [batch(1)] } });

export const scenes: readonly Scene[] = [
  {
    code: 'advertised-unreachable',
    about: 'a name, unless the client goes on',
    trigger: [connectionFrom('app', byName)],
    expected: /^problem: Client "app" .* Broker 10.0.0.1:9092 advertises .* kafka-1.example:9092/,
    nearMiss: [connectionFrom('app', [...byName, read(8)])],
  },
  {
    code: 'advertised-unreachable',
    about: 'a name, unless another client of the host works with that listener',
    trigger: [connectionFrom('probe', byName), connectionFrom('shop', [written], { server: '10.0.0.1:9093' })],
    expected: /^problem: Client "probe" reached the bootstrap server, but not/,
    nearMiss: [connectionFrom('probe', byName), connectionFrom('shop', [written])],
  },
  {
    code: 'advertised-unreachable',
    about: 'a name, although the host works with another cluster',
    trigger: [
      connectionFrom('probe', byName),
      connectionFrom('shop', [metadata(1, [[1, '10.0.1.1', 9092]], 'other'), written], { server: '10.0.1.1:9092' }),
    ],
    expected: /^problem: Client "probe" reached the bootstrap server, but not/,
    nearMiss: [connectionFrom('probe', byName), connectionFrom('shop', [written], { server: '10.0.0.2:9092' })],
  },
  {
    code: 'advertised-unreachable',
    about: 'localhost, unless a port is forwarded',
    trigger: [{ script: [local] }],
    expected: /Client "tool" reached the bootstrap server, but not .* For a client on host 10.0.0.9, a loopback address means its own host/,
    nearMiss: [{ script: [local] }, served],
  },
  {
    code: 'advertised-unreachable',
    about: 'localhost, unless on the host itself',
    trigger: [{ script: [local] }],
    expected: /localhost:9092/,
    nearMiss: [{ client: '10.0.0.1:40000', script: [local] }],
  },
  {
    code: 'advertised-unreachable',
    about: 'another port, unless that accepts connections',
    trigger: [wrongPort('10.0.0.1:9092')],
    expected: /^problem: .* at 10.0.0.1:9093 .* Probably the advertised port is wrong/,
    nearMiss: [wrongPort('10.0.0.1:9092'), wrongPort('10.0.0.1:9093')],
  },
  {
    code: 'advertised-unreachable',
    about: 'a producer id is part of the bootstrap, unlike a Produce',
    trigger: [{ script: [local, producerId] }],
    expected: /no request beyond bootstrapping/,
    nearMiss: [{ script: [local, producerId, written] }],
  },
];
