// Wherever a capture joins a connection and whatever it misses, each byte is in a frame or reported as unread, no frame is invented, and
// the search for a frame misses no more than two.

import { deepEqual, equal, ok } from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import test from 'ava';
import { sumOf } from '../../src/base/collections.ts';
import { DiagnosticLog } from '../../src/dissection/diagnostic-log.ts';
import { PAIRING_HEAD_BYTES } from '../../src/pipeline/kafka/request-head.ts';
import { client, clientGap, play, server, serverGap } from '../helpers/kafka-script.ts';
import { fc, sample } from '../helpers/seeded.ts';
import {
  fetchPair,
  frameSpans,
  type Pair,
  producePair,
  recordedConversations,
  renumbered,
  type Span,
  segmentSpans,
} from './conversations.ts';

const RECORDINGS = ['captures/incident-orders-retention.pcap.gz', 'captures/incident-max-message-bytes.pcap.gz'] as const;
const RUNS = 100;

const segmentBytes = fc.oneof(fc.integer({ min: 200, max: 1500 }), fc.integer({ min: 1500, max: 65_000 }));
/** In a response, these correlation ids read as an API key and a version. */
const misleadingId = fc.tuple(fc.nat(92), fc.nat(10)).map(([apiKey, version]) => (apiKey << 16) + version);

interface Capturing {
  readonly firstId: number;
  readonly maxBytes: number;
  readonly isSaturated: readonly boolean[];
  /** Where the capture begins, as a percentage of the segments; null if it has the handshake. */
  readonly start: number | null;
  readonly gaps: readonly (readonly [percent: number, segments: number])[];
}

const capturing: fc.Arbitrary<Capturing> = fc.record({
  firstId: fc.oneof(fc.integer(), misleadingId),
  maxBytes: segmentBytes,
  isSaturated: fc.tuple(fc.boolean(), fc.boolean()),
  start: fc.option(fc.nat(90)),
  gaps: fc.array(fc.tuple(fc.nat(99), fc.integer({ min: 1, max: 5 })), { maxLength: 3 }),
});

function capture(pairs: readonly Pair[], { maxBytes, isSaturated, start, gaps }: Capturing) {
  const frames = frameSpans(pairs);
  const all = segmentSpans(frames, maxBytes, isSaturated);
  const indexAt = (percent: number) => Math.floor((all.length * percent) / 100);
  const lost = new Set(gaps.flatMap(([percent, count]) => all.slice(indexAt(percent), indexAt(percent) + count)));
  const sent = all.slice(indexAt(start ?? 0));
  const requests = Buffer.concat(pairs.map(([request]) => request));
  const responses = Buffer.concat(pairs.flatMap(([, response]) => response ?? []));
  const steps = sent.map((segment) => {
    const { direction, from, to } = segment;
    if (lost.has(segment)) return (direction === 0 ? clientGap : serverGap)(to - from);
    return direction === 0 ? client(requests.subarray(from, to)) : server(responses.subarray(from, to));
  });
  const captured = sent.filter((segment) => !lost.has(segment));
  return { frames, captured, ...play(steps, { opener: start === null ? 0 : null, wantsApi: () => false }) };
}

function overlap(segments: readonly Span[], { direction, from, to }: Span): number {
  return sumOf(segments, (each) => (each.direction === direction ? Math.max(0, Math.min(to, each.to) - Math.max(from, each.from)) : 0));
}

function checkAccount(original: readonly Pair[], how: Capturing): void {
  const { frames, captured, frameSizes, diagnostics } = capture(renumbered(original, how.firstId), how);
  const wholeInRow: [number, number] = [0, 0];
  let unframed = 0;
  // A frame whose header is cut by a gap is reported only as that gap.
  let withCutHeader = 0;
  // A response without a request is reported with its size, although a part of it may be missing.
  let missing = 0;
  for (const [i, exchange] of frames.entries()) {
    const id = (how.firstId + i) | 0;
    const sizes = frameSizes.get(id);
    frameSizes.delete(id);
    for (const frame of exchange) {
      const { direction, from, to } = frame;
      const bytes = overlap(captured, frame);
      const isReadable = bytes === to - from && (direction === 0 || sizes !== undefined);
      wholeInRow[direction] = isReadable ? wholeInRow[direction] + 1 : 0;
      if (sizes?.[direction] !== undefined || wholeInRow[direction] > 2)
        equal(sizes?.[direction], to - from, `frame ${i} of direction ${direction}`);
      else {
        const hasFirstByte = overlap(captured, { ...frame, to: from + 1 }) > 0;
        const hasHeader = overlap(captured, { ...frame, to: from + PAIRING_HEAD_BYTES }) === PAIRING_HEAD_BYTES;
        unframed += bytes;
        withCutHeader += Number(hasFirstByte && !hasHeader) * bytes;
        missing += Number(hasFirstByte && direction === 1) * (to - from - bytes);
      }
    }
  }
  deepEqual([...frameSizes], [], 'invented frames');
  const log = new DiagnosticLog();
  for (const diagnostic of diagnostics) log.report(diagnostic);
  const unread = sumOf(log.unread, ({ diagnostic, bytes }) => (diagnostic === 'tcp-gap' ? 0 : bytes));
  ok(unread >= unframed - withCutHeader && unread <= unframed + missing, `${unframed} bytes are in no frame, and ${unread} are unread`);
}

const contents = {
  compressed: (length: number) => createHash('shake128', { outputLength: length }).update(String(length)).digest(),
  zeros: (length: number) => Buffer.alloc(length),
  JSON: (length: number) => Buffer.alloc(length, '{"status":"ok"}'),
  HTTP: (length: number) => Buffer.alloc(length, 'GET / HTTP/1.1\r\n\r\n'),
};
const apis = {
  Produce: (content: Buffer) => producePair(content, 1),
  'Produce with acks=0': (content: Buffer) => producePair(content, 0),
  Fetch: fetchPair,
};
const batchSizes = fc.oneof(
  fc.array(fc.nat(300), { minLength: 100, maxLength: 200 }),
  fc.array(fc.nat(20_000), { minLength: 15, maxLength: 30 }),
  fc.array(fc.nat(300_000), { minLength: 6, maxLength: 9 }),
);

for (const [name, exchange] of Object.entries(apis)) {
  test(`every byte of a stream of ${name} is accounted for`, async (t) => {
    const property = fc.property(fc.constantFrom(...Object.values(contents)), batchSizes, capturing, (content, sizes, how) => {
      const pairs = sizes.map((size) => exchange(content(size)));
      checkAccount(pairs, how);
    });
    await t.notThrowsAsync(fc.assert(property, { numRuns: RUNS, endOnFailure: true }));
  });
}

test('every byte of a recorded stream is accounted for', async (t) => {
  const conversations = (await Promise.all(RECORDINGS.map(recordedConversations))).flat();
  const property = fc.property(fc.nat(conversations.length - 1), capturing, (i, how) => checkAccount(conversations[i] as Pair[], how));
  await t.notThrowsAsync(fc.assert(property, { numRuns: 3 * RUNS, endOnFailure: true }));
});

test('a capture file that is copied over TCP is not taken for Kafka', (t) => {
  const file = gunzipSync(readFileSync(RECORDINGS[0]));
  const length = 100_000;
  const copies = sample(fc.tuple(fc.nat(file.length - length), segmentBytes), { numRuns: 100 });
  const mistaken = copies.filter(([start, size]) => {
    const steps = Array.from({ length: length / size }, (_, i) => client(file.subarray(start + i * size, start + (i + 1) * size)));
    return play(steps, { opener: null }).counts.kafka > 0;
  });
  // A segment may happen to hold exactly one request, which is all that a real client may send.
  t.true(mistaken.length <= 2, mistaken.join(' '));
});
