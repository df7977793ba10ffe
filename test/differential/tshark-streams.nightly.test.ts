import { execFileSync, spawnSync } from 'node:child_process';
import test from 'ava';
import { describeConfigsRequest, describeConfigsResponse } from '../helpers/kafka-script.ts';
import { type CapturedPacket, ethernet, Flag, ipv4, pcapFile, tcp } from '../helpers/packets.ts';
import { runCli } from '../helpers/run-cli.ts';
import { scratchFile } from '../helpers/scratch.ts';

const hasTshark = spawnSync('tshark', ['-v']).status === 0;
const REQUEST = describeConfigsRequest(1, 'a');
const RESPONSE = describeConfigsResponse(1, 'a');
const [CLIENT_ISN, FIRST, LATER, EARLIER, FAR] = [1_000_000, 500_000_000, 517_000_000, 483_000_000, 2_000_000_000];

type Step = readonly [from: 'client' | 'server', flags: number, seq: number, ack: number, payload?: Uint8Array];

const syn = (isn = CLIENT_ISN): Step => ['client', Flag.syn, isn, 0];
const synAck = (isn: number, clientIsn = CLIENT_ISN): Step => ['server', Flag.syn | Flag.ack, isn, clientIsn + 1];

/** The rest of a connection that uses these initial sequence numbers: the last ACK of the handshake, an exchange, and two FINs. */
function exchange(isn: number, clientIsn = CLIENT_ISN): Step[] {
  const [client, server] = [clientIsn + 1 + REQUEST.length, isn + 1 + RESPONSE.length];
  return [
    ['client', Flag.ack, clientIsn + 1, isn + 1],
    ['client', Flag.ack, clientIsn + 1, isn + 1, REQUEST],
    ['server', Flag.ack, isn + 1, client, RESPONSE],
    ['client', Flag.ack | Flag.fin, client, server],
    ['server', Flag.ack | Flag.fin, server, client + 1],
    ['client', Flag.ack, client + 1, server + 1],
  ];
}

const twice = (second: number) => [syn(), synAck(FIRST), syn(), synAck(second)];
const scenes: Readonly<Record<string, readonly Step[]>> = {
  'a second SYN-ACK with a higher number': [...twice(LATER), ...exchange(LATER)],
  'a second SYN-ACK with a lower number': [...twice(EARLIER), ...exchange(EARLIER)],
  'a second SYN-ACK with a distant number': [...twice(FAR), ...exchange(FAR)],
  'two SYN-ACKs of which the lower first one is used': [...twice(LATER), ...exchange(FIRST)],
  'two SYN-ACKs of which the higher first one is used': [...twice(EARLIER), ...exchange(FIRST)],
  'three SYN-ACKs of which the second is used': [...twice(LATER), syn(), synAck(FAR), ...exchange(LATER)],
  'two SYN-ACKs without the ACK of the handshake': [...twice(LATER), ...exchange(FIRST).slice(1)],
  'a second SYN-ACK after the ACK of the first': [syn(), syn(), synAck(FIRST), ...exchange(FIRST).toSpliced(1, 0, synAck(LATER))],
  'a second SYN-ACK after the request': [syn(), syn(), synAck(FIRST), ...exchange(FIRST).toSpliced(2, 0, synAck(LATER))],
  'a port that is used again': [syn(), synAck(FIRST), ...exchange(FIRST), syn(FAR), synAck(LATER, FAR), ...exchange(LATER, FAR)],
  'a port that is used again, without the SYN': [syn(), synAck(FIRST), ...exchange(FIRST), synAck(LATER, FAR), ...exchange(LATER, FAR)],
};

/** Plays the steps on two connections in turn, so that a surplus stream number shows. A client retransmits its SYN after a second. */
function captureOf(steps: readonly Step[]): Uint8Array {
  let micros = 0;
  const packets = [0, 1].flatMap((connection) =>
    steps.map(([from, flags, seq, ack, payload]): CapturedPacket => {
      micros += flags === Flag.syn ? 1e6 : 200;
      const ends = [
        { address: '192.0.2.1', port: 40_000 + connection },
        { address: '192.0.2.2', port: 9092 },
      ] as const;
      const [source, destination] = from === 'client' ? ends : [ends[1], ends[0]];
      const numbers = { seq: seq + connection * 9000, ack: ack && ack + connection * 9000 };
      const segment = tcp(payload, { sourcePort: source.port, destinationPort: destination.port, flags, ...numbers });
      const bytes = ethernet(ipv4(segment, { source: source.address, destination: destination.address }));
      return { bytes, seconds: 1_700_000_000 + Math.floor(micros / 1e6), nanos: (micros % 1e6) * 1000 };
    }),
  );
  return pcapFile(packets);
}

async function rowsOf(...words: string[]): Promise<Record<string, unknown>[]> {
  return ((await runCli([...words, '-q', '-f', 'ndjson'])).stdout.match(/.+/g) ?? []).map((line) => JSON.parse(line));
}

/**
 * tshark's stream number for each request, not counting the streams that begin with a SYN-ACK. tshark 4.4 begins one at a SYN-ACK with a new
 * sequence number, on the assumption that its SYN wasn't captured (`dissect_tcp` in packet-tcp.c). tshark 4.0 doesn't, and neither do we.
 */
function streamsByTshark(path: string): number[] {
  const words = ['-n', '-r', path, '-T', 'fields', '-e', 'tcp.stream', '-e', 'tcp.flags', '-e', 'tcp.len'];
  const packets = execFileSync('tshark', words, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'] })
    .trimEnd()
    .split('\n')
    .map((line) => line.split('\t'))
    .map(([stream, flags, length]) => ({ stream: Number(stream), flags: Number(flags), length: Number(length) }));

  const firstPackets = packets.filter((packet) => packet === packets.find(({ stream }) => stream === packet.stream));
  const begunBySynAck = firstPackets.filter(({ flags }) => flags === (Flag.syn | Flag.ack));
  const requests = packets.filter(({ length }) => length === REQUEST.length);
  return requests.map(({ stream }) => stream - begunBySynAck.filter((first) => first.stream <= stream).length);
}

for (const [title, steps] of Object.entries(scenes)) {
  (hasTshark ? test : test.skip)(`numbers the streams as tshark 4.0 does after ${title}`, async (t) => {
    const path = scratchFile(t, 'streams.pcap', captureOf(steps));
    const streams = streamsByTshark(path);
    t.true(streams.length >= 2);
    t.deepEqual(
      (await rowsOf(path)).map(({ stream, status }) => `${stream} ${status}`),
      streams.map((stream) => `${stream} complete`),
    );
  });

  test(`counts each connection and byte once, and finds no fault, after ${title}`, async (t) => {
    const all = await rowsOf('summary', scratchFile(t, 'streams.pcap', captureOf(steps)));
    const rows = all.filter(({ type }) => type === 'path' || type === 'finding');
    const connections = 2 * steps.filter(([, , , , payload]) => payload === REQUEST).length;
    t.like(rows, [
      { type: 'path', connections, toServer: { bytes: connections * REQUEST.length }, toClient: { bytes: connections * RESPONSE.length } },
    ]);
    t.is(rows.length, 1);
  });
}
