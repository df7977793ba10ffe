import test from 'ava';
import {
  client,
  clientEnd,
  clientGap,
  describeConfigsRequest,
  describeConfigsResponse,
  play,
  request,
  response,
  type ScriptOptions,
  type Step,
  server,
  serverEnd,
  serverGap,
} from '../../helpers/kafka-script.ts';

const PRODUCE = 0;
const FETCH = 1;
const METADATA = 3;
const API_VERSIONS = 18;
const produce = (id: number, acks: number) =>
  request({ apiKey: PRODUCE, version: 3, correlationId: id }, [255, 255, (acks >> 8) & 255, acks & 255, 0, 0, 0, 9]);
/** Produce 9: flexible header and transactional id. */
function produceFlexible(id: number, acks: number, transaction = 0): Uint8Array {
  const transactionalId = transaction === 0 ? [0] : [transaction + 1, ...new Array(transaction).fill(116)];
  return request({ apiKey: PRODUCE, version: 9, correlationId: id }, [0, ...transactionalId, 0, acks, 0, 0, 0, 9]);
}

/** The first bytes of a response of 1 GiB. */
const hugeHeader = (id: number) => Uint8Array.of(0x40, 0, 0, 0, 0, 0, 0, id);

/** A step whose packet stands so many places further on in the capture. */
const later =
  (places: number, step: Step): Step =>
  (sink, packet) =>
    step(sink, packet + places);

interface Row {
  title: string;
  steps: Step[];
  exchanges: string[];
  told?: string[];
  options?: ScriptOptions;
}

const rows: Row[] = [
  {
    title: 'a request and its answer',
    steps: [client(describeConfigsRequest(1, 'a')), server(describeConfigsResponse(1, 'a'))],
    exchanges: ['1 complete 1-1/2-2'],
  },
  {
    title: 'a frame whose first half came last: that packet completed it',
    steps: [
      client(describeConfigsRequest(1, 'a')),
      later(5, server(describeConfigsResponse(1, 'a').subarray(0, 20))),
      server(describeConfigsResponse(1, 'a').subarray(20)),
      later(5, client(describeConfigsRequest(2, 'b').subarray(0, 3))),
      client(describeConfigsRequest(2, 'b').subarray(3)),
      server(describeConfigsResponse(2, 'b')),
    ],
    exchanges: ['1 complete 1-1/7-7', '2 complete 9-9/6-6'],
    told: ['server response-before-request 6'],
  },
  {
    title: 'several under way at once',
    steps: [
      client(describeConfigsRequest(1, 'a'), describeConfigsRequest(2, 'b')),
      client(request({ apiKey: METADATA, version: 1, correlationId: 3 })),
      server(describeConfigsResponse(1, 'a')),
      server(describeConfigsResponse(2, 'b'), response(3)),
    ],
    exchanges: ['1 complete 1-1/3-3', '2 complete 1-1/4-4'],
  },
  {
    title: 'the same id again and again',
    steps: [
      client(describeConfigsRequest(7, 'a')),
      server(describeConfigsResponse(7, 'a')),
      client(describeConfigsRequest(7, 'b')),
      server(describeConfigsResponse(7, 'b')),
    ],
    exchanges: ['7 complete 1-1/2-2', '7 complete 3-3/4-4'],
  },
  {
    title: 'the same id several times at once, in order',
    steps: [
      client(describeConfigsRequest(7, 'a'), describeConfigsRequest(7, 'a')),
      client(describeConfigsRequest(7, 'a')),
      server(describeConfigsResponse(7, 'a')),
      server(describeConfigsResponse(7, 'a')),
      server(describeConfigsResponse(7, 'a')),
    ],
    exchanges: ['7 complete 1-1/3-3', '7 complete 1-1/4-4', '7 complete 2-2/5-5'],
  },
  {
    title: 'answers out of order, and says so',
    steps: [
      client(describeConfigsRequest(1, 'a'), describeConfigsRequest(2, 'b'), describeConfigsRequest(3, 'c')),
      server(describeConfigsResponse(3, 'c')),
      server(describeConfigsResponse(1, 'a')),
      server(describeConfigsResponse(2, 'b')),
    ],
    exchanges: ['3 complete 1-1/2-2', '1 complete 1-1/3-3', '2 complete 1-1/4-4'],
    told: ['server responses-reordered 3', 'server responses-reordered 4'],
  },
  {
    title: 'ids at the extremes',
    steps: [0, -1, 2147483647, -2147483648].flatMap((id) => [
      client(describeConfigsRequest(id, 'a')),
      server(describeConfigsResponse(id, 'a')),
    ]),
    exchanges: ['0 complete 1-1/2-2', '-1 complete 3-3/4-4', '2147483647 complete 5-5/6-6', '-2147483648 complete 7-7/8-8'],
  },
  {
    title: 'a Produce without acks, which is never answered',
    steps: [client(produce(1, 0), describeConfigsRequest(1, 'a')), server(describeConfigsResponse(1, 'a'))],
    exchanges: ['1 complete 1-1/2-2'],
  },
  {
    title: 'a flexible Produce without acks, with a transactional id',
    steps: [
      client(produceFlexible(1, 0, 5), produceFlexible(2, 0), describeConfigsRequest(2, 'a')),
      server(describeConfigsResponse(2, 'a')),
    ],
    exchanges: ['2 complete 1-1/2-2'],
  },
  {
    title: 'a Produce with acks, which is answered',
    steps: [
      client(produce(1, 1), produce(2, -1), produceFlexible(3, 1), describeConfigsRequest(3, 'a')),
      server(response(1), response(2), response(3)),
      server(describeConfigsResponse(3, 'a')),
    ],
    exchanges: ['3 complete 1-1/3-3'],
  },
  {
    title: 'requests of unknown APIs and versions',
    steps: [
      client(
        describeConfigsRequest(1, 'a'),
        request({ apiKey: 999, version: 3, correlationId: 2 }),
        request({ apiKey: -5, version: 0, correlationId: 3 }),
        request({ apiKey: FETCH, version: 99, correlationId: 4 }),
      ),
      server(describeConfigsResponse(1, 'a'), response(2), response(3), response(4)),
      client(describeConfigsRequest(5, 'b')),
      server(describeConfigsResponse(5, 'b')),
    ],
    exchanges: ['1 complete 1-1/2-2', '5 complete 3-3/4-4'],
  },
  {
    title: 'an answer recorded before its request ended',
    steps: [
      client(describeConfigsRequest(1, 'a').subarray(0, 20)),
      server(describeConfigsResponse(1, 'a')),
      client(describeConfigsRequest(1, 'a').subarray(20)),
    ],
    exchanges: ['1 complete 1-3/2-2'],
  },
  {
    title: 'an answer without request',
    steps: [client(describeConfigsRequest(1, 'a')), server(describeConfigsResponse(9, 'a')), server(describeConfigsResponse(1, 'a'))],
    exchanges: ['1 complete 1-1/3-3'],
    told: ['server response-without-request 2 41'],
  },
  {
    title: 'a version of ApiVersions that the broker refuses',
    steps: [
      client(request({ apiKey: API_VERSIONS, version: 4, correlationId: 1 })),
      server(response(1, [0, 35, 0, 0, 0, 0])),
      client(request({ apiKey: API_VERSIONS, version: 0, correlationId: 2 })),
      server(response(2, [0, 35, 0, 0, 0, 0])),
    ],
    exchanges: [],
    told: ['server api-versions-fallback 2'],
  },
  {
    title: 'a request left open by the end of the capture',
    steps: [client(describeConfigsRequest(1, 'a'))],
    exchanges: ['1 unanswered capture-ended 1-1/'],
  },
  {
    title: 'a request left open by both FINs',
    steps: [client(describeConfigsRequest(1, 'a'))],
    exchanges: ['1 unanswered connection-closed 1-1/'],
    options: { end: 'closed' },
  },
  {
    title: 'a request left open by a reset',
    steps: [client(describeConfigsRequest(1, 'a'))],
    exchanges: ['1 unanswered connection-reset 1-1/'],
    options: { end: 'reset' },
  },
  {
    title: 'a request left open by eviction',
    steps: [client(describeConfigsRequest(1, 'a'))],
    exchanges: ['1 unanswered evicted 1-1/'],
    options: { end: 'evicted' },
  },
  {
    title: 'a request to a server that is not in the capture',
    steps: [client(describeConfigsRequest(1, 'a'))],
    exchanges: ['1 unanswered no-server-packets 1-1/'],
    options: { noServerPackets: true },
  },
  {
    title: 'a request passed over by its broker',
    steps: [client(describeConfigsRequest(1, 'a'), describeConfigsRequest(2, 'b')), server(describeConfigsResponse(2, 'b'))],
    exchanges: ['2 complete 1-1/2-2', '1 unanswered not-answered-in-order 1-1/'],
  },
  {
    title: 'a request when the server ends, at once',
    steps: [client(describeConfigsRequest(1, 'a')), serverEnd],
    exchanges: ['1 unanswered connection-closed 1-1/'],
  },
  {
    title: 'a request that its client cut',
    steps: [client(describeConfigsRequest(1, 'a').subarray(0, 24)), clientEnd],
    exchanges: ['1 partial connection-closed 1-/'],
    told: ['client frame-incomplete 1 24'],
  },
  {
    title: 'an answer that its server cut, at once',
    steps: [client(describeConfigsRequest(1, 'a')), server(describeConfigsResponse(1, 'a').subarray(0, 30)), serverEnd],
    exchanges: ['1 partial connection-closed 1-1/2-'],
    told: ['server frame-incomplete 2 30'],
  },
  {
    title: 'an answer of which the first bytes alone came',
    steps: [client(describeConfigsRequest(1, 'a')), server(describeConfigsResponse(1, 'a').subarray(0, 2))],
    exchanges: ['1 unanswered capture-ended 1-1/'],
    told: ['server frame-incomplete 2 2'],
  },
  {
    title: 'a response of 1 GiB is accepted if it has the id of a request',
    steps: [client(describeConfigsRequest(1, 'a')), server(hugeHeader(1).subarray(0, 4)), server(hugeHeader(1).subarray(4))],
    exchanges: ['1 partial frame-too-large 1-1/2-'],
    told: ['server frame-size-invalid 2 1073741828', 'server frame-incomplete 2 8'],
  },
  {
    title: 'a size of 1 GiB with an unknown id does not hide the next response',
    steps: [client(describeConfigsRequest(1, 'a')), server(hugeHeader(9)), server(describeConfigsResponse(1, 'a'))],
    exchanges: ['1 complete 1-1/3-3'],
    told: ['server frame-size-invalid 2', 'server frames-skipped 3 8'],
  },
];

for (const { title, steps, exchanges, told = [], options } of rows) {
  test(`pairing requests and responses: ${title}`, (t) => {
    const played = play(steps, options);
    t.deepEqual(played.exchanges, exchanges);
    t.deepEqual(played.told, told);
  });
}

const lost: Row[] = [
  {
    title: 'an answer after a gap goes to the request that asked for its resources',
    steps: [client(describeConfigsRequest(7, 'a'), describeConfigsRequest(7, 'b')), serverGap(48), server(describeConfigsResponse(7, 'b'))],
    exchanges: ['7 complete 1-1/3-3', '7 unanswered gap 1-1/'],
    told: ['server tcp-gap 2 48'],
  },
  {
    title: 'an answer after a gap goes to the last request of a client that waits for each answer',
    steps: [
      client(describeConfigsRequest(7, 'a')),
      serverGap(48),
      client(describeConfigsRequest(7, 'a')),
      server(describeConfigsResponse(7, 'a')),
      client(describeConfigsRequest(7, 'a')),
      server(describeConfigsResponse(7, 'a')),
    ],
    exchanges: ['7 complete 3-3/4-4', '7 complete 5-5/6-6', '7 unanswered gap 1-1/'],
    told: ['server tcp-gap 2 48'],
  },
  {
    title: 'an answer after a gap that any of several requests may have is printed without a request',
    steps: [client(describeConfigsRequest(7, 'a'), describeConfigsRequest(7, 'a')), serverGap(48), server(describeConfigsResponse(7, 'a'))],
    exchanges: ['7 partial request-missing /3-3', '7 unanswered gap 1-1/', '7 unanswered gap 1-1/'],
    told: ['server tcp-gap 2 48'],
  },
  {
    title: 'an answer to a lost request does not go to another with its id',
    steps: [
      client(describeConfigsRequest(1, 'x')),
      server(describeConfigsResponse(1, 'x')),
      clientGap(33),
      client(describeConfigsRequest(7, 'b')),
      server(describeConfigsResponse(7, 'a')),
      server(describeConfigsResponse(7, 'b')),
    ],
    exchanges: ['1 complete 1-1/2-2', '7 partial request-missing /5-5', '7 complete 4-4/6-6'],
    told: ['client tcp-gap 3 33'],
  },
  {
    title: 'a malformed answer after a lost request goes to the request with its id',
    steps: [
      client(describeConfigsRequest(1, 'x')),
      server(describeConfigsResponse(1, 'x')),
      clientGap(33),
      client(describeConfigsRequest(7, 'b')),
      server(response(7, [0, 0, 0, 0, 9])),
    ],
    exchanges: ['1 complete 1-1/2-2', '7 partial malformed 4-4/5-5'],
    told: ['client tcp-gap 3 33', 'server body-malformed 5 13'],
  },
];

for (const { title, steps, exchanges, told = [] } of lost) {
  test(title, (t) => {
    const played = play(steps);
    t.deepEqual(played.exchanges, exchanges);
    t.deepEqual(played.told, told);
  });
}

test('each exchange comes with the step that completes or damages it', (t) => {
  const { after } = play([
    client(describeConfigsRequest(1, 'a'), describeConfigsRequest(2, 'b')),
    server(describeConfigsResponse(1, 'a', 100).subarray(0, 80)),
    serverGap(10),
    server(describeConfigsResponse(2, 'b')),
  ]);
  t.deepEqual(after, [0, 0, 1, 1]);
});

test('every request of any API is passed on once, answered or not', (t) => {
  const { calls, counts } = play([
    client(
      describeConfigsRequest(1, 'a'),
      request({ apiKey: METADATA, version: 1, correlationId: 2 }),
      produce(3, 0),
      request({ apiKey: FETCH, version: 4, correlationId: 4 }),
    ),
    server(describeConfigsResponse(1, 'a'), response(2)),
  ]);
  t.deepEqual(calls, [3, 1, 2, 4]);
  t.deepEqual(counts, { kafka: 1, tls: 0, requests: 4, responses: 2 });
});

/** A step so many milliseconds after the capture's beginning. */
const at =
  (millis: number, direction: 0 | 1, bytes: Uint8Array): Step =>
  (sink, packet) =>
    sink.data(direction, bytes, 0, bytes.length, { capture: 0, number: packet, seconds: 1_700_000_000, nanos: millis * 1e6, fine: false });
const throttled = (id: number, millis: number) => {
  const answer = describeConfigsResponse(id, 'a');
  answer.set([0, 0, millis >> 8, millis & 255], 8);
  return answer;
};

const waits = [
  {
    title: 'behind a Fetch whose answer takes half a second',
    steps: [
      at(0, 0, request({ apiKey: FETCH, version: 4, correlationId: 1 })),
      at(1, 0, describeConfigsRequest(2, 'a')),
      at(500, 1, response(1)),
      at(502, 1, describeConfigsResponse(2, 'a')),
    ],
    waited: [{ nanos: 499e6, behind: FETCH, mutedNanos: 0 }],
  },
  {
    title: 'where the answer before throttles the client for 300 ms',
    steps: [
      at(0, 0, describeConfigsRequest(1, 'a')),
      at(1, 1, throttled(1, 300)),
      at(2, 0, describeConfigsRequest(2, 'a')),
      at(304, 1, describeConfigsResponse(2, 'a')),
    ],
    waited: [null, { nanos: 299e6, behind: 32, mutedNanos: 299e6 }],
  },
  {
    title: 'not at all where the one before was answered',
    steps: [
      at(0, 0, describeConfigsRequest(1, 'a')),
      at(1, 1, describeConfigsResponse(1, 'a')),
      at(2, 0, describeConfigsRequest(2, 'a')),
      at(900, 1, describeConfigsResponse(2, 'a')),
    ],
    waited: [null, null],
  },
  {
    title: 'for a time that nobody knows where the answer before is missing',
    steps: [
      at(0, 0, describeConfigsRequest(1, 'a')),
      at(0, 0, describeConfigsRequest(2, 'a')),
      at(0, 0, describeConfigsRequest(3, 'a')),
      at(100, 1, describeConfigsResponse(1, 'a')),
      serverGap(41),
      at(500, 1, describeConfigsResponse(3, 'a')),
    ],
    waited: [null, null, null],
  },
  {
    title: 'for a time that nobody knows where the request before is missing',
    steps: [
      at(0, 0, describeConfigsRequest(1, 'a')),
      clientGap(33),
      at(0, 0, describeConfigsRequest(3, 'a')),
      at(100, 1, describeConfigsResponse(1, 'a')),
      at(400, 1, describeConfigsResponse(2, 'a')),
      at(500, 1, describeConfigsResponse(3, 'a')),
    ],
    waited: [null, null, null],
  },
];
for (const { title, steps, waited } of waits) test(`a request waits for its turn ${title}`, (t) => t.deepEqual(play(steps).waited, waited));

const repeatedIds: readonly (readonly [title: string, steps: readonly Step[], exchanges: readonly string[]])[] = [
  [
    'not to a request that the broker passed over',
    [
      client(describeConfigsRequest(5, 'a')),
      client(describeConfigsRequest(6, 'a')),
      server(describeConfigsResponse(6, 'a')),
      client(describeConfigsRequest(5, 'a')),
      server(describeConfigsResponse(5, 'a')),
    ],
    ['6 complete 2-2/3-3', '5 complete 4-4/5-5', '5 unanswered not-answered-in-order 1-1/'],
  ],
  [
    'to the request for its resource',
    [client(describeConfigsRequest(5, 'a')), client(describeConfigsRequest(5, 'b')), server(describeConfigsResponse(5, 'b'))],
    ['5 complete 2-2/3-3', '5 unanswered not-answered-in-order 1-1/'],
  ],
  [
    'of any API to the request behind a lost response',
    [
      client(request({ apiKey: 3, version: 1, correlationId: 5 })),
      serverGap(20),
      client(request({ apiKey: 3, version: 1, correlationId: 5 })),
      server(response(5)),
    ],
    ['5 partial version-unsupported 3-3/4-4', '5 unanswered gap 1-1/'],
  ],
  [
    'to none where a loss leaves two equally likely',
    [
      client(request({ apiKey: 3, version: 1, correlationId: 5 })),
      client(request({ apiKey: 3, version: 1, correlationId: 5 })),
      serverGap(20),
      server(response(5)),
    ],
    ['5 unanswered gap 1-1/', '5 unanswered gap 2-2/'],
  ],
];
for (const [title, steps, exchanges] of repeatedIds) {
  test(`a response with a repeated id belongs ${title}`, (t) => t.deepEqual(play(steps, { wantsApi: () => true }).exchanges, exchanges));
}
