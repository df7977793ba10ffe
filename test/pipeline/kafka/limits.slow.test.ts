import test from 'ava';
import { MAX_FRAME_BYTES, MAX_PENDING_REQUESTS } from '../../../src/limits.ts';
import { withCpuSeconds } from '../../helpers/cpu-time.ts';
import { client, describeConfigsRequest, describeConfigsResponse, play, request, response, server } from '../../helpers/kafka-script.ts';
import { bigEndian, concat } from '../../helpers/packets.ts';

const METADATA = 3;

const pending = [
  { count: MAX_PENDING_REQUESTS - 1, dropped: 0 },
  { count: MAX_PENDING_REQUESTS, dropped: 0 },
  { count: MAX_PENDING_REQUESTS + 1, dropped: 1 },
];
for (const { count, dropped } of pending) {
  test(`with ${count} requests in flight, ${dropped} are evicted`, (t) => {
    const ids = Array.from({ length: count }, (_, i) => i);
    const { exchanges, told } = play([
      ...ids.map((id) => client(describeConfigsRequest(id, 'a'))),
      ...ids.map((id) => server(describeConfigsResponse(id, 'a'))),
    ]);
    t.is(exchanges.filter((line) => line.includes('complete')).length, count - dropped);
    t.deepEqual(
      exchanges.filter((line) => line.includes('evicted')),
      dropped === 0 ? [] : ['0 unanswered evicted 1-1/'],
    );
    t.deepEqual(told, dropped === 0 ? [] : ['client pending-dropped 1', `server response-without-request ${count + 1} 41`]);
  });
}

test('pending requests of an unselected API are evicted without a diagnostic', (t) => {
  const { told } = play(
    Array.from({ length: MAX_PENDING_REQUESTS + 10 }, (_, id) => client(request({ apiKey: METADATA, version: 1, correlationId: id }))),
  );
  t.deepEqual(told, []);
});

test("requests that are never answered don't slow down the pairing of others", (t) => {
  const never = Array.from({ length: 9_000 }, (_, id) => client(request({ apiKey: METADATA, version: 1, correlationId: -1 - id })));
  const answered = Array.from({ length: 60_000 }, (_, id) => [
    client(request({ apiKey: METADATA, version: 1, correlationId: id })),
    server(response(id)),
  ]).flat();
  const [{ counts }, cpuSeconds] = withCpuSeconds(() => play([...never, ...answered]));
  t.is(counts.responses, 60_000);
  t.true(cpuSeconds < 30, `${cpuSeconds} s`);
});

test('pairing stays fast with ten thousand requests always in flight', (t) => {
  const ahead = 9_990;
  const ids = Array.from({ length: 60_000 }, (_, id) => id);
  const steps = ids.flatMap((id) => [
    client(request({ apiKey: METADATA, version: 1, correlationId: id })),
    ...(id < ahead ? [] : [server(response(id - ahead))]),
  ]);
  const [{ counts, told }, cpuSeconds] = withCpuSeconds(() => play(steps));
  t.is(counts.responses, 60_000 - ahead);
  t.deepEqual(told, []);
  t.true(cpuSeconds < 30, `${cpuSeconds} s`);
});

const sizes = [
  { side: 'an answer', max: 1000, value: 963, kept: true },
  { side: 'an answer', max: 1000, value: 964, kept: true },
  { side: 'an answer', max: 1000, value: 965, kept: false },
];
for (const { side, max, value, kept } of sizes) {
  const bytes = describeConfigsResponse(1, 'a', value).length - 4;
  test(`${side} of ${bytes} bytes is ${kept ? 'kept' : 'skipped'} with a limit of ${max}`, (t) => {
    const { exchanges, told } = play(
      [
        client(describeConfigsRequest(1, 'a'), describeConfigsRequest(2, 'b')),
        server(describeConfigsResponse(1, 'a', value)),
        server(describeConfigsResponse(2, 'b')),
      ],
      { maxFrameBytes: max },
    );
    t.is(bytes <= max, kept);
    t.deepEqual(exchanges, [kept ? '1 complete 1-1/2-2' : '1 partial frame-too-large 1-1/2-', '2 complete 1-1/3-3']);
    t.deepEqual(told, kept ? [] : [`server frame-size-invalid 2 ${bytes + 4}`]);
  });
}

test('a request over the size limit is skipped and reported', (t) => {
  const topics = Array.from({ length: 200 }, (_, i) => `topic-${i}`);
  const { exchanges, told } = play(
    [
      client(describeConfigsRequest(1, topics)),
      client(describeConfigsRequest(2, 'b')),
      server(describeConfigsResponse(1, topics), describeConfigsResponse(2, 'b')),
    ],
    { maxFrameBytes: 1000 },
  );
  t.deepEqual(exchanges, ['1 partial frame-too-large 1-/3-', '2 complete 2-2/3-3']);
  t.deepEqual(told, [
    `client frame-size-invalid 1 ${describeConfigsRequest(1, topics).length}`,
    `server frame-size-invalid 3 ${describeConfigsResponse(1, topics).length}`,
  ]);
});

test('frames of an unselected API may exceed the size limit without a diagnostic', (t) => {
  const body = new Array(5000).fill(0);
  const { exchanges, told } = play(
    [
      client(request({ apiKey: METADATA, version: 1, correlationId: 1 }, body), describeConfigsRequest(2, 'b')),
      server(response(1, body), describeConfigsResponse(2, 'b')),
    ],
    { maxFrameBytes: 1000 },
  );
  t.deepEqual(exchanges, ['2 complete 1-1/2-2']);
  t.deepEqual(told, []);
});

const claims = [
  { title: 'the largest size of Kafka', size: MAX_FRAME_BYTES, told: ['client frame-incomplete 2 20'] },
  { title: 'a byte more', size: MAX_FRAME_BYTES + 1, told: ['client frame-size-invalid 2', 'client frames-skipped 2 20'] },
  { title: 'the largest int32', size: 0x7fffffff, told: ['client frame-size-invalid 2', 'client frames-skipped 2 20'] },
  { title: 'a negative size', size: -1, told: ['client frame-size-invalid 2', 'client frames-skipped 2 20'] },
  { title: 'no bytes', size: 0, told: ['client frame-size-invalid 2', 'client frames-skipped 2 20'] },
];
for (const { title, size, told } of claims) {
  test(`a request that claims ${title} takes no more memory than it has bytes`, (t) => {
    const before = process.memoryUsage().arrayBuffers;
    const played = play([
      client(describeConfigsRequest(1, 'a')),
      client(concat(bigEndian(size, 4), [0, 32, 0, 1, 0, 0, 0, 9, 0, 3, 97, 100, 109, 0, 0, 0])),
    ]);
    t.true(process.memoryUsage().arrayBuffers - before < 10_000_000);
    t.deepEqual(played.told, told);
  });
}
