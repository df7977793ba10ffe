import { Readable } from 'node:stream';
import type { CaptureInput } from '../../src/base/platform/open-source.ts';
import type { Diagnostic } from '../../src/diagnostics.ts';
import { Dissection } from '../../src/dissection/dissection.ts';
import type { DecodedExchangeSink, ExchangeFilter, Totals, TrafficObserver } from '../../src/dissection/interfaces.ts';
import { MAX_FRAME_BYTES } from '../../src/limits.ts';
import { type EncodableStruct, encodeFrame } from '../../src/protocol/encode/encode.ts';
import { configKey, keysOfEveryRelease } from '../../src/protocol/schema/config-keys.ts';
import { messages } from '../../src/protocol/schema/generated/messages.ts';
import type { MessageSide } from '../../src/protocol/schema/schemas.ts';
import { Schemas } from '../../src/protocol/schema/schemas.ts';
import { type CapturedPacket, type Endpoint, ethernet, Flag, ipv4, pcapFile, tcp, tcpConversation } from './packets.ts';

// Builds small synthetic captures: a few connections, each with a few request/response exchanges at times that the test chooses.

const schemas = new Schemas();
schemas.add(messages);

/** Offset of the TCP flags byte in a packet with Ethernet and IPv4 headers. */
const TCP_FLAGS_OFFSET = 47;
const TCP_SEQ_OFFSET = 38;
const TCP_ACK_OFFSET = 42;
const FIRST_SECOND = 1_700_000_000;

/** One request and its response. */
export interface ScriptedExchange {
  readonly api: number;
  readonly version: number;
  readonly request: EncodableStruct;
  /** Null if the request gets no response. */
  readonly response: EncodableStruct | null;
  /** When the request is sent, in seconds from the start of the capture. */
  readonly at: number;
  readonly clientId?: string | null;
  /** The API version in which the response is encoded. Defaults to the version of the request. */
  readonly responseVersion?: number;
  readonly correlationId?: number;
  /** Seconds from the request to the response. Defaults to one millisecond. */
  readonly takes?: number;
}

/** Raw bytes that are sent unchanged. */
export interface Raw {
  readonly from: 'client' | 'server';
  readonly bytes: Uint8Array;
  readonly at: number;
  /** The bytes were sent, but the capture lacks their packet. */
  readonly isMissing?: boolean;
}

/** One TCP connection and the messages that are sent on it. */
export interface ScriptedConnection {
  readonly client?: string;
  readonly server?: string;
  readonly script: readonly (ScriptedExchange | Raw)[];
  /** The server's initial sequence number, which is otherwise the same for all connections. */
  readonly serverIsn?: number;
  /** False to leave out the TCP handshake, as if the capture had started in the middle of the connection. */
  readonly handshake?: boolean;
  /** The side that closes the connection. Defaults to the client. Null leaves the connection open. */
  readonly closedBy?: 'client' | 'server' | null;
  /** When the connection is closed, in seconds from the start of the capture. Defaults to just after the last message. */
  readonly closedAt?: number;
  /** The other side sends nothing after the first FIN. */
  readonly isHalfClosed?: boolean;
  /** The server resets the connection in reply to the client's last message, as a host does if its socket is already closed. */
  readonly rejectsLastMessage?: 'after-fin' | 'after-missing-fin' | 'without-fin';
  /** Makes the connection attempt fail at `closedAt`: the SYN gets a reset (`refused`) or no reply (`ignored`). */
  readonly syn?: 'refused' | 'ignored';
  /** How many times the last packet of the connection is retransmitted, at intervals of one second. */
  readonly retransmissions?: number;
}

/** Encodes a request or response of any API and version as a Kafka frame, including the size prefix. */
export function frame(api: number, version: number, side: MessageSide, header: EncodableStruct, body: EncodableStruct): Uint8Array {
  const plan = schemas.plan(api, version, side);
  if (plan === null) throw new Error(`no plan of ${side} ${api} version ${version}`);
  return encodeFrame(plan, header, body);
}

/** Builds a pcap file of these connections, with the packets sorted by time. */
export function captureOf(...connections: readonly ScriptedConnection[]): Uint8Array {
  return pcapFile(inOrderOfTime(connections));
}

/** Like {@link captureOf}, but the exchanges of `delayed` are read last, as if a gap in their stream had held them back. */
export function captureWithDelayed(connections: readonly ScriptedConnection[], delayed: ScriptedConnection): Uint8Array {
  return pcapFile([...inOrderOfTime(connections), ...packetsOf(delayed)]);
}

/** Like {@link captureOf}, as `tcpdump -i any` records it on the host that has these IPv4 addresses. The host routes all other packets. */
export function captureOnHost(addresses: readonly string[], connections: readonly ScriptedConnection[], version: 1 | 2 = 2): Uint8Array {
  const packets = inOrderOfTime(connections).flatMap((packet) => {
    const ip = packet.bytes.subarray(14);
    const isOwn = (offset: number) => addresses.includes(ip.subarray(offset, offset + 4).join('.'));
    const cooked = (packetType: number) => {
      const header = Buffer.alloc(version === 1 ? 16 : 20);
      header.writeUInt16BE(0x0800, version === 1 ? 14 : 0);
      header.writeUInt8(packetType, version === 1 ? 1 : 10);
      return { ...packet, bytes: Buffer.concat([header, ip]) };
    };
    const [incoming, outgoing] = [cooked(0), cooked(4)];
    if (isOwn(16)) return [incoming];
    return isOwn(12) ? [outgoing] : [incoming, outgoing];
  });
  return pcapFile(packets, { linkType: version === 1 ? 113 : 276 });
}

export function inOrderOfTime(connections: readonly ScriptedConnection[]): CapturedPacket[] {
  return connections
    .flatMap(packetsOf)
    .sort((one, other) => (one.seconds as number) - (other.seconds as number) || (one.nanos as number) - (other.nanos as number));
}

function packetsOf(connection: ScriptedConnection): CapturedPacket[] {
  if (connection.rejectsLastMessage !== undefined) return packetsWithRejection(connection);

  const scripted = connection.script.flatMap(messagesOf);
  const client = endpoint(connection.client ?? '10.0.0.9:40000');
  const frames = tcpConversation({
    client,
    // Vary the initial sequence number. The dissector treats connections with the same initial sequence numbers as one connection that was
    // captured on both sides of a NAT.
    clientIsn: client.port,
    ...(connection.serverIsn !== undefined && { serverIsn: connection.serverIsn }),
    server: endpoint(connection.server ?? '10.0.0.1:9092'),
    messages: scripted,
    mss: 65_000,
    handshake: connection.handshake !== false,
    close: connection.closedBy !== null,
    closedBy: connection.closedBy ?? 'client',
  });
  if (connection.syn !== undefined) frames.length = connection.syn === 'refused' ? 2 : 1;
  if (connection.syn === 'refused') frames[1]?.set([Flag.rst | Flag.ack], TCP_FLAGS_OFFSET);
  const before = connection.handshake === false ? 0 : 3;
  if (connection.isHalfClosed) frames.length = before + scripted.length + 1;
  const packets = frames.map((bytes, index) => {
    const isEnd = index >= before + scripted.length;
    const at =
      (isEnd ? connection.closedAt : undefined) ??
      scripted[Math.min(Math.max(0, index - before), scripted.length - 1)]?.at ??
      connection.closedAt ??
      0;
    // The handshake comes just before the first message. The close comes just after the last one, unless `closedAt` is given.
    const micros = Math.round(at * 1e6) + (index < before ? index - before : Math.max(0, index - before - scripted.length + 1)) + 10;
    const seconds = Math.floor(micros / 1e6);
    return { bytes, seconds: FIRST_SECOND + seconds, nanos: (micros - seconds * 1e6) * 1000 };
  });
  const again = (index: number) => packets.slice(-1).map((last) => ({ ...last, seconds: last.seconds + index + 1 }));
  const captured = packets.filter((_, index) => scripted[index - before]?.isMissing !== true);
  return captured.concat(...Array.from({ length: connection.retransmissions ?? 0 }, (_, index) => again(index)));
}

/** The server's FIN is at `closedAt`. */
function packetsWithRejection({ rejectsLastMessage, closedAt = 0, ...connection }: ScriptedConnection): CapturedPacket[] {
  const packets = packetsOf({ ...connection, closedBy: null });
  const request = packets.at(-1) as CapturedPacket;
  const header = Buffer.from(request.bytes.buffer, request.bytes.byteOffset);
  const seq = header.readUInt32BE(TCP_SEQ_OFFSET);
  const ack = header.readUInt32BE(TCP_ACK_OFFSET);
  const client = endpoint(connection.client ?? '10.0.0.9:40000');
  const server = endpoint(connection.server ?? '10.0.0.1:9092');
  const fromServer = (numbers: { seq: number; ack: number; flags: number }) => {
    const segment = tcp(new Uint8Array(), { sourcePort: server.port, destinationPort: client.port, ...numbers });
    return ethernet(ipv4(segment, { source: server.address, destination: client.address }));
  };

  const finBytes = rejectsLastMessage === 'without-fin' ? 0 : 1;
  header.writeUInt32BE(ack + finBytes, TCP_ACK_OFFSET);
  const fin = { bytes: fromServer({ seq: ack, ack: seq, flags: Flag.fin | Flag.ack }), seconds: FIRST_SECOND + closedAt, nanos: 0 };
  const reset = { ...request, bytes: fromServer({ seq: ack + finBytes, ack: 0, flags: Flag.rst }), nanos: (request.nanos ?? 0) + 100_000 };
  return [...packets, ...(rejectsLastMessage === 'after-fin' ? [fin] : []), reset];
}

function messagesOf(scripted: ScriptedExchange | Raw): Raw[] {
  if ('bytes' in scripted) return [scripted];
  const { api, version, at, correlationId = 7, clientId = 'tool', responseVersion = version } = scripted;
  const request = { from: 'client' as const, at, bytes: frame(api, version, 'request', { correlationId, clientId }, scripted.request) };
  if (scripted.response === null) return [request];
  const bytes = frame(api, responseVersion, 'response', { correlationId }, scripted.response);
  return [request, { from: 'server', at: at + (scripted.takes ?? 0.001), bytes }];
}

function endpoint(text: string): Endpoint {
  const colon = text.lastIndexOf(':');
  return { address: text.slice(0, colon).replaceAll(/[[\]]/g, ''), port: Number(text.slice(colon + 1)) };
}

/**
 * The timestamp that output rows show for a message scripted at `second`. Messages are captured 10 microseconds after their scripted time.
 */
export function timeAt(second: number): string {
  const micros = Math.round(second * 1e6) + 10;
  const whole = new Date((FIRST_SECOND + Math.floor(micros / 1e6)) * 1000).toISOString().slice(0, 19);
  return `${whole}.${String(micros % 1e6).padStart(6, '0')}Z`;
}

export interface Observation {
  readonly totals: Totals;
  readonly diagnostics: readonly Diagnostic[];
}

/** Dissects captures and passes their traffic to an observer. Each capture is a file path or the bytes of a capture file. */
export async function observe(
  captures: readonly (string | Uint8Array)[],
  observer: TrafficObserver,
  sink: DecodedExchangeSink = { exchange() {} },
  filter: ExchangeFilter | null = null,
): Promise<Observation> {
  const diagnostics: Diagnostic[] = [];
  const inputs: CaptureInput[] = captures.map((capture, index) =>
    typeof capture === 'string' ? capture : { name: `lab-${index}.pcap`, stream: Readable.from([Buffer.from(capture)]) },
  );
  const options = { captures: inputs, maxFrameBytes: MAX_FRAME_BYTES, observer, ...(filter === null ? {} : { filter }) };
  const dissection = new Dissection(options, sink, { report: (diagnostic) => diagnostics.push(diagnostic) });
  await dissection.run();
  return { totals: dissection.totals, diagnostics };
}

const TOPIC = 2;
/** The other resource types, by their prefix in a name such as `broker:1`. */
const RESOURCE_TYPES: Readonly<Record<string, number>> = { broker: 4, logger: 8, group: 32 };

/** One config entry of a DescribeConfigs response. */
export interface Config {
  readonly key: string;
  readonly value: string | null;
  readonly source?: number;
  readonly isSensitive?: boolean;
  /** The config's data type, as a key of `configTypes` in src/protocol/schema/enums.ts. Defaults to STRING. */
  readonly type?: number;
  readonly synonyms?: readonly Config[];
}

/** Returns `configs` plus every other key that Apache Kafka always returns for this resource type, each with its default value. */
function amongAllKeys(resource: string, configs: readonly Config[]): Config[] {
  const { resourceType } = resourceOf(resource);
  const others = keysOfEveryRelease(resourceType).filter((name) => configs.every(({ key }) => key !== name));
  return [...configs, ...others.map((key) => ({ key, value: configKey(resourceType, key)?.default ?? null }))];
}

/** A DescribeConfigs exchange whose response lists `configs` and all the other keys that Apache Kafka always returns. */
export function describeAll(at: number, resource: string, configs: readonly Config[] = []): ScriptedExchange {
  return describeConfigs(at, resource, amongAllKeys(resource, configs));
}

/** A DescribeConfigs exchange for one resource, such as `topic:orders` or `broker:1`. The response lists only `configs`. */
export function describeConfigs(
  at: number,
  resource: string,
  configs: readonly Config[],
  more: Partial<ScriptedExchange> & { readonly keys?: readonly string[] | null; readonly errorCode?: number } = {},
): ScriptedExchange {
  const { keys = null, errorCode = 0, version = 4, ...rest } = more;
  const asked = resourceOf(resource);
  return {
    api: 32,
    version,
    at,
    request: {
      resources: [{ ...asked, configurationKeys: keys === null ? null : [...keys] }],
      includeSynonyms: false,
      includeDocumentation: false,
    },
    response: {
      throttleTimeMs: 0,
      results: [{ errorCode, errorMessage: null, ...asked, configs: configs.map(configOf) }],
    },
    ...rest,
  };
}

/** One DescribeConfigs exchange with the resources of several, and everything else of the first. */
export function describeTogether(...parts: readonly ScriptedExchange[]): ScriptedExchange {
  const [first] = parts as [ScriptedExchange];
  const joined = (side: 'request' | 'response', list: string) => ({
    ...first[side],
    [list]: parts.flatMap((part) => part[side]?.[list] as EncodableStruct[]),
  });
  return { ...first, request: joined('request', 'resources'), response: joined('response', 'results') };
}

/** The exchange as in a capture that dropped both its packets. */
export function missing(scripted: ScriptedExchange): Raw[] {
  return messagesOf(scripted).map((each) => ({ ...each, isMissing: true }));
}

/** The exchange with only this share of its response's bytes. */
export function cutResponse(scripted: ScriptedExchange, share: number): Raw[] {
  return messagesOf(scripted).map((each) =>
    each.from === 'server' ? { ...each, bytes: each.bytes.subarray(0, Math.floor(share * each.bytes.length)) } : each,
  );
}

function configOf({ key, value, source = 5, isSensitive = false, type = 2, synonyms = [] }: Config): EncodableStruct {
  return {
    name: key,
    value,
    readOnly: false,
    configSource: source,
    isDefault: source === 5,
    isSensitive,
    synonyms: synonyms.map((each) => ({ name: each.key, value: each.value, source: each.source ?? 5 })),
    configType: type,
    documentation: null,
  };
}

function resourceOf(text: string): { resourceType: number; resourceName: string } {
  const [type = '', name = ''] = text.split(':');
  return { resourceType: RESOURCE_TYPES[type] ?? TOPIC, resourceName: name };
}

/** An IncrementalAlterConfigs exchange for one resource. `more.errorCode` is the error code in the response. */
export function alter(
  at: number,
  resource: string,
  changes: readonly (readonly [key: string, op: number, value: string | null])[],
  more: Partial<ScriptedExchange> & { readonly errorCode?: number; readonly validateOnly?: boolean } = {},
): ScriptedExchange {
  const { errorCode = 0, validateOnly = false, version = 1, ...rest } = more;
  const altered = resourceOf(resource);
  const configs = changes.map(([name, configOperation, value]) => ({ name, configOperation, value }));
  return {
    api: 44,
    version,
    at,
    request: { resources: [{ ...altered, configs }], validateOnly },
    response: { throttleTimeMs: 0, responses: [{ errorCode, errorMessage: null, ...altered }] },
    ...rest,
  };
}

/** AlterConfigs, which replaces all configs of a resource. */
export function replaceAll(at: number, resource: string, configs: Readonly<Record<string, string>>): ScriptedExchange {
  const altered = resourceOf(resource);
  const list = Object.entries(configs).map(([name, value]) => ({ name, value }));
  return {
    api: 33,
    version: 2,
    at,
    request: { resources: [{ ...altered, configs: list }], validateOnly: false },
    response: { throttleTimeMs: 0, responses: [{ errorCode: 0, errorMessage: null, ...altered }] },
  };
}

/** DeleteTopics for these topics by name, each with the error code of its result. */
export function deleteTopics(at: number, errorCodes: Readonly<Record<string, number>>, version = 5): ScriptedExchange {
  const topics = Object.entries(errorCodes).map(([name, errorCode]) => ({ name, topicId: 'A'.repeat(22), errorCode, errorMessage: null }));
  return {
    api: 20,
    version,
    at,
    request: { topicNames: Object.keys(errorCodes), topics, timeoutMs: 1000 },
    response: { throttleTimeMs: 0, responses: topics },
  };
}

/** A Metadata exchange whose response lists these brokers, each given as `[id, host, port]`, and no topics. */
export function metadata(
  at: number,
  nodes: readonly (readonly [number, string, number])[],
  clusterId: string | null = 'cluster-a',
): ScriptedExchange {
  return {
    api: 3,
    version: clusterId === null ? 1 : 12,
    at,
    request: { topics: [], allowAutoTopicCreation: false, includeTopicAuthorizedOperations: false },
    response: {
      throttleTimeMs: 0,
      brokers: nodes.map(([nodeId, host, port]) => ({ nodeId, host, port, rack: null })),
      clusterId,
      controllerId: 1,
      topics: [],
    },
  };
}

/** An ApiVersions exchange with the client's software name and version. The broker offers only DescribeConfigs, up to `lastVersion`. */
export function apiVersions(at: number, name: string, softwareVersion: string, lastVersion = 4): ScriptedExchange {
  return {
    api: 18,
    version: 4,
    at,
    request: { clientSoftwareName: name, clientSoftwareVersion: softwareVersion },
    response: {
      errorCode: 0,
      apiKeys: [{ apiKey: 32, minVersion: 1, maxVersion: lastVersion }],
      throttleTimeMs: 0,
    },
  };
}

/** A SaslHandshake exchange in which the broker accepts the mechanism. */
export function saslHandshake(at: number, mechanism: string, version = 1): ScriptedExchange {
  return { api: 17, version, at, request: { mechanism }, response: { errorCode: 0, mechanisms: [mechanism] } };
}

/** A SaslAuthenticate exchange. `token` is the client's SASL token, and `answer` is the server's. */
export function saslAuthenticate(at: number, token: string, answer = '', errorCode = 0): ScriptedExchange {
  return {
    api: 36,
    version: 2,
    at,
    request: { authBytes: Buffer.from(token).toString('base64') },
    response: { errorCode, errorMessage: null, authBytes: Buffer.from(answer).toString('base64'), sessionLifetimeMs: 0 },
  };
}

/** A size-prefixed SASL token without a Kafka header, as sent after SaslHandshake v0. */
export function bareToken(at: number, from: Raw['from'], token: string): Raw {
  const bytes = Buffer.from(token);
  const size = Buffer.alloc(4);
  size.writeInt32BE(bytes.length);
  return { from, at, bytes: Buffer.concat([size, bytes]) };
}

/** An Envelope exchange in which a broker forwards `inner` to the controller, on behalf of the client with this principal and address. */
export function envelope(at: number, inner: ScriptedExchange, principal: string, address: readonly number[]): ScriptedExchange {
  const { api, version, correlationId = 7, clientId = 'tool' } = inner;
  const request = frame(api, version, 'request', { correlationId, clientId }, inner.request).subarray(4);
  const response = inner.response && frame(api, version, 'response', { correlationId }, inner.response).subarray(4);
  const [type = '', name = ''] = principal.split(':');
  const compact = (text: string) => [text.length + 1, ...Buffer.from(text)];
  return {
    api: 58,
    version: 0,
    at,
    clientId: '1',
    request: {
      requestData: base64(request),
      requestPrincipal: base64(Uint8Array.from([0, 0, ...compact(type), ...compact(name), 0, 0])),
      clientHostAddress: base64(Uint8Array.from(address)),
    },
    response: { responseData: response && base64(response), errorCode: 0 },
  };
}

function base64(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString('base64');
}
