// Reads the project's recordings with only the brokers' packets. The same recording with both directions says what each response is.

import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import type { ExchangeRecord } from '../../src/contract/records.ts';
import { type Segment, TcpFlag } from '../../src/pipeline/net/segment.ts';
import { dissectSegments, readPackets, segmentsOf } from '../helpers/dissect-packets.ts';
import { sweep } from '../helpers/sweep.ts';

/** Recordings of real brokers. The other folders have many that are encrypted, or damaged on purpose. */
const FOLDERS = [
  'captures',
  ...['cluster', 'configs', 'consumers', 'findings', 'routine', 'share-groups'].map((name) => `test/data/${name}`),
];
const MAX_SHARE_MISSED = 0.02;

const recordings = FOLDERS.flatMap((folder) =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((name) => /\.pcap(ng)?(\.gz)?$/.test(name))
    .sort()
    .map((name) => join(folder, name)),
);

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
