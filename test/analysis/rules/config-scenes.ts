import { create } from '../configs/topic-lab.ts';
import { alter, describe, describeAll, envelope, metadata, replaceAll, type ScriptedConnection, type ScriptedExchange } from '../lab.ts';
import type { Scene } from './scene.ts';

const [SET, DELETE, APPEND] = [0, 1, 2];
const [OWN, STATIC, DEFAULT] = [1, 4, 5];
const [hour, week] = ['3600000', '604800000'];

const connection =
  (clientId: string, client: string, server = '10.0.0.1:9092') =>
  (...script: readonly ScriptedExchange[]): ScriptedConnection => ({
    client,
    server,
    script: script.map((scripted) => ({ ...scripted, clientId })),
  });
const ops = connection('ops', '10.0.0.8:40000');
const oncall = connection('oncall', '10.0.0.7:40001');
const atOtherBroker = connection('ui', '10.0.0.9:40002', '10.0.0.2:9092');
const nodes = metadata(0, [
  [1, '10.0.0.1', 9092],
  [2, '10.0.0.2', 9092],
]);

const allKeys = (at: number, value: string, source: number) => describeAll(at, 'topic:orders', [{ key: 'retention.ms', value, source }]);
const read = (at: number, configs: Readonly<Record<string, string | null>>, source = DEFAULT, resource = 'topic:orders') =>
  describe(
    at,
    resource,
    Object.entries(configs).map(([key, value]) => ({ key, value, source })),
  );
const set = (at: number, key: string, value: string, resource = 'topic:orders') => alter(at, resource, [[key, SET, value]]);
const remove = (at: number, key: string, value = '') => alter(at, 'topic:orders', [[key, DELETE, value]]);
const retention = (at: number, value: string, source = DEFAULT) => read(at, { 'retention.ms': value }, source);
const changing = (key: string, from: string, to: string) => [ops(read(1, { [key]: from }, OWN), set(2, key, to))];
const compactedAgainstDefault = (topic: string) => [
  ops(read(1, { 'cleanup.policy': 'compact' }, OWN, `topic:${topic}`), set(2, 'log.cleanup.policy', 'delete', 'broker:')),
];
const topics = (length: number) => Array.from({ length }, (_, at) => `topic:t${at + 1}`);
const forwarded = (scripted: ScriptedExchange): ScriptedConnection => ({
  client: '10.0.0.2:40003',
  server: '10.0.0.3:9093',
  script: [envelope(scripted.at, { ...scripted, clientId: 'laptop' }, 'User:alice', [10, 0, 0, 6])],
});
const COMPACT = { 'cleanup.policy': 'compact' };
const EXISTS = { errorCode: 36 };
const partitions = [
  { errorCode: 0, leaderEpoch: 0, offlineReplicas: [], partitionIndex: 0, leaderId: 1, replicaNodes: [1], isrNodes: [1] },
];
const onePartition: ScriptedExchange = {
  ...nodes,
  at: 2,
  version: 7,
  response: { ...nodes.response, topics: [{ errorCode: 0, name: 'orders', isInternal: false, partitions }] },
};
const unevenPartitions: ScriptedExchange = {
  ...onePartition,
  response: {
    ...nodes.response,
    topics: [
      {
        errorCode: 0,
        name: 'orders',
        isInternal: false,
        partitions: [...partitions, { ...partitions[0], partitionIndex: 1, replicaNodes: [1, 2], isrNodes: [1, 2] }],
      },
    ],
  },
};
const manyKeys = ['flush.ms', 'segment.ms', 'segment.jitter.ms', 'delete.retention.ms', 'file.delete.delay.ms'].map(
  (key) => [key, SET, hour] as const,
);
const afterReset = describe(3, 'topic:orders', [
  { key: 'retention.ms', value: week, source: DEFAULT },
  { key: 'segment.ms', value: hour, source: OWN },
]);

export const configScenes: readonly Scene[] = [
  {
    code: 'topic-differs',
    about: 'a topic that should be compacted exists with the default, not as wanted',
    trigger: [ops(create(1, COMPACT, EXISTS), read(2, { 'cleanup.policy': 'delete' }))],
    script:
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
    script:
      'notice: CreateTopics did not give topic "orders" the requested retention.ms | ' +
      'Client "ops" asked to create topic "orders", which already existed. ' +
      "The value of retention.ms was 7 days (Kafka's default, corrected later) instead of 1 hour.",
    also: ['retention-cut'],
    nearMiss: [ops(create(1, { 'retention.ms': hour }, EXISTS), retention(2, week), set(3, 'retention.ms', hour))],
  },
  {
    code: 'topic-differs',
    about: 'by a description from its own cluster, not from another',
    trigger: [ops(nodes, create(1, COMPACT, EXISTS)), atOtherBroker(read(2, { 'cleanup.policy': 'delete' }))],
    script:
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
    script:
      'notice: CreateTopics did not give topic "orders" the requested settings | ' +
      'Client "ops" asked to create topic "orders", which already existed. There was 1 partition instead of 6. ' +
      'There was 1 replica instead of 3.',
    nearMiss: [ops(create(1, {}, EXISTS), onePartition)],
  },
  {
    code: 'topic-differs',
    about: 'a service gives a new topic other replicas than it was asked for',
    trigger: [ops(create(1, {}, { replicationFactor: 3 }, { replicationFactor: 1 }))],
    script:
      'notice: CreateTopics did not give topic "orders" the requested replication factor | ' +
      'Client "ops" created topic "orders", but did not get what it asked for. There were 3 replicas instead of 1.',
    nearMiss: [ops(create(1, {}, { replicationFactor: 3 }, { replicationFactor: 3 }))],
  },
  {
    code: 'replicas-short',
    about: 'in one partition, while another has more replicas',
    trigger: [ops(read(1, { 'min.insync.replicas': '2' }, OWN), unevenPartitions)],
    script: /\| Partition 0 of topic "orders" has only 1 replica, but/,
    nearMiss: [ops(read(1, { 'min.insync.replicas': '1' }, OWN), unevenPartitions)],
  },
  {
    code: 'config-overridden',
    about: "a topic's own value hides a new default, unless it is deleted",
    trigger: [ops(retention(1, hour, OWN), set(2, 'log.retention.ms', week, 'broker:'))],
    script:
      'notice: The new default of log.retention.ms has no effect on topic "orders" | ' +
      'Client "ops" set log.retention.ms of all brokers to 7 days. ' +
      'This has no effect on topic "orders", whose own retention.ms of 1 hour overrides the default.',
    also: ['config-changed'],
    nearMiss: [ops(retention(1, hour, OWN), set(2, 'log.retention.ms', week, 'broker:'), remove(3, 'retention.ms'))],
  },
  ...['__consumer_offsets', '__transaction_state'].map(
    (own): Scene => ({
      code: 'config-overridden',
      about: `a compacted topic is told to keep its override, and ${own} is not reported`,
      trigger: compactedAgainstDefault('connect-offsets'),
      script:
        'notice: The new default of log.cleanup.policy has no effect on topic "connect-offsets" | ' +
        'Client "ops" set log.cleanup.policy of all brokers to delete. ' +
        'This has no effect on topic "connect-offsets", whose own cleanup.policy of compact overrides the default. ' +
        'Keep the override of a compacted topic, or retention will delete even the latest record of a key.',
      also: ['config-changed'],
      nearMiss: compactedAgainstDefault(own),
    }),
  ),
  {
    code: 'config-overridden',
    about: "a broker's dynamic value hides that of all brokers, its static one doesn't",
    trigger: [ops(read(1, { 'num.io.threads': '4' }, 2, 'broker:1'), set(2, 'num.io.threads', '8', 'broker:'))],
    script:
      'notice: The new default of num.io.threads has no effect on broker 1 | Client "ops" set num.io.threads of all brokers to 8. ' +
      'This has no effect on broker 1, whose own num.io.threads of 4 overrides the default.',
    also: ['config-changed'],
    nearMiss: [ops(read(1, { 'num.io.threads': '4' }, STATIC, 'broker:1'), set(2, 'num.io.threads', '8', 'broker:'))],
  },
  {
    code: 'change-without-effect',
    about: "a topic's key on the brokers, not a vendor's",
    trigger: [ops(set(1, 'max.message.bytes', '5000000', 'broker:'))],
    script:
      'problem: Setting max.message.bytes on all brokers had no effect | ' +
      'Client "ops" set max.message.bytes of all brokers, with no effect. ' +
      'The key max.message.bytes is a topic config, which brokers call message.max.bytes.',
    nearMiss: [ops(set(1, 'vendor.balancer.enable', 'true', 'broker:'))],
  },
  {
    code: 'change-without-effect',
    about: "a client's key on a broker, unless the broker shows that it knows it",
    trigger: [ops(set(1, 'max.request.size', '9', 'broker:1'))],
    script:
      'problem: Setting max.request.size on broker 1 had no effect | Client "ops" set max.request.size of broker 1, with no effect. ' +
      "The key max.request.size is a client config, which belongs in the client's own settings.",
    nearMiss: [ops(set(1, 'max.request.size', '9', 'broker:1'), read(2, { 'max.request.size': '9' }, 2, 'broker:1'))],
  },
  {
    code: 'change-without-effect',
    about: 'a key is missing from a description of all keys, not of some',
    trigger: [ops(set(1, 'vendor.key', hour), describeAll(2, 'topic:orders'))],
    script:
      'notice: DescribeConfigs did not list vendor.key of topic "orders" after a change | ' +
      'Client "ops" set vendor.key of topic "orders". ' +
      'The change was accepted, but the key is missing from a later description of all configs. Probably the broker ignores the key, so the change had no effect.',
    also: ['config-changed'],
    nearMiss: [ops(set(1, 'vendor.key', hour), describe(2, 'topic:orders', [{ key: 'flush.ms', value: '1' }], { keys: ['flush.ms'] }))],
  },
  {
    code: 'secrets-readable',
    about: 'an unknown broker key that is named like a password',
    also: ['config-changed'],
    trigger: [ops(set(1, 'vendor.ldap.bind.pwd', 'x', 'broker:'))],
    script: /^problem: Passwords or tokens of client "ops" .* carried 1 secret in plaintext/,
    nearMiss: [ops(set(1, 'password.encoder.iterations', '9', 'broker:'))],
  },
  {
    code: 'secrets-readable',
    about: "an unknown broker key may hold one, a topic's key doesn't",
    also: ['config-changed'],
    trigger: [ops(set(1, 'vendor.ldap.bind', 'x', 'broker:'))],
    script: /^notice: .* Client "ops" sent the value of vendor.ldap.bind in plaintext\. .* may be a plugin's secret\.$/,
    nearMiss: [ops(set(1, 'max.message.bytes', '5000000', 'broker:'))],
  },
  {
    code: 'config-changed',
    about: 'without an old value it says "set"',
    trigger: [ops(remove(1, 'retention.ms'))],
    script:
      'notice: Config retention.ms of topic "orders" was deleted | ' +
      'Client "ops" deleted retention.ms of topic "orders". The capture does not show what was set before. ' +
      'As far as the capture shows, the value was still the default at its end, less than 1 s later.',
    nearMiss: [ops(retention(0, week), remove(1, 'retention.ms'))],
  },
  {
    code: 'retention-cut',
    about: 'a lower retention, not an unlimited one',
    trigger: changing('retention.ms', week, hour),
    script:
      'problem: Retention of topic "orders" was cut from 7 days to 1 hour | ' +
      'Client "ops" cut retention.ms of topic "orders" from 7 days to 1 hour. ' +
      'Brokers delete any records beyond the new limit at their next retention check. ' +
      'As far as the capture shows, the value was still 1 hour at its end, less than 1 s later.',
    nearMiss: changing('retention.ms', week, '-1'),
  },
  {
    code: 'retention-cut',
    about: 'a cut that is undone, not a raise that is undone',
    trigger: [...changing('retention.ms', week, hour), oncall(set(14, 'retention.ms', week))],
    script:
      'problem: Retention of topic "orders" was cut from 7 days to 1 hour (later undone) | ' +
      'Client "ops" cut retention.ms of topic "orders" from 7 days to 1 hour. ' +
      'Brokers deleted any records beyond that limit if a retention check ran while it applied. ' +
      'Client "oncall" undid the change 12 s later. At the end of the capture, retention.ms was 7 days again.',
    also: ['config-changed'],
    nearMiss: [...changing('retention.ms', hour, week), oncall(set(14, 'retention.ms', hour))],
  },
  {
    code: 'retention-cut',
    about: 'of a topic that deletes, not of one that only compacts',
    trigger: [ops(read(1, { 'cleanup.policy': 'compact,delete', 'retention.ms': week }), set(2, 'retention.ms', hour))],
    script:
      'problem: Retention of topic "orders" was cut from 7 days to 1 hour | ' +
      'Client "ops" cut retention.ms of topic "orders" from 7 days to 1 hour. ' +
      'Brokers delete any records beyond the new limit at their next retention check. ' +
      'As far as the capture shows, the value was still 1 hour at its end, less than 1 s later.',
    nearMiss: [ops(read(1, { 'cleanup.policy': 'compact', 'retention.ms': week }), set(2, 'retention.ms', hour))],
  },
  {
    code: 'retention-cut',
    about: 'a DELETE falls back on the default that another topic shows, whatever value it carries',
    trigger: [ops(retention(1, '-1', OWN), read(1.5, { 'retention.ms': week }, DEFAULT, 'topic:other'), remove(2, 'retention.ms', '-1'))],
    script:
      'problem: Retention of topic "orders" was cut from unlimited to 7 days | ' +
      'Client "ops" cut retention.ms of topic "orders" from unlimited back to the default of 7 days. ' +
      'Brokers delete any records beyond the new limit at their next retention check. ' +
      'As far as the capture shows, the value was still 7 days at its end, less than 1 s later.',
    nearMiss: [ops(retention(1, hour, OWN), remove(2, 'retention.ms', '1'), retention(3, week))],
  },
  {
    code: 'retention-cut',
    about: 'the default of all brokers, which had it in hours',
    trigger: [
      ops(
        read(1, { 'log.retention.ms': null, 'log.retention.hours': '168' }, STATIC, 'broker:1'),
        set(2, 'log.retention.ms', hour, 'broker:'),
      ),
    ],
    script:
      'problem: Default retention of all brokers was cut from 7 days to 1 hour | ' +
      'Client "ops" cut log.retention.ms of all brokers from 7 days to 1 hour. ' +
      'Brokers delete any records beyond the new limit at their next retention check. ' +
      'As far as the capture shows, the value was still 1 hour at its end, less than 1 s later.',
    nearMiss: [
      ops(
        read(1, { 'log.retention.ms': null, 'log.retention.hours': '1' }, STATIC, 'broker:1'),
        set(2, 'log.retention.ms', hour, 'broker:'),
      ),
    ],
  },
  {
    code: 'retention-cut',
    about: 'the default of all brokers, as a topic without an override shows it',
    trigger: [ops(retention(1, week), set(2, 'log.retention.ms', hour, 'broker:'))],
    script:
      'problem: Default retention of all brokers was cut from 7 days to 1 hour | ' +
      'Client "ops" cut log.retention.ms of all brokers from 7 days to 1 hour. ' +
      'Brokers delete any records beyond the new limit at their next retention check. ' +
      'As far as the capture shows, the value was still 1 hour at its end, less than 1 s later.',
    nearMiss: [ops(retention(1, week, OWN), set(2, 'log.retention.ms', hour, 'broker:'))],
  },
  {
    code: 'retention-cut',
    about: 'many topics are one finding',
    trigger: [ops(...topics(5).flatMap((name, at) => [set(at, 'retention.ms', week, name), set(at + 0.5, 'retention.ms', hour, name)]))],
    script:
      'problem: Retention of 5 topics was cut from 7 days to 1 hour | ' +
      'Client "ops" cut retention.ms of topics "t1", "t2", "t3" and 2 more from 7 days to 1 hour. ' +
      'Brokers delete any records beyond the new limit at their next retention check. ' +
      'As far as the capture shows, the value was still 1 hour at its end, less than 1 s later.',
    also: ['config-changed'],
    nearMiss: [ops(...topics(5).map((name, at) => set(at, 'retention.ms', hour, name)))],
  },
  {
    code: 'retention-cut',
    about: 'without its request, but not at an address that alternates',
    trigger: [ops(retention(1, week), retention(20, hour, OWN))],
    script:
      'problem: Retention of topic "orders" was cut from 7 days to 1 hour | ' +
      'Somebody whose request was not seen cut retention.ms of topic "orders" from 7 days to 1 hour. ' +
      'Brokers delete any records beyond the new limit at their next retention check. ' +
      'As far as the capture shows, the value was still 1 hour at its end, less than 1 s later.',
    nearMiss: [ops(...[1, 2, 3, 4].map((at) => retention(at, at % 2 === 0 ? hour : week, OWN)))],
  },
  {
    code: 'retention-cut',
    about: 'read at another server, unless that never shows it and may be another cluster',
    trigger: [atOtherBroker(retention(1, week), retention(20, hour, OWN)), ops(set(2, 'retention.ms', hour))],
    script:
      'problem: Retention of topic "orders" was cut from 7 days to 1 hour | ' +
      'Client "ops" cut retention.ms of topic "orders" from 7 days to 1 hour. ' +
      'Brokers delete any records beyond the new limit at their next retention check. ' +
      'As far as the capture shows, the value was still 1 hour at its end, 18 s later.',
    nearMiss: [atOtherBroker(retention(1, week), retention(20, week)), ops(set(2, 'retention.ms', hour))],
  },
  {
    code: 'retention-cut',
    about: 'seen only in an Envelope, and accepted',
    trigger: [ops(retention(1, week)), forwarded(set(2, 'retention.ms', hour))],
    script:
      'problem: Retention of topic "orders" was cut from 7 days to 1 hour | ' +
      'Client "laptop" (User:alice) cut retention.ms of topic "orders" from 7 days to 1 hour. ' +
      'Brokers delete any records beyond the new limit at their next retention check. ' +
      'As far as the capture shows, the value was still 1 hour at its end, less than 1 s later.',
    nearMiss: [ops(retention(1, week)), forwarded(alter(2, 'topic:orders', [['retention.ms', SET, hour]], { errorCode: 29 }))],
  },
  {
    code: 'retention-cut',
    about: 'on one broker that had the longer retention, not on one that merely differs from the others',
    trigger: [
      ops(nodes, retention(1, week, OWN), retention(30, week, OWN)),
      atOtherBroker(retention(1.5, week, OWN), retention(2, hour, OWN), retention(31, hour, OWN)),
    ],
    script:
      'problem: Retention of topic "orders" was cut from 7 days to 1 hour | ' +
      'Somebody whose request was not seen cut retention.ms of topic "orders" from 7 days to 1 hour. ' +
      'Brokers delete any records beyond the new limit at their next retention check. ' +
      'As far as the capture shows, the value was still 1 hour at its end, 29 s later.',
    also: ['brokers-disagree'],
    nearMiss: [
      ops(nodes, retention(1, week, OWN), retention(30, week, OWN)),
      atOtherBroker(retention(2, hour, OWN), retention(31, hour, OWN)),
    ],
  },
  {
    code: 'config-changed',
    about: 'many keys in one request are listed in short sentences',
    trigger: [ops(alter(1, 'topic:orders', manyKeys))],
    script:
      'notice: 5 configs of topic "orders" were set | Client "ops" set 5 configs of topic "orders". ' +
      'It set flush.ms to 1 hour and segment.ms to 1 hour. It also set segment.jitter.ms to 1 hour. ' +
      'The others were delete.retention.ms and file.delete.delay.ms. The capture does not show what was set before. ' +
      'As far as the capture shows, the new values still held at its end, less than 1 s later.',
    nearMiss: [ops(alter(1, 'topic:orders', manyKeys, { errorCode: 40 }))],
  },
  {
    code: 'safety-lowered',
    about: 'fewer in-sync replicas, unless that undoes a raise',
    trigger: changing('min.insync.replicas', '3', '2'),
    script:
      'problem: The minimum number of in-sync replicas was lowered for topic "orders" | ' +
      'Client "ops" changed min.insync.replicas of topic "orders" from 3 to 2. ' +
      'Writes with acks=all are then acknowledged with fewer copies. ' +
      'As far as the capture shows, the value was still 2 at its end, less than 1 s later.',
    nearMiss: [...changing('min.insync.replicas', '2', '3'), oncall(set(9, 'min.insync.replicas', '2'))],
  },
  {
    code: 'safety-lowered',
    about: 'unclean leader election, whatever it was',
    trigger: [ops(set(2, 'unclean.leader.election.enable', 'TRUE'))],
    script:
      'problem: Unclean leader election was enabled for topic "orders" | ' +
      'Client "ops" set unclean.leader.election.enable of topic "orders" to true. ' +
      'An out-of-sync replica may then become leader, which loses records. ' +
      'As far as the capture shows, the value was still true at its end, less than 1 s later.',
    nearMiss: changing('unclean.leader.election.enable', 'true', 'TRUE'),
  },
  {
    code: 'safety-lowered',
    about: 'a compacted topic that deletes as well',
    trigger: [ops(read(1, { 'cleanup.policy': 'compact' }, OWN), alter(2, 'topic:orders', [['cleanup.policy', APPEND, 'delete']]))],
    script:
      'problem: Deletion of old records was enabled for topic "orders" | ' +
      'Client "ops" changed cleanup.policy of topic "orders" from compact to compact,delete. ' +
      'Retention will then delete old records, even the latest of a key. ' +
      'As far as the capture shows, the value was still compact,delete at its end, less than 1 s later.',
    nearMiss: changing('cleanup.policy', 'compact,delete', 'compact'),
  },
  {
    code: 'safety-lowered',
    about: 'a topic that begins to be compacted',
    trigger: changing('cleanup.policy', 'delete', 'compact'),
    script:
      'problem: Compaction was enabled for topic "orders" | ' +
      'Client "ops" changed cleanup.policy of topic "orders" from delete to compact. ' +
      'Compaction will keep only the latest record of each key. ' +
      'As far as the capture shows, the value was still compact at its end, less than 1 s later.',
    nearMiss: changing('cleanup.policy', 'compact,delete', 'delete, compact'),
  },
  {
    code: 'safety-lowered',
    about: 'remote storage turned off',
    trigger: changing('remote.storage.enable', 'true', 'false'),
    script:
      'problem: Remote storage was disabled for topic "orders" | ' +
      'Client "ops" changed remote.storage.enable of topic "orders" from true to false. ' +
      'The segments in remote storage will be deleted. ' +
      'As far as the capture shows, the value was still false at its end, less than 1 s later.',
    nearMiss: changing('remote.storage.enable', 'false', 'true'),
  },
  {
    code: 'configs-reset',
    about: 'an override that an AlterConfigs leaves out',
    trigger: [ops(retention(1, '-1', OWN), replaceAll(2, 'topic:orders', { 'segment.ms': hour }), afterReset)],
    script:
      'problem: AlterConfigs reset retention.ms of topic "orders" to the default | ' +
      'Client "ops" used AlterConfigs on topic "orders", and named only segment.ms. ' +
      'That API replaces all configs, so this reset retention.ms (was unlimited) to the default. Records are then deleted sooner. ' +
      'As far as the capture shows, the value was still 7 days at its end, 1 s later.',
    also: ['config-changed'],
    nearMiss: [ops(retention(1, week, OWN), replaceAll(2, 'topic:orders', { 'segment.ms': hour }), retention(3, week))],
  },
  {
    code: 'configs-reset',
    about: 'an override that was just set, on many topics',
    trigger: [
      oncall(...topics(5).map((name) => set(1, 'segment.ms', hour, name))),
      ops(...topics(5).map((name) => replaceAll(2, name, {}))),
    ],
    script:
      'problem: AlterConfigs reset segment.ms of 5 topics to the default | ' +
      'Client "ops" used AlterConfigs on topics "t1", "t2", "t3" and 2 more, and named no configs. ' +
      'That API replaces all configs, so this reset segment.ms (was 1 hour) to the default. ' +
      'As far as the capture shows, the value was still the default at its end, less than 1 s later.',
    also: ['config-changed'],
    nearMiss: [oncall(set(1, 'segment.ms', hour)), ops(replaceAll(2, 'topic:orders', { 'segment.ms': hour }))],
  },
  {
    code: 'safety-lowered',
    about: 'a DELETE that falls back on fewer replicas, not on more',
    trigger: [ops(read(1, { 'min.insync.replicas': '2' }, OWN), remove(2, 'min.insync.replicas'), read(3, { 'min.insync.replicas': '1' }))],
    script:
      'problem: The minimum number of in-sync replicas was lowered for topic "orders" | ' +
      'Client "ops" changed min.insync.replicas of topic "orders" from 2 back to the default of 1. ' +
      'Writes with acks=all are then acknowledged with fewer copies. ' +
      'As far as the capture shows, the value was still 1 at its end, 1 s later.',
    nearMiss: [
      ops(read(1, { 'min.insync.replicas': '1' }, OWN), remove(2, 'min.insync.replicas'), read(3, { 'min.insync.replicas': '2' })),
    ],
  },
  {
    code: 'retention-cut',
    about: 'by a request without a response, if a broker shows its value',
    trigger: [oncall(retention(1, week), retention(20, hour, OWN)), ops({ ...set(2, 'retention.ms', hour), response: null })],
    script:
      'problem: Retention of topic "orders" was cut from 7 days to 1 hour | ' +
      'Client "ops" may have cut retention.ms of topic "orders" from 7 days to 1 hour. No response confirms the request. ' +
      'Brokers delete any records beyond the new limit at their next retention check. ' +
      'As far as the capture shows, the value was still 1 hour at its end, 18 s later.',
    nearMiss: [oncall(retention(1, week)), ops({ ...set(2, 'retention.ms', hour), response: null })],
  },
  {
    code: 'configs-replaced',
    about: 'an AlterConfigs of a resource that was never read',
    trigger: [ops(replaceAll(2, 'topic:orders', { 'segment.ms': hour }))],
    script:
      'notice: AlterConfigs replaced all configs of topic "orders" | ' +
      'Client "ops" used AlterConfigs on topic "orders", and named only segment.ms. ' +
      'That API replaces all configs, so any other override went back to the default. ' +
      'The capture does not show which overrides existed.',
    also: ['config-changed'],
    nearMiss: [ops(allKeys(1, week, DEFAULT), replaceAll(2, 'topic:orders', { 'segment.ms': hour }))],
  },
  {
    code: 'change-undone',
    about: 'twice, not once',
    trigger: [oncall(set(1, 'segment.ms', hour), set(11, 'segment.ms', hour)), ops(remove(3, 'segment.ms'), remove(13, 'segment.ms'))],
    script:
      'problem: Two clients keep overwriting segment.ms of topic "orders" | ' +
      'Client "oncall" set segment.ms of topic "orders" to 1 hour. ' +
      'Client "ops" reverted that client\'s changes twice, the first time after 2 s. The last of these changes was by client "ops". ' +
      'As far as the capture shows, the value was still the default at its end, less than 1 s later.',
    nearMiss: [oncall(set(1, 'segment.ms', hour)), ops(remove(3, 'segment.ms'), remove(13, 'segment.ms'))],
  },
  {
    code: 'change-without-effect',
    about: 'the old value long after, not just after',
    trigger: [ops(retention(1, week), set(2, 'retention.ms', hour), retention(20, week))],
    script:
      'problem: Config retention.ms of topic "orders" still had its old value after a change | ' +
      'Client "ops" set retention.ms of topic "orders" to 1 hour. ' +
      "The change was accepted, but 18 s later the value was still 7 days (Kafka's default). Probably the change had no effect.",
    nearMiss: [ops(retention(1, week), set(2, 'retention.ms', hour), retention(3, week))],
  },
  {
    code: 'change-redundant',
    about: 'the same value in another spelling',
    trigger: changing('min.cleanable.dirty.ratio', '0.5', '.50'),
    script:
      'notice: Writing min.cleanable.dirty.ratio of topic "orders" changed nothing | ' +
      'Client "ops" set min.cleanable.dirty.ratio of topic "orders", but nothing changed. The config already had the requested value.',
    nearMiss: changing('min.cleanable.dirty.ratio', '0.5', '0.05'),
  },
  {
    code: 'change-redundant',
    about: 'a DELETE of what was not set',
    trigger: [ops(retention(1, week), remove(2, 'retention.ms'))],
    script:
      'notice: Writing retention.ms of topic "orders" changed nothing | ' +
      'Client "ops" deleted retention.ms of topic "orders", but nothing changed. ' +
      "There was no override to delete, so the value is still 7 days (Kafka's default).",
    nearMiss: [ops(remove(2, 'retention.ms'))],
  },
  {
    code: 'config-changed',
    about: '-2 is the whole retention',
    trigger: changing('local.retention.ms', hour, '-2'),
    script:
      'notice: Config local.retention.ms of topic "orders" was changed to the same as retention.ms | ' +
      'Client "ops" changed local.retention.ms of topic "orders" from 1 hour to the same as retention.ms. ' +
      'As far as the capture shows, the value was still the same as retention.ms at its end, less than 1 s later.',
    nearMiss: changing('local.retention.ms', '-2', '-2'),
  },
  {
    code: 'config-changed',
    about: 'several keys, a secret among them',
    trigger: [
      ops(
        alter(1, 'broker:1', [
          ['ssl.key.password', SET, 'made-up'],
          ['log.cleanup.policy', APPEND, 'compact'],
        ]),
      ),
    ],
    script:
      'notice: 2 configs of broker 1 were set | Client "ops" set 2 configs of broker 1. ' +
      'It set ssl.key.password to a secret value and log.cleanup.policy by adding compact. ' +
      'The capture does not show what was set before. ' +
      'As far as the capture shows, the new values still held at its end, less than 1 s later.',
    also: ['secrets-readable'],
    nearMiss: [ops(alter(1, 'broker:1', [['ssl.key.password', SET, 'made-up']], { validateOnly: true }))],
  },
  {
    code: 'config-changed',
    about: 'many different values of one key are one finding',
    trigger: [ops(...topics(9).map((name, at) => set(at, 'leader.replication.throttled.replicas', `0:${at}`, name)))],
    script:
      'notice: Config leader.replication.throttled.replicas of 9 topics was set | ' +
      'Client "ops" set leader.replication.throttled.replicas of topics "t1", "t2", "t3" and 6 more, in 9 writes. ' +
      'The first one set leader.replication.throttled.replicas to "0:0". The capture does not show what was set before. ' +
      'As far as the capture shows, the new values still held at its end, less than 1 s later.',
    nearMiss: changing('retention.ms', week, hour),
  },
  {
    code: 'brokers-disagree',
    about: 'for long, not while a change spreads',
    trigger: [
      ops(nodes, retention(1, week, OWN), retention(30, week, OWN)),
      atOtherBroker(retention(2, hour, OWN), retention(31, hour, OWN)),
    ],
    script:
      'notice: Brokers report different values for retention.ms of topic "orders" | ' +
      'Brokers disagree on retention.ms of topic "orders". ' +
      'Broker 1 reports 7 days (set on the topic), and broker 2 reports 1 hour (set on the topic).',
    nearMiss: [
      ops(nodes, retention(1, week, OWN), retention(3, week, OWN)),
      atOtherBroker(retention(2, hour, OWN), retention(31, hour, OWN)),
    ],
  },
  {
    code: 'brokers-disagree',
    about: 'in their files, if they are of one cluster',
    trigger: [ops(nodes, allKeys(1, week, DEFAULT)), atOtherBroker(allKeys(2, hour, STATIC))],
    script:
      'notice: Brokers report different values for retention.ms of topic "orders" | ' +
      'Brokers disagree on retention.ms of topic "orders". ' +
      "Broker 1 reports 7 days (Kafka's default), and broker 2 reports 1 hour (static broker config).",
    nearMiss: [ops(allKeys(1, week, DEFAULT)), atOtherBroker(allKeys(2, hour, STATIC))],
  },
];
