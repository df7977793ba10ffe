import test from 'ava';
import { MAX_TOPIC_NAMES } from '../../../src/limits.ts';
import { decodeFrame } from '../../../src/protocol/decode/decode-frame.ts';
import { METADATA_TOPIC, NO_TOPIC_ID, TopicNames } from '../../../src/protocol/decode/topic-names.ts';
import { encodeFrame } from '../../../src/protocol/encode/encode.ts';
import { messages } from '../../../src/protocol/schema/generated/messages.ts';
import type { MessagePlan } from '../../../src/protocol/schema/plan.ts';
import { Schemas } from '../../../src/protocol/schema/schemas.ts';

const schemas = new Schemas();
schemas.add(messages);
const metadata = schemas.plan(3, 12, 'response') as MessagePlan;

/** As Kafka prints ids. */
function topicId(number: number): string {
  const bytes = Buffer.alloc(16, 0xff);
  bytes.writeUInt32BE(number);
  return bytes.toString('base64url');
}

/** Tells the names of the topics from `first` to `last` by an answer to Metadata. */
function tell(names: TopicNames, first: number, last: number, prefix = 'topic'): void {
  const topics = Array.from({ length: last - first + 1 }, (_, index) => ({
    errorCode: 0,
    name: `${prefix}-${first + index}`,
    topicId: topicId(first + index),
    isInternal: false,
    partitions: [],
    topicAuthorizedOperations: 0,
  }));
  const frame = encodeFrame(metadata, { correlationId: 1 }, { throttleTimeMs: 0, brokers: [], clusterId: null, controllerId: 1, topics });
  names.learn(decodeFrame(metadata, frame, 0, frame.length));
}

test('the null topic id gets no name', (t) => {
  const names = new TopicNames();
  names.recordName(NO_TOPIC_ID, 'orders');
  t.is(names.get(NO_TOPIC_ID), null);
});

test('names of MAX_TOPIC_NAMES topics are remembered, and those of further ones are not', (t) => {
  const names = new TopicNames();
  // The topic of KRaft's metadata is known from the start, and is one of them.
  const last = MAX_TOPIC_NAMES - 1;
  tell(names, 1, last + 1);
  t.is(names.get('AAAAAAAAAAAAAAAAAAAAAQ'), METADATA_TOPIC);
  t.deepEqual(
    [1, last, last + 1].map((number) => names.get(topicId(number))),
    ['topic-1', `topic-${last}`, null],
  );
  tell(names, last, last + 1, 'renamed');
  t.deepEqual(
    [last, last + 1].map((number) => names.get(topicId(number))),
    [`renamed-${last}`, null],
  );
});
