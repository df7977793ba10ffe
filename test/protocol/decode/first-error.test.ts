import test from 'ava';
import { decodeFrame } from '../../../src/protocol/decode/decode-frame.ts';
import { firstError } from '../../../src/protocol/decode/first-error.ts';
import type { StructValue } from '../../../src/protocol/decode/values.ts';
import { NO_ENTRY, nodeAt } from '../../../src/protocol/decode/walk.ts';
import { encodeFrame } from '../../../src/protocol/encode/encode.ts';
import { messages } from '../../../src/protocol/schema/generated/messages.ts';
import { Schemas } from '../../../src/protocol/schema/schemas.ts';
import { planOf } from '../../helpers/messages.ts';

const [METADATA, API_VERSIONS, CREATE_TOPICS] = [3, 18, 19];

const schemas = new Schemas();
schemas.add(messages);

const versions = { errorCode: 0, apiKeys: [{ apiKey: 3, minVersion: 0, maxVersion: 12 }], throttleTimeMs: 0 };
const created = { name: 'a', topicId: null, errorCode: 0, errorMessage: null, numPartitions: 1, replicationFactor: 1, configs: null };
const metadata = (partitionError: number) => ({
  brokers: [{ nodeId: 1, host: 'b', port: 9092 }],
  topics: [0, partitionError].map((errorCode) => ({
    errorCode: 0,
    name: 't',
    partitions: [{ errorCode, partitionIndex: 0, leaderId: 1, replicaNodes: [1], isrNodes: [1] }],
  })),
});

/** What the first error is called, null where there is none. */
const answers: readonly (readonly [title: string, apiKey: number, version: number, body: StructValue, found: string | null])[] = [
  ['no error', API_VERSIONS, 3, versions, null],
  ['one of the whole answer', API_VERSIONS, 3, { ...versions, errorCode: 35 }, 'errorCode'],
  ['no error behind arrays', METADATA, 0, metadata(0), null],
  ['one deep in the second topic', METADATA, 0, metadata(5), 'errorCode'],
  [
    'one in a tagged field',
    CREATE_TOPICS,
    5,
    { throttleTimeMs: 0, topics: [{ ...created, topicConfigErrorCode: 29 }] },
    'topicConfigErrorCode',
  ],
];
for (const [title, apiKey, version, body, found] of answers) {
  test(`the first error: ${title}`, (t) => {
    const plan = planOf(apiKey, version, 'response', schemas);
    const frame = encodeFrame(plan, { correlationId: 1 }, body);
    const decoded = decodeFrame(plan, frame, 0, frame.length);
    t.is(decoded.error, null);
    const error = firstError(decoded);
    t.is(error === NO_ENTRY ? null : nodeAt(decoded, error).jsonName, found);
  });
}
