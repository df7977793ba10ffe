import type { Percentiles } from '../rows.ts';
import {
  type FlowRow,
  type GroupRow,
  type LagMembers,
  type LagRow,
  type PartitionRow,
  TIME_PARTS,
  type TopicMembers,
  type TopicRow,
} from '../traffic-rows.ts';
import {
  array,
  constant,
  count,
  integer,
  type Members,
  nullable,
  number,
  object,
  oneOf,
  optional,
  record,
  text,
  time,
} from './json-schema.ts';

const known = (description?: string) => nullable(count(description));
const OVER_TIME = `In ${TIME_PARTS} equal parts of the capture`;
const bytesOverTime = nullable(array(count(), OVER_TIME));
const topic: Members<TopicMembers> = { topic: text('Its name, or its id where no name is known'), topicId: nullable(text()) };
const partition = { partition: integer(), clusterId: optional(text('Where the captures have several clusters')) };
const lag: Members<LagMembers> = {
  lag: known('High watermark minus committed offset'),
  firstLag: known('When both offsets were first known'),
  lagSeconds: nullable(number("How long the oldest uncommitted record has waited; null if the capture didn't see it arrive")),
  lagSecondsAtLeast: nullable(number('A lower bound, also for such a record')),
};

/** The rows of traffic, by their type. */
export const trafficSchemas = {
  topic: object<TopicRow>({
    type: constant('topic'),
    ...topic,
    records: known('Produced: accepted or unconfirmed'),
    bytes: known(),
    recordsRefused: known(),
    bytesConsumed: known(),
    bytesReplicated: known(),
    producers: array(nullable(text()), 'Client ids of the three largest producers'),
    producerCount: count(),
    bytesOverTime,
  }),
  flow: object<FlowRow>({
    type: constant('flow'),
    role: oneOf(['producer', 'consumer', 'follower']),
    clientId: nullable(text()),
    client: text('The host'),
    principal: nullable(text()),
    group: nullable(text()),
    ...topic,
    requests: count('Exchanges that name the topic'),
    records: known('Of a producer, accepted or unconfirmed'),
    bytes: known('Of record batches, as sent'),
    recordsRefused: known(),
    uncounted: count("How often a partition's batches were cut or malformed"),
    errors: record(count(), 'Partition results by error name'),
    acks: nullable(integer()),
    compression: nullable(text('Several are separated by commas')),
    recordsPerBatch: nullable(number()),
    latencyMs: nullable(object<Percentiles>({ p50: number(), p95: number(), p99: number(), max: number() })),
    firstTime: nullable(time()),
    lastTime: nullable(time()),
    bytesOverTime,
  }),
  partition: object<PartitionRow>({
    type: constant('partition'),
    ...topic,
    ...partition,
    leader: nullable(integer()),
    recordsProduced: known('Accepted; an idempotent retry once'),
    recordsRefused: known('Unless a retry was accepted'),
    recordsUnconfirmed: known('With acks=0, without a response, or not acknowledged by the ISR'),
    share: nullable(number("Of the topic's records in the capture, from 0 to 1")),
    bytesProduced: known(),
    bytesConsumed: known(),
    bytesReplicated: known(),
    highWatermark: known(),
    lastStableOffset: known(),
  }),
  group: object<GroupRow>({
    type: constant('group'),
    group: text(),
    ...topic,
    partitions: count(),
    partitionsKnown: count('Those whose lag is known, and summed here'),
    ...lag,
    lagOverTime: nullable(array(known(), OVER_TIME)),
  }),
  lag: object<LagRow>({
    type: constant('lag'),
    group: text(),
    ...topic,
    ...partition,
    committed: known(),
    committedTime: nullable(time()),
    highWatermark: known(),
    highWatermarkTime: nullable(time()),
    ...lag,
  }),
};
