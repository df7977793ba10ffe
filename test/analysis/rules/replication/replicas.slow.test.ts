import test from 'ava';
import type { FindingCode } from '../../../../src/contract/findings.ts';
import { connectionFrom, exchange, OK, ordersMetadata } from '../../../helpers/cluster-lab.ts';
import type { ScriptedConnection, ScriptedExchange } from '../../../helpers/lab.ts';
import { batch, idOf, produce } from '../../../helpers/traffic-lab.ts';
import { type Capture, findingsIn } from '../scene.ts';

const recording = (name: string) => `test/data/findings/${name}.pcap.gz`;

async function textsOf(code: FindingCode, capture: Capture): Promise<string[]> {
  return (await findingsIn(capture)).filter((each) => each.code === code).map(({ text }) => text);
}

async function problemsIn(capture: Capture) {
  return (await findingsIn(capture)).filter(({ severity }) => severity === 'problem').map(({ title }) => title);
}

type State = readonly [leader: number, replicas: number[], isr: number[], offline?: number[]];

/** A Metadata exchange with one state for each partition of "orders". */
function listing(at: number, ...states: State[]): ScriptedExchange {
  const scripted = ordersMetadata(at);
  const partitions = states.map(([leaderId, replicaNodes, isrNodes, offlineReplicas = []], partitionIndex) => {
    return { errorCode: 0, partitionIndex, leaderId, leaderEpoch: at, replicaNodes, isrNodes, offlineReplicas };
  });
  const topics = [{ errorCode: 0, name: 'orders', topicId: idOf('orders'), isInternal: false, topicAuthorizedOperations: 0, partitions }];
  return { ...scripted, response: { ...scripted.response, topics } };
}

const adding = (...addingReplicas: number[]) => {
  const partitions = [{ partitionIndex: 0, replicas: [1, 2, 3], addingReplicas, removingReplicas: [] }];
  return exchange(1, 'ListPartitionReassignments', 0, { topics: null }, { topics: [{ name: 'orders', partitions }] });
};

const lacksThree: State = [1, [1, 2, 3], [1, 2]];
const hasTwo: State = [1, [1, 2], [1, 2]];
const UNDER_REPLICATED = 'At least 1 partition was under-replicated while broker 3 was out of sync';
const partition = (words: string) => `Partition 0 of topic "orders" ${words}`;

// biome-ignore format: a table
const histories: readonly (readonly [about: string, script: readonly ScriptedExchange[], titles: readonly string[]])[] = [
  ['a replica is missing from the first ISR', [listing(0, lacksThree)], [UNDER_REPLICATED]],
  ['a listed reassignment is adding the missing replica', [listing(0, lacksThree), adding(3)], []],
  ['a listed reassignment is adding another replica', [listing(0, lacksThree), adding(2)], [UNDER_REPLICATED]],
  ["the ISR is as large as the topic's other partitions", [listing(0, lacksThree, hasTwo)], []],
  ['the missing replica replaces another one', [listing(0, lacksThree), listing(9, [1, [1, 3], [1, 3]])], []],
  ['the missing replica is removed', [listing(0, lacksThree), listing(20, hasTwo)], [UNDER_REPLICATED]],
  ['the additional replica is offline', [listing(0, [1, [1, 2, 3], [1, 2], [3]], hasTwo)], [UNDER_REPLICATED]],
  ['the only replica stops', [listing(0, [3, [3], [3]]), listing(9, [-1, [3], [], [3]])], [partition('went offline')]],
  ['the only replica is offline from the start', [listing(0, [-1, [3], [], [3]])], [partition('is offline')]],
  ['the last member of the ISR is offline from the start', [listing(0, [-1, [3], [3], [3]])], [partition('is offline')]],
  ['a new partition has no leader yet', [listing(0, [-1, [3], [3]]), listing(1, [3, [3], [3]])], []],
  ['one replica of an offline partition returns', [listing(0, [-1, [1, 3], [], [1, 3]]), listing(9, [1, [1, 3], [1], [3]])], [partition('was offline'), UNDER_REPLICATED]],
];

for (const [about, script, titles] of histories) {
  test(`the findings if ${about}`, async (t) => {
    const findings = await findingsIn([connectionFrom('ui', [...script])]);
    t.deepEqual(
      findings.map(({ title }) => title),
      titles,
    );
  });
}

const write = (at: number, index: number, takes = 0.001) => produce(at, { [`orders-${index}`]: { records: [batch(1)] } }, { takes });

test('record keys are mentioned only once a producer has written to a new partition', async (t) => {
  const topics = [{ name: 'orders', count: 4, assignments: null }];
  const growth = exchange(5, 'CreatePartitions', 3, { topics }, { results: [{ name: 'orders', ...OK }] });
  const ending = async (before: ScriptedExchange[], index: number) => {
    const [text] = await textsOf('cluster-changed', [
      connectionFrom('ops', [...before, growth]),
      connectionFrom('shop', [write(9, index)]),
    ]);
    return text?.replace('Client "ops" increased topic "orders" to 4 partitions.', '');
  };
  const used = (index: number) =>
    ` Producers then wrote to partition ${index} of topic "orders", so record keys can map to different partitions than before.`;
  const listed = [listing(0, hasTwo, hasTwo)];
  t.deepEqual([await ending(listed, 1), await ending(listed, 2), await ending([], 2), await ending([], 3)], ['', used(2), '', used(3)]);
});

test('late responses are related to followers only if the topic has some', async (t) => {
  const slow = (state: State): ScriptedConnection[] => [
    connectionFrom('shop', [listing(0, state), ...[1, 4, 7, 10, 13].map((at) => write(at, 0, 2))]),
  ];
  t.regex((await textsOf('answers-slow', slow(hasTwo))).join(), /acks=all .* the leader or a follower may be slow/);
  t.regex((await textsOf('answers-slow', slow([1, [1], [1]]))).join(), /^(?!.*ISR).* client "shop"/);
  const [finding] = await findingsIn(recording('slow-broker-without-followers'));
  t.is(finding?.code, 'answers-slow');
  t.notRegex(JSON.stringify(finding), /follower/);
});

test('a kill is one problem, although idle connections are first seen by their FIN', async (t) => {
  t.deepEqual(await problemsIn(recording('killed-with-idle-connections')), [
    'Topic "meters9" lost at least 13 acknowledged records written with acks=1',
    'Broker 1 stopped abruptly, and later came back',
  ]);
});

test("a kill is one problem, although the followers' connections close 3 s later", async (t) => {
  const capture = recording('killed-while-cut-off');
  t.deepEqual(await problemsIn(capture), [
    'Topic "meters1" lost at least 14 acknowledged records written with acks=1',
    'Broker 2 stopped abruptly, and later came back',
  ]);
  t.deepEqual(await textsOf('connection-refused', capture), []);
});

test('a kill just after an election is not a controlled shutdown', async (t) => {
  const stops = (await findingsIn(recording('killed-after-an-election'))).filter(({ code }) => code === 'broker-stopped');
  t.deepEqual(stops.map(({ title }) => title).sort(), ['Broker 1 stopped abruptly', 'Broker 2 stopped abruptly, and later came back']);
});

test('a handover that lost records says so', async (t) => {
  const [text = ''] = await textsOf('broker-stopped', recording('acknowledged-then-lost'));
  t.regex(text, /The cluster lost 11 records that this broker had acknowledged\./);
});

test('a batch is no duplicate if the log lost one of its copies', async (t) => {
  t.deepEqual(await textsOf('records-duplicated', recording('frozen-leader-truncates')), []);
});

test('a cut path does not stall a client that connects after it', async (t) => {
  const [text = ''] = await textsOf('never-acknowledged', recording('cut-before-a-client-starts'));
  t.regex(text, /from clients "broker-2-fetcher-0" and "broker-2-txn-marker-sender" on /);
});

test('NOT_LEADER_OR_FOLLOWER is routine if a retry merges two refused batches', async (t) => {
  t.deepEqual(await textsOf('records-refused', recording('retry-merges-two-batches')), []);
});

test('a freeze just after an election and a reassignment has its own effects, and not theirs', async (t) => {
  const findings = await findingsIn(recording('frozen-after-a-reassignment'));
  const freeze = findings.find(({ code }) => code === 'broker-unresponsive');
  const effects = findings.filter(({ code, causedBy }) => causedBy === freeze?.id && /isr|leader/.test(code));
  t.like(effects, [
    { title: 'At least 4 partitions were under-replicated while broker 1 was out of sync' },
    { code: 'leader-changed', count: 1, resourceName: 'orders878400629' },
  ]);
  t.regex(effects[1]?.text ?? '', /partition 0 .* from broker 1 to broker 3/);
});

test('a stop ends when the broker fetches again, and its time out of sync when it leads', async (t) => {
  const findings = await findingsIn(recording('restarted-follower-leads'));
  const endOf = (title: RegExp) => findings.find((each) => title.test(each.title ?? ''))?.lastTime?.slice(11, 21);
  t.deepEqual([endOf(/^Broker 3 handed over/), endOf(/broker 3 was out of sync/)], ['06:55:52.6', '06:56:01.8']);
  t.truthy(endOf(/^At least 3 partitions of 3 topics got a new leader/));
});

test('a stop ends when the broker is back in an ISR, although clients return later', async (t) => {
  const texts = await textsOf('broker-stopped', 'test/data/cluster/healthy-rolling-restart.pcap.gz');
  t.deepEqual(texts.map((text) => /back within (\S+) s/.exec(text)?.[1]).sort(), ['11.3', '11.6', '12']);
});

test('late responses long before and after a freeze are not its effect', async (t) => {
  const findings = await findingsIn(recording('flink-restored-from-savepoint'));
  t.true(findings.some(({ code }) => code === 'broker-unresponsive'));
  t.deepEqual(
    findings.filter(({ code }) => code === 'answers-slow').map(({ causedBy }) => causedBy ?? null),
    [null],
  );
});

test('a server that never responded is not called a broker', async (t) => {
  const [text = ''] = await textsOf('closed-unanswered', recording('haproxy-sends-proxy-header'));
  t.regex(text, /Server 10\.62\.0\.5:9094 closed/);
});

test('a replica that does not return is out of sync until its last listing', async (t) => {
  const [finding] = await findingsIn([connectionFrom('ui', [listing(0, lacksThree), listing(30, lacksThree)])]);
  t.is(Date.parse(finding?.lastTime ?? '') - Date.parse(finding?.firstTime ?? ''), 30_000);
});
