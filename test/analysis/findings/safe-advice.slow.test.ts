import test from 'ava';
import { brokerStopped } from '../../../src/analysis/rules/brokers/broker-stopped/broker-stopped.ts';
import { leaderChanged } from '../../../src/analysis/rules/replication/leader-changed/leader-changed.ts';
import { apiKeyNamed } from '../../../src/protocol/schema/api-keys.ts';
import { errorFacts } from '../../../src/protocol/schema/error-table.ts';
import { asMessage, messageText } from '../../../src/wording/message.ts';
import { connectionFrom, ordersMetadata } from '../../helpers/cluster-lab.ts';
import { commits, everySecond, writes } from '../../helpers/consumer-lab.ts';
import { errorCodeOf } from '../../helpers/error-codes.ts';
import { changed, connectionOnPort, endTxn, epoch, heartbeat, initProducerId, leave } from '../../helpers/group-lab.ts';
import { findingsIn } from '../rules/scene.ts';

const recording = (name: string) => `test/data/findings/${name}.pcap.gz`;

async function adviceIn(capture: Parameters<typeof findingsIn>[0]): Promise<string> {
  return (await findingsIn(capture)).flatMap(({ advice }) => advice ?? []).join('\n');
}

for (const [name, right, wrong] of [
  [
    'which-replica-first',
    /majority of the controllers.*ZooKeeper.*also controllers.*first start its last leader.*Isr or LastKnownElr/,
    /^Bring back/,
  ],
  ['partition-still-offline', /^Bring back broker/, /LastKnownElr/],
  ['fenced-by-its-successor', /close the fenced one/, /stop it/],
  ['no-producer-ids', /controller/, /__consumer_offsets/],
  ['created-during-deletion', /until the deletion of topic "orders" has finished/, /Nothing/],
  ['topic-is-already-deleted', /already gone/, /create/i],
  ['share-group-reset', /stop all its members/, /delete|kafka-consumer-groups/i],
  ['share-group-is-full', /group\.share\.max\.size/, /group\.max\.size|at most/],
  ['members-hang-in-turn', /thread dump.* offset 702 in partition 0 of/, /(?<!only slow: .*)max\.poll\.records/],
  ['batch-outlasts-poll-interval', /max\.poll\.records/, /thread dump/],
  ['taken-over', /10\.96\.13\.133/, /10\.96\.13\.134/],
] as const)
  test(`the advice for ${name} fits what happened`, async (t) => {
    const advice = await adviceIn(recording(name));
    t.regex(advice, right);
    t.notRegex(advice, wrong);
  });

for (const [api, error, expected] of [
  ['Metadata', 'LEADER_NOT_AVAILABLE', /majority of the controllers.*LastKnownElr/],
  ['ElectLeaders', 'ELIGIBLE_LEADERS_NOT_AVAILABLE', /majority of the controllers.*LastKnownElr/],
  ['StreamsGroupHeartbeat', 'GROUP_MAX_SIZE_REACHED', /raise group\.streams\.max\.size/],
  ['Produce', 'INVALID_PRODUCER_EPOCH', /close the fenced one/],
  ['Heartbeat', 'FENCED_INSTANCE_ID', /Keep the member that took over/],
  ['OffsetDelete', 'GROUP_SUBSCRIBED_TO_TOPIC', /stop its consumers of that topic/],
  ['DeleteRecords', 'UNKNOWN_TOPIC_OR_PARTITION', /nothing left to delete/],
  ['JoinGroup', 'INVALID_SESSION_TIMEOUT', /one at a time, letting each rejoin its ISRs/],
  ['OffsetDelete', 'NON_EMPTY_GROUP', /not consumers/],
  ['Fetch', 'CORRUPT_MESSAGE', /^failure/],
  ['CreateTopics', 'INVALID_TOPIC_EXCEPTION', /collides/],
  ['CreateTopics', 'POLICY_VIOLATION', /10,000 partitions/],
  ['CreatePartitions', 'INVALID_PARTITIONS', /already has that many/],
  ['Produce', 'UNKNOWN_PRODUCER_ID', /before 2\.5/],
  ['Produce', 'REQUEST_TIMED_OUT', /including those in the ISR/],
  ['Produce', 'NOT_ENOUGH_REPLICAS', /transaction coordinator/],
  ['BrokerRegistration', 'BROKER_ID_NOT_REGISTERED', /migration/],
  ['PushTelemetry', 'INVALID_RECORD', /plugin/],
  ['InitProducerId', 'INVALID_TRANSACTION_TIMEOUT', /0 or less/],
] as const)
  test(`${error} in ${api} is explained as Kafka uses it`, (t) => {
    const { kind, meaning, action } = errorFacts(apiKeyNamed(api) as number, errorCodeOf(error));
    t.regex(`${kind}: ${meaning}. ${messageText(asMessage(action))}`, expected);
  });

test('the advice for a replica that left the ISR has the start order if its partition went offline later', async (t) => {
  const shrinks = [ordersMetadata(0), ordersMetadata(5, { isrNodes: [1, 3] })];
  const offline = ordersMetadata(60, { leaderId: -1, leaderEpoch: 1, isrNodes: [1] });
  const findings = await findingsIn([connectionFrom('shop', [...shrinks, offline])]);
  t.regex(findings.find(({ code }) => code === 'isr-shrunk')?.advice ?? '', /majority of the controllers.*LastKnownElr.* broker 2/);
  t.notRegex(await adviceIn([connectionFrom('shop', shrinks)]), /LastKnownElr/);
});

test('the advice for a broker that refuses connections and left the ISR has the start order', async (t) => {
  const listings = [
    ordersMetadata(0),
    ordersMetadata(5, { isrNodes: [1, 3] }),
    ordersMetadata(60, { leaderId: -1, leaderEpoch: 1, isrNodes: [1] }),
  ];
  const refusals = [4, 6, 8].map((closedAt) => connectionFrom('', [], { server: '10.0.0.2:9092', syn: 'refused', closedAt }));
  t.regex(await adviceIn([connectionFrom('shop', listings), ...refusals]), /majority of the controllers.* broker 2 if it is still down/);
});

for (const { code, docs } of [brokerStopped, leaderChanged])
  test(`the manual's advice for ${code} has the start order`, (t) => {
    t.regex(messageText(asMessage(docs.action)), /majority of the controllers.*LastKnownElr/);
  });

test('of two producers with one id, the one to keep is the last that took it', async (t) => {
  const refusals = [3, 20].map((at) => endTxn(at, 'pay', errorCodeOf('PRODUCER_FENCED')));
  const fenced = connectionOnPort('a', 0, refusals);
  const rival = connectionOnPort('b', 1, initProducerId(2, 'pay'));
  t.regex(await adviceIn([fenced, rival]), /keep client "b"/);
  t.regex(await adviceIn([fenced, rival, connectionOnPort('a', 2, initProducerId(29, 'pay'))]), /keep client "a"/);
});

test('a member that got UNRELEASED_INSTANCE_ID must be started again', async (t) => {
  const joins = (at: number, errorCode: number) =>
    changed(epoch(at, { from: 0, to: 1, partitions: [0] }), { instanceId: 'pod-0' }, { errorCode });
  const refused = connectionOnPort('new', 1, joins(5, errorCodeOf('UNRELEASED_INSTANCE_ID')));
  t.regex(await adviceIn([connectionOnPort('old', 0, joins(1, 0)), refused]), /start client "new" on \S+ again/);
  t.regex(await adviceIn([refused]), /must be started again/);
});

const timesOut = (clientId: string, port: number) =>
  connectionOnPort(clientId, port, heartbeat(1, clientId), leave(20, clientId, 'consumer poll timeout has expired.'));

test('a consumer that left just before the capture ended may hang or be slow', async (t) => {
  t.regex(await adviceIn([timesOut('app', 0)]), /thread dump.* max\.poll\.records/);
});

test('max.poll.records is not advised if one of the consumers is librdkafka', async (t) => {
  const advice = await adviceIn([timesOut('app', 0), timesOut('rdkafka', 1)]);
  t.regex(advice, /fewer records between polls/);
  t.notRegex(advice, /max\.poll\.records/);
});

const commitBy = (memberId: string, at: number, offset: number) => changed(commits(at, offset), { memberId });

// The member "app" commits offset 10 at 5 s, and leaves at 20 s. The records from offset 10 are written at `writtenAt`.
for (const [situation, writtenAt, otherCommits, isNamed] of [
  ['no other member commits', 6, [], true],
  ['a successor repeats it', 6, [commitBy('other', 30, 10), commitBy('other', 90, 10)], true],
  ['a predecessor committed it first', 6, [commitBy('other', 0.5, 10)], true],
  ['a successor gets past it', 6, [commitBy('other', 30, 10), commitBy('other', 90, 12)], false],
  ['a successor repeats it with nothing to read', 99, [commitBy('other', 30, 10), commitBy('other', 90, 10)], false],
  ['its records were written after the member left', 99, [], false],
] as const)
  test(`the offset of a hung member is ${isNamed ? '' : 'not '}named if ${situation}`, async (t) => {
    const advice = await adviceIn([
      { ...connectionOnPort('writer', 9, writes(0, 0), writes(writtenAt, 10)), client: '10.0.0.8:40000' },
      connectionOnPort('app', 0, heartbeat(1, 'app'), commitBy('app', 5, 10), leave(20, 'app', 'consumer poll timeout has expired.')),
      connectionOnPort(
        'other',
        1,
        [...otherCommits, ...everySecond(100, (at) => heartbeat(at + 0.2, 'other'))].sort((one, other) => one.at - other.at),
      ),
    ]);

    t.regex(advice, /thread dump/);
    t.is(advice.includes('committed past offset'), isNamed, advice);
  });

test('a poll timeout begins when the consumer stopped polling', async (t) => {
  const finding = (await findingsIn(recording('members-hang-in-turn'))).find(({ code }) => code === 'group-unsettled');
  t.true(Math.abs(Date.parse(finding?.firstTime ?? '') - Date.parse('2027-01-01T23:40:52Z')) < 5000);
});

test('a change to all brokers names the topic that it hurt, and no other', async (t) => {
  const [problem] = await findingsIn(recording('limit-of-all-brokers'));
  t.deepEqual(problem?.text.match(/topics? "[^"]+"/g), ['topic "crash.reports"']);
});
