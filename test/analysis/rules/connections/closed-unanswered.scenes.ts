import { unanswered } from '../../../helpers/cluster-lab.ts';
import { frame, type Raw, type ScriptedConnection, saslAuthenticate, saslHandshake } from '../../../helpers/lab.ts';
import { batch, produce } from '../../../helpers/traffic-lab.ts';
import type { Scene } from '../scene.ts';
import { closedAfter, hello, read, served } from './connection-lab.ts';
import { tlsTo } from './tls-lab.ts';

const largeStart: Raw = {
  at: 2,
  from: 'client',
  bytes: frame(
    0,
    9,
    'request',
    { correlationId: 8, clientId: 'tool' },
    produce(2, { 'orders-0': { records: [Buffer.alloc(2 << 20)] } }).request,
  ).subarray(0, 5000),
};
const largeWrite = produce(2, { 'orders-0': { records: [batch(1, { valueBytes: 600_000 })] } }, { clientId: 'tool' });
const closedAtLargeWrite = (at: number): ScriptedConnection => ({
  ...closedAfter(read(at), unanswered(produce(at + 1, { 'orders-0': { records: [batch(1, { valueBytes: 40_000 })] } }))),
  client: `10.0.0.9:${43_000 + at}`,
});
const beganBeforeCapture = (closedAt: number): ScriptedConnection => ({
  ...closedAfter(read(1), read(closedAt - 1), unanswered(read(closedAt))),
  handshake: false,
});
/** Version 0 of SaslAuthenticate has no session lifetime. */
const closedAfterOldLogin = (at: number, seconds: number): ScriptedConnection => ({
  ...closedAfter(
    saslHandshake(at, 'PLAIN'),
    { ...saslAuthenticate(at + 0.1, '\0ann\0pass'), version: 0 },
    read(at + seconds - 1),
    unanswered(read(at + seconds)),
  ),
  client: `10.0.0.9:${43_000 + at}`,
});

export const scenes: readonly Scene[] = [
  {
    code: 'closed-unanswered',
    about: 'after different idle times, the shortest is given',
    trigger: [closedAfter(read(1), unanswered(read(201))), { ...closedAfter(read(300), unanswered(read(390))), client: '10.0.0.9:39000' }],
    expected: /^problem: .* closed 2 connections that had been idle for 90 s or more/,
    nearMiss: [closedAfter(read(1), read(201))],
  },
  {
    code: 'closed-unanswered',
    about: 'by the broker, unlike by the client',
    trigger: [{ ...closedAfter(read(1), unanswered(read(2))), handshake: false }],
    expected:
      'problem: Broker 10.0.0.1:9092 closed 1 connection without a response | Client "tool" got no response to DescribeConfigs. Broker 10.0.0.1:9092 closed 1 connection instead of responding.',
    nearMiss: [{ script: [read(1), unanswered(read(2))] }],
  },
  {
    code: 'closed-unanswered',
    about: 'after an idle time',
    trigger: [closedAfter(read(1), unanswered(read(121)))],
    expected: /had been idle for 120 s\. Probably an idle timeout had expired\.$/,
    nearMiss: [closedAfter(read(1), read(121))],
  },
  {
    code: 'closed-unanswered',
    about: 'at the first request',
    trigger: [closedAfter(unanswered(hello))],
    expected: /no Kafka response from that address\. The client sent plaintext: the listener may require TLS, or be a proxy [^.]*\.$/,
    nearMiss: [closedAfter(hello)],
  },
  {
    code: 'closed-unanswered',
    about: 'long after the first request, which a TLS listener would refuse at once',
    trigger: [{ ...closedAfter(unanswered(hello)), closedAt: 4 }],
    expected: /The capture has no Kafka response from that address\.$/,
    nearMiss: [{ ...closedAfter(hello), closedAt: 4 }],
  },
  {
    code: 'closed-unanswered',
    about: 'at the first request, on a listener that others use with TLS',
    trigger: [tlsTo('b1.example', 0, true), closedAfter(unanswered(hello))],
    expected: /Probably the listener requires TLS, which other connections to it use\.$/,
    nearMiss: [tlsTo('b1.example', 0, true)],
  },
  {
    code: 'closed-unanswered',
    about: "at the first request, on ZooKeeper's port",
    trigger: [{ ...closedAfter(unanswered(hello)), server: '10.0.0.1:2181' }],
    expected: /Probably the server is ZooKeeper/,
    nearMiss: [{ script: [unanswered(hello)], server: '10.0.0.1:2181' }],
  },
  {
    code: 'closed-unanswered',
    about: 'one large request has no probable cause',
    trigger: [closedAtLargeWrite(1)],
    expected: /The request had 39\.\d KiB\.$/,
    nearMiss: [served],
  },
  {
    code: 'closed-unanswered',
    about: 'at a large request on one connection after another',
    trigger: [closedAtLargeWrite(1), closedAtLargeWrite(10)],
    expected: /The request had 39\.\d KiB\. Probably the request is too large for the broker/,
    nearMiss: [served],
  },
  {
    code: 'closed-unanswered',
    about: 'SASL sessions of different ages have not expired',
    trigger: [closedAfterOldLogin(1, 5), closedAfterOldLogin(10, 30)],
    expected: /closed 2 connections instead of responding\.$/,
    also: ['secrets-readable'],
    nearMiss: [served],
  },
  {
    code: 'closed-unanswered',
    about: 'SASL sessions of the same age',
    trigger: [closedAfterOldLogin(1, 5), closedAfterOldLogin(10, 5)],
    expected: /Probably the SASL sessions had expired \(connections.max.reauth.ms\)\.$/,
    also: ['secrets-readable'],
    nearMiss: [served],
  },
  {
    code: 'closed-unanswered',
    about: 'SASL sessions of the same age, and a connection that began before the capture',
    trigger: [beganBeforeCapture(3), closedAfterOldLogin(4, 5), closedAfterOldLogin(10, 5)],
    expected: /closed 3 connections .* Probably the SASL sessions had expired/,
    also: ['secrets-readable'],
    nearMiss: [served],
  },
  {
    code: 'closed-unanswered',
    about: 'a connection from before the capture that outlasts the supposed SASL sessions',
    trigger: [beganBeforeCapture(9), closedAfterOldLogin(4, 5), closedAfterOldLogin(10, 5)],
    expected: /closed 3 connections instead of responding\.$/,
    also: ['secrets-readable'],
    nearMiss: [served],
  },
  {
    code: 'closed-unanswered',
    about: 'a first request that is too large is no missing login',
    trigger: [closedAfter(hello, largeStart)],
    expected: /the request of 2 MiB is too large/,
    nearMiss: [{ script: [hello, largeStart] }],
  },
  {
    code: 'closed-unanswered',
    about: 'a request that was queued behind a large one has no finding of its own',
    trigger: [closedAfter(read(1), unanswered(largeWrite), unanswered(read(2.1)))],
    expected: /closed 1 connection on receiving a request of 586.* KiB/,
    nearMiss: [closedAfter(read(1), largeWrite, read(2.1))],
  },
];
