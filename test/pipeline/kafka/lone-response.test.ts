import test from 'ava';
import { SchemaValidator } from '../../../src/dissection/frame-validator.ts';
import { mayBeDescribeConfigs } from '../../../src/pipeline/kafka/lone-response.ts';
import { Schemas } from '../../../src/protocol/schema/schemas.ts';
import {
  client,
  clientGap,
  describeConfigsRequest,
  describeConfigsResponse,
  play,
  response,
  type ScriptOptions,
  type Step,
  server,
  serverGap,
} from '../../helpers/kafka-script.ts';
import { describeConfigs, describeTogether, frame, type ScriptedExchange } from '../../helpers/lab.ts';
import { concat } from '../../helpers/packets.ts';
import { recordBatch } from '../../helpers/record-batch.ts';

const noise = (count: number) => new Uint8Array(count).fill(0xee);
const topics = (count: number) => Array.from({ length: count }, (_, index) => `t${index}`);
const inSegments = (bytes: Uint8Array, size: number) =>
  Array.from({ length: Math.ceil(bytes.length / size) }, (_, index) => server(bytes.subarray(index * size, (index + 1) * size)));

const small = describeConfigsResponse(2, 'a');
const large = describeConfigsResponse(2, topics(200), 1000);
const JOINED: ScriptOptions = { opener: null };

const rows: readonly (readonly [title: string, steps: readonly Step[], exchanges: readonly string[], options?: ScriptOptions])[] = [
  ['is read after its request was lost', [clientGap(33), server(small)], ['2 partial request-missing /2-2']],
  ['is read if its first segment has only the header', [clientGap(33), ...inSegments(small, 8)], ['2 partial request-missing /2-7']],
  ['is read at the start of a capture', [server(small)], ['2 partial request-missing /1-1'], JOINED],
  ['is read after the end of another response', [server(noise(90)), server(small)], ['2 partial request-missing /2-2'], JOINED],
  [
    'is read after a gap in both directions',
    [clientGap(66), serverGap(20), server(noise(21)), server(small)],
    ['2 partial request-missing /4-4'],
  ],
  [
    'is read if it shares a segment with the next one, whose id is a few higher',
    [server(small, describeConfigsResponse(5, 'b'))],
    ['2 partial request-missing /1-1', '5 partial request-missing /1-1'],
    JOINED,
  ],
  [
    'is read if it shares a segment with an earlier one of another API',
    [server(response(1, [0, 0]), small)],
    ['2 partial request-missing /1-1'],
    JOINED,
  ],
  ['is read from segments of one byte at the start of a capture', inSegments(small, 1), ['2 partial request-missing /1-41'], JOINED],
  ['of 200 kB is read at the start of a capture', inSegments(large, 10_000), ['2 partial request-missing /1-21'], JOINED],
  [
    'of 2 MB is read at the start of a capture',
    inSegments(describeConfigsResponse(2, topics(200), 10_000), 50_000),
    ['2 partial request-missing /1-41'],
    JOINED,
  ],
  [
    'leaves the later exchanges of its connection complete',
    [server(small), client(describeConfigsRequest(3, 'a')), server(describeConfigsResponse(3, 'a'))],
    ['2 partial request-missing /1-1', '3 complete 2-2/3-3'],
    JOINED,
  ],
  [
    'is not read if the connection lacks nothing',
    [client(describeConfigsRequest(1, 'a')), server(small)],
    ['1 unanswered capture-ended 1-1/'],
  ],
  ['is not read if it lacks its end', [clientGap(33), server(small.subarray(0, -1)), serverGap(1)], []],
  ['is not read if it has no result', [clientGap(33), server(describeConfigsResponse(2, []))], []],
  ['is not read if bytes follow its body', [clientGap(33), server(response(2, [...small.subarray(8), 0]))], []],
  ['is not read if its API is not wanted', [clientGap(33), server(small)], [], { wantsApi: () => false }],
];

for (const [title, steps, exchanges, options] of rows) {
  test(`a DescribeConfigs response without a request ${title}`, (t) => {
    t.deepEqual(play(steps, options).exchanges, exchanges);
  });
}

test('a response of another API after a DescribeConfigs response at the start of a capture is unread, but no fault', (t) => {
  const { diagnostics } = play([server(small), server(response(3, [0, 0]))], JOINED);
  t.deepEqual(
    diagnostics.map(({ code, unreadReason }) => [code, unreadReason]),
    [['response-without-request', 'capture-edge']],
  );
});

for (const [size, value] of Object.entries({ small, large })) {
  const records = Buffer.from(recordBatch(0, 0, Array(2).fill({ key: null, value })), 'base64');
  const start = records.indexOf(value);
  const end = start + value.length;
  const situations = {
    'begins the first segment after a gap': [serverGap(start), ...inSegments(records.subarray(start), 7000)],
    'begins and ends with a segment': [
      serverGap(1),
      server(records.subarray(1, start)),
      ...inSegments(value, 7000),
      server(records.subarray(end)),
    ],
    'is cut off by the end of the capture': [serverGap(start), server(value.subarray(0, -1))],
  };

  for (const [situation, steps] of Object.entries(situations)) {
    test(`a ${size} DescribeConfigs response inside a record is no exchange if it ${situation}`, (t) => {
      t.deepEqual(play([clientGap(50), ...steps]).exchanges, []);
      t.deepEqual(play(steps, JOINED).exchanges, []);
    });
  }
}

test('a record that holds a large DescribeConfigs response does not hide the real one behind it', (t) => {
  const steps = [
    clientGap(50),
    serverGap(70),
    ...inSegments(concat(large, [0], noise(50)), 50_000),
    server(describeConfigsResponse(9, 'a')),
  ];
  t.deepEqual(play(steps).exchanges, ['9 partial request-missing /8-8']);
});

const described = describeConfigs(0, 'topic:orders', [{ key: 'retention.ms', value: '1' }]);
const refusedWith = (errorMessage: string | null): ScriptedExchange => ({
  ...described,
  response: { throttleTimeMs: 250, results: [{ errorCode: 29, errorMessage, resourceType: 2, resourceName: 'orders', configs: [] }] },
});
const WITH_CONFIGS = [[0], [1, 2], [1, 2], [3], [4]];
const WITHOUT_CONFIGS = [...Array(4).fill([0, 1, 2, 3]), [4]];

for (const [title, scripted, expected] of [
  ['one config', described, WITH_CONFIGS],
  ['300 results', describeTogether(...Array(300).fill(described)), WITH_CONFIGS],
  ['an error without a message', refusedWith(null), WITHOUT_CONFIGS],
  ['an error with a long message', refusedWith('x'.repeat(500)), WITHOUT_CONFIGS],
] as const) {
  test(`a response with ${title} passes the quick test in each version, and fits only versions of the same layout`, (t) => {
    const validator = new SchemaValidator(new Schemas());
    for (const [version, versions] of expected.entries()) {
      const bytes = frame(32, version, 'response', { correlationId: 1 }, scripted.response ?? {});
      t.true(mayBeDescribeConfigs(bytes, 0, bytes.length) && mayBeDescribeConfigs(bytes, 0, 22), `version ${version}`);
      t.deepEqual(validator.fittingVersions(bytes, 0, bytes.length), versions);
    }
  });
}

test('the quick test rejects a Fetch response, in which the length of a topic name looks like an error code', (t) => {
  const partition = '00000005 0000 0000000000000000 0000000000000000 ffffffff 00000000';
  const hex = `00000038 0000000a 00000000 00000001 0008 ${Buffer.from('commands').toString('hex')} 00000001 ${partition}`;
  const bytes = Buffer.from(hex.replaceAll(' ', ''), 'hex');
  t.false(mayBeDescribeConfigs(bytes, 0, bytes.length));
});
