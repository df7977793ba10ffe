import { describeConfigsRequest, describeConfigsResponse, request, response } from '../../helpers/kafka-script.ts';
import { concat, ethernet, Flag, ipv4, pcapFile, tcp } from '../../helpers/packets.ts';

export const CLIENT = 0;
export const BROKER = 1;
export type Side = typeof CLIENT | typeof BROKER;
export const SIDES = [CLIENT, BROKER] as const;

/** A packet, with its numbers as offsets in the two streams of its connection. A SYN is at offset -1. */
export interface ScenePacket {
  readonly name: string;
  /** 0, or 1 for the connection that reuses the ports. */
  readonly connection: number;
  readonly side: Side;
  readonly flags: number;
  readonly from: number;
  readonly to: number;
  readonly ack: number;
  /** The payload bytes that the snapshot length left, if it truncated the packet. */
  readonly captured?: number;
  readonly followsPause?: boolean;
}

export interface SentExchange {
  readonly connection: number;
  readonly correlationId: number;
  /** Null if the exchange is of another API than DescribeConfigs. */
  readonly topic: string | null;
  /** Each response has a value of another length, so that it shows which request it answers. */
  readonly valueLength: number;
  /** By side. */
  readonly frames: readonly [Uint8Array, Uint8Array];
  readonly starts: [number, number];
}

export interface Scene {
  /**
   * A word for each segment. `Q1` is the request of exchange 1 and `R1` its response; `q` and `r` are those of another API. `Q1:2` has
   * only the first two bytes, and the next `Q1` the rest. `Q1+Q2` is one segment. `a` is a pure ACK of the client, and `A` of the broker.
   */
  readonly segments: string;
  /** The connection began before the capture. */
  readonly isOld?: boolean;
  /** All requests have the same correlation id, and ask for the same topic. */
  readonly hasOneId?: boolean;
  readonly clientEndsWith?: 'FIN' | 'RST';
  /** A second connection on the same ports follows, whose sequence numbers are this much higher. */
  readonly reusedAfterBytes?: number;
}

/** What was sent, and the packets that were captured of it. */
export interface History {
  readonly exchanges: readonly SentExchange[];
  /** By connection and side. */
  readonly streams: readonly (readonly [Uint8Array, Uint8Array])[];
  readonly initialSeqs: readonly (readonly [number, number])[];
  readonly packets: readonly ScenePacket[];
  /** No disturbance has removed bytes. */
  readonly isLossless: boolean;
  readonly tls?: TlsTruth;
}

/** What happened on a TLS connection. The `frames` of its exchanges are the records that hold them. */
export interface TlsTruth {
  readonly version: string;
  /** The paths of the key logs to read it with. */
  readonly keyLogs: readonly string[];
  readonly principal: string;
  /** By side: how many of the first bytes are needed for the keys of TLS 1.2. */
  readonly helloBytes: readonly [number, number];
  /** The unencrypted alert with which one side refused the handshake. It ends that side's stream. */
  readonly refusal: { readonly side: Side; readonly start: number } | null;
}

/** The sequence numbers cross 2^32 and 2^31 within the first frames. */
export const INITIAL_SEQS = [2 ** 32 - 20, 2 ** 31 - 30] as const;
const HANDSHAKE_PACKETS = 3;
const LIST_GROUPS = 16;

export function openingPackets(connection: number): ScenePacket[] {
  return [
    { name: 'SYN', connection, side: CLIENT, flags: Flag.syn, from: -1, to: -1, ack: 0 },
    { name: 'SYN-ACK', connection, side: BROKER, flags: Flag.syn | Flag.ack, from: -1, to: -1, ack: 0 },
    { name: 'ACK', connection, side: CLIENT, flags: Flag.ack, from: 0, to: 0, ack: 0 },
  ];
}

export function historyOf(scene: Scene): History {
  const first = connectionOf(0, scene);
  const packets = [...first.packets.slice(scene.isOld ? HANDSHAKE_PACKETS : 0), ...closingPackets(first.streams, scene.clientEndsWith)];
  const history = { exchanges: first.exchanges, streams: [first.streams], initialSeqs: [INITIAL_SEQS], packets, isLossless: true };
  if (scene.reusedAfterBytes === undefined) return history;

  const second = connectionOf(1, { segments: 'Q1 R1 a' });
  return {
    exchanges: [...first.exchanges, ...second.exchanges],
    streams: [first.streams, second.streams],
    initialSeqs: [INITIAL_SEQS, [INITIAL_SEQS[0] + scene.reusedAfterBytes, INITIAL_SEQS[1] + scene.reusedAfterBytes]],
    packets: [...packets, ...second.packets],
    isLossless: true,
  };
}

function connectionOf(connection: number, scene: Scene) {
  const streams: [Uint8Array, Uint8Array] = [new Uint8Array(), new Uint8Array()];
  const exchanges = new Map<number, SentExchange>();
  const sent: [number, number] = [0, 0];
  const packets = openingPackets(connection);

  for (const name of scene.segments.split(' ')) {
    const side = /^[RrA]/.test(name) ? BROKER : CLIENT;
    const from = sent[side];
    for (const [, letter, number, length] of name.matchAll(/([QRqr])(\d)(?::(\d+))?/g)) {
      const exchange = exchanges.get(Number(number)) ?? exchangeOf(connection, Number(number), letter === 'Q', scene);
      exchanges.set(Number(number), exchange);
      if (exchange.starts[side] < 0) {
        exchange.starts[side] = streams[side].length;
        streams[side] = concat(streams[side], exchange.frames[side]);
      }
      sent[side] = exchange.starts[side] + Number(length ?? exchange.frames[side].length);
    }
    packets.push({ name, connection, side, flags: Flag.ack, from, to: sent[side], ack: sent[otherSide(side)] });
  }
  return { streams, exchanges: [...exchanges.values()], packets };
}

export function exchangeOf(
  connection: number,
  number: number,
  describesConfigs: boolean,
  { hasOneId }: Pick<Scene, 'hasOneId'>,
): SentExchange {
  const correlationId = hasOneId ? 7 : 40 + number;
  const topic = hasOneId ? 'orders' : `topic-${connection}-${number}`;
  const valueLength = 10 * connection + number;
  const frames = describesConfigs
    ? ([describeConfigsRequest(correlationId, topic), describeConfigsResponse(correlationId, topic, valueLength)] as const)
    : ([request({ apiKey: LIST_GROUPS, version: 0, correlationId }), response(correlationId, [0, 0, 0, 0, 0, 0])] as const);
  return { connection, correlationId, topic: describesConfigs ? topic : null, valueLength, frames, starts: [-1, -1] };
}

export function closingPackets(
  [requests, responses]: readonly [Uint8Array, Uint8Array],
  clientEndsWith: Scene['clientEndsWith'],
): ScenePacket[] {
  const packet = (name: string, side: Side, flags: number, from: number, ack: number) => {
    return { name, connection: 0, side, flags: flags | Flag.ack, from, to: from, ack };
  };

  if (clientEndsWith === undefined) return [];
  if (clientEndsWith === 'RST') return [packet('RST', CLIENT, Flag.rst, requests.length, responses.length)];
  return [
    packet('FIN', CLIENT, Flag.fin, requests.length, responses.length),
    packet('FIN-ACK', BROKER, Flag.fin, responses.length, requests.length + 1),
    packet('LAST-ACK', CLIENT, 0, requests.length + 1, responses.length + 1),
  ];
}

export function otherSide(side: Side): Side {
  return side === CLIENT ? BROKER : CLIENT;
}

const ADDRESSES = ['192.0.2.1', '192.0.2.2'] as const;
const PORTS = [51_234, 9092] as const;
const PAUSE_SECONDS = 5;

/** The packets are a millisecond apart. */
export function captureOf({ packets, streams, initialSeqs }: History): Uint8Array {
  let seconds = 1_700_000_000;
  const records = packets.map(({ connection, side, flags, from, to, ack, captured = to - from, followsPause }, index) => {
    const peer = otherSide(side);
    const seqOf = (sender: Side, offset: number) => ((initialSeqs[connection]?.[sender] ?? 0) + 1 + offset) >>> 0;
    const fields = { sourcePort: PORTS[side], destinationPort: PORTS[peer], seq: seqOf(side, from), ack: seqOf(peer, ack), flags };
    const segment = tcp(streams[connection]?.[side].subarray(from, to), fields);
    const bytes = ethernet(ipv4(segment, { source: ADDRESSES[side], destination: ADDRESSES[peer] }));

    if (followsPause) seconds += PAUSE_SECONDS;
    return { bytes: bytes.subarray(0, bytes.length - (to - from) + captured), originalLength: bytes.length, seconds, nanos: index * 1e6 };
  });
  return pcapFile(records);
}

/** The packets in words. Those of a second connection are in brackets, `/N` is a truncation after N bytes, and `…` a pause. */
export function packetsText({ packets }: History): string {
  const words = packets.map(({ name, connection, captured, followsPause }) => {
    const word = captured === undefined ? name : `${name}/${captured}`;
    return `${followsPause ? '… ' : ''}${connection === 0 ? word : `[${word}]`}`;
  });
  return words.join(' ');
}
