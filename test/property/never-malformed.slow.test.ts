import test from 'ava';
import type { Segment } from '../../src/pipeline/net/segment.ts';
import { findingsIn } from '../analysis/rules/scene.ts';
import { ordersMetadata } from '../helpers/cluster-lab.ts';
import { alter, captureOf, describeConfigs, frame, type Raw } from '../helpers/lab.ts';
import { resizedBy, withChanged } from '../helpers/malformed-lab.ts';
import { withRaisedVersions } from '../helpers/newer-versions.ts';
import { fc } from '../helpers/seeded.ts';
import { sweep } from '../helpers/sweep.ts';
import { captureFrom, segmentsIn } from './rewritten.ts';

// What a capture lacks is no fault of the sender, so none of these may give the finding `message-malformed`.

const RECORDINGS = [
  'captures/incident-max-message-bytes.pcap.gz',
  'test/data/cluster/broker-killed.pcap.gz',
  'test/data/findings/librdkafka-mock-healthy.pcap.gz',
  'test/data/findings/healthy-at-client.pcap.gz',
];
const MAX_SEGMENTS = 400;

const titlesOf = async (segments: readonly Segment[]) =>
  (await findingsIn(captureFrom(segments))).filter(({ code }) => code === 'message-malformed').map(({ title }) => title);

/** Splits a segment into pieces of `size` bytes, so that a loss or the capture's start can fall anywhere in a frame. */
function split(segment: Segment, size: number): Segment[] {
  return Array.from({ length: Math.max(1, Math.ceil(segment.bytes.length / size)) }, (_, index) => {
    const bytes = segment.bytes.subarray(index * size, (index + 1) * size);
    return { ...segment, bytes, payloadLength: bytes.length, seq: (segment.seq + index * size) | 0 };
  });
}

const damages = fc.record({
  segmentBytes: fc.integer({ min: 40, max: 400 }),
  startShare: fc.double({ min: 0, max: 0.5, noNaN: true }),
  lostEvery: fc.constantFrom(3, 7, 20, Number.POSITIVE_INFINITY),
  snapBytes: fc.oneof(fc.integer({ min: 16, max: 120 }), fc.constant(Number.POSITIVE_INFINITY)),
});

for (const path of sweep(RECORDINGS)) {
  test(`loss, a short snapshot length and a late start make no message of ${path} malformed`, async (t) => {
    const original = (await segmentsIn(path)).slice(0, MAX_SEGMENTS);
    const versions = fc.constantFrom(original, await withRaisedVersions(path, original));
    await fc.assert(
      fc.asyncProperty(
        versions.map((each) => () => each),
        damages,
        async (segments, { segmentBytes, startShare, lostEvery, snapBytes }) => {
          const all = segments().flatMap((segment) => split(segment, segmentBytes));
          const kept = all.slice(Math.floor(startShare * all.length)).filter((_, index) => (index + 1) % lostEvery !== 0);
          t.deepEqual(await titlesOf(kept.map((segment) => ({ ...segment, bytes: segment.bytes.subarray(0, snapBytes) }))), []);
        },
      ),
      { numRuns: 25 },
    );
  });
}

test('a zero after the body of a response is not reported if the capture has lost the next response', async (t) => {
  const read = (at: number) => ({ ...describeConfigs(at, 'topic:orders', [{ key: 'retention.ms', value: '1000' }]), correlationId: at });
  const messages = [1, 2].flatMap((at) => withChanged('response', resizedBy(1), read(at)));
  const isReported = async (script: Raw[]) => (await findingsIn([{ script }])).some(({ code }) => code === 'message-malformed');

  t.true(await isReported(messages.slice(0, 2)));
  t.false(await isReported(messages.map((each, index) => ({ ...each, isMissing: index === 3 }))));
});

/** Three APIs in turn, each request sent before the previous one is answered. */
function pipelined(idOf: (index: number) => number): Raw[] {
  const kinds = [
    ordersMetadata(0),
    describeConfigs(0, 'topic:orders', [{ key: 'retention.ms', value: '5' }]),
    alter(0, 'topic:orders', [['retention.ms', 0, '5']]),
  ];
  const messages = [...kinds, ...kinds].flatMap(({ api, version, request, response }, index): Raw[] => {
    const header = { correlationId: idOf(index), clientId: 'tool' };
    return [
      { from: 'client', at: index, bytes: frame(api, version, 'request', header, request) },
      { from: 'server', at: index + 1.5, bytes: frame(api, version, 'response', header, response ?? {}) },
    ];
  });
  return messages.toSorted((one, other) => one.at - other.at);
}

for (const [ids, idOf] of Object.entries({ rising: (index: number) => index, constant: () => 1 })) {
  test(`no start and no lost packet makes a pipelined response with ${ids} correlation ids malformed`, async (t) => {
    const whole = await segmentsIn(captureOf({ script: pipelined(idOf) }));
    const segments = whole.flatMap((segment) => (segment.sourcePort === 9092 ? split(segment, 19) : segment));
    for (const index of segments.keys()) {
      t.deepEqual(await titlesOf(segments.slice(index)), [], `from packet ${index}`);
      t.deepEqual(await titlesOf(segments.toSpliced(index, 1)), [], `without packet ${index}`);
    }
  });
}
