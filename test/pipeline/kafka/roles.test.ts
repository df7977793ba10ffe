import test from 'ava';
import { SchemaValidator } from '../../../src/dissection/frame-validator.ts';
import { MemoryBudget } from '../../../src/pipeline/kafka/memory-budget.ts';
import { UnclassifiedStream } from '../../../src/pipeline/kafka/unclassified-stream.ts';
import { type Direction, opposite } from '../../../src/pipeline/tcp/stream-sink.ts';
import { messages } from '../../../src/protocol/schema/generated/messages.ts';
import { Schemas } from '../../../src/protocol/schema/schemas.ts';
import { describeConfigsRequest, describeConfigsResponse, request, response, string } from '../../helpers/kafka-script.ts';
import { bigEndian, concat } from '../../helpers/packets.ts';

const METADATA = 3;
const position = { capture: 0, number: 1, seconds: 1, nanos: 0, fine: false };

const rubbish = new Uint8Array(40).fill(0xee);
/** A request that nothing but its answer tells: of an API that has no schema here, with a client id that is no text. */
const bare = request({ apiKey: METADATA, version: 1, correlationId: 7 }, [0, 0, 0, 0], '\u0001');
const anonymous = request({ apiKey: METADATA, version: 1, correlationId: 7 }, [0, 0, 0, 0], null);
const twoRequests = concat(describeConfigsRequest(7, 'a'), describeConfigsRequest(8, 'a'));

interface Scene {
  readonly title: string;
  readonly one: readonly Uint8Array[];
  readonly other: readonly Uint8Array[];
  readonly isFinal?: boolean;
  /** Whether the first is the client; null where nothing tells. */
  readonly isClient: boolean | null;
}

const scenes: readonly Scene[] = [
  {
    title: 'a request that names its client',
    one: [request({ apiKey: METADATA, version: 1, correlationId: 7 })],
    other: [],
    isClient: true,
  },
  {
    title: 'a request that names its client, behind a segment of rubbish',
    one: [rubbish, request({ apiKey: METADATA, version: 1, correlationId: 7 })],
    other: [],
    isClient: true,
  },
  { title: 'only rubbish', one: [rubbish], other: [rubbish], isClient: null },
  { title: 'nothing', one: [], other: [], isFinal: true, isClient: null },
  { title: 'a request without a client id', one: [anonymous], other: [], isClient: null },
  { title: 'a request without a client id, and nothing more to come', one: [anonymous], other: [], isFinal: true, isClient: true },
  {
    title: 'an answer that looks like a Produce request, and nothing more to come',
    one: [describeConfigsResponse(7, 'a').subarray(0, -1)],
    other: [],
    isFinal: true,
    isClient: null,
  },
  { title: 'a whole DescribeConfigs response from the other side', one: [], other: [describeConfigsResponse(7, 'a')], isClient: true },
  {
    title: 'an OffsetCommit response whose topic looks like the client id of a Produce, and nothing more to come',
    one: [response(10, [0, 0, 0, 0, 0, 2, 9, ...Buffer.from('invoices'), 2, 0, 0, 0, 0, 0, 0, 0, 0, 0])],
    other: [],
    isFinal: true,
    isClient: null,
  },
  {
    title: 'a Produce with correlation id 0, and its answer',
    one: [request({ apiKey: 0, version: 3, correlationId: 0 }, [255, 255, 0, 1, 0, 0, 0, 9, 0, 0, 0, 1, ...string('a'), 0, 0, 0, 0])],
    other: [response(0)],
    isClient: true,
  },
  { title: 'a request without a client id, and its answer', one: [anonymous], other: [response(7)], isClient: true },
  { title: 'a request without a client id, and another answer', one: [anonymous], other: [response(8)], isClient: null },
  { title: 'an answer that begins a later segment', one: [anonymous], other: [rubbish, response(7)], isClient: true },
  { title: 'an answer inside of a segment', one: [anonymous], other: [concat(rubbish, response(7))], isClient: null },
  { title: 'an answer cut by its segment', one: [anonymous], other: [response(7).subarray(0, 7), rubbish], isClient: null },
  { title: 'an answer with a size below that of its id', one: [anonymous], other: [Uint8Array.of(0, 0, 0, 3, 0, 0, 0, 7)], isClient: null },
  { title: 'a client id that is no text', one: [bare], other: [], isClient: null },
  { title: 'a request without a client id that decodes', one: [describeConfigsRequest(7, 'a', null)], other: [], isClient: true },
  { title: 'requests on both sides that tell as much', one: [anonymous], other: [anonymous], isFinal: true, isClient: null },
  {
    title: 'requests on both sides of which one decodes',
    one: [describeConfigsRequest(7, 'a')],
    other: [request({ apiKey: METADATA, version: 1, correlationId: 9 })],
    isClient: true,
  },
  {
    title: 'a request that decodes inside of a segment, and nothing more to come',
    one: [concat(rubbish, describeConfigsRequest(7, 'a'))],
    other: [describeConfigsResponse(7, 'a')],
    isFinal: true,
    isClient: true,
  },
  {
    title: 'a request inside of a segment',
    one: [concat(rubbish, describeConfigsRequest(7, 'a'))],
    other: [response(6)],
    isClient: null,
  },
  {
    title: 'a request inside of a segment, and its answer',
    one: [concat(rubbish, describeConfigsRequest(7, 'a'))],
    other: [describeConfigsResponse(7, 'a')],
    isClient: true,
  },
  {
    title: 'a request followed by other bytes',
    one: [concat(describeConfigsRequest(7, 'a'), rubbish)],
    other: [],
    isFinal: true,
    isClient: null,
  },
  {
    title: 'a short piece of a stream of requests, and no answer',
    one: [concat(rubbish, twoRequests, [0, 0])],
    other: [],
    isFinal: true,
    isClient: null,
  },
  {
    title: 'a topic of a Metadata response that looks like the client id of a large Fetch',
    one: [concat([0, 1, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0], string('orders'), [0, 0, 0, 0, 1, 0, 0, 0, 0, 0])],
    other: [],
    isFinal: true,
    isClient: null,
  },
  { title: 'two requests inside of a segment', one: [concat(rubbish, twoRequests)], other: [], isClient: null },
  {
    title: 'two requests and an answer, all inside of segments',
    one: [concat(rubbish, twoRequests)],
    other: [concat(rubbish, describeConfigsResponse(7, 'a'))],
    isClient: true,
  },
  {
    title: 'requests among other bytes, as in a capture file',
    one: [concat(rubbish, twoRequests, rubbish), twoRequests.subarray(0, -1)],
    other: [],
    isFinal: true,
    isClient: null,
  },
  {
    title: 'requests that decode inside of segments of both sides',
    one: [concat(rubbish, describeConfigsRequest(7, 'a'))],
    other: [concat(rubbish, describeConfigsRequest(8, 'b'))],
    isFinal: true,
    isClient: null,
  },
];

const schemas = new Schemas();
schemas.add(messages);
const validator = new SchemaValidator(new Schemas(), schemas);

/** Sends the segments of `one` in the direction `first`, and then those of `other`, until the client is known. */
function clientOf({ one, other, isFinal }: Omit<Scene, 'title' | 'isClient'>, first: Direction): Direction | null {
  const stream = new UnclassifiedStream(new MemoryBudget(Number.POSITIVE_INFINITY), validator);
  for (const [i, bytes] of [...one, ...other].entries()) {
    if (stream.client === null) stream.data(i < one.length ? first : opposite(first), bytes, 0, bytes.length, position);
  }
  return isFinal ? stream.end(other.length === 0) : stream.client;
}

for (const { title, isClient, ...scene } of scenes) {
  test(`${title}: ${isClient === null ? 'the client stays unknown' : 'that side is the client'}`, (t) => {
    t.is(clientOf(scene, 0), isClient === null ? null : 0);
    t.is(clientOf(scene, 1), isClient === null ? null : 1);
  });
}

test('a Produce v7 response is no request, whichever API and version its correlation id reads as', (t) => {
  const ids = Array.from({ length: 100 * 20 }, (_, i) => ((i % 100) << 16) + Math.floor(i / 100));
  for (const partition of [0, 1, 2000]) {
    const offsets = [...bigEndian(0, 4), ...bigEndian(partition * 70_000, 4), ...Array(8).fill(255), ...Array(8).fill(0)];
    const body = [0, 0, 0, 1, ...string('orders'), 0, 0, 0, 1, ...bigEndian(partition, 4), 0, 0, ...offsets, 0, 0, 0, 0];
    const mistaken = ids.filter((id) => clientOf({ one: [response(id, body)], other: [response(1)], isFinal: true }, 0) !== null);
    t.deepEqual(mistaken, []);
  }
});
