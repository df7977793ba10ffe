import test from 'ava';
import { TcpAnalyzer } from '../../../src/pipeline/tcp/analyzer/tcp-analyzer.ts';
import { describeConfigsRequest, describeConfigsResponse } from '../../helpers/kafka-script.ts';
import { type Endpoint, pcapFile, tcpConversation } from '../../helpers/packets.ts';
import { readAll } from '../../helpers/read-all.ts';
import { run } from '../../helpers/segment-table.ts';

/** In an Ethernet frame with IPv4. */
const TTL_OFFSET = 22;

function requestFrom(address: string, millis: number, ttl: number) {
  const messages = [{ from: 'client' as const, bytes: describeConfigsRequest(1, 'orders') }];
  const frames = tcpConversation({ client: { address, port: 40_000 }, messages, handshake: false, close: false });
  return frames.slice(0, 1).map((frame) => ({ bytes: frame.with(TTL_OFFSET, ttl), seconds: 1000, nanos: millis * 1e6 }));
}

for (const { millis, ttl, isTranslated } of [
  { millis: 1, ttl: 64, isTranslated: true },
  { millis: 50, ttl: 63, isTranslated: true },
  { millis: 5, ttl: 64, isTranslated: false },
]) {
  test(`the same segment from another address, ${millis} ms later with TTL ${ttl}, is ${isTranslated ? 'a NAT copy' : 'another client'}`, async (t) => {
    const { exchanges, codes } = await readAll(pcapFile([...requestFrom('10.0.0.8', 0, 64), ...requestFrom('10.0.0.9', millis, ttl)]));
    t.is(exchanges.length, isTranslated ? 1 : 2);
    t.is(codes.includes('exchanges-translated'), isTranslated);
  });
}

const CLIENT = { address: '10.0.9.9', port: 40_000 };
const GATEWAY = { address: '172.17.0.1', port: 40_000 };
const BROKER = { address: '172.17.0.2', port: 9092 };

/** The packets of a response to an earlier request, and of a request. */
function sideOf(client: Endpoint, server: Endpoint, responseTtl = 64) {
  const messages = [
    { from: 'server' as const, bytes: Uint8Array.of(0, 0, 0, 4, 0, 0, 0, 1) },
    { from: 'client' as const, bytes: describeConfigsRequest(2, 'orders') },
  ];
  const [response, request] = tcpConversation({ client, server, messages, handshake: false, close: false }) as [Uint8Array, Uint8Array];
  return { response: response.with(TTL_OFFSET, responseTtl), request };
}

const back = sideOf(GATEWAY, BROKER);
const front = sideOf(CLIENT, { address: '10.0.0.5', port: 9092 }, 63);
const published = sideOf(CLIENT, { address: '10.0.0.5', port: 49_153 }, 63);

for (const [title, packets] of Object.entries({
  'the response is captured on both sides': [back.response, front.response, front.request, back.request],
  'the response is captured only after NAT': [back.response, front.request, back.request],
  'the response is captured only before NAT': [front.response, front.request, back.request],
  'two clocks reverse the copies of the response': [front.response, back.response, front.request, back.request],
  "the broker's published port is above the client's": [back.response, published.response, published.request, back.request],
  "the broker's published port is above the client's, and the request comes first": [published.request, back.request],
})) {
  test(`without a handshake, a request counts for the real client if ${title}`, async (t) => {
    const { exchanges } = await readAll(pcapFile(packets));
    t.deepEqual(
      exchanges.map(({ client }) => client),
      ['10.0.9.9:40000'],
    );
  });
}

/** Three exchanges without a handshake or bare ACKs, each packet on both sides of NAT. */
function translatedPackets(brokerPort: number, valueBytes: number): Uint8Array[] {
  const messages = [1, 2, 3].flatMap((id) => [
    { from: 'client' as const, bytes: describeConfigsRequest(id, `topic${id}`) },
    { from: 'server' as const, bytes: describeConfigsResponse(id, `topic${id}`, valueBytes) },
  ]);
  const packetsOf = (client: Endpoint, address: string) =>
    tcpConversation({ client, server: { address, port: brokerPort }, messages, handshake: false, close: false });
  const after = packetsOf(GATEWAY, BROKER.address);
  const packetsPerExchange = after.length / 3;

  return packetsOf(CLIENT, '10.0.0.5').flatMap((before, index) => {
    const copies = [before, after[index] as Uint8Array];
    return index % packetsPerExchange === 0 ? copies : copies.toReversed();
  });
}

for (const brokerPort of [9092, 31_234, 55_001]) {
  test(`with a broker on port ${brokerPort}, each exchange counts once for the real client, wherever the capture begins`, async (t) => {
    const [complete, partial] = [`10.0.9.9:40000 complete`, `10.0.9.9:40000 partial`];
    for (const [skipped, valueBytes, first] of [
      [0, 1, complete],
      [1, 1, complete],
      [2, 1, partial],
      [3, 1, partial],
      [0, 3000, complete],
      [1, 3000, complete],
      [2, 3000, partial],
    ] as const) {
      const { exchanges } = await readAll(pcapFile(translatedPackets(brokerPort, valueBytes).slice(skipped)));
      const listed = exchanges.map(({ client, status }) => `${client} ${status}`);
      t.deepEqual(listed, [first, complete, complete], `without ${skipped} packets, and with a value of ${valueBytes} bytes`);
    }
  });
}

test('an exchange that waited for a twin in vain keeps its place', async (t) => {
  const [first, second] = [1, 2].map((id) => {
    const messages = [
      { from: 'client' as const, bytes: describeConfigsRequest(id, 'orders') },
      { from: 'server' as const, bytes: describeConfigsResponse(id, 'orders') },
    ];
    return tcpConversation({
      client: { ...CLIENT, port: id + 40_000 },
      clientIsn: id << 24,
      serverIsn: id << 28,
      messages,
      handshake: id === 2,
      close: false,
    });
  }) as [Uint8Array[], Uint8Array[]];

  const { exchanges } = await readAll(pcapFile([...second.slice(0, -1), ...first, ...second.slice(-1)]));
  t.deepEqual(
    exchanges.map(({ correlationId }) => correlationId),
    [1, 2],
  );
});

test("if the server is heard first, only the client's side of NAT is analysed", (t) => {
  const analyzer = new TcpAnalyzer();
  run(['< 1 abc host=3', '< 1 abc', '> 1 de', '> 1 de host=3'], { analyzer });
  t.deepEqual(
    analyzer
      .facts()
      .map(({ server, clientBytes, serverBytes }) => [server, clientBytes, serverBytes])
      .toArray(),
    [['0.0.0.2:9092', 2, 3]],
  );
  t.deepEqual(
    analyzer.paths().map(({ server }) => server),
    ['0.0.0.2:9092'],
  );
});
