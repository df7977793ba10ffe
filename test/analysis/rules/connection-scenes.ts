import { bigEndian, concat } from '../../helpers/packets.ts';
import { connectionFrom, exchange, ordersMetadata, unanswered } from '../cluster-lab.ts';
import {
  apiVersions,
  describe,
  frame,
  metadata,
  type Raw,
  type ScriptedConnection,
  type ScriptedExchange,
  saslAuthenticate,
  saslHandshake,
} from '../lab.ts';
import { batch, fetch, produce } from '../traffic-lab.ts';
import type { Scene } from './scene.ts';

const text = (at: number, side: Raw['from'], scripted: string): Raw => ({ at, from: side, bytes: Buffer.from(scripted, 'latin1') });
const clientHello = text(1, 'client', '\x16\x03\x01\x00\x05\x01\x00\x00\x01\x00');
const alert = (side: Raw['from']) => text(1.1, side, '\x15\x03\x03\x00\x02\x02\x28');
const proxied = text(0.5, 'client', 'PROXY TCP4 192.0.2.1 10.0.0.1 5 9092\r\n');
const browser = text(1, 'client', 'GET / HTTP/1.1\r\nHost: broker\r\n\r\n');
const offer = (...keys: number[]): ScriptedExchange => ({
  ...apiVersions(1, 'kgo', 'v1'),
  response: { errorCode: 0, throttleTimeMs: 0, apiKeys: keys.map((apiKey) => ({ apiKey, minVersion: 0, maxVersion: 12 })) },
});
const hello = offer(0, 3, 32);
const read = (at: number, version = 4) => describe(at, 'topic:orders', [], { version });
const served = connectionFrom('other', [ordersMetadata(0), read(2)]);
const closedAfter = (...script: (ScriptedExchange | Raw)[]): ScriptedConnection => ({ script, closedBy: 'server' });
const attempt = (server: string, syn: 'refused' | 'ignored', retransmissions = 0): ScriptedConnection => ({
  script: [],
  server,
  syn,
  retransmissions,
  closedAt: 1,
});
const probes = (length: number) => Array.from({ length }, (_, index) => connectionFrom('probe', [], { closedAt: index + 1 }));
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
const authenticate = saslAuthenticate(2, '\0ann\0pass');
const loginFor60s = [saslHandshake(1, 'PLAIN'), { ...authenticate, response: { ...authenticate.response, sessionLifetimeMs: 60_000 } }];
const largeFetch = (at: number) =>
  connectionFrom('reader', [
    fetch(at, {}, { 'orders-0': { records: [batch(1, { valueBytes: 40_000 })] } }, { fields: { maxBytes: 30_000 } }),
  ]);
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
const closedAtLargeWrite = (at: number): ScriptedConnection => ({
  ...closedAfter(read(at), unanswered(produce(at + 1, { 'orders-0': { records: [batch(1, { valueBytes: 40_000 })] } }))),
  client: `10.0.0.9:${43_000 + at}`,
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
const brokers = (...ids: number[]) =>
  connectionFrom(
    'ui',
    ids.map((id, at) => describe(at, `broker:${id}`, [])),
  );
const clusters = (...ids: string[]) =>
  connectionFrom(
    'ui',
    ids.map((id, at) => metadata(at, [], id)),
  );
const misdirected = produce(2, { 'orders-0': { errorCode: 6 } });

const written = produce(3, { 'orders-0': { records: [batch(1)] } });

const sized = (width: number, ...parts: (Uint8Array | number[])[]) => concat(bigEndian(concat(...parts).length, width), ...parts);
const handshakeRecord = (type: number, ...rest: (Uint8Array | number[])[]) =>
  concat([22, 3, 3], sized(2, [type], sized(3, [3, 3], new Uint8Array(32), [0], ...rest)));
const CIPHER = [0xc0, 0x2f];

/** A TLS 1.2 connection with `name` as its SNI. If `isAnswered` is false, the server closes it without sending a ServerHello. */
function tlsTo(name: string, at: number, isAnswered: boolean): ScriptedConnection {
  const serverName = concat([0, 0], sized(2, sized(2, [0], sized(2, Buffer.from(name)))));
  const script: Raw[] = [{ at, from: 'client', bytes: handshakeRecord(1, sized(2, CIPHER), [1, 0], sized(2, serverName)) }];
  if (isAnswered) script.push({ at: at + 0.1, from: 'server', bytes: handshakeRecord(2, CIPHER, [0]) });
  return { client: `10.0.0.9:${42_000 + at}`, script, closedBy: isAnswered ? null : 'server' };
}
const closedHellos = (name: string) => [10, 20, 30].map((at) => tlsTo(name, at, false));

/** Two requests, then responses with these correlation ids. */
function pipelined(...ids: number[]): ScriptedConnection {
  const response = (correlationId: number): Raw => ({
    at: 3,
    from: 'server',
    bytes: frame(32, 4, 'response', { correlationId }, read(0).response ?? {}),
  });
  return { script: [...[1, 2].map((correlationId) => ({ ...unanswered(read(correlationId)), correlationId })), ...ids.map(response)] };
}

export const connectionScenes: readonly Scene[] = [
  {
    code: 'server-silent',
    about: 'SYNs without a reply, unlike one still on its way',
    trigger: [served, attempt('10.0.0.2:9092', 'ignored', 3)],
    script:
      /^problem: Host 10.0.0.9 got no reply when connecting to broker 2 \| .* 4 SYNs .*10.0.0.2:9092.* Broker 2 advertises that address \(advertised.listeners\)\.$/,
    nearMiss: [served, attempt('10.0.0.2:9092', 'ignored')],
  },
  {
    code: 'connection-refused',
    about: "a broker's port, unlike a database's",
    trigger: [served, attempt('10.0.0.5:9092', 'refused')],
    script: /^problem: Server 10.0.0.5:9092 refused 1 connection from host 10.0.0.9 \| .* Probably nothing listens/,
    nearMiss: [served, attempt('10.0.0.5:5432', 'refused')],
  },
  {
    code: 'connection-refused',
    about: 'a broker that was starting is a notice',
    trigger: [attempt('10.0.0.1:9092', 'refused'), connectionFrom('other', [read(5)])],
    script: /^notice: .* Probably the broker was starting/,
    nearMiss: [served],
  },
  {
    code: 'advertised-unreachable',
    about: 'a name, unless the client goes on',
    trigger: [connectionFrom('app', byName)],
    script:
      /^problem: Client "app" reached the bootstrap server, but not .* \| Broker 10.0.0.1:9092 advertises brokers at kafka-1.example:9092/,
    nearMiss: [connectionFrom('app', [...byName, read(8)])],
  },
  {
    code: 'advertised-unreachable',
    about: 'a name, unless another client of the host works with that listener',
    trigger: [connectionFrom('probe', byName), connectionFrom('shop', [written], { server: '10.0.0.1:9093' })],
    script: /^problem: Client "probe" reached the bootstrap server, but not/,
    nearMiss: [connectionFrom('probe', byName), connectionFrom('shop', [written])],
  },
  {
    code: 'advertised-unreachable',
    about: 'a name, although the host works with another cluster',
    trigger: [
      connectionFrom('probe', byName),
      connectionFrom('shop', [metadata(1, [[1, '10.0.1.1', 9092]], 'other'), written], { server: '10.0.1.1:9092' }),
    ],
    script: /^problem: Client "probe" reached the bootstrap server, but not/,
    nearMiss: [connectionFrom('probe', byName), connectionFrom('shop', [written], { server: '10.0.0.2:9092' })],
  },
  {
    code: 'advertised-unreachable',
    about: 'localhost, unless a port is forwarded',
    trigger: [{ script: [local] }],
    script: /Client "tool" reached the bootstrap server, but not .* On host 10.0.0.9, a loopback address leads to the client's own host/,
    nearMiss: [{ script: [local] }, served],
  },
  {
    code: 'advertised-unreachable',
    about: 'localhost, unless on the host itself',
    trigger: [{ script: [local] }],
    script: /localhost:9092/,
    nearMiss: [{ client: '10.0.0.1:40000', script: [local] }],
  },
  {
    code: 'advertised-unreachable',
    about: 'another port, unless that accepts connections',
    trigger: [wrongPort('10.0.0.1:9092')],
    script: /^problem: .* at 10.0.0.1:9093 .* Probably the advertised port is wrong/,
    nearMiss: [wrongPort('10.0.0.1:9092'), wrongPort('10.0.0.1:9093')],
  },
  {
    code: 'advertised-unreachable',
    about: 'a producer id is part of the bootstrap, unlike a Produce',
    trigger: [{ script: [local, producerId] }],
    script: /sent only bootstrap requests/,
    nearMiss: [{ script: [local, producerId, written] }],
  },
  {
    code: 'connection-refused',
    about: 'a port that accepts other connections meanwhile is not called closed',
    trigger: [
      attempt('10.0.0.1:9092', 'refused'),
      connectionFrom('other', [read(2), read(9)]),
      { ...attempt('10.0.0.1:9092', 'refused'), client: '10.0.0.9:39000', closedAt: 5 },
    ],
    script: /refused 2 connections from host 10.0.0.9\. It accepted other connections in that time\.$/,
    nearMiss: [served],
  },
  {
    code: 'closed-unanswered',
    about: 'after different idle times, the shortest is given',
    trigger: [closedAfter(read(1), unanswered(read(201))), { ...closedAfter(read(300), unanswered(read(390))), client: '10.0.0.9:39000' }],
    script: /^problem: .* closed 2 connections that had been idle for 90 s or more/,
    nearMiss: [closedAfter(read(1), read(201))],
  },
  {
    code: 'never-acknowledged',
    about: 'a request on a connection that was idle',
    trigger: [{ script: [read(1), unanswered(read(301))], closedBy: null, retransmissions: 7 }],
    script: /^problem: .* Data from client "tool" .* despite 7 retransmissions. .* idle for 5 min. Probably a firewall or NAT/,
    also: ['answer-overdue'],
    nearMiss: [{ script: [read(1), unanswered(read(301))], closedBy: null }],
  },
  {
    code: 'plain-to-tls',
    about: 'an alert for a request',
    trigger: [closedAfter(unanswered(hello), alert('server'))],
    script: /^problem: Host 10.0.0.9 sent plaintext to the TLS listener 10.0.0.1:9092 \| Client "tool" .* security.protocol=SSL/,
    nearMiss: [closedAfter(clientHello, alert('server'))],
  },
  {
    code: 'tls-to-plain',
    about: 'a listener, unlike a web server',
    trigger: [served, closedAfter(clientHello)],
    script: /Other clients use that listener in plaintext, so it has no TLS\.$/,
    nearMiss: [served, { ...closedAfter(clientHello), server: '10.0.0.5:443' }],
  },
  {
    code: 'tls-to-plain',
    about: 'unless the address uses TLS for another server name',
    trigger: closedHellos('b2.example'),
    script: /Probably the listener has no TLS/,
    also: ['capture-incomplete'],
    nearMiss: [tlsTo('b1.example', 1, true), ...closedHellos('b2.example')],
  },
  {
    code: 'connection-refused',
    about: 'by a proxy that closes the connections for one server name',
    trigger: [tlsTo('b1.example', 1, true), ...closedHellos('b2.example')],
    script: /^problem: Server b2.example at 10.0.0.1:9092 closed 3 new connections before the TLS handshake .* did use TLS\.$/,
    also: ['capture-incomplete'],
    nearMiss: closedHellos('b2.example'),
  },
  {
    code: 'connection-refused',
    about: 'one closed ClientHello between successful ones is a notice',
    trigger: [tlsTo('b2.example', 1, true), tlsTo('b2.example', 2, false), tlsTo('b2.example', 3, true)],
    script: /^notice: .* Later connections succeeded/,
    also: ['capture-incomplete'],
    nearMiss: [tlsTo('b2.example', 1, true), tlsTo('b2.example', 3, true)],
  },
  {
    code: 'connection-limit',
    about: 'unless the older connections are to another server name',
    trigger: [tlsTo('b2.example', 1, true), ...closedHellos('b2.example')],
    script: /^problem: .* closed 3 new connections .* connection limit/,
    also: ['capture-incomplete'],
    nearMiss: [tlsTo('b1.example', 1, true), ...closedHellos('b2.example')],
  },
  {
    code: 'tls-refused',
    about: "the server's alert, unlike that of a client that got no reply",
    trigger: [closedAfter(clientHello, alert('server'))],
    script:
      /^problem: TLS with server 10.0.0.1:9092 failed on 1 connection \(handshake_failure\) \| .* from host 10.0.0.9 .* The server found no/,
    also: ['capture-incomplete'],
    nearMiss: [closedAfter(clientHello, alert('client'))],
  },
  {
    code: 'proxy-header',
    about: 'unless the server accepts it',
    trigger: [closedAfter(proxied, unanswered(hello))],
    script: /^problem: .* \| Host 10.0.0.9 began 1 connection with a PROXY protocol header/,
    nearMiss: [closedAfter(proxied, hello)],
  },
  {
    code: 'proxy-header',
    about: 'no probable cause if the server accepts the header on other connections',
    trigger: [closedAfter(proxied, unanswered(hello)), { script: [proxied, hello], client: '10.0.0.9:39000' }],
    script: /closed it without a reply\.$/,
    nearMiss: [served],
  },
  {
    code: 'not-a-broker',
    about: 'a web server at an advertised address',
    trigger: [served, { script: [unanswered(hello), text(1.1, 'server', 'HTTP/1.1 400 Bad Request\r\n\r\n')], server: '10.0.0.2:9092' }],
    script: /Broker 2 advertises that address \(advertised.listeners\)\.$/,
    nearMiss: [served],
  },
  {
    code: 'not-a-broker',
    about: 'a web server',
    trigger: [{ script: [unanswered(hello), text(1.1, 'server', 'HTTP/1.1 400 Bad Request\r\n\r\n')] }],
    script: / on 10.0.0.9 sent Kafka requests .* replied in HTTP, so it is not a Kafka broker/,
    nearMiss: [{ script: [browser, text(1.1, 'server', 'HTTP/1.1 200 OK\r\n\r\n')] }],
  },
  {
    code: 'not-a-broker',
    about: 'a controller, unless the client has a request for it',
    trigger: [{ script: [offer(18, 32)] }],
    script: /is a KRaft controller/,
    nearMiss: [{ script: [offer(18, 32), read(2)] }],
  },
  {
    code: 'login-wanted',
    about: 'unless the listener serves others without one',
    trigger: [closedAfter(hello, unanswered(ordersMetadata(2)))],
    script: /^problem: .* got no response to Metadata.* Probably the listener requires a SASL login/,
    nearMiss: [served, closedAfter(hello, unanswered(ordersMetadata(2)))],
  },
  {
    code: 'login-ran-out',
    about: 'after its lifetime',
    trigger: [closedAfter(...loginFor60s, unanswered(read(63)))],
    script: /The SASL session had expired, and the client had not re-authenticated/,
    also: ['secrets-readable'],
    nearMiss: [closedAfter(...loginFor60s, unanswered(read(61)))],
  },
  {
    code: 'closed-unanswered',
    about: 'by the broker, unlike by the client',
    trigger: [{ ...closedAfter(read(1), unanswered(read(2))), handshake: false }],
    script:
      'problem: Broker 10.0.0.1:9092 closed 1 connection without a response | Client "tool" got no response to DescribeConfigs. Broker 10.0.0.1:9092 closed 1 connection instead of responding.',
    nearMiss: [{ script: [read(1), unanswered(read(2))] }],
  },
  {
    code: 'closed-unanswered',
    about: 'after an idle time',
    trigger: [closedAfter(read(1), unanswered(read(121)))],
    script: /had been idle for 120 s\. Probably an idle timeout had expired\.$/,
    nearMiss: [closedAfter(read(1), read(121))],
  },
  {
    code: 'closed-unanswered',
    about: 'at the first request',
    trigger: [closedAfter(unanswered(hello))],
    script: /The capture has no Kafka response from that address\.$/,
    nearMiss: [closedAfter(hello)],
  },
  {
    code: 'closed-unanswered',
    about: 'at the first request, on a listener that others use with TLS',
    trigger: [tlsTo('b1.example', 0, true), closedAfter(unanswered(hello))],
    script: /Probably the listener requires TLS, which other connections to it use\.$/,
    nearMiss: [tlsTo('b1.example', 0, true)],
  },
  {
    code: 'closed-unanswered',
    about: "at the first request, on ZooKeeper's port",
    trigger: [{ ...closedAfter(unanswered(hello)), server: '10.0.0.1:2181' }],
    script: /Probably the server is ZooKeeper/,
    nearMiss: [{ script: [unanswered(hello)], server: '10.0.0.1:2181' }],
  },
  {
    code: 'closed-unanswered',
    about: 'one large request has no probable cause',
    trigger: [closedAtLargeWrite(1)],
    script: /The request had 39\.\d KiB\.$/,
    nearMiss: [served],
  },
  {
    code: 'closed-unanswered',
    about: 'at a large request on one connection after another',
    trigger: [closedAtLargeWrite(1), closedAtLargeWrite(10)],
    script: /The request had 39\.\d KiB\. Probably the request is too large for the broker/,
    nearMiss: [served],
  },
  {
    code: 'closed-unanswered',
    about: 'SASL sessions of different ages have not expired',
    trigger: [closedAfterOldLogin(1, 5), closedAfterOldLogin(10, 30)],
    script: /closed 2 connections instead of responding\.$/,
    also: ['secrets-readable'],
    nearMiss: [served],
  },
  {
    code: 'closed-unanswered',
    about: 'SASL sessions of the same age',
    trigger: [closedAfterOldLogin(1, 5), closedAfterOldLogin(10, 5)],
    script: /Probably the SASL sessions had expired \(connections.max.reauth.ms\)\.$/,
    also: ['secrets-readable'],
    nearMiss: [served],
  },
  {
    code: 'closed-unanswered',
    about: 'a first request that is too large is no missing login',
    trigger: [closedAfter(hello, largeStart)],
    script: /the request of 2 MiB is too large/,
    nearMiss: [{ script: [hello, largeStart] }],
  },
  {
    code: 'version-refused',
    about: 'one that Kafka 4 removed',
    trigger: [served, closedAfter(unanswered(read(1, 0)))],
    script: /version 0 .* runs Kafka 4, which refuses that version/,
    nearMiss: [served, closedAfter(read(0, 0), unanswered(read(1, 0)))],
  },
  {
    code: 'version-refused',
    about: 'one that the broker does not offer',
    trigger: [closedAfter(apiVersions(1, 'kgo', 'v1', 3), unanswered(read(2)))],
    script: /The broker does not support that version\.$/,
    nearMiss: [closedAfter(hello, unanswered(read(2)))],
  },
  {
    code: 'version-refused',
    about: 'after a refused ApiVersions',
    trigger: [closedAfter({ ...hello, response: { ...hello.response, errorCode: 35 } }, unanswered(ordersMetadata(2)))],
    script: /had refused the client's ApiVersions request/,
    nearMiss: [closedAfter(hello, unanswered(ordersMetadata(2)))],
  },
  {
    code: 'response-too-large',
    about: 'twice at the same response',
    trigger: [largeFetch(1), largeFetch(2)],
    script: /^problem: .* \| Client "reader" closed its connection twice when a Fetch response of 39.2 KiB arrived.* at most 29.3 KiB/,
    nearMiss: [largeFetch(1), { ...largeFetch(2), closedAt: 9 }],
  },
  {
    code: 'responses-out-of-order',
    about: 'swapped',
    trigger: [pipelined(2, 1)],
    script: /^problem: .* out of order .*correlation id 1/,
    nearMiss: [pipelined(1, 2)],
  },
  {
    code: 'responses-out-of-order',
    about: 'left out',
    trigger: [pipelined(2)],
    script: /has no response to 1 earlier request.* DescribeConfigs/,
    nearMiss: [pipelined(1)],
  },
  {
    code: 'secrets-readable',
    about: 'PLAIN, unlike SCRAM',
    trigger: [{ script: loginFor60s }],
    script: /^problem: Passwords or tokens .* \| The connections of client "tool" carried 1 SASL login in plaintext/,
    nearMiss: [{ script: [saslHandshake(1, 'SCRAM-SHA-256'), saslAuthenticate(2, 'n,,n=ann,r=x')] }],
  },
  {
    code: 'address-shared',
    about: 'brokers in turn, unlike one that was replaced',
    trigger: [brokers(1, 2, 1)],
    script: /^notice: Address 10.0.0.1:9092 leads to 2 brokers in turn \| Brokers 1 and 2 /,
    nearMiss: [brokers(1, 2, 2)],
  },
  {
    code: 'address-shared',
    about: 'clusters in turn',
    trigger: [clusters('red', 'blue', 'red')],
    script: /Clusters "red" and "blue" responded in turn/,
    nearMiss: [clusters('red', 'blue')],
  },
  {
    code: 'address-shared',
    about: 'advertised for all brokers',
    trigger: [connectionFrom('app', [ordersMetadata(1, { host: 'kafka' }), misdirected])],
    script: /^problem: Brokers 1, 2 and 3 advertise the same address .* kafka:9092.* 1 request reached the wrong broker/,
    nearMiss: [connectionFrom('app', [ordersMetadata(1), misdirected])],
  },
  {
    code: 'clusters-mixed',
    about: 'two cluster ids',
    trigger: [clusters('red'), { ...clusters('blue'), server: '10.0.0.2:9092' }],
    script: /^notice: Client "ui" got metadata from 2 clusters \| Client "ui" on 10.0.0.9 .* and "blue" \(10.0.0.2:9092\)\.$/,
    nearMiss: [clusters('red'), { ...clusters('red'), server: '10.0.0.2:9092' }],
  },
  {
    code: 'api-not-offered',
    about: 'a broker, unlike a controller',
    trigger: [{ script: [offer(3, 18)] }],
    script: /does not offer DescribeConfigs, AlterConfigs and IncrementalAlterConfigs\. Its ApiVersions response lists 2 other APIs\.$/,
    nearMiss: [{ script: [offer(18, 44)] }],
  },
  {
    code: 'kafka4-refuses',
    about: "unless it is the broker's highest version",
    trigger: [{ script: [read(2, 0)] }],
    script: /^notice: .* \| Client "tool" sent 1 request with DescribeConfigs version 0/,
    nearMiss: [{ script: [apiVersions(1, 'kgo', 'v1', 0), read(2, 0)] }],
  },
  {
    code: 'not-a-kafka-client',
    about: 'HTTP to a listener',
    trigger: [served, closedAfter(browser)],
    script: /^notice: Host 10.0.0.9 speaks HTTP to a Kafka listener \| .*10.0.0.1:9092\) on 1 connection\./,
    nearMiss: [closedAfter(browser)],
  },
  {
    code: 'health-checks',
    about: 'three empty connections',
    trigger: probes(3),
    script: /^notice: Host 10.0.0.9 opened 3 empty connections .* Probably these are health checks/,
    also: ['capture-incomplete'],
    nearMiss: probes(2),
  },
  {
    code: 'health-checks',
    about: 'a burst of empty connections is not called health checks',
    trigger: probes(3).map((probe, index) => ({ ...probe, closedAt: 1 + index / 100 })),
    script: /closed them without a request\.$/,
    also: ['capture-incomplete'],
    nearMiss: probes(2),
  },
  {
    code: 'capture-incomplete',
    about: 'a gap',
    trigger: 'captures/kafka2.8-gap-in-response-v4.pcap',
    script: /^problem: .* never captured/,
    also: ['request-refused'],
    nearMiss: 'captures/kafka2.8-franz-v4.pcap',
  },
  {
    code: 'capture-incomplete',
    about: 'only TLS',
    trigger: 'captures/kafka4.1-tls1.3.pcap',
    script: /No Kafka request could be read\. .* TLS/,
    nearMiss: 'captures/kafka4.1-python-tls1.3-secrets-inside.pcapng',
  },
  {
    code: 'capture-incomplete',
    about: 'no packets',
    trigger: [],
    script: /The capture has no packets.$/,
    nearMiss: [served],
  },
];
