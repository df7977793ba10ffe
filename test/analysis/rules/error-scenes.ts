import { aclChange, connectionFrom, createTopic, deleteTopic, exchange, OK, ordersMetadata, quota } from '../cluster-lab.ts';
import { range } from '../group-lab.ts';
import {
  alter,
  describe,
  describeTogether,
  envelope,
  metadata,
  type ScriptedConnection,
  type ScriptedExchange,
  saslAuthenticate,
  saslHandshake,
} from '../lab.ts';
import { batch, fetch, produce } from '../traffic-lab.ts';
import type { Scene } from './scene.ts';

const ops = (...script: ScriptedExchange[]) => connectionFrom('ops', script);
const shop = (...script: ScriptedExchange[]) => connectionFrom('shop', script);
const app = (index: number, scripted: ScriptedExchange) =>
  connectionFrom(`app-${index}`, [scripted], { client: `10.0.1.${index + 1}:40000` });
const [TOO_LARGE, NOT_LEADER, TOO_FEW_REPLICAS, DENIED] = [10, 6, 19, 29];
/** A Produce exchange with two records, about 3 kB in total. */
const write = (at: number, errorCode = 0) => produce(at, { 'orders-0': { records: [batch(2, { valueBytes: 1500 })], errorCode } });
const throttledAt = (at: number): ScriptedExchange => ({ ...write(at), response: { ...write(at).response, throttleTimeMs: 4000 } });
const set = (at: number, key: string, value: string | null, resource = 'topic:orders') =>
  alter(at, resource, [[key, value === null ? 1 : 0, value]]);
const has = (key: string, value: string, source = 1) => describe(0, 'topic:orders', [{ key, value, source }]);
const each = (count: number, make: (at: number) => ScriptedExchange) => Array.from({ length: count }, (_, index) => make(index + 3));
const tooLarge = shop(write(1), write(3, TOO_LARGE), write(5, TOO_LARGE), write(9));
const denied = shop(write(1), write(3, DENIED));
const login = (errorCode: number) => shop(saslHandshake(3, 'SCRAM-SHA-256'), saslAuthenticate(4, 'n,,n=eve,r=x', '', errorCode));
const password = (mechanism: number) =>
  exchange(
    2,
    'AlterUserScramCredentials',
    0,
    { deletions: [{ name: 'eve', mechanism }], upsertions: [] },
    { results: [{ user: 'eve', ...OK }] },
  );
const coordinator = (at: number, keyType: number, errorCode: number) =>
  exchange(at, 'FindCoordinator', 3, { key: 'billing', keyType }, { errorCode, nodeId: -1, host: '', port: -1 });
const brokers = (count: number) => range(count).map((index): [number, string, number] => [index + 1, `10.0.0.${index + 1}`, 9092]);
const followerFetch = (errorCode: number) => fetch(1, {}, { 'orders-0': { errorCode } }, { fields: { replicaId: 2 } });
const polling = (node: number, clusterId: string) =>
  connectionFrom(
    'ui',
    [metadata(0, [[node, `10.0.0.${node}`, 9092]], clusterId), ...each(60, (at) => describe(at / 10, 'topic:orders', []))],
    { client: `10.0.0.9:4000${node}`, server: `10.0.0.${node}:9092` },
  );
const closedAfter = (...sizes: number[]) =>
  connectionFrom(
    'shop',
    [
      ordersMetadata(0),
      ...sizes.map((valueBytes, at) => produce(at + 1, { 'orders-0': { records: [batch(1, { valueBytes })] } }, { acks: 0 })),
    ],
    { closedBy: 'server' },
  );
const fireAndForget = produce(2, { 'orders-0': { records: [batch(1)] } }, { acks: 0 });

/** A connection with one admin request for partition 0 of `orders`. The bodies have the fields of every API that this is used for. */
function about(api: string, version: number, errorCode = 0, fields = {}): ScriptedConnection {
  const partitions = [{ partitionIndex: 0, partitionId: 0, offset: 5, lowWatermark: 5, replicas: null, ...OK, errorCode }];
  const topics = [
    {
      name: 'orders',
      topic: 'orders',
      groupId: 'billing',
      count: 12,
      assignments: null,
      partitions,
      partitionResult: partitions,
      ...OK,
      errorCode,
    },
  ];
  const request = { topics, topicPartitions: null, groupId: 'billing', groupsNames: ['billing'], ...fields };
  return ops(exchange(2, api, version, request, { topics, results: topics, responses: topics, replicaElectionResults: topics }));
}

/** A DeleteRecords request, after which the log starts at offset 5. */
const deleteBefore = (offset: number) =>
  about('DeleteRecords', 2, 0, { topics: [{ name: 'orders', partitions: [{ partitionIndex: 0, offset }] }] });

/** An AlterClientQuotas request for two users. The response lists the entries in the reverse order of the request. */
function twoQuotas(errorCode: number): ScriptedConnection {
  const entry = (entityName: string, code: number) => ({
    entity: [{ entityType: 'user', entityName }],
    ops: [{ key: 'request_percentage', value: 5, remove: false }],
    ...OK,
    errorCode: code,
  });
  const entries = [entry('ann', 42), entry('bob', errorCode)];
  return ops(exchange(2, 'AlterClientQuotas', 1, { entries }, { entries: entries.toReversed() }));
}

export const errorScenes: readonly Scene[] = [
  {
    code: 'change-broke-requests',
    about: 'max.message.bytes, unlike segment.bytes',
    trigger: [ops(set(2, 'max.message.bytes', '2048')), connectionFrom('oncall', [set(7, 'max.message.bytes', null)]), tooLarge],
    script:
      'problem: Produce failed twice after max.message.bytes of topic "orders" was set | ' +
      'Client "ops" set max.message.bytes of topic "orders" to 2 KiB. ' +
      'Then Produce from client "shop" failed twice in 2 s with MESSAGE_TOO_LARGE. ' +
      'The cluster refused up to 4 records (a resent record counts each time). ' +
      'This lasted until client "oncall" removed the override, when the new value had held for 5 s. ' +
      'At the end of the capture, max.message.bytes was the default.',
    also: ['records-refused', 'config-changed'],
    nearMiss: [ops(set(2, 'segment.bytes', '2048')), tooLarge],
  },
  {
    code: 'change-broke-requests',
    about: 'a limit that the batch had met, unlike one that it exceeded anyway',
    trigger: [ops(has('max.message.bytes', '4096'), set(2, 'max.message.bytes', '1024')), tooLarge],
    script:
      'problem: Produce failed twice after max.message.bytes of topic "orders" was changed | ' +
      'Client "ops" changed max.message.bytes of topic "orders" from 4 KiB to 1 KiB. ' +
      'Then Produce from client "shop" failed twice in 2 s with MESSAGE_TOO_LARGE. ' +
      'The cluster refused up to 4 records (a resent record counts each time). The errors stopped, and a comparable request succeeded 4 s later. ' +
      'As far as the capture shows, the value was still 1 KiB at its end, 7 s later.',
    also: ['records-refused'],
    nearMiss: [ops(has('max.message.bytes', '2048'), set(2, 'max.message.bytes', '1024')), tooLarge],
  },
  {
    code: 'change-broke-requests',
    about: "the brokers' default, unless the topic overrides it",
    trigger: [ops(set(2, 'message.max.bytes', '1024', 'broker:')), tooLarge],
    script:
      'problem: Produce failed twice after message.max.bytes of all brokers was set | ' +
      'Client "ops" set message.max.bytes of all brokers to 1 KiB. ' +
      'Then Produce from client "shop" failed twice in 2 s with MESSAGE_TOO_LARGE. ' +
      'The cluster refused up to 4 records (a resent record counts each time). The errors stopped, and a comparable request succeeded 4 s later. ' +
      'As far as the capture shows, the value was still 1 KiB at its end, 7 s later.',
    also: ['records-refused'],
    nearMiss: [ops(has('max.message.bytes', '2048'), set(2, 'message.max.bytes', '1024', 'broker:')), tooLarge],
  },
  {
    code: 'change-broke-requests',
    about: 'min.insync.replicas, unless the error came before',
    trigger: [ops(set(2, 'min.insync.replicas', '2')), shop(write(1), write(3, TOO_FEW_REPLICAS))],
    script:
      'problem: Produce failed once after min.insync.replicas of topic "orders" was set | ' +
      'Client "ops" set min.insync.replicas of topic "orders" to 2. ' +
      'Then Produce from client "shop" failed once with NOT_ENOUGH_REPLICAS. ' +
      'As far as the capture shows, the value was still 2 at its end, 1 s later.',
    also: ['records-refused'],
    nearMiss: [ops(set(2, 'min.insync.replicas', '2')), shop(write(1, TOO_FEW_REPLICAS), write(3, TOO_FEW_REPLICAS))],
  },
  {
    code: 'change-broke-requests',
    about: 'compaction, unless it was undone long before',
    trigger: [ops(set(2, 'cleanup.policy', 'compact')), shop(write(30, 87))],
    script:
      'problem: Produce failed once after cleanup.policy of topic "orders" was set | ' +
      'Client "ops" set cleanup.policy of topic "orders" to compact. ' +
      'Then Produce from client "shop" failed once with INVALID_RECORD. The cluster refused 2 records. ' +
      'As far as the capture shows, the value was still compact at its end, 28 s later.',
    also: ['records-refused'],
    nearMiss: [ops(set(2, 'cleanup.policy', 'compact'), set(4, 'cleanup.policy', 'delete')), shop(write(30, 87))],
  },
  {
    code: 'change-broke-requests',
    about: 'a deleted ACL, unlike one for another operation',
    trigger: [ops(aclChange(2, 'DeleteAcls'), aclChange(5, 'CreateAcls')), denied],
    script:
      'problem: Produce failed once after an ACL on topic "orders" was deleted | ' +
      'Client "ops" deleted the ACL that allows "User:ANONYMOUS" WRITE on topic "orders". ' +
      'Then Produce from client "shop" failed once with TOPIC_AUTHORIZATION_FAILED. The cluster refused 2 records. ' +
      'This lasted until client "ops" created the ACL again. The change held for 3 s, and at the end of the capture the ACL existed.',
    also: ['right-missing', 'cluster-changed'],
    nearMiss: [ops(aclChange(2, 'DeleteAcls', { operation: 11 })), denied],
  },
  {
    code: 'change-broke-requests',
    about: 'a DENY on a prefix, unlike one on another',
    trigger: [ops(aclChange(2, 'CreateAcls', { permissionType: 2, patternType: 4, resourceName: 'ord' })), denied],
    script:
      'problem: Produce failed once after an ACL on topic "ord" (a prefix) was created | ' +
      'Client "ops" created an ACL that denies "User:ANONYMOUS" WRITE on topic "ord" (a prefix). ' +
      'Then Produce from client "shop" failed once with TOPIC_AUTHORIZATION_FAILED. The cluster refused 2 records. ' +
      'As far as the capture shows, the change still held at its end, 1 s later.',
    also: ['right-missing'],
    nearMiss: [ops(aclChange(2, 'CreateAcls', { permissionType: 2, patternType: 4, resourceName: 'pay' })), denied],
  },
  {
    code: 'change-broke-requests',
    about: 'the first ACL of a topic, unlike a further one',
    trigger: [ops(aclChange(2, 'CreateAcls', { principal: 'User:bob' })), denied],
    script:
      'problem: Produce failed once after an ACL on topic "orders" was created | ' +
      'Client "ops" created an ACL that allows "User:bob" WRITE on topic "orders". ' +
      'The capture shows only some of the ACLs. ' +
      'With allow.everyone.if.no.acl.found, a resource is open to everyone until its first ACL locks the others out. ' +
      'Then Produce from client "shop" failed once with TOPIC_AUTHORIZATION_FAILED. The cluster refused 2 records. ' +
      'As far as the capture shows, the change still held at its end, 1 s later. Probably the new ACL was the first on topic "orders".',
    also: ['right-missing'],
    nearMiss: [ops(aclChange(1, 'DescribeAcls', { principal: 'User:ann' }), aclChange(2, 'CreateAcls', { principal: 'User:bob' })), denied],
  },
  {
    code: 'change-broke-requests',
    about: 'a producer quota, unlike a consumer quota',
    trigger: [ops(quota(2, 'producer_byte_rate', 1024), quota(6, 'producer_byte_rate', null)), shop(throttledAt(3))],
    script:
      'problem: Requests were throttled once after quota producer_byte_rate was set | ' +
      'Client "ops" set the quota producer_byte_rate of client-id "shop" to 1024 bytes per second. ' +
      'Then a quota throttled client "shop" for up to 4 s, once. This lasted until client "ops" removed the quota. ' +
      'The change held for 4 s, and at the end of the capture the quota was not set.',
    also: ['throttled', 'cluster-changed'],
    nearMiss: [ops(quota(2, 'consumer_byte_rate', 1024)), shop(throttledAt(3))],
  },
  {
    code: 'change-broke-requests',
    about: 'a password, unlike that of another mechanism',
    trigger: [ops(password(1)), login(58)],
    script:
      'problem: The login failed once after the password of user "eve" was deleted | Client "ops" deleted the SCRAM-SHA-256 password of user "eve". Then the login from client "shop" failed once with SASL_AUTHENTICATION_FAILED.',
    also: ['login-refused'],
    nearMiss: [ops(password(2)), login(58)],
  },
  {
    code: 'change-broke-requests',
    about: 'a deleted topic that others still use',
    trigger: [ops(deleteTopic(2)), shop(...each(3, (at) => ordersMetadata(at, { errorCode: 3 })))],
    script:
      'problem: Metadata failed 3 times after topic "orders" was deleted | Client "ops" deleted topic "orders". Then Metadata from client "shop" failed 3 times in 2 s with UNKNOWN_TOPIC_OR_PARTITION.',
    also: ['request-refused'],
    nearMiss: [ops(deleteTopic(2)), shop(ordersMetadata(3, { errorCode: 3 }))],
  },
  {
    code: 'topic-replaced',
    about: "unlike a client's own trial",
    trigger: [ops(has('retention.ms', '604800000'), deleteTopic(2), createTopic(5, { 'retention.ms': '3600000' }))],
    script:
      'problem: Topic "orders" was deleted and created again | Client "ops" deleted topic "orders", and created it again 3 s later. The records of the old topic are gone. In the new topic, retention.ms went from 7 days to 1 hour.',
    nearMiss: [ops(createTopic(1), deleteTopic(2), createTopic(3))],
  },
  {
    code: 'cluster-changed',
    about: 'a trial that ends with other configs',
    trigger: [ops(createTopic(1, { 'retention.ms': '1000' }), deleteTopic(2), createTopic(3, { 'retention.ms': '2000' }))],
    script:
      'notice: Topic "orders" was deleted and created again | Client "ops" deleted topic "orders", and created it again 1 s later. The records of the old topic are gone. In the new topic, retention.ms went from 1 second to 2 seconds.',
    nearMiss: [ops(createTopic(1), deleteTopic(2), createTopic(3))],
  },
  {
    code: 'records-deleted',
    about: 'a topic, seen only in an Envelope',
    trigger: [{ script: [envelope(2, deleteTopic(2), 'User:ann', [10, 0, 0, 8])] }],
    script: 'problem: Topic "orders" was deleted | Client "tool" (User:ann) deleted topic "orders".',
    nearMiss: [ops(createTopic(1), deleteTopic(2))],
  },
  {
    code: 'records-deleted',
    about: 'records, unless refused',
    trigger: [about('DeleteRecords', 2)],
    script: 'problem: Records of topic "orders" were deleted | Client "ops" deleted records of topic "orders".',
    nearMiss: [about('DeleteRecords', 2, DENIED)],
  },
  {
    code: 'records-deleted',
    about: 'up to the high watermark, unlike before the log start',
    trigger: [deleteBefore(-1)],
    script: /^problem: Records of topic "orders" were deleted/,
    nearMiss: [deleteBefore(3)],
  },
  {
    code: 'records-deleted',
    about: 'an unclean election, unlike a preferred one',
    trigger: [about('ElectLeaders', 2, 0, { electionType: 1 })],
    script:
      'problem: An unclean leader election was forced for topic "orders" | Client "ops" forced an unclean leader election for topic "orders".',
    nearMiss: [about('ElectLeaders', 2, 0, { electionType: 0 })],
  },
  {
    code: 'cluster-changed',
    about: 'more partitions, unless only validated',
    trigger: [about('CreatePartitions', 3)],
    script: 'notice: Partitions were added to topic "orders" | Client "ops" increased topic "orders" to 12 partitions.',
    nearMiss: [about('CreatePartitions', 3, 0, { validateOnly: true })],
  },
  {
    code: 'cluster-changed',
    about: 'null replicas cancel a reassignment',
    trigger: [about('AlterPartitionReassignments', 0)],
    script: 'notice: The reassignment of topic "orders" was cancelled | Client "ops" cancelled the reassignment of topic "orders".',
    nearMiss: [about('AlterPartitionReassignments', 0, 85)],
  },
  {
    code: 'cluster-changed',
    about: 'deleted offsets',
    trigger: [about('OffsetDelete', 0)],
    script: 'notice: The offsets of group "billing" were deleted | Client "ops" deleted the offsets of group "billing" in topic "orders".',
    nearMiss: [about('OffsetDelete', 0, 86)],
  },
  {
    code: 'cluster-changed',
    about: 'a deleted group',
    trigger: [about('DeleteGroups', 2)],
    script: 'notice: Group "billing" was deleted | Client "ops" deleted group "billing".',
    nearMiss: [about('DeleteGroups', 2, 68)],
  },
  {
    code: 'cluster-changed',
    about: 'quotas are matched by entity, not by position',
    trigger: [twoQuotas(0)],
    script:
      'notice: Quota request_percentage was set for user "bob" | ' +
      'Client "ops" set the quota request_percentage of user "bob" to 5 percent of a thread. ' +
      'As far as the capture shows, the change still held at its end, less than 1 s later.',
    also: ['request-refused'],
    nearMiss: [twoQuotas(42)],
  },
  {
    code: 'records-refused',
    about: 'too few replicas, unlike a leader that moved',
    trigger: [shop(write(1, TOO_FEW_REPLICAS))],
    script:
      'problem: Produce to topic "orders" failed once with NOT_ENOUGH_REPLICAS | Produce from client "shop" for topic "orders" failed once with NOT_ENOUGH_REPLICAS. The ISR is smaller than min.insync.replicas, so nothing was written.',
    nearMiss: [shop(write(1, NOT_LEADER))],
  },
  {
    code: 'records-refused',
    about: 'a retry that succeeds is no problem',
    trigger: [shop(write(1, TOO_FEW_REPLICAS), write(2))],
    script:
      'notice: Produce to topic "orders" failed once with NOT_ENOUGH_REPLICAS | Produce from client "shop" for topic "orders" failed once with NOT_ENOUGH_REPLICAS. The ISR is smaller than min.insync.replicas, so nothing was written. The errors stopped, and a comparable request succeeded 1 s later.',
    nearMiss: [shop(write(2))],
  },
  {
    code: 'records-refused',
    about: 'retries that go on failing, unlike many that each succeed',
    trigger: [shop(...each(20, (at) => write(at, NOT_LEADER)))],
    script:
      'problem: Produce to topic "orders" failed 20 times with NOT_LEADER_OR_FOLLOWER | Produce from client "shop" for topic "orders" failed 20 times in 19 s with NOT_LEADER_OR_FOLLOWER. This broker is not the partition\'s leader.',
    nearMiss: [shop(...each(40, (at) => write(at, at % 2 === 0 ? 0 : NOT_LEADER)))],
  },
  {
    code: 'records-refused',
    about: 'acks=0, by closing',
    trigger: [connectionFrom('shop', [ordersMetadata(1), fireAndForget], { closedBy: 'server' })],
    script:
      'problem: Broker 1 closed 1 connection right after a Produce with acks=0 | Client "shop" sent records to topic "orders" with acks=0. Broker 1 (10.0.0.1:9092) closed the connection right after such a Produce once. With acks=0, closing the connection is a broker\'s only way to report an error. Probably the records were refused, and are lost.',
    nearMiss: [connectionFrom('shop', [ordersMetadata(1), fireAndForget], { closedBy: 'server', closedAt: 600 })],
  },
  {
    code: 'records-refused',
    about: 'acks=0, with a batch that is far larger than the others',
    trigger: [closedAfter(10, 10, 5000)],
    script: /while 2 other such requests had at most .* Probably the batches were refused for exceeding the topic's max.message.bytes/,
    nearMiss: [connectionFrom('shop', [fireAndForget])],
  },
  {
    code: 'records-refused',
    about: 'acks=0, with a large batch that is within the limit of the topic',
    trigger: [ops(has('max.message.bytes', '10000')), closedAfter(10, 10, 5000)],
    script: /2 other such requests had at most .* Probably the records were refused, and are lost\.$/,
    nearMiss: [connectionFrom('shop', [fireAndForget])],
  },
  {
    code: 'records-refused',
    about: 'acks=0, with batches of one size',
    trigger: [closedAfter(5000, 5000, 5000)],
    script: /such a Produce once\. With acks=0, [^.]*\. Probably the records were refused, and are lost\.$/,
    nearMiss: [connectionFrom('shop', [fireAndForget])],
  },
  {
    code: 'request-refused',
    about: 'a topic that appears later is not called misspelt',
    trigger: [ops(describe(1, 'topic:orders', [], { errorCode: 3 }), ordersMetadata(30))],
    script: /but a later Metadata response lists the topic\.$/,
    nearMiss: [ops(ordersMetadata(30))],
  },
  {
    code: 'right-missing',
    about: 'many clients that lack one ACL are one finding',
    trigger: Array.from({ length: 30 }, (_, index) => app(index, write(1, DENIED))),
    script:
      'problem: Clients app-* (30 instances) lack an ACL for WRITE on topic "orders" | Produce from clients app-* (30 instances) failed 30 times with TOPIC_AUTHORIZATION_FAILED. Principal "User:ANONYMOUS" lacks an ACL for WRITE on topic "orders".',
    nearMiss: [shop(write(1))],
  },
  {
    code: 'right-missing',
    about: 'a group that only the request names',
    trigger: [shop(coordinator(1, 0, 30))],
    script:
      'problem: Client "shop" lacks an ACL for DESCRIBE on group "billing" | FindCoordinator from client "shop" failed once with GROUP_AUTHORIZATION_FAILED. Principal "User:ANONYMOUS" lacks an ACL for DESCRIBE on group "billing".',
    nearMiss: [shop(coordinator(1, 0, 15))],
  },
  {
    code: 'right-missing',
    about: 'a follower',
    trigger: [shop(followerFetch(DENIED))],
    script:
      'problem: Client "shop" lacks an ACL for CLUSTER_ACTION on the cluster | Fetch from client "shop" failed once with TOPIC_AUTHORIZATION_FAILED. Principal "User:ANONYMOUS" lacks an ACL for CLUSTER_ACTION on the cluster.',
    nearMiss: [shop(followerFetch(0))],
  },
  {
    code: 'right-missing',
    about: 'CREATE, for a topic known to be missing',
    trigger: [shop(ordersMetadata(1, { errorCode: 3 }), ordersMetadata(2, { errorCode: DENIED, allowAutoTopicCreation: true }))],
    script:
      'problem: Client "shop" lacks an ACL for CREATE on topic "orders" | Metadata from client "shop" failed once with TOPIC_AUTHORIZATION_FAILED. Principal "User:ANONYMOUS" lacks an ACL for CREATE on topic "orders".',
    nearMiss: [shop(ordersMetadata(1, { errorCode: 3 }))],
  },
  {
    code: 'login-refused',
    about: 'with user and mechanism',
    trigger: [login(58)],
    script:
      'problem: The SASL login of client "shop" failed once | Broker 10.0.0.1:9092 refused the login of client "shop" once with SASL_AUTHENTICATION_FAILED. The client tried to log in as user "eve" with mechanism SCRAM-SHA-256. The broker rejected the credentials.',
    nearMiss: [login(0)],
  },
  {
    code: 'request-refused',
    about: 'no coordinator for long, unlike for a moment',
    trigger: [shop(...each(10, (at) => coordinator(at, 1, 15)))],
    script:
      'problem: FindCoordinator from client "shop" failed with COORDINATOR_NOT_AVAILABLE | FindCoordinator from client "shop" failed 10 times in 9 s with COORDINATOR_NOT_AVAILABLE. A coordinator is the leader of a partition of the internal topic __transaction_state.',
    nearMiss: [shop(...each(3, (at) => coordinator(at, 1, 15)))],
  },
  {
    code: 'request-refused',
    about: 'no coordinator for one group, while another has one',
    trigger: [
      shop(metadata(0, brokers(1)), ...each(10, (at) => coordinator(at, 0, 15))),
      connectionFrom('other', [
        exchange(1, 'Heartbeat', 3, { groupId: 'audit', generationId: 1, memberId: 'm', groupInstanceId: null }, { errorCode: 0 }),
      ]),
    ],
    script: /the internal topic __consumer_offsets\.$/,
    nearMiss: [shop(metadata(0, brokers(1)))],
  },
  {
    code: 'request-refused',
    about: 'no coordinator with one broker',
    trigger: [shop(metadata(0, brokers(1)), ...each(10, (at) => coordinator(at, 0, 15)))],
    script: /Probably that topic cannot be created, because offsets.topic.replication.factor exceeds the 1 broker in Metadata\.$/,
    nearMiss: [shop(metadata(0, brokers(1)))],
  },
  {
    code: 'request-refused',
    about: 'no coordinator, although there are enough brokers',
    trigger: [shop(metadata(0, brokers(3)), ...each(10, (at) => coordinator(at, 0, 15)))],
    script: /of the internal topic __consumer_offsets\.$/,
    nearMiss: [shop(metadata(0, brokers(3)))],
  },
  {
    code: 'request-refused',
    about: 'with the field that explains it, unlike a topic that exists',
    trigger: [ops(createTopic(1, {}, 38))],
    script:
      'problem: CreateTopics for topic "orders" failed with INVALID_REPLICATION_FACTOR | CreateTopics from client "ops" for topic "orders" failed once with INVALID_REPLICATION_FACTOR. The replication factor is below 1 or above the number of available brokers. The request has replicationFactor 5.',
    nearMiss: [ops(createTopic(1, {}, 36))],
  },
  {
    code: 'request-refused',
    about: 'a mistyped name is a notice',
    trigger: [ops(describe(1, 'topic:order', [], { errorCode: 3 }))],
    script:
      'notice: DescribeConfigs for topic "order" failed with UNKNOWN_TOPIC_OR_PARTITION | DescribeConfigs from client "ops" for topic "order" failed once with UNKNOWN_TOPIC_OR_PARTITION. The broker has no such topic.',
    nearMiss: [ops(describe(1, 'topic:orders', []))],
  },
  {
    code: 'request-refused',
    about: 'a topic that was just created',
    trigger: [ops(createTopic(1)), shop(describe(1.1, 'topic:orders', [], { errorCode: 3 }))],
    script:
      'notice: DescribeConfigs for topic "orders" failed with UNKNOWN_TOPIC_OR_PARTITION | DescribeConfigs from client "shop" for topic "orders" failed once with UNKNOWN_TOPIC_OR_PARTITION. The topic had just been created, and this broker did not know it yet.',
    nearMiss: [ops(createTopic(1))],
  },
  {
    code: 'throttled',
    about: 'by a quota from before the capture',
    trigger: [shop(throttledAt(1))],
    script:
      'notice: Brokers throttled client "shop" for up to 4 s | A quota throttled client "shop" for up to 4 s, once. The throttle time was in responses to Produce.',
    nearMiss: [shop(write(1))],
  },
  {
    code: 'throttled',
    about: 'many clients are one finding',
    trigger: Array.from({ length: 30 }, (_, index) => app(index, throttledAt(1))),
    script:
      'notice: Brokers throttled clients app-* (30 instances) for up to 4 s | A quota throttled clients app-* (30 instances) for up to 4 s, 30 times. The throttle time was in responses to Produce.',
    nearMiss: [shop(write(1))],
  },
  {
    code: 'topic-by-asking',
    about: 'unless the request forbids it',
    trigger: [shop(ordersMetadata(1, { errorCode: 3, allowAutoTopicCreation: true }), ordersMetadata(2))],
    script:
      'notice: Metadata was requested for missing topic "orders", which then appeared | Client "shop" asked for the metadata of topic "orders", which did not exist. The topic existed within seconds. Probably a broker auto-created it (auto.create.topics.enable).',
    nearMiss: [shop(ordersMetadata(1, { errorCode: 3 }), ordersMetadata(2))],
  },
  {
    code: 'topic-by-asking',
    about: 'without blaming a broker that does not create topics',
    trigger: [
      ops(describe(0, 'broker:1', [{ key: 'auto.create.topics.enable', value: 'false', source: 4 }])),
      shop(ordersMetadata(1, { errorCode: 3, allowAutoTopicCreation: true }), ordersMetadata(2)),
    ],
    script: /The topic existed within seconds\. For broker 1, auto.create.topics.enable was false \(static broker config\)\.$/,
    nearMiss: [shop(ordersMetadata(2))],
  },
  {
    code: 'request-refused',
    about: 'one request that fails for two topics failed once',
    trigger: [ops(describeTogether(...['topic:a', 'topic:b'].map((name) => describe(1, name, [], { errorCode: 3 }))))],
    script: /for topics "a" and "b" failed once with UNKNOWN_TOPIC_OR_PARTITION/,
    nearMiss: [ops(describeTogether(...['topic:a', 'topic:b'].map((name) => describe(1, name, []))))],
  },
  {
    code: 'config-storm',
    about: 'at two brokers of one cluster, unlike at two clusters',
    trigger: [polling(1, 'cluster-a'), polling(2, 'cluster-a')],
    script: /sent 120 DescribeConfigs requests within a minute/,
    nearMiss: [polling(1, 'cluster-a'), polling(2, 'cluster-b')],
  },
  {
    code: 'config-storm',
    about: 'a few requests that name keys, unlike many',
    trigger: [ops(...each(100, (at) => describe(at / 10, 'topic:orders', [], at < 8 ? { keys: ['flush.ms'] } : {})))],
    script: /For 95 % of the resources, the requests asked for all configs/,
    nearMiss: [ops(...each(100, (at) => describe(at / 10, 'topic:orders', [], at < 18 ? { keys: ['flush.ms'] } : {})))],
  },
  {
    code: 'config-storm',
    about: '100 requests in a minute',
    trigger: [ops(...each(100, (at) => describe(at / 10, 'topic:orders', [])))],
    script:
      'notice: Client "ops" asked for all configs 100 times within a minute | ' +
      'Client "ops" sent 100 DescribeConfigs requests within a minute. Every request asked for all configs instead of naming keys.',
    nearMiss: [ops(...each(99, (at) => describe(at / 10, 'topic:orders', [])))],
  },
];
