import test from 'ava';
import { BoundedList } from '../../../src/analysis/model/memory/bounded-map.ts';
import { Scope } from '../../../src/analysis/scope/scope.ts';
import { Filter } from '../../../src/filters/filter.ts';
import { type FilterOptions, summary, timeline, traffic } from '../../../src/index.ts';
import { connectionFrom } from '../../helpers/cluster-lab.ts';
import { errorCodeOf } from '../../helpers/error-codes.ts';
import { captureOf, describeConfigs } from '../../helpers/lab.ts';
import { inputOf } from '../rules/scene.ts';
import { scenes } from '../rules/scenes.ts';
import { violations } from './properties.ts';

const SAMPLE = 'captures/incident-max-message-bytes.pcap.gz';
const KILLED = 'test/data/cluster/broker-killed.pcap.gz';
const SLOW = 'test/data/cluster/slow-consumer.pcap.gz';
const LONG_AND_SLOW = 'test/data/bursts/slow-on-waves.pcap.gz';

const cases: readonly (readonly [string, FilterOptions, string | null])[] = [
  [KILLED, { server: '127.0.10.1' }, 'broker-stopped'],
  [KILLED, { resource: 'broker:1' }, 'broker-stopped'],
  [KILLED, { group: 'alarms' }, 'broker-stopped'],
  [KILLED, { since: '00:32:28' }, 'broker-stopped'],
  [KILLED, { until: '+5s' }, null],
  [LONG_AND_SLOW, { group: 'payments-app' }, 'lag-growing'],
  [LONG_AND_SLOW, { topic: 'other' }, null],
  [SAMPLE, { clientId: 'billing' }, 'change-broke-requests'],
  [SAMPLE, { error: 'MESSAGE_TOO_LARGE' }, 'change-broke-requests'],
  [SAMPLE, { error: 'NOT_COORDINATOR' }, null],
  [SAMPLE, { key: 'max.message.bytes' }, 'change-broke-requests'],
  [SAMPLE, { key: 'retention.ms' }, null],
  [SAMPLE, { topic: 'orders' }, null],
  [SAMPLE, { client: '192.0.2.1' }, null],
];

for (const [capture, filter, code] of cases) {
  test(`${JSON.stringify(filter)} has ${code ?? 'no problem'} in ${capture}`, async (t) => {
    const problems = (await summary(capture, { filter })).flatMap((row) =>
      row.type === 'finding' && row.severity === 'problem' ? row.code : [],
    );
    t.deepEqual(problems, code === null ? [] : [code]);
  });
}

test('a request that is still overdue in the chosen time is reported', async (t) => {
  const { trigger = '' } = scenes.find(({ code }) => code === 'answer-overdue') ?? {};
  const rows = await summary(inputOf(trigger), { filter: { since: '+30s' } });
  t.true(rows.some((row) => row.type === 'finding' && row.code === 'answer-overdue'));
});

test('a filter for a broker keeps a change of a topic that gives the last value of that broker', async (t) => {
  const { trigger = '' } = scenes.find(({ about }) => about.startsWith('on one broker that had the longer retention')) ?? {};
  const hasCut = async (resource: string) => {
    const rows = await summary(inputOf(trigger), { filter: { resource } });
    return rows.some((row) => row.type === 'finding' && row.code === 'retention-cut');
  };
  t.deepEqual([await hasCut('broker:1'), await hasCut('broker:2'), await hasCut('broker:3')], [true, true, false]);
});

test('a filter finds a name that the sentence only counts', async (t) => {
  const refused = [...'abcdefg'].map((name, at) =>
    describeConfigs(at, `topic:${name}`, [], { errorCode: errorCodeOf('TOPIC_AUTHORIZATION_FAILED') }),
  );
  const rows = await summary(captureOf(connectionFrom('ui', refused)), { filter: { topic: 'g' } });
  t.true(rows.some((row) => row.type === 'finding'));
});

test("one client's changes have the old value that another client read", async (t) => {
  t.like((await timeline(SAMPLE, { filter: { clientId: 'terraform' } }))[0], { type: 'history', from: { value: '1048588' } });
});

test('with --until, leaders are those of that moment', async (t) => {
  const leaderUntil = async (until: string) =>
    (await traffic(KILLED, { filter: { until, topic: 'readings' } })).flatMap((row) =>
      row.type === 'partition' && row.partition === 0 ? row.leader : [],
    );
  t.deepEqual([await leaderUntil('+7s'), await leaderUntil('+30s')], [[1], [2]]);
});

test('the properties of filters hold for a slow consumer', async (t) => {
  t.deepEqual(await violations(SLOW, 3), []);
});

test('a full store drops what was asked for last, and reports only that', (t) => {
  const { limits } = new Scope(new Filter({ topic: 'a*' })).model;
  const list = new BoundedList<{ topic: string }>(limits, 'things', 2);
  const push = (...topics: string[]) => {
    for (const topic of topics) list.push({ topic });
    return [
      list
        .all()
        .map(({ topic }) => topic)
        .join(),
      limits.dropped.get('things'),
    ];
  };
  t.deepEqual(push('a1', 'b1', 'b2', 'b3'), ['a1,b3', undefined]);
  t.deepEqual(push('a2', 'b4'), ['a1,a2', undefined]);
  t.deepEqual(push('a3', 'a4', 'b5'), ['a3,a4', 2]);
});
