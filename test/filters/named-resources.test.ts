import test from 'ava';
import { namedResources } from '../../src/filters/named-resources.ts';
import { decodeFrame } from '../../src/protocol/decode/decode-frame.ts';
import { MessageContext } from '../../src/protocol/decode/message-context.ts';
import type { EncodableStruct } from '../../src/protocol/encode/encode.ts';
import { messages } from '../../src/protocol/schema/generated/messages.ts';
import { type MessageSide, Schemas } from '../../src/protocol/schema/schemas.ts';
import { frame } from '../helpers/lab.ts';
import { configRecord, recordBatch } from '../helpers/record-batch.ts';

const [TOPIC, GROUP] = [2, 32];
const ORDERS_ID = 'XHMcqPaQTN22Zw_j6d94kw';
const schemas = new Schemas();
schemas.add(messages);

function decoded(api: number, version: number, side: MessageSide, body: EncodableStruct) {
  const bytes = frame(api, version, side, { correlationId: 1, clientId: 'c' }, body);
  const plan = schemas.plan(api, version, side);
  if (plan === null) throw new Error(`no schema of ${api} version ${version}`);
  return decodeFrame(plan, bytes, 0, bytes.length);
}

/** A context that knows the id of `orders`, from an answer to Metadata. */
function taught(): MessageContext {
  const context = new MessageContext();
  const topic = { errorCode: 0, name: 'orders', topicId: ORDERS_ID, isInternal: false, partitions: [], topicAuthorizedOperations: 0 };
  context.learn(decoded(3, 12, 'response', { throttleTimeMs: 0, brokers: [], clusterId: null, controllerId: 1, topics: [topic] }));
  return context;
}

const metadataPartition = {
  partitionIndex: 0,
  errorCode: 0,
  highWatermark: 9,
  lastStableOffset: -1,
  logStartOffset: 0,
  preferredReadReplica: -1,
};
const log = recordBatch(3, 1_700_000_000_000, [configRecord(TOPIC, 'orders', 'retention.ms', '1000')]);

const cases: readonly (readonly [string, number, number, MessageSide, EncodableStruct, readonly (readonly [number, string])[]])[] = [
  [
    'a topic that records are sent to',
    ...([0, 9, 'request'] as const),
    { transactionalId: null, acks: 1, timeoutMs: 1, topicData: [{ name: 'orders', partitionData: [] }] },
    [[TOPIC, 'orders']],
  ],
  [
    'a topic by its id',
    ...([0, 13, 'response'] as const),
    { responses: [{ topicId: ORDERS_ID, partitionResponses: [] }], throttleTimeMs: 0 },
    [[TOPIC, 'orders']],
  ],
  [
    'topics in a list of texts',
    20,
    1,
    'request',
    { topicNames: ['orders', 'clicks'], timeoutMs: 1 },
    [
      [TOPIC, 'orders'],
      [TOPIC, 'clicks'],
    ],
  ],
  ['the group of a FindCoordinator', 10, 3, 'request', { key: 'billing', keyType: 0 }, [[GROUP, 'billing']]],
  ['the group of a FindCoordinator without key type', 10, 0, 'request', { key: 'billing' }, [[GROUP, 'billing']]],
  ['no group in a transactional id', 10, 4, 'request', { keyType: 1, coordinatorKeys: ['billing'] }, []],
  ['a group without entityType', 84, 0, 'request', { groupId: 'billing', topics: [] }, [[GROUP, 'billing']]],
  ['a group', 12, 0, 'request', { groupId: 'billing', generationId: 1, memberId: 'm' }, [[GROUP, 'billing']]],
  [
    'a topic whose config is in the metadata log',
    ...([1, 13, 'response'] as const),
    {
      ...{ throttleTimeMs: 0, errorCode: 0, sessionId: 0 },
      responses: [{ topicId: 'AAAAAAAAAAAAAAAAAAAAAQ', partitions: [{ ...metadataPartition, abortedTransactions: null, records: log }] }],
    },
    [
      [TOPIC, '__cluster_metadata'],
      [TOPIC, 'orders'],
    ],
  ],
];

for (const [what, api, version, side, body, expected] of cases) {
  test(`--resource finds ${what}`, (t) => {
    const found = Array.from(namedResources(decoded(api, version, side, body), taught()), ({ type, name }) => [type, name]);
    t.deepEqual(
      found,
      expected.map((resource) => [...resource]),
    );
  });
}
