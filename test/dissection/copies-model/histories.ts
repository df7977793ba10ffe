// A small model of two connections with equal requests: the legs of a proxy or NAT, or two independent clients. A history is a place, a
// script, a manner of sending, and the packets that the capture lacks.

import { errorCodeOf } from '../../helpers/error-codes.ts';
import {
  alter,
  describeConfigs,
  describeTogether,
  frame,
  type ScriptedExchange,
  saslAuthenticate,
  saslHandshake,
} from '../../helpers/lab.ts';
import { type CapturedPacket, ethernet, Flag, ipv4, pcapFile, tcp } from '../../helpers/packets.ts';
import { batch, produce } from '../../helpers/traffic-lab.ts';

type Ends = readonly [client: string, server: string];
/** 0 is the connection on the client's side, or the first of two clients. */
export type Leg = 0 | 1;
type Side = 'client' | 'server';

export interface Place {
  readonly ends: readonly [Ends, Ends];
  /** A `kafka-proxy` logs in by itself, and assigns its own correlation ids. */
  readonly kind: 'nat' | 'tcp-proxy' | 'kafka-proxy' | 'clients';
  /** What shows that two clients are no proxy, although their addresses allow one. */
  readonly differsBy?: 'responses' | 'order';
}

const PROXY: Place['ends'] = [
  ['192.0.2.7:41000', '10.1.0.2:9092'],
  ['10.1.0.2:52000', '10.1.0.3:9092'],
];
const TWO_BROKER_HOSTS: Place['ends'] = [
  ['10.1.0.3:41000', '10.1.0.2:9092'],
  ['10.1.0.2:52000', '10.1.0.3:9092'],
];
const LOCAL_AND_REMOTE: Place['ends'] = [
  ['127.0.0.1:41000', '127.0.0.1:9092'],
  ['10.1.0.2:52000', '10.1.0.3:9092'],
];

export const PLACES: Readonly<Record<string, Place>> = {
  NAT: { kind: 'nat', ends: [PROXY[0], ['172.20.0.1:41000', '172.20.0.5:9092']] },
  'a TCP proxy': { kind: 'tcp-proxy', ends: PROXY },
  'a Kafka proxy': { kind: 'kafka-proxy', ends: PROXY },
  'a sidecar': { kind: 'tcp-proxy', ends: LOCAL_AND_REMOTE },
  'two clients with different responses': { kind: 'clients', ends: LOCAL_AND_REMOTE, differsBy: 'responses' },
  'two clients that are answered in the order of their requests': { kind: 'clients', ends: TWO_BROKER_HOSTS, differsBy: 'order' },
};

/** A `refusal` is a DescribeConfigs whose response takes two packets, and refuses a topic in the second. */
export type Action = 'read' | 'write' | 'refusal' | 'produce';

export interface Manner {
  readonly secondsApart: number;
  /** How many requests are sent before the first of them is answered. */
  readonly pipelined: number;
  readonly repeatsId: boolean;
  readonly hasHandshake: boolean;
  /** Each packet with data is acknowledged at once, by a packet without data. */
  readonly hasBareAcks: boolean;
}

export interface Step {
  readonly action: Action;
  readonly apiKey: number;
  /** No other step names this topic. */
  readonly topic: string;
}

export interface Packet extends CapturedPacket {
  /** Such as `leg 0 request 2`. Only packets with data or a SYN have a name, and can be lost. */
  readonly name: string | null;
  readonly leg: Leg;
  readonly side: Side;
  /** The index of the step whose message it carries; -1 for any other packet. */
  readonly step: number;
}

export interface Recording {
  readonly place: Place;
  readonly steps: readonly Step[];
  readonly packets: readonly Packet[];
}

const SEGMENT_BYTES = 256;
const PACKET_MICROS = 50;
const FIRST_SECOND = 1_700_000_000;
const REFUSED = errorCodeOf('TOPIC_AUTHORIZATION_FAILED');

/** With `isOther`, the request is the same, and the response has the same size but other content. */
function exchangeOf(action: Action, topic: string, isOther: boolean): ScriptedExchange {
  const retention = [{ key: 'retention.ms', value: isOther ? '70000' : '60000' }];
  switch (action) {
    case 'read':
      return describeConfigs(0, `topic:${topic}`, retention);
    case 'write':
      return alter(0, `topic:${topic}`, [['segment.ms', 0, '900000']], { errorCode: isOther ? REFUSED : 0 });
    case 'produce':
      return produce(0, { [`${topic}-0`]: { records: [batch(1)], baseOffset: isOther ? 9 : 8 } });
    case 'refusal': {
      const padding = Array.from({ length: 12 }, (_, index) => ({ key: `padding.${index}`, value: '0' }));
      const allowed = describeConfigs(0, `topic:${topic}.allowed`, [...retention, ...padding]);
      return describeTogether(allowed, describeConfigs(0, `topic:${topic}`, [], { errorCode: REFUSED }));
    }
  }
}

function messageOf({ api, version, request, response }: ScriptedExchange, side: Side, correlationId: number): Uint8Array {
  if (side === 'client') return frame(api, version, 'request', { correlationId, clientId: 'model' }, request);
  return frame(api, version, 'response', { correlationId }, response ?? {});
}

/** Writes the packets of both legs, in the order in which a capture has them. */
class Recorder {
  readonly packets: Packet[] = [];
  micros = 0;
  readonly #place: Place;
  readonly #manner: Manner;
  readonly #nextSeq = [
    { client: 1_100_000_000, server: 1_300_000_000 },
    { client: 1_500_000_000, server: 1_700_000_000 },
  ] as [Record<Side, number>, Record<Side, number>];

  constructor(place: Place, manner: Manner) {
    this.#place = place;
    this.#manner = manner;
  }

  open(leg: Leg): void {
    if (!this.#manner.hasHandshake) return;

    this.#send(leg, 'client', Flag.syn, 'SYN');
    this.#send(leg, 'server', Flag.syn | Flag.ack, 'SYN-ACK');
    this.#send(leg, 'client', Flag.ack, null);
  }

  message(leg: Leg, side: Side, bytes: Uint8Array, name: string, step: number): void {
    for (let start = 0; start < bytes.length; start += SEGMENT_BYTES) {
      const part = bytes.length > SEGMENT_BYTES ? ` from byte ${start}` : '';
      this.#send(leg, side, Flag.psh | Flag.ack, name + part, bytes.subarray(start, start + SEGMENT_BYTES), step);
    }
    if (this.#manner.hasBareAcks) this.#send(leg, otherSide(side), Flag.ack, null);
  }

  close(leg: Leg): void {
    this.#send(leg, 'client', Flag.fin | Flag.ack, null);
    this.#send(leg, 'server', Flag.fin | Flag.ack, null);
    this.#send(leg, 'client', Flag.ack, null);
  }

  /** Behind NAT, only leg 0 sends, and each of its packets is captured on both legs. */
  #send(sender: Leg, side: Side, flags: number, name: string | null, payload: Uint8Array = new Uint8Array(), step = -1): void {
    const isNat = this.#place.kind === 'nat';
    if (isNat && sender === 1) return;

    const next = this.#nextSeq[sender];
    const numbers = { seq: next[side], ack: flags & Flag.ack ? next[otherSide(side)] : 0, flags };
    next[side] += payload.length + (flags & (Flag.syn | Flag.fin) ? 1 : 0);

    const throughNat: Leg[] = side === 'client' ? [0, 1] : [1, 0];
    for (const leg of isNat ? throughNat : [sender]) {
      const ends = this.#place.ends[leg];
      const [source = '', sourcePort] = ends[side === 'client' ? 0 : 1].split(':');
      const [destination = '', destinationPort] = ends[side === 'client' ? 1 : 0].split(':');
      const segment = tcp(payload, { sourcePort: Number(sourcePort), destinationPort: Number(destinationPort), ...numbers });

      this.micros += PACKET_MICROS;
      const time = { seconds: FIRST_SECOND + Math.floor(this.micros / 1e6), nanos: (this.micros % 1e6) * 1000 };
      this.packets.push({
        bytes: ethernet(ipv4(segment, { source, destination })),
        ...time,
        name: name && `leg ${leg} ${name}`,
        leg,
        side,
        step,
      });
    }
  }
}

function otherSide(side: Side): Side {
  return side === 'client' ? 'server' : 'client';
}

/** The packets of a script, before any is lost. */
export function record(place: Place, script: readonly Action[], manner: Manner): Recording {
  const recorder = new Recorder(place, manner);
  const steps = script.map((action, index) => ({ action, topic: `topic${100 + index}`, apiKey: exchangeOf(action, 'any', false).api }));
  recorder.open(0);
  recorder.open(1);
  if (place.kind === 'kafka-proxy' && manner.hasHandshake) logInAsProxy(recorder);

  const send = (leg: Leg, side: Side, index: number) => {
    const { action, topic } = steps[index] as Step;
    const clientsId = manner.repeatsId ? 10 : 10 + index;
    const correlationId = place.kind === 'kafka-proxy' && leg === 1 ? 700 + index : clientsId;
    const exchange = exchangeOf(action, topic, leg === 0 && place.differsBy === 'responses');
    recorder.message(leg, side, messageOf(exchange, side, correlationId), `${side === 'client' ? 'request' : 'response'} ${index}`, index);
  };
  const answeredLegs: Leg[] = place.differsBy === 'order' ? [0, 1] : [1, 0];

  for (let start = 0; start < steps.length; start += manner.pipelined) {
    const burst = [...steps.keys()].slice(start, start + manner.pipelined);
    recorder.micros += Math.round(manner.secondsApart * 1e6);
    for (const leg of [0, 1] as const) for (const index of burst) send(leg, 'client', index);
    for (const index of burst) for (const leg of answeredLegs) send(leg, 'server', index);
  }

  recorder.close(0);
  recorder.close(1);
  return { place, steps, packets: recorder.packets };
}

function logInAsProxy(recorder: Recorder): void {
  for (const [id, exchange] of [saslHandshake(0, 'PLAIN'), saslAuthenticate(0, '\0proxy\0example')].entries()) {
    recorder.message(1, 'client', messageOf(exchange, 'client', id), `login request ${id}`, -1);
    recorder.message(1, 'server', messageOf(exchange, 'server', id), `login response ${id}`, -1);
  }
}

export function captureWithout({ packets }: Recording, lost: readonly Packet[]): Uint8Array {
  return pcapFile(packets.filter((packet) => !lost.includes(packet)));
}
