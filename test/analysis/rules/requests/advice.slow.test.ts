import { deleteTopic, ordersMetadata } from '../../../helpers/cluster-lab.ts';
import { errorCodeOf } from '../../../helpers/error-codes.ts';
import { changed, join } from '../../../helpers/group-lab.ts';
import { alter, apiVersions, saslAuthenticate, saslHandshake } from '../../../helpers/lab.ts';
import { commit } from '../../../helpers/traffic-lab.ts';
import { testAdvice } from '../advice-cases.ts';
import { adminRequest, coordinator, eachSecond, ops, ordersConfig, shop, TOO_FEW_REPLICAS, write } from './request-lab.ts';

const REJECTED = errorCodeOf('SASL_AUTHENTICATION_FAILED');
const rejected = (mechanism: string) => [shop(saslHandshake(3, mechanism), saslAuthenticate(4, 'token', '', REJECTED))];
const refusedHandshake = (error: string) => [shop(changed(saslHandshake(3, 'PLAIN'), {}, { errorCode: errorCodeOf(error) }))];
const wrongNonce = shop(
  apiVersions(1, 'librdkafka', '2.3.0'),
  saslHandshake(2, 'SCRAM-SHA-512'),
  saslAuthenticate(3, 'n,,n=ann,r=abc', 'r=abcXYZ,s=c2FsdA==,i=4096'),
  saslAuthenticate(4, 'c=biws,r=abcabcXYZ,p=cHJvb2Y=', '', REJECTED),
);
const oneReplica = ops(ordersConfig('min.insync.replicas', '2'), ordersMetadata(1, { replicaNodes: [1], isrNodes: [1] }));
const deniedGroup = { ...shop(coordinator(3, { keyType: 0, errorCode: errorCodeOf('GROUP_AUTHORIZATION_FAILED') })), handshake: false };
const recovering = shop(...eachSecond(40, (at) => write(at, errorCodeOf('NOT_LEADER_OR_FOLLOWER'))), write(44));
const recording = (name: string) => `test/data/findings/${name}.pcap.gz`;
const offering = (...mechanisms: string[]) =>
  shop(changed(saslHandshake(3, 'GSSAPI'), {}, { errorCode: errorCodeOf('UNSUPPORTED_SASL_MECHANISM'), mechanisms }));
const refusedWith = (errorMessage: string) => [
  shop(saslHandshake(3, 'OAUTHBEARER'), changed(saslAuthenticate(4, 'token', '', REJECTED), {}, { errorMessage })),
];
const TOO_LARGE = errorCodeOf('MESSAGE_TOO_LARGE');
const undeletable = changed(deleteTopic(1), {}, { responses: [{ name: 'orders', errorCode: errorCodeOf('TOPIC_DELETION_DISABLED') }] });
const nonMemberCommit = (at: number) =>
  changed(commit(at, 'billing', { 'orders-0': { committedOffset: 5, errorCode: errorCodeOf('UNKNOWN_MEMBER_ID') } }), {
    memberId: '',
    generationIdOrMemberEpoch: -1,
  });
const notDynamic = (keys: string) => {
  const errorMessage = `Cannot update these configs dynamically: ${keys}`;
  const result = { errorCode: errorCodeOf('INVALID_REQUEST'), errorMessage, resourceType: 4, resourceName: '1' };
  return [ops(changed(alter(1, 'broker:1', [['auto.create.topics.enable', 0, 'false']]), {}, { responses: [result] }))];
};

testAdvice([
  [
    'right-missing',
    'spells the operation as kafka-acls accepts it, and names the principal',
    recording('acl-for-configs'),
    /\(kafka-acls --bootstrap-server BROKER --add --allow-principal User:console --operation DescribeConfigs --cluster; /,
    /DESCRIBE_CONFIGS/,
  ],
  ['throttled', 'names the user who logged in', recording('quota-of-a-user'), /--user loader --client bulk-loader /],
  [
    'request-refused',
    'names the dynamic synonym of a static key',
    recording('key-is-not-dynamic'),
    /^Set log.retention.ms instead of log.retention.hours, .* Or make the change in the broker's properties file/,
  ],
  ['request-refused', 'moves a static key to the file', notDynamic('Set(auto.create.topics.enable)'), /^Set this key in .* restart/],
  [
    'request-refused',
    'tells static keys with a synonym from those without',
    notDynamic('[log.roll.hours, auto.create.topics.enable]'),
    /^Set log.roll.ms instead of log.roll.hours, .* Set the other keys in/,
  ],
  ['login-refused', 'names the offered mechanism', recording('mechanism-not-offered'), /to SCRAM-SHA-512,/, /unencrypted/],
  [
    'login-refused',
    'warns of PLAIN without TLS',
    [offering('PLAIN', 'SCRAM-SHA-256')],
    /PLAIN or SCRAM-SHA-256.* password travels unencrypted/,
  ],
  ['login-refused', 'prints only names of mechanisms', [offering('run this', 'SCRAM-SHA-256')], /to SCRAM-SHA-256,/, /run this/],
  [
    'login-refused',
    'keeps the offers of two listeners apart',
    [offering('PLAIN'), { ...offering('SCRAM-SHA-256'), server: '10.0.0.2:9092' }],
    /1:9092 has PLAIN and 10.0.0.2:9092 has SCRAM/,
  ],
  [
    'login-refused',
    'follows a changed principal',
    refusedWith('Cannot change principals during re-authentication from User.a: User.b'),
    /same principal/,
    /expired/,
  ],
  [
    'login-refused',
    'follows an authorization id',
    refusedWith('Authentication failed: Client requested an authorization id that is different from username'),
    /authorization id/,
    /expired/,
  ],
  ['login-refused', 'follows a rate limit', refusedWith('[446c81dc]: Too many connects'), /reuse its connections/, /expired/],
  [
    'records-refused',
    'has the largest size, and resolves a topic id',
    recording('refused-sizes-vary'),
    /at least 400243 .* --topic-id lT5DjA74TzeCJTh1g5EQYQ/,
  ],
  [
    'records-refused',
    'has the size for a segment',
    [shop(write(3, errorCodeOf('RECORD_LIST_TOO_LARGE')))],
    /segment.bytes .* at least 3\d{3} /,
    /--topic-id/,
  ],
  [
    'records-refused',
    'does not lower a known limit',
    [ops(ordersConfig('max.message.bytes', '9000')), shop(write(3, TOO_LARGE))],
    /recompression/,
    /Raise/,
  ],
  ['records-refused', 'does not raise a limit twice', [shop(write(3, TOO_LARGE), write(9))], /accepted later/, /Raise/],
  ['request-refused', 'names the broker without the listener', recording('broker-lacks-the-listener'), /10.91.0.11:9098 to broker 2,/],
  ['request-refused', 'does not doubt a topic that was created', recording('topic-created-meanwhile'), /exists now/, /kafka-topics/],
  [
    'request-refused',
    'copies offsets before a change of group id',
    [ops(...eachSecond(40, nonMemberCommit))],
    /copy its offsets.* only then restart/,
  ],
  ['request-refused', 'enables deletion on the controllers', [ops(undeletable)], /topic "orders".* on the controllers/],
  [
    'request-refused',
    'puts a separate group before another assignor',
    [shop(changed(join(1, 1, 'member-1'), {}, { errorCode: errorCodeOf('INCONSISTENT_GROUP_PROTOCOL') }))],
    /group id of its own.* assignor.* --state/,
  ],
  [
    'change-broke-requests',
    'undoes nothing twice',
    /^max.message.bytes, unlike segment.bytes/,
    /no longer applies.* sent again/,
    /back to/,
  ],
  ['change-broke-requests', 'names the old limit', /^a limit that/, /^If.* max.message.bytes of topic "orders" back to 4096 \(4 KiB\)/],
  [
    'change-broke-requests',
    'states the cost of a lower min.insync.replicas',
    /^min.insync.replicas, unless the/,
    /^If fewer copies.* min.insync.replicas/,
  ],
  ['change-broke-requests', 'states the cost of ending compaction', /^compaction, unless it/, /a key.* deletes old records/],
  ['change-broke-requests', 'asks before an ACL is restored', 'test/data/cluster/acl-deleted.pcap.gz', /^Ask why.* create the ACL again/],
  [
    'change-broke-requests',
    'asks before a DENY is deleted',
    /^a DENY on/,
    /^Ask why.* remove the DENY.* --remove --force --deny-principal .* --topic ord --resource-pattern-type prefixed/,
  ],
  ['change-broke-requests', 'keeps the first ACL of a topic', /^the first ACL/, /as a user with WRITE on topic "orders"/, /delete/],
  ['change-broke-requests', 'does not restore a password', /^a password, unlike/, /leaked.* new password/],
  ['change-broke-requests', "says that a deleted topic's records are gone", /^a deleted topic/, /create it again.* cannot be restored/],
  ['change-broke-requests', 'names the quota', recording('muted-by-quota'), /--client greedy --add-config request_percentage=RATE/],
  ['login-refused', 'names the SCRAM credential', /^with user and/, /password in client "shop".* SCRAM-SHA-256/],
  ['login-refused', 'fits PLAIN', rejected('PLAIN'), /password/, /SCRAM/],
  ['login-refused', 'fits a token', rejected('OAUTHBEARER'), /expired/, /password/],
  ['login-refused', 'fits Kerberos', rejected('GSSAPI'), /keytab/, /password/],
  ['login-refused', 'fits IAM', rejected('AWS_MSK_IAM'), /IAM policy/, /password/],
  ['login-refused', 'is an upgrade for a wrong nonce', [wrongNonce], /librdkafka to 2\.6\.1/],
  ['login-refused', 'is another mechanism', refusedHandshake('UNSUPPORTED_SASL_MECHANISM'), /sasl.mechanism/, /correct/i],
  ['login-refused', 'keeps the login if it can', refusedHandshake('ILLEGAL_SASL_STATE'), /SASL listener\. Only if/],
  ['records-refused', 'fits a timestamp', /^the epoch times/, /clock.* retention/],
  ['records-refused', 'puts the brokers before min.insync.replicas', /^too few replicas/, /^Bring back.* Only if fewer copies/],
  [
    'records-refused',
    'blames no broker for a low replication factor',
    [oneReplica, shop(write(3, TOO_FEW_REPLICAS))],
    /^Add replicas.* Only if fewer copies.* min.insync.replicas=1/,
  ],
  ['records-refused', 'is prevention once the ISR is back', /^a retry that/, /prevent/, /Bring back/],
  ['records-refused', 'does not ask whether a lasting error lasts', /^retries that go/, /own broker/, /If it lasts|succeeded/],
  ['records-refused', 'says that retries succeeded', [recovering], /^Later requests succeeded/],
  ['records-refused', 'names the log with acks=0', /^acks=0, by closing/, /log of broker 1/],
  ['records-refused', 'names the size limit with acks=0', /^acks=0, with a/, /max.message.bytes of topic "orders"/],
  ['records-refused', 'is a smaller batch.size after a split', /^a batch that/, /batch.size in client "writer"/, /lost/],
  ['records-refused', 'names the limit of a large record', /^of a split/, /max.message.bytes of topic "orders".* sent again/],
  ['request-refused', 'is a check if the topic is listed', /^a topic that/, /^Check.* partition/],
  [
    'request-refused',
    'announces the restart for an internal topic',
    /^no coordinator with/,
    /^If.* offsets.topic.replication.factor=1.* restart/,
  ],
  ['request-refused', 'is to create a missing topic', /^a mistyped name/, /^If.* create topic "order"/],
  ['request-refused', 'is to remove a space', /^a space at/, /space/],
  ['request-refused', 'does not create a new topic again', /^a topic that was/, /retry/, /create topic/],
  [
    'request-refused',
    'names the log if there is no message',
    [adminRequest('CreatePartitions', 1, errorCodeOf('INVALID_REQUEST'))],
    /log of broker/,
  ],
  [
    'right-missing',
    'gives both choices for a client of unknown purpose',
    [deniedGroup],
    /--operation DESCRIBE --group billing.* If it consumes, it needs READ on group "billing"/,
    /--operation READ/,
  ],
  ['right-missing', 'is to create a topic before granting CREATE', /^CREATE, for a/, /create topic "orders".* CREATE only if/],
  ['throttled', 'names the quotas of the API', /^by a quota/, /--client shop --add-config producer_byte_rate=/, /consumer_byte_rate/],
]);
