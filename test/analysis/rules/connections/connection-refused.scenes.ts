import { connectionFrom } from '../../../helpers/cluster-lab.ts';
import type { Scene } from '../scene.ts';
import { attempt, read, served } from './connection-lab.ts';
import { closedHellos, tlsTo } from './tls-lab.ts';

export const scenes: readonly Scene[] = [
  {
    code: 'connection-refused',
    about: "a broker's port, unlike a database's",
    trigger: [served, attempt('10.0.0.5:9092', 'refused')],
    expected: /^problem: Server 10.0.0.5:9092 refused 1 connection from host 10.0.0.9 \| .* Probably nothing listens/,
    nearMiss: [served, attempt('10.0.0.5:5432', 'refused')],
  },
  {
    code: 'connection-refused',
    about: 'a broker that was starting is a notice',
    trigger: [attempt('10.0.0.1:9092', 'refused'), connectionFrom('other', [read(5)])],
    expected: /^notice: .* Probably the broker was starting/,
    nearMiss: [served],
  },
  {
    code: 'connection-refused',
    about: 'a port that accepts other connections meanwhile is not called closed',
    trigger: [
      attempt('10.0.0.1:9092', 'refused'),
      connectionFrom('other', [read(2), read(9)]),
      { ...attempt('10.0.0.1:9092', 'refused'), client: '10.0.0.9:39000', closedAt: 5 },
    ],
    expected: /^(?!.*Probably).* refused 2 connections from host 10.0.0.9.* accepted other connections/,
    nearMiss: [served],
  },
  {
    code: 'connection-refused',
    about: 'by a proxy that closes the connections for one server name',
    trigger: [tlsTo('b1.example', 1, true), ...closedHellos('b2.example')],
    expected: /^problem: (?!.*Probably)Server b2.example at 10.0.0.1:9092 closed 3 new connections .* \(SNI\) b2.example.* did use TLS/,
    also: ['capture-incomplete'],
    nearMiss: closedHellos('b2.example'),
  },
  {
    code: 'connection-refused',
    about: 'one closed ClientHello between successful ones is a notice',
    trigger: [tlsTo('b2.example', 1, true), tlsTo('b2.example', 2, false), tlsTo('b2.example', 3, true)],
    expected: /^notice: .* Later connections succeeded/,
    also: ['capture-incomplete'],
    nearMiss: [tlsTo('b2.example', 1, true), tlsTo('b2.example', 3, true)],
  },
  {
    code: 'connection-refused',
    about: 'ClientHellos without a server name, although others succeed before and after',
    trigger: [tlsTo('b1.example', 1, true), ...[2, 3, 4].map((at) => tlsTo(null, at, false)), tlsTo('b1.example', 5, true)],
    expected: /^problem: .* closed 3 connections whose ClientHello had no server name \| .* Probably .* routes by server name\.$/,
    also: ['capture-incomplete'],
    nearMiss: [tlsTo('b1.example', 1, true), tlsTo(null, 2, true)],
  },
  {
    code: 'connection-refused',
    about: 'a missing server name is not suspected where the address accepts that',
    trigger: [tlsTo(null, 1, true), tlsTo(null, 10, false)],
    expected: /^(?!.*Probably).* no server name \(SNI\).* did use TLS/,
    also: ['capture-incomplete'],
    nearMiss: [tlsTo(null, 1, true)],
  },
];
