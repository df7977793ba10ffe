import { metadata } from '../../../helpers/lab.ts';
import { create } from '../../configs/topic-lab.ts';
import type { Scene } from '../scene.ts';
import { atOtherBroker, hour, nodes, OWN, oncall, onePartition, ops, read, retention, set, week } from './config-lab.ts';

const COMPACT = { 'cleanup.policy': 'compact' };
const EXISTS = { errorCode: 36 };

export const scenes: readonly Scene[] = [
  {
    code: 'topic-differs',
    about: 'a topic that should be compacted exists with the default, not as wanted',
    trigger: [ops(create(1, COMPACT, EXISTS), read(2, { 'cleanup.policy': 'delete' }))],
    expected:
      'problem: CreateTopics did not give topic "orders" the requested cleanup.policy | ' +
      'Client "ops" asked to create topic "orders", which already existed. ' +
      "The value of cleanup.policy was delete (Kafka's default) instead of compact. " +
      'Retention deletes records that compaction would keep.',
    nearMiss: [ops(create(1, COMPACT, EXISTS), read(2, COMPACT, OWN))],
  },
  {
    code: 'topic-differs',
    about: 'somebody else corrects it, not the client that asked',
    trigger: [ops(create(1, { 'retention.ms': hour }, EXISTS), retention(2, week)), oncall(set(9, 'retention.ms', hour))],
    expected:
      'notice: CreateTopics did not give topic "orders" the requested retention.ms | ' +
      'Client "ops" asked to create topic "orders", which already existed. ' +
      "The value of retention.ms was 604800000 (7 days, Kafka's default, corrected later) instead of 3600000 (1 hour).",
    also: ['retention-cut'],
    nearMiss: [ops(create(1, { 'retention.ms': hour }, EXISTS), retention(2, week), set(3, 'retention.ms', hour))],
  },
  {
    code: 'topic-differs',
    about: 'by a description from its own cluster, not from another',
    trigger: [ops(nodes, create(1, COMPACT, EXISTS)), atOtherBroker(read(2, { 'cleanup.policy': 'delete' }))],
    expected:
      'problem: CreateTopics did not give topic "orders" the requested cleanup.policy | ' +
      'Client "ops" asked to create topic "orders", which already existed. ' +
      "The value of cleanup.policy was delete (Kafka's default) instead of compact. " +
      'Retention deletes records that compaction would keep.',
    nearMiss: [
      ops(metadata(0, [[1, '10.0.0.1', 9092]]), create(1, COMPACT, EXISTS)),
      atOtherBroker(metadata(0, [[1, '10.0.0.2', 9092]], 'cluster-b'), read(2, { 'cleanup.policy': 'delete' })),
    ],
  },
  {
    code: 'topic-differs',
    about: 'other partitions and replicas, unless they were left to the broker',
    trigger: [ops(create(1, {}, EXISTS, { numPartitions: 6, replicationFactor: 3 }), onePartition)],
    expected:
      'notice: CreateTopics did not give topic "orders" the requested settings | ' +
      'Client "ops" asked to create topic "orders", which already existed. There was 1 partition instead of 6. ' +
      'There was 1 replica instead of 3.',
    nearMiss: [ops(create(1, {}, EXISTS), onePartition)],
  },
  {
    code: 'topic-differs',
    about: 'a service gives a new topic other replicas than it was asked for',
    trigger: [ops(create(1, {}, { replicationFactor: 3 }, { replicationFactor: 1 }))],
    expected:
      'notice: CreateTopics did not give topic "orders" the requested replication factor | ' +
      'Client "ops" created topic "orders", but did not get what it asked for. There were 3 replicas instead of 1.',
    nearMiss: [ops(create(1, {}, { replicationFactor: 3 }, { replicationFactor: 3 }))],
  },
  ...Object.entries({ '1000000': /^problem: .*Retention deletes records/, '-1': /^notice: (?!.*Retention deletes)/ }).map(
    ([bytes, expected]): Scene => ({
      code: 'topic-differs',
      about: `a topic that should be compacted has no time limit, and retention.bytes=${bytes}`,
      trigger: [
        ops(create(1, COMPACT, EXISTS), read(2, { 'cleanup.policy': 'delete', 'retention.ms': '-1', 'retention.bytes': bytes }, OWN)),
      ],
      expected,
      nearMiss: [ops(create(1, COMPACT, EXISTS), read(2, COMPACT, OWN))],
    }),
  ),
];
