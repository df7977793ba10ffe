import { stripVTControlCharacters } from 'node:util';
import test from 'ava';
import {
  alter,
  captureOf,
  describeAll,
  describeConfigs,
  metadata,
  type ScriptedConnection,
  type ScriptedExchange,
} from '../../helpers/lab.ts';
import { runInProcess } from '../../helpers/run-cli.ts';
import { scratchFile } from '../../helpers/scratch.ts';
import { batch, produce } from '../../helpers/traffic-lab.ts';
import { analysed } from '../rules/scene.ts';
import { unstatedNames, wordingFaults } from '../rules/wording.ts';
import { create } from './topic-lab.ts';

const [OWN, OF_BROKER, OF_CLUSTER, STATIC, DEFAULT, OF_LOGGER] = [1, 2, 3, 4, 5, 6];
const [KEY, BROKER_KEY, HOUR, DAY, WEEK] = ['retention.ms', 'log.retention.ms', '3600000', '86400000', '604800000'];
const MESSAGE_TOO_LARGE = 10;
const INTERVAL = 'consumer.assignment.interval.ms';
const ELECTIONS = 'unclean.leader.election.enable';

const nodes: ScriptedConnection = {
  client: '10.0.0.5:1',
  script: [
    metadata(
      0,
      [1, 2].map((id) => [id, `10.0.0.${id}`, 9092]),
    ),
  ],
};
const broker = (id: number, ...script: readonly ScriptedExchange[]): ScriptedConnection => ({
  client: `10.0.0.9:4000${id}`,
  server: `10.0.0.${id}:9092`,
  script,
});
const read = (at: number, resource: string, key: string, value: string, source = STATIC) =>
  describeConfigs(at, resource, [{ key, value, source }], { keys: [key] });
const retention = (at: number, value: string, source = STATIC, topic = 'orders') => read(at, `topic:${topic}`, KEY, value, source);
const write = (at: number, resource: string, key: string, value: string | null) =>
  alter(at, resource, [[key, value === null ? 1 : 0, value]]);
const hours = (at: number, id: number, count: string) =>
  describeConfigs(at, `broker:${id}`, [
    { key: BROKER_KEY, value: null, source: DEFAULT },
    { key: 'log.retention.hours', value: count, source: STATIC },
  ]);
const created = create(5, {}, { configs: [{ name: KEY, value: WEEK, readOnly: false, configSource: DEFAULT, isSensitive: false }] });
const CHILDREN = ['kafka.server.A', 'kafka.server.B', 'kafka.server.C'];
const loggers = (at: number, value: string) =>
  describeConfigs(
    at,
    'logger:1',
    ['kafka', ...CHILDREN].map((key) => ({ key, value, source: OF_LOGGER })),
  );
const setLogger = (at: number, key: string, value: string | null) => write(at, 'logger:1', key, value);
const followers = [broker(1, loggers(1, 'WARN'), setLogger(5, 'kafka', 'INFO'), loggers(9, 'INFO'))];
const PAGE = ['describe', '--topic', 'orders'];
const BROKERS = ['diff', '--left', 'broker:1', '--right', 'broker:2'];
const roles = (value: string) => [read(1, 'broker:1', 'process.roles', value), read(2, 'topic:orders', ELECTIONS, 'true', OF_BROKER)];

/** The patterns are matched against the screen, with single spaces for all white space. */
const screens: readonly (readonly [about: string, command: string[], connections: ScriptedConnection[], says: RegExp, never?: RegExp])[] = [
  [
    "a new topic has the brokers' default",
    PAGE,
    [broker(1, retention(1, DAY, STATIC, 'other'), created)],
    /retention.ms 86400000/,
    /604800000/,
  ],
  [
    'a new topic has the default that a broker shows later',
    PAGE,
    [broker(1, created), broker(2, hours(9, 2, '24'))],
    /retention.ms 86400000/,
  ],
  [
    'a new topic follows a later default for all brokers',
    PAGE,
    [broker(1, created, write(20, 'broker:', BROKER_KEY, DAY))],
    /retention.ms 86400000/,
  ],
  ["the controller's default is called so", PAGE, [broker(1, created)], /the defaults are the controller's .*retention.ms 604800000/],
  [
    'a new topic does not differ from an old one by the defaults of the controller',
    ['diff', '--left', 'topic:orders', '--right', 'topic:other'],
    [broker(1, retention(1, DAY, STATIC, 'other'), created)],
    /No differences/,
  ],
  [
    'a group follows a default for all brokers',
    ['timeline'],
    [
      broker(
        1,
        read(1, 'group:billing', INTERVAL, '1000', DEFAULT),
        write(2, 'broker:', `group.${INTERVAL}`, '5000'),
        read(9, 'group:billing', INTERVAL, '5000', OF_CLUSTER),
      ),
    ],
    /tool .* all brokers group.consumer.assignment.interval.ms .* inherited by group billing/,
    /nobody/,
  ],
  ['unclean elections on a node that is only a broker', PAGE, [broker(1, ...roles('broker'))], /the controller uses its own value/],
  ['unclean elections on a controller', PAGE, [broker(1, ...roles('broker,controller'))], /unclean.leader.election.enable true/, /counts/],
  [
    "a new static value is of one broker, if another topic shows the other broker's",
    ['timeline'],
    [broker(1, retention(60, WEEK, STATIC, 'other')), broker(2, retention(1, WEEK), retention(30, HOUR))],
    /on broker 2 only/,
  ],
  [
    "a broker's value is outdated, though a topic showed the new one",
    BROKERS,
    [
      broker(1, read(1, 'broker:1', BROKER_KEY, WEEK), write(3, 'broker:1', BROKER_KEY, DAY), retention(9, DAY, OF_BROKER)),
      broker(2, read(2, 'broker:2', BROKER_KEY, WEEK)),
    ],
    /altered and not read again: 1 \(log.retention.ms;/,
  ],
  [
    "a broker's value is outdated by a default for all brokers",
    BROKERS,
    [
      broker(1, read(1, 'broker:1', BROKER_KEY, WEEK), write(3, 'broker:', BROKER_KEY, DAY)),
      broker(2, read(9, 'broker:2', BROKER_KEY, DAY, OF_CLUSTER)),
    ],
    /altered and not read again: 1 \(log.retention.ms;/,
  ],
  [
    'a retention in hours is compared with one in milliseconds',
    BROKERS,
    [broker(1, hours(1, 1, '24')), broker(2, read(2, 'broker:2', BROKER_KEY, HOUR))],
    /log.retention.ms 86400000 \(1 day\) 3600000/,
  ],
  ['loggers that follow their ancestor are counted', ['timeline'], followers, /3 loggers in kafka.server/, /kafka.server.B/],
  [
    'loggers that follow their ancestor share an event',
    ['describe', 'broker', '1'],
    followers,
    /kafka.server.A, kafka.server.B and kafka.server.C of broker logger 1 changed/,
  ],
  [
    "a logger's level is in doubt after a write to root",
    ['describe', 'broker', '1'],
    [broker(1, loggers(1, 'WARN'), setLogger(5, 'root', 'INFO'))],
    /kafka WARN, may have changed since/,
  ],
  ['a new static value needs a restart', ['timeline'], [broker(2, retention(1, WEEK), retention(30, HOUR))], /file and a restart/],
  [
    'a deleted level has no values from before and after writes to an ancestor',
    ['timeline', '--key', 'kafka.server.A'],
    [
      broker(
        1,
        loggers(1, 'FATAL'),
        setLogger(5, 'kafka', null),
        setLogger(10, 'kafka.server.A', null),
        setLogger(15, 'kafka', 'INFO'),
        loggers(20, 'INFO'),
      ),
    ],
    /no override client tool deleted the override, if there was one/,
  ],
  [
    'a deleted level is not a default',
    ['timeline'],
    [broker(1, loggers(1, 'WARN'), setLogger(5, 'kafka', 'DEBUG'), setLogger(10, 'kafka', null))],
    /DEBUG → no override/,
    /default/,
  ],
  [
    'a deleted level is the one that the broker reports afterwards',
    ['timeline'],
    [broker(1, loggers(1, 'WARN'), setLogger(5, 'kafka.server.A', 'DEBUG'), setLogger(10, 'kafka.server.A', null), loggers(30, 'WARN'))],
    /DEBUG → WARN/,
    /default/,
  ],
  [
    'a finding calls a deleted level inherited',
    ['summary', '--full'],
    [broker(1, loggers(1, 'DEBUG'), setLogger(5, 'kafka', null))],
    /last value: an inherited level/,
    /the default/,
  ],
  [
    'a level that an ancestor overwrote was applied',
    ['timeline', '--key', 'kafka.server.A'],
    [broker(1, loggers(1, 'WARN'), setLogger(5, 'kafka.server.A', 'DEBUG'), setLogger(10, 'kafka', 'WARN'), loggers(90, 'WARN'))],
    /DEBUG client tool set it/,
    /no effect/,
  ],
  ['the closing list counts loggers', [], followers, /Changes seen in these responses broker logger 1: 4 loggers in kafka WARN → INFO/],
  [
    'the closing list names the broker of a static value',
    [],
    [broker(1, retention(2, WEEK, STATIC, 'other')), broker(2, retention(1, WEEK), retention(30, HOUR))],
    /topic orders at 10.0.0.2:9092: retention.ms/,
  ],
];

for (const [about, command, connections, says, never] of screens) {
  test.serial(`inherited values: ${about}`, async (t) => {
    const path = scratchFile(t, 'lab.pcap', captureOf(nodes, ...connections));
    const { stdout } = await runInProcess([...command, path], { columns: 120, rows: 50 });
    const text = stripVTControlCharacters(stdout.toString()).replaceAll(/\s+/g, ' ');
    t.regex(text, says);
    if (never) t.notRegex(text, never);
  });
}

test("inherited values: a finding has the brokers' default of a new topic", async (t) => {
  const limit = { name: 'max.message.bytes', value: '1048588', readOnly: false, configSource: DEFAULT, isSensitive: false };
  const refused = produce(9, { 'orders-0': { records: [batch(2, { valueBytes: 1500 })], errorCode: MESSAGE_TOO_LARGE } });
  const found = await analysed([
    nodes,
    broker(1, read(1, 'broker:1', 'message.max.bytes', '1000'), create(5, {}, { configs: [limit] }), refused),
  ]);
  t.regex(found.map(({ row }) => row.text).join(), /max.message.bytes was 1000\b/);
});

const allOfTopic = (at: number, value: string) => describeAll(at, 'topic:orders', [{ key: KEY, value, source: STATIC }]);
const restart = (key: string, from: string, to: string) => broker(2, read(1, 'broker:2', key, from), read(30, 'broker:2', key, to));

/** The patterns are matched against `code: title | text` of the findings, one a line. */
const findings: readonly (readonly [about: string, connections: ScriptedConnection[], says: RegExp, never?: RegExp])[] = [
  [
    'a cut that a broker and a topic show is one finding',
    [broker(2, hours(1, 2, '72'), retention(2, '259200000', DEFAULT), hours(30, 2, '1'), retention(31, HOUR, DEFAULT))],
    /^retention-cut: Default retention of broker 2 was cut from 3 days to 1 hour \| .*restarts.* topic "orders"[^\n]*$/,
  ],
  ['a cut that only a topic shows', [broker(2, retention(1, WEEK), retention(30, HOUR))], /^retention-cut: Default retention of broker 2/],
  ['a longer retention', [restart(BROKER_KEY, DAY, WEEK)], /^config-changed: The static value of log.retention.ms changed on broker 2/],
  ['fewer in-sync replicas', [restart('min.insync.replicas', '2', '1')], /^safety-lowered: .* was lowered for broker 2/],
  [
    'an address that may lead to several brokers',
    [broker(7, retention(1, WEEK), retention(30, HOUR))],
    /^retention-cut: .*or brokers differ/,
  ],
  [
    'another broker keeps the old value',
    [broker(1, allOfTopic(60, WEEK)), broker(2, allOfTopic(1, WEEK), allOfTopic(30, HOUR))],
    /^brokers-disagree: .*Broker 1 reports 604800000 \(7 days, /m,
  ],
  [
    'another broker is not asked again',
    [broker(1, allOfTopic(2, WEEK)), broker(2, allOfTopic(1, WEEK), allOfTopic(30, HOUR))],
    /^retention-cut/,
    /disagree|Another broker/,
  ],
  [
    'a deleted override leaves each broker its own value',
    [broker(1, retention(1, DAY, OWN), write(2, 'topic:orders', KEY, null), retention(10, WEEK)), broker(2, retention(11, HOUR))],
    /retention.ms was still 3600000 \(1 hour\) on broker 2; 604800000 \(7 days\) on broker 1/,
  ],
];

for (const [about, connections, says, never] of findings) {
  test(`static values: ${about}`, async (t) => {
    const found = await analysed([nodes, ...connections]);
    const text = found.map(({ row }) => `${row.code}: ${row.title} | ${row.text}`).join('\n');
    t.regex(text, says);
    if (never) t.notRegex(text, never);
    t.deepEqual(
      found.flatMap((each) => [...wordingFaults(each.row), ...unstatedNames(each)]),
      [],
    );
  });
}
