// Reads the project's recordings without requests. The whole recording says what each response is.

import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import type { ExchangeRecord } from '../../src/contract/records.ts';
import type { Packet } from '../../src/pipeline/capture/packet.ts';
import { type Segment, TcpFlag } from '../../src/pipeline/net/segment.ts';
import { dissectSegments, readPackets, segmentsOf } from '../helpers/dissect-packets.ts';
import { pcapFile } from '../helpers/packets.ts';
import { readAll } from '../helpers/read-all.ts';
import { sweep } from '../helpers/sweep.ts';

/** Recordings of real brokers. The other folders have many that are encrypted, or damaged on purpose. */
const FOLDERS = [
  'captures',
  ...['cluster', 'configs', 'consumers', 'findings', 'routine', 'share-groups'].map((name) => `test/data/${name}`),
];
const MAX_SHARE_MISSED = 0.02;

const CAPTURE_EXTENSION = /\.pcap(ng)?(\.gz)?$/;

function recordingsIn(folder: string): string[] {
  return readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((name) => CAPTURE_EXTENSION.test(name))
    .sort()
    .map((name) => join(folder, name));
}

function keyLogOf(path: string): string {
  return path.replace(CAPTURE_EXTENSION, '.keys');
}

const recordings = FOLDERS.flatMap(recordingsIn);
const tlsRecordings = ['captures', 'test/data/answers/tls'].flatMap(recordingsIn).filter((path) => existsSync(keyLogOf(path)));

/** A broker's port got a SYN or a DescribeConfigs request. If neither port did, it is the lower one. */
function segmentsFromBrokers(segments: readonly Segment[], exchanges: readonly ExchangeRecord[]): Segment[] {
  const ports = new Set([
    ...segments.filter(({ flags }) => flags === TcpFlag.syn).map(({ destinationPort }) => destinationPort),
    ...exchanges.map(({ server }) => Number(server.split(':').at(-1))),
  ]);
  return segments.filter(
    ({ sourcePort, destinationPort }) => !ports.has(destinationPort) && (ports.has(sourcePort) || sourcePort < destinationPort),
  );
}

/** A response is known by the packet in which it begins, and by its correlation id. */
function placeOf({ responseFrame, correlationId }: ExchangeRecord): string {
  return `packet ${responseFrame?.packet}, id ${correlationId}`;
}

function isSameResponse(lone: ExchangeRecord, original: ExchangeRecord): boolean {
  const hasVersion = original.reason === 'request-missing' || lone.fittingVersions?.includes(original.apiVersion) === true;
  return hasVersion && JSON.stringify(lone.response) === JSON.stringify(original.response);
}

test('in recordings without their requests, nearly all DescribeConfigs responses are found, and nothing else', async (t) => {
  const found = { withHandshakes: 0, withoutHandshakes: 0 };
  const wrong: string[] = [];
  let described = 0;
  let others = 0;

  for (const path of sweep(recordings)) {
    const segments = segmentsOf(await readPackets(path));
    const whole = dissectSegments(segments);
    const originals = new Map(whole.exchanges.map((exchange) => [placeOf(exchange), exchange]));
    described += whole.exchanges.filter(({ status }) => status === 'complete').length;
    others += whole.counts.responses - whole.exchanges.filter(({ responseFrame }) => responseFrame !== null).length;

    const withHandshakes = segmentsFromBrokers(segments, whole.exchanges);
    const captures = { withHandshakes, withoutHandshakes: withHandshakes.filter(({ flags }) => (flags & TcpFlag.syn) === 0) };
    for (const kind of ['withHandshakes', 'withoutHandshakes'] as const) {
      for (const lone of dissectSegments(captures[kind]).exchanges.filter(({ reason }) => reason === 'request-missing')) {
        const original = originals.get(placeOf(lone));
        if (original === undefined || !isSameResponse(lone, original)) wrong.push(`${path}: ${placeOf(lone)}`);
        else if (original.status === 'complete') found[kind]++;
      }
    }
  }

  t.log(`of ${described}, ${found.withHandshakes} found with handshakes and ${found.withoutHandshakes} without; ${others} other responses`);
  t.deepEqual(wrong, []);

  // A sample of the recordings may have fewer than 50 responses, and among them one without a result, which is never found.
  const missed = described - Math.min(found.withHandshakes, found.withoutHandshakes);
  t.true(described > 1 && missed <= Math.max(1, MAX_SHARE_MISSED * described));
});

/** The capture without the client's packets that hold the request. */
function withoutRequest(packets: readonly Packet[], { client, requestFrame }: ExchangeRecord): Uint8Array {
  const clientPort = Number(client.split(':').at(-1));
  const ofRequest = packets.filter(({ number }) => number >= requestFrame.packet && number <= (requestFrame.lastPacket ?? 0));
  const lost = segmentsOf(ofRequest).flatMap(({ sourcePort, packet }) => (sourcePort === clientPort ? [packet.number] : []));
  const kept = packets.filter(({ number }) => !lost.includes(number));
  return pcapFile(kept, { linkType: packets[0]?.linkType ?? 1, nanoseconds: true });
}

test('in TLS recordings, each DescribeConfigs response is read after its request was lost, and the loss is reported', async (t) => {
  const wrong: string[] = [];
  let removed = 0;

  for (const path of sweep(tlsRecordings)) {
    const settings = { keyLogs: [keyLogOf(path)] };
    const packets = await readPackets(path);
    const whole = (await readAll(path, settings)).exchanges;
    for (const original of whole.filter(({ status, tls }) => status === 'complete' && tls !== undefined)) {
      const { exchanges, codes } = await readAll(withoutRequest(packets, original), settings);
      const lone = exchanges.find(({ client, correlationId }) => client === original.client && correlationId === original.correlationId);
      const isRead = lone?.reason === 'request-missing' && isSameResponse(lone, original);
      if (!isRead || exchanges.length !== whole.length || !codes.includes('tcp-gap')) wrong.push(`${path}: ${placeOf(original)}`);
      removed++;
    }
  }

  t.log(`${removed - wrong.length} of ${removed} responses read`);
  t.deepEqual(wrong, []);
  t.true(removed > 0);
});
