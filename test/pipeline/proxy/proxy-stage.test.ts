import test from 'ava';
import { ExchangeDecoder } from '../../../src/dissection/exchange-decoder.ts';
import { SchemaValidator } from '../../../src/dissection/frame-validator.ts';
import { MAX_FRAME_BYTES, MAX_PROXY_HEADER_BYTES } from '../../../src/limits.ts';
import { noPosition } from '../../../src/pipeline/capture/packet.ts';
import type { Exchange, Frame } from '../../../src/pipeline/kafka/exchange.ts';
import type { KafkaOptions } from '../../../src/pipeline/kafka/kafka-options.ts';
import { KafkaStage } from '../../../src/pipeline/kafka/kafka-stage.ts';
import { ProxyStage } from '../../../src/pipeline/proxy/proxy-stage.ts';
import type { Direction, StreamSink, TcpConnection } from '../../../src/pipeline/tcp/stream-sink.ts';
import { KeyLog } from '../../../src/pipeline/tls/key-log.ts';
import { SecretStore } from '../../../src/pipeline/tls/secret-store.ts';
import { TlsStage } from '../../../src/pipeline/tls/tls-stage.ts';
import { Schemas } from '../../../src/protocol/schema/schemas.ts';
import { describeConfigsRequest, describeConfigsResponse } from '../../helpers/kafka-script.ts';
import { addressBytes, bigEndian, concat, hex, pcapFile, tcpConversation } from '../../helpers/packets.ts';
import { runCli } from '../../helpers/run-cli.ts';
import { scratchFile } from '../../helpers/scratch.ts';
import { recordTls } from '../../helpers/tls-recording.ts';

const text = (value: string) => Buffer.from(value, 'latin1');
const signature = hex('0d0a0d0a000d0a515549540a');

/** A header of version 2: command, family, addresses with ports, and what follows them. */
function version2(command: number, family: number, ...parts: readonly (readonly number[])[]): Uint8Array {
  const rest = parts.flat();
  return concat(signature, [command, family], bigEndian(rest.length, 2), rest);
}

const ports = [...bigEndian(51544, 2), ...bigEndian(9092, 2)];
const tcp4 = [...addressBytes('203.0.113.24'), ...addressBytes('192.0.2.2'), ...ports];
const tcp6 = [...addressBytes('2001:db8::24'), ...addressBytes('2001:db8::2'), ...ports];
const line = text('PROXY TCP4 203.0.113.24 192.0.2.2 51544 9092\r\n');

interface Pieces {
  readonly title: string;
  readonly header: Uint8Array;
  /** Null where it names nobody. */
  readonly source: string | null;
}

const headers: readonly Pieces[] = [
  { title: 'version 1, IPv4', header: line, source: '203.0.113.24:51544' },
  {
    title: 'version 1, IPv6',
    header: text('PROXY TCP6 2001:DB8::24 2001:db8::2 51544 9092\r\n'),
    source: '[2001:db8::24]:51544',
  },
  { title: 'version 1, unknown', header: text('PROXY UNKNOWN\r\n'), source: null },
  { title: 'version 2, IPv4', header: version2(0x21, 0x11, tcp4), source: '203.0.113.24:51544' },
  { title: 'version 2, IPv6 and a value behind', header: version2(0x21, 0x21, tcp6, [4, 0, 1, 0]), source: '[2001:db8::24]:51544' },
  { title: 'version 2, too short for its IPv4 addresses', header: version2(0x21, 0x11, tcp4.slice(0, -1)), source: null },
  { title: 'version 2, too short for its IPv6 addresses', header: version2(0x21, 0x21, tcp6.slice(0, -1)), source: null },
  { title: 'version 2, a Unix socket', header: version2(0x21, 0x31, new Array(216).fill(0x2f)), source: null },
  { title: "version 2, the balancer's own health check", header: version2(0x20, 0, []), source: null },
];

const strangers: readonly { readonly title: string; readonly bytes: Uint8Array }[] = [
  { title: 'a request', bytes: describeConfigsRequest(1, 'orders') },
  { title: 'a line that names no address', bytes: text('PROXY TCP4 example\r\n') },
  { title: 'a line that never ends', bytes: text(`PROXY ${'x'.repeat(200)}`) },
  { title: 'the beginning of a header alone', bytes: line.subarray(0, 20) },
  { title: 'a header of version 3', bytes: version2(0x31, 0x11, tcp4) },
  {
    title: 'a header that promises more than fits into a segment',
    bytes: concat(signature, [0x21, 0x11, 255, 255], new Array(600).fill(1)),
  },
];

/** Has a client send pieces through the stage, each in a packet of its own, and then the server answer. */
function pass(pieces: readonly Uint8Array[], opener: Direction | null = 0) {
  const said: [Uint8Array, Uint8Array] = [new Uint8Array(0), new Uint8Array(0)];
  const opened: TcpConnection[] = [];
  const inner: StreamSink = {
    ignoring: false,
    wants: () => true,
    data(direction, bytes, start, end) {
      said[direction] = concat(said[direction], bytes.subarray(start, end));
    },
    gap() {},
    anomaly() {},
    hasOpen: () => false,
    end() {},
    close() {},
  };
  const sinks = {
    open(connection: TcpConnection) {
      opened.push(connection);
      return inner;
    },
  };
  const connection = new Wire(new ProxyStage(sinks), opener);
  for (const piece of pieces) connection.send(0, piece);
  connection.send(1, text('answer'));
  connection.sink.close('closed');
  const [last] = opened;
  return { said: said.map((bytes) => Buffer.from(bytes).toString('latin1')), connections: opened.length, ...last, opener: last?.opener };
}

/** A TCP connection that can be passed on to another sink. */
class Wire {
  sink: StreamSink;
  readonly #at = noPosition();

  constructor(stage: ProxyStage, opener: Direction | null) {
    this.sink = stage.open({
      stream: 0,
      opener,
      endpoint: (direction) => ['192.0.2.1:40000', '192.0.2.2:9092'][direction] as string,
      hasKnownStart: () => opener !== null,
      seqAt: (_, offset) => offset,
      hasPackets: () => true,
      replaceSink: (sink) => {
        this.sink = sink;
      },
    });
  }

  send(direction: Direction, bytes: Uint8Array): void {
    const borrowed = new Uint8Array(bytes);
    this.#at.number++;
    this.sink.data(direction, borrowed, 0, borrowed.length, this.#at);
    borrowed.fill(0x21);
  }
}

for (const { title, header, source } of headers) {
  test(`a PROXY header is removed, however it is segmented: ${title}`, (t) => {
    const all = concat(header, text('request'));
    for (let cut = 1; cut <= all.length; cut++) {
      const { said, connections, headerBytes, proxiedFor } = pass(
        [all.subarray(0, cut), all.subarray(cut)].filter(({ length }) => length > 0),
      );
      t.deepEqual([said, connections, headerBytes, proxiedFor ?? null], [['request', 'answer'], 1, header.length, source]);
    }
  });
}

test('a PROXY header identifies the client if the handshake is missing', (t) => {
  const { opener, said } = pass([line, text('request')], null);
  t.is(opener, 0);
  t.deepEqual(said, ['request', 'answer']);
});

for (const { title, bytes } of strangers) {
  test(`data that is not a PROXY header is passed on unchanged: ${title}`, (t) => {
    for (const pieces of [[bytes], [bytes.subarray(0, 3), bytes.subarray(3)]]) {
      const { said, connections, headerBytes } = pass(pieces);
      t.deepEqual([said, connections, headerBytes], [[Buffer.from(bytes).toString('latin1'), 'answer'], 1, undefined]);
    }
  });
}

for (const { waiting, isTakenOff } of [
  { waiting: MAX_PROXY_HEADER_BYTES - 1, isTakenOff: true },
  { waiting: MAX_PROXY_HEADER_BYTES, isTakenOff: false },
]) {
  test(`an incomplete PROXY header of ${waiting} bytes is ${isTakenOff ? 'kept until the rest arrives' : 'passed on as data'}`, (t) => {
    const header = version2(0x21, 0x11, tcp4, new Array(MAX_PROXY_HEADER_BYTES).fill(1));
    const { said, headerBytes } = pass([header.subarray(0, waiting), concat(header.subarray(waiting), text('request'))]);
    const whole = `${Buffer.from(header).toString('latin1')}request`;
    t.deepEqual([said, headerBytes], isTakenOff ? [['request', 'answer'], header.length] : [[whole, 'answer'], undefined]);
  });
}

test('a PROXY header without a response from the server is reported', async (t) => {
  const messages = [
    { from: 'client' as const, bytes: line },
    { from: 'client' as const, bytes: describeConfigsRequest(1, 'orders') },
    { from: 'server' as const, bytes: describeConfigsResponse(1, 'orders') },
  ];
  for (const [said, isReported] of [
    [messages, false],
    [messages.slice(0, 2), true],
  ] as const) {
    const capture = scratchFile(t, 'a.pcap', pcapFile(tcpConversation({ messages: said })));
    const { stdout, stderr } = await runCli(['-f', 'ndjson', capture]);
    t.is(/packet 5: not-kafka: a PROXY protocol header, and no response/.test(stderr), isReported, stderr);
    t.is(JSON.parse(stdout).status, isReported ? 'unanswered' : 'complete');
  }
});

test('TLS after a PROXY header is decrypted', async (t) => {
  const { sent, keyLog } = await recordTls([
    { from: 0, content: Buffer.from(describeConfigsRequest(1, 'orders')) },
    { from: 1, content: Buffer.from(describeConfigsResponse(1, 'orders')) },
  ]);
  const secrets = new SecretStore();
  const log = new KeyLog(secrets);
  log.read(Buffer.from(keyLog, 'latin1'));
  log.end();
  const exchanges: Exchange[] = [];
  const diagnostics = { report: () => t.fail('nothing is wrong') };
  const options: KafkaOptions = {
    wantsApi: () => true,
    maxFrameBytes: MAX_FRAME_BYTES,
    validator: new SchemaValidator(new Schemas()),
    exchanges: { exchange: (exchange) => exchanges.push(exchange) },
    traffic: null,
    diagnostics,
    encrypted: { open: (connection) => tls.open(connection) },
  };
  const kafka = new KafkaStage(options);
  const tls: TlsStage = new TlsStage(secrets, kafka, { tls() {}, secretCameLate() {}, partialRecord() {}, waiting() {} });
  const wire = new Wire(new ProxyStage(kafka), 0);
  wire.send(0, line);
  for (const { direction, bytes } of sent) wire.send(direction, bytes);
  wire.sink.close('closed');

  const [exchange] = exchanges as [Exchange];
  t.is(new ExchangeDecoder(new Schemas(), diagnostics).decode(exchange, 1, '', null).status, 'complete');
  t.is(exchange.connection.proxiedFor, '203.0.113.24:51544');
  t.is(exchange.request?.streamOffset, 0);
  const clientBytes = sent.filter(({ direction }) => direction === 0).reduce((sum, { bytes }) => sum + bytes.length, 0);
  const { seq, bytes } = exchange.request as Frame;
  t.true(seq !== null && seq > line.length && seq + bytes.length <= line.length + clientBytes);
});
