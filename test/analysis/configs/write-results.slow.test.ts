import test from 'ava';
import { describe as describeCapture, timeline } from '../../../src/index.ts';
import { dottedKeyOf } from '../../../src/protocol/schema/config-keys.ts';
import { BROKER, TOPIC } from '../../../src/protocol/schema/enums.ts';
import { alter, captureOf, describeAll, type ScriptedConnection } from '../../helpers/lab.ts';
import { runInProcess } from '../../helpers/run-cli.ts';
import { scratchFile } from '../../helpers/scratch.ts';
import {
  atOtherBroker,
  DEFAULT,
  DELETE,
  hour,
  nodes,
  OWN,
  oncall,
  onePartition,
  ops,
  read,
  remove,
  retention,
  SET,
  STATIC,
  set,
  week,
} from '../rules/configs/config-lab.ts';
import { analysed } from '../rules/scene.ts';
import { unstatedNames, wordingFaults } from '../rules/wording.ts';
import { create } from './topic-lab.ts';

const KEY = 'retention.ms';
const OF_BROKER = 2;
const OF_CLUSTER = 3;
const recording = (name: string) => `test/data/configs/${name}.pcap.gz`;

async function screenOf(...args: string[]): Promise<string> {
  const { stdout } = await runInProcess([...args, '--no-color', '--no-pager'], { columns: 200, rows: 100 });
  return stdout.toString().replaceAll(/\s+/g, ' ');
}

async function historyOf(capture: string | Uint8Array) {
  return (await timeline(capture)).filter((row) => row.type === 'history');
}

for (const [name, topic, key, value, had] of [
  ['omitted-key-stays', 'stock-moves', 'flush.ms', '100', 'the override of 100'],
  ['reset-is-restored', 'invoice-lines', KEY, '2592000000', 'the override of 2592000000 (30 days)'],
  ['default-value-not-stored', 'cart-events', 'cleanup.policy', 'delete', 'no override'],
] as const)
  test.serial(`every view has the last response of ${name}`, async (t) => {
    const file = recording(name);
    t.regex(
      await screenOf('summary', file),
      new RegExp(`DescribeConfigs disagrees .* still had ${RegExp.escape(had)}.* ${key}=${value} \\((\\d+ days, )?despite a write`),
    );
    t.regex(await screenOf('timeline', file), new RegExp(`not confirmed: the response at \\S+ still had ${RegExp.escape(had)}`));
    t.regex(
      await screenOf('describe', '--topic', topic, file),
      new RegExp(`still had ${RegExp.escape(had)}.* ${key} ${value} [^,]*, despite a write`),
    );
    t.like(
      (await describeCapture(file)).find((row) => row.type === 'lastValue' && row.key === key),
      { value, isOutdated: true },
    );
  });

const cut = [retention(1, week, OWN), set(2, KEY, hour)];
const old = (at: number) => retention(at, week, OWN);
const twoKeys = (at: number, flush: string) => read(at, { 'flush.ms': flush, 'segment.ms': '1' }, OWN);

/** The patterns are matched against the titles and texts of all findings. */
const cases: readonly (readonly [about: string, connections: ScriptedConnection[], says: RegExp, neverSays: RegExp])[] = [
  [
    'a min.insync.replicas that fits the topic',
    [ops(onePartition, set(3, 'min.insync.replicas', '2'), read(4, { 'min.insync.replicas': '1' }, OWN))],
    /only 1 replica, .* still had 1/,
    /replicas is 2/,
  ],
  [
    'the old value',
    [ops(...cut, old(3), old(5))],
    /to 1 hour, but DescribeConfigs disagrees.* 3 s after the change, still had 604800000 \(7 days\)/,
    /last value/,
  ],
  ['the old value, and then the new one', [ops(...cut, old(3), retention(4, hour, OWN))], /last value: 3600000 \(1 hour\)/, /disagrees/],
  [
    'the new value, and then a lagging broker',
    [ops(nodes, ...cut, retention(3, hour, OWN)), atOtherBroker(old(4))],
    /last value: 3600000 \(1 hour\)/,
    /disagrees/,
  ],
  [
    'the old value before the write was answered',
    [ops(old(1), { ...set(2, KEY, hour), takes: 2 }), oncall(old(3))],
    /last value: 3600000 \(1 hour\)/,
    /disagrees/,
  ],
  [
    'the old value after a repeated write',
    [ops(...cut, set(3, KEY, hour), old(4))],
    /still had 604800000 \(7 days\)/,
    /last value|already had/,
  ],
  ['the old value long after a repeated write', [ops(...cut, set(3, KEY, hour), old(100))], /still had 604800000 \(7 days\)/, /last value/],
  [
    'the new value after a repeated write',
    [ops(...cut, old(3), set(4, KEY, hour), retention(5, hour, OWN))],
    /last value: 3600000 \(1 hour\)/,
    /disagrees/,
  ],
  [
    'another value, while the old one is unknown',
    [ops(set(2, KEY, hour), old(22))],
    /20 s after the change, had 604800000 \(7 days\)/,
    /last value/,
  ],
  [
    'only the old source, much later',
    [ops(retention(1, week), set(2, KEY, week), retention(200, week))],
    /still 604800000 \(7 days, Kafka's default\)/,
    /last value/,
  ],
  ['the override after its deletion', [ops(remove(2, KEY), old(3))], /still had the override of 604800000 \(7 days\)/, /last value/],
  [
    'the cut value after an undo',
    [ops(...cut, retention(3, hour, OWN), set(30, KEY, week), retention(31, hour, OWN))],
    /after the last change, still had 3600000 \(1 hour\)/,
    /later undone|604800000 \(7 days\) again/,
  ],
  [
    'one of two values',
    [
      ops(
        twoKeys(1, '1'),
        alter(2, 'topic:orders', [
          ['flush.ms', SET, '2'],
          ['segment.ms', SET, '2'],
        ]),
        twoKeys(3, '2'),
      ),
    ],
    /partly disagrees.* response for segment.ms/,
    /last value/,
  ],
  [
    'a topic with the old default',
    [ops(retention(1, week, OF_CLUSTER), set(2, `log.${KEY}`, hour, 'broker:'), retention(3, week, OF_CLUSTER))],
    /still had 604800000 \(7 days\)/,
    /last value/,
  ],
  [
    'the earlier of two writes in one capture',
    [ops(nodes, old(1), set(2, KEY, '100'), retention(120, '100', OWN)), atOtherBroker(set(2.05, KEY, '150'))],
    /"ui" set .* the value was still 100 \(/,
    /from 150/,
  ],
  [
    'the earlier of two concurrent writes',
    [ops(nodes, old(1), { ...set(2, KEY, '100'), takes: 1 }, retention(120, '100', OWN)), atOtherBroker(set(2.05, KEY, '150'))],
    /at about the same time/,
    /-\d+ ms/,
  ],
];

for (const [about, connections, says, neverSays] of cases)
  test(`the findings if a write is read back as ${about}`, async (t) => {
    const found = await analysed(connections);
    const text = found.map(({ row }) => `${row.title} | ${row.text}`).join('\n');
    t.regex(text, says);
    t.notRegex(text, neverSays);
    t.deepEqual(
      found.flatMap((each) => [...wordingFaults(each.row), ...unstatedNames(each)]),
      [],
    );
  });

const NOT_CONFIRMED = /not confirmed|had no effect|another value|file and a restart|changed by a request/;

for (const [about, script, isConfirmed] of [
  ['a default', [retention(1, week), set(2, KEY, hour), retention(3, hour), retention(500, hour)], true],
  ['a static value', [retention(1, week), set(2, KEY, hour), retention(3, hour, STATIC)], true],
  ["a default that is not Kafka's, much later", [retention(1, week), set(2, KEY, hour), retention(500, hour)], true],
  ["Kafka's default, after another written value", [set(1, KEY, hour), retention(2, hour), set(3, KEY, week), retention(4, week)], true],
  ['the default that it was before', [retention(1, week), set(2, KEY, week), retention(3, week)], false],
  ["Kafka's default, much later", [retention(1, hour, OWN), set(2, KEY, week), retention(500, week)], false],
  ['a default, after it was an override', [set(1, KEY, hour), retention(2, hour, OWN), retention(200, hour)], false],
] as const)
  test.serial(`a written value that is described as ${about} ${isConfirmed ? 'confirms' : "doesn't confirm"} an override`, async (t) => {
    const screen = await screenOf('timeline', scratchFile(t, 'a.pcap', captureOf(ops(...script))));
    t.is(!NOT_CONFIRMED.test(screen), isConfirmed, screen);
  });

test.serial('diff does not say that a config was not read again if it was', async (t) => {
  const file = scratchFile(t, 'a.pcap', captureOf(ops(...cut, old(3), read(4, { [KEY]: week }, OWN, 'topic:audit'))));
  t.regex(
    await screenOf('diff', '--left', 'topic:orders', '--right', 'topic:audit', file),
    /last change no response confirms: 1 \(retention.ms/,
  );
});

for (const [key, options] of [
  ['x', ['--redact']],
  ['x.password', []],
] as const)
  test.serial(`a conflicting response does not reveal the value of ${key}`, async (t) => {
    const file = scratchFile(t, 'a.pcap', captureOf(ops(set(2, key, 'new'), read(3, { [key]: 'private' }, OWN))));
    for (const command of ['summary', 'timeline'])
      for (const format of ['table', 'ndjson']) {
        const screen = await screenOf(command, '-f', format, ...options, file);
        t.regex(screen, /still had|conflictingRead/);
        t.notRegex(screen, /private/);
      }
  });

test('a deleted listener key gets the value that is set for all brokers, and is no longer listed', async (t) => {
  const file = recording('listener-limit-deleted');
  const [change] = await historyOf(file);
  t.like(change?.to, { value: '6', sourceName: 'DYNAMIC_DEFAULT_BROKER_CONFIG', isSet: false });
  t.false((await describeCapture(file)).some((row) => row.type === 'lastValue' && row.key === change?.key));
});

for (const [resource, ownSource, source] of [
  ['broker:1', OF_BROKER, OF_BROKER],
  ['broker:1', OF_BROKER, STATIC],
  ['broker:1', OF_BROKER, DEFAULT],
  ['broker:', OF_CLUSTER, STATIC],
] as const)
  test(`a listener key that is deleted from ${resource} gets the general key's value with source ${source}`, async (t) => {
    const general = { key: 'max.connections', value: '6', source };
    const own = { key: 'listener.name.plain.max.connections', value: '4', source: ownSource };
    const script = [
      describeAll(1, 'broker:1', [general, own]),
      alter(2, resource, [[own.key, DELETE, null]]),
      describeAll(3, 'broker:1', [general]),
    ];
    const history = await historyOf(captureOf(ops(...script)));
    t.not(history.length, 0);
    for (const { to } of history) t.like(to, { value: '6', source });
  });

test('a list that is described without its duplicate has not changed', async (t) => {
  const history = await historyOf(recording('list-has-duplicates'));
  t.deepEqual(
    history.map(({ clientId, effect }) => `${clientId} ${effect}`),
    ['topic-operator changed', 'topic-operator none'],
  );
});

test.serial('a new topic that did not get a value is not said to be created again', async (t) => {
  const file = scratchFile(t, 'a.pcap', captureOf(ops(create(1, { [KEY]: hour }), retention(3, week))));
  t.regex(await screenOf('timeline', file), /created the topic · later descriptions have another value/);
});

test.serial("the summary has Kafka's name for a key with underscores", async (t) => {
  const screen = await screenOf('summary', recording('key-with-underscores'));
  t.regex(screen, /only under the name log\.message\.timestamp\.type/);
  t.notRegex(screen, /a secret|plugin's secret/);
});

test('a key with underscores is matched with a key of its resource type', (t) => {
  for (const key of ['log_retention_ms', 'KAFKA_LOG_RETENTION_MS', 'retention_ms']) {
    t.is(dottedKeyOf(BROKER, key), 'log.retention.ms');
    t.is(dottedKeyOf(TOPIC, key), KEY);
  }
  for (const key of ['log.retention.ms', 'my_plugin_pin', 'listener.name.sasl_ssl.max.connections']) t.is(dottedKeyOf(BROKER, key), null);
});

test.serial('the advice on a reset that the last response contradicts is to read the config again', async (t) => {
  const screen = await screenOf('summary', recording('reset-is-restored'));
  t.regex(screen, /Do Read the config again/);
  t.notRegex(screen, /back to 2592000000 \(30 days\)/);
});
