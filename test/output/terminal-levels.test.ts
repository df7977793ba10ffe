import test, { type ExecutionContext } from 'ava';
import {
  DEFAULT_CONFIG,
  DYNAMIC_BROKER_CONFIG,
  DYNAMIC_DEFAULT_BROKER_CONFIG,
  DYNAMIC_TOPIC_CONFIG,
  STATIC_BROKER_CONFIG,
} from '../../src/protocol/schema/enums.ts';
import {
  type Config,
  captureOf,
  cutResponse,
  describeConfigs,
  metadata,
  type ScriptedConnection,
  type ScriptedExchange,
} from '../helpers/lab.ts';
import { runInProcess } from '../helpers/run-cli.ts';
import { scratchFile } from '../helpers/scratch.ts';

// What the terminal view concludes from the levels, servers and clusters of responses.

const SERVER_1 = '10.0.0.1:9092';
const SERVER_2 = '10.0.0.2:9092';
const SERVER_3 = '10.0.0.3:9092';

const setOnTopic = (key: string, value: string): Config => ({ key, value, source: DYNAMIC_TOPIC_CONFIG });
const setOnBroker = (key: string, value: string): Config => ({ key, value, source: DYNAMIC_BROKER_CONFIG });
const setForAllBrokers = (key: string, value: string): Config => ({ key, value, source: DYNAMIC_DEFAULT_BROKER_CONFIG });
const setInFile = (key: string, value: string): Config => ({ key, value, source: STATIC_BROKER_CONFIG });
const byDefault = (key: string, value: string | null): Config => ({ key, value, source: DEFAULT_CONFIG });

/** A config's synonyms are the config itself, and then the values that it overrides. */
const withSynonyms = (config: Config, ...overridden: Config[]): Config => ({ ...config, synonyms: [config, ...overridden] });

type RequestOptions = Parameters<typeof describeConfigs>[3];
const describeTopic = (configs: readonly Config[], options?: RequestOptions) => describeConfigs(0, 'topic:orders', configs, options);
const describeBroker = (configs: readonly Config[]) => describeConfigs(0, 'broker:1', configs);
/** The topic has only the made-up key `size`. */
const describeSize = (value: string) => describeTopic([setOnTopic('size', value)]);
const metadataOfCluster = (id: string) => metadata(0, [[1, '10.0.0.1', 9092]], id);

/** One connection for each step, a second apart. */
function connectionsTo(...steps: (readonly [server: string, ...script: ScriptedExchange[]])[]): ScriptedConnection[] {
  return steps.map(([server, ...script], second) => ({
    client: `10.0.0.9:${40_000 + second}`,
    server,
    script: script.map((exchange, index) => ({ ...exchange, at: second + index / 10 })),
  }));
}

function atOneServer(...exchanges: ScriptedExchange[]): ScriptedConnection[] {
  return connectionsTo(...exchanges.map((exchange) => [SERVER_1, exchange] as const));
}

/** The lines on a wide terminal, without their indentation. The last one is empty. */
async function screenOf(t: ExecutionContext, connections: readonly ScriptedConnection[], ...args: string[]): Promise<string[]> {
  const file = scratchFile(t, 'a.pcap', captureOf(...connections));
  const { stdout } = await runInProcess(['-q', '--no-color', ...args, file], { columns: 200, rows: 24 });
  return stdout
    .toString()
    .split('\n')
    .map((line) => line.trim());
}

/** The lines between a heading and the next empty line; undefined if there is no such heading. */
function listBelow(screen: readonly string[], heading: string): string[] | undefined {
  const start = screen.findIndex((line) => line.startsWith(heading));
  return start < 0 ? undefined : screen.slice(start + 1, screen.indexOf('', start));
}

/** The cells that follow a key in the table of configs. Cells are at least two spaces apart. */
function cellsOf(screen: readonly string[], key: string): string[] | undefined {
  const rows = screen.map((line) => line.split(/ {2,}/));
  return rows.find(([first]) => first === key)?.slice(1);
}

const TOPIC_RETENTION = setOnTopic('retention.ms', '1');
const MILLIS_SET = setForAllBrokers('log.retention.ms', '5');
const MILLIS_UNSET = byDefault('log.retention.ms', null);
const HOURS_IN_FILE = setInFile('log.retention.hours', '2');
/** While log.retention.ms is set dynamically, a broker describes log.retention.hours as 168, whatever its file has. */
const MASKED_HOURS = setInFile('log.retention.hours', '168');

const TOPIC_WITH_ONE_LEVEL = describeTopic([withSynonyms(TOPIC_RETENTION)]);
const TOPIC_WITH_ALL_LEVELS = describeTopic([
  withSynonyms(TOPIC_RETENTION, MILLIS_SET, setInFile('log.retention.hours', '72'), byDefault('log.retention.hours', '168')),
]);
const BROKER_WITH_HOURS = describeBroker([MILLIS_UNSET, withSynonyms(HOURS_IN_FILE)]);

/** The lists at the end of the output. One that a case leaves out must not be printed. */
interface ListCase {
  readonly title: string;
  readonly connections: readonly ScriptedConnection[];
  readonly changes?: string[];
  readonly differences?: string[];
}

const LIST_CASES: readonly ListCase[] = [
  {
    title: 'only log.retention.ms changes, although log.retention.hours is listed and omitted along with it',
    connections: atOneServer(TOPIC_WITH_ONE_LEVEL, TOPIC_WITH_ALL_LEVELS, TOPIC_WITH_ONE_LEVEL),
    changes: [
      'topic orders: log.retention.ms (set for all brokers), which retention.ms overrides',
      '(not set) → 5 in #2 → (not set) in #3',
    ],
  },
  {
    title: 'a key in hours that both responses list can change',
    connections: atOneServer(
      TOPIC_WITH_ALL_LEVELS,
      describeTopic([withSynonyms(TOPIC_RETENTION, MILLIS_SET, setInFile('log.retention.hours', '48'))]),
    ),
    changes: ['topic orders: log.retention.hours (static broker config), which retention.ms overrides', '72 (3 days) → 48 (2 days) in #2'],
  },
  {
    title: 'synonyms that were cut off are not unset',
    connections: [
      ...atOneServer(TOPIC_WITH_ALL_LEVELS),
      { client: '10.0.0.8:1', script: cutResponse({ ...TOPIC_WITH_ALL_LEVELS, at: 1 }, 0.45), closedBy: null },
    ],
  },
  {
    title: 'a masked key in hours does not change, without synonyms',
    connections: atOneServer(BROKER_WITH_HOURS, describeBroker([MILLIS_SET, MASKED_HOURS]), BROKER_WITH_HOURS),
    changes: ['broker 1: log.retention.ms', '(no value) → 5 in #2 → (no value) in #3'],
  },
  {
    title: 'a masked key in hours does not change, with a synonym',
    connections: atOneServer(
      BROKER_WITH_HOURS,
      describeBroker([MILLIS_SET, { ...MASKED_HOURS, synonyms: [HOURS_IN_FILE] }]),
      BROKER_WITH_HOURS,
    ),
    changes: ['broker 1: log.retention.ms', '(no value) → 5 in #2 → (no value) in #3'],
  },
  {
    title: 'a key that is asked for by name can disappear and return',
    connections: atOneServer(
      describeTopic([setOnTopic('size', '1')], { keys: ['size'] }),
      describeTopic([], { keys: ['size'] }),
      describeTopic([setOnTopic('size', '2')], { keys: ['size'] }),
    ),
    changes: ['topic orders: size', '1 → (not listed) in #2 → 2 in #3'],
  },
  {
    title: 'an old broker returns nothing for an empty list of keys',
    connections: atOneServer(describeSize('1'), describeTopic([], { keys: [], version: 2 }), describeSize('1')),
  },
  {
    title: 'a newer broker returns all keys for an empty list',
    connections: atOneServer(describeSize('1'), describeTopic([setOnTopic('weight', '1')], { keys: [] })),
    changes: ['topic orders: weight', '(not listed) → 1 in #2', 'topic orders: size', '1 → (not listed) in #2'],
  },
  {
    title: 'the synonyms of two brokers are no change',
    connections: connectionsTo(
      [SERVER_2, describeTopic([withSynonyms(TOPIC_RETENTION, setOnBroker('log.retention.ms', '7'))])],
      [SERVER_1, describeTopic([TOPIC_RETENTION])],
      [SERVER_1, TOPIC_WITH_ONE_LEVEL],
    ),
  },
  {
    title: 'a value that only another broker reported is listed',
    connections: connectionsTo(
      [SERVER_1, describeSize('7')],
      [SERVER_2, describeSize('60')],
      [SERVER_3, describeSize('1')],
      [SERVER_1, describeSize('1')],
    ),
    changes: ['topic orders: size', '7 → 1 in #4'],
    differences: ['topic orders: size', `7 at ${SERVER_1} in #1, 60 at ${SERVER_2} in #2, 1 at ${SERVER_3} in #3`],
  },
  {
    title: 'brokers of one cluster share a change',
    connections: connectionsTo(
      [SERVER_1, metadataOfCluster('a'), describeSize('1')],
      [SERVER_2, metadataOfCluster('a'), describeSize('1')],
      [SERVER_1, describeSize('2')],
      [SERVER_2, describeSize('2')],
    ),
    changes: ['topic orders: size', '1 → 2 in #3'],
  },
  {
    title: 'the same change in two clusters is listed for each',
    connections: connectionsTo(
      [SERVER_1, metadataOfCluster('a'), describeSize('1')],
      [SERVER_2, metadataOfCluster('b'), describeSize('1')],
      [SERVER_1, describeSize('2')],
      [SERVER_2, describeSize('2')],
    ),
    changes: [`topic orders at ${SERVER_1}: size`, '1 → 2 in #3', `topic orders at ${SERVER_2}: size`, '1 → 2 in #4'],
  },
  {
    title: 'servers that may be of two clusters are both named',
    connections: connectionsTo(
      [SERVER_1, describeSize('1')],
      [SERVER_2, describeSize('1')],
      [SERVER_1, describeSize('2')],
      [SERVER_2, describeSize('2')],
    ),
    changes: [`topic orders at ${SERVER_1}, ${SERVER_2}: size`, '1 → 2 first in #3'],
  },
  {
    title: 'two clusters at one address are not compared',
    connections: connectionsTo(
      [SERVER_1, metadataOfCluster('a'), describeSize('1')],
      [SERVER_1, metadataOfCluster('b')],
      [SERVER_1, describeSize('2')],
      [SERVER_1, metadataOfCluster('a'), describeSize('1')],
    ),
  },
  {
    title: 'a server is still compared once its cluster is known',
    connections: connectionsTo(
      [SERVER_2, metadataOfCluster('a')],
      [SERVER_1, describeSize('1')],
      [SERVER_1, metadataOfCluster('b'), describeSize('2')],
    ),
    changes: [`topic orders at ${SERVER_1}: size`, '1 → 2 in #2'],
  },
];

for (const { title, connections, changes, differences } of LIST_CASES) {
  test.serial(`closing lists: ${title}`, async (t) => {
    const screen = await screenOf(t, connections);
    t.deepEqual(listBelow(screen, 'Changes seen'), changes);
    t.deepEqual(listBelow(screen, 'Differences seen'), differences);
  });
}

test.serial('a masked key in hours does not change under --redact', async (t) => {
  const screen = await screenOf(t, atOneServer(BROKER_WITH_HOURS, describeBroker([MILLIS_SET, MASKED_HOURS])), '--redact');
  const changedKeys = listBelow(screen, 'Changes seen')?.filter((line) => line.includes('log.retention'));
  t.deepEqual(changedKeys, ['broker 1: log.retention.ms']);
  t.is(listBelow(screen, 'Differences seen'), undefined);
});

test.serial('a long value says that it differs beyond the part that is shown', async (t) => {
  const replicas = Array.from({ length: 100 }, (_, partition) => `${partition}:1`);
  const changedAtBothEnds = replicas.with(2, '2:7').with(97, '97:7');
  const screen = await screenOf(t, atOneServer(describeSize(replicas.join()), describeSize(changedAtBothEnds.join())));
  t.regex(listBelow(screen, '#2')?.join(' ') ?? '', /2:7,.*… \(the rest differs too; --full shows all\)/);
});

/** This is the default from Kafka 4.0 on, which no longer has message.downconversion.enable and message.format.version. */
const KAFKA_4_DEFAULT = byDefault('message.timestamp.after.max.ms', '3600000');
const MANY_STATIC_CONFIGS = Array.from({ length: 12 }, (_, index) => setInFile(`k${index}`, 'v'));

interface TableCase {
  readonly title: string;
  readonly exchange: ScriptedExchange;
  readonly key: string;
  readonly cells: [value: string, level: string, note?: string];
}

const TABLE_CASES: readonly TableCase[] = [
  {
    title: "a masked key has the file's value",
    exchange: describeBroker([{ ...MASKED_HOURS, synonyms: [HOURS_IN_FILE] }, MILLIS_SET]),
    key: 'log.retention.hours',
    cells: [
      '2',
      'static broker config',
      '(overridden by log.retention.ms; taken from the synonyms, since the broker wrongly describes log.retention.hours as 168)',
    ],
  },
  {
    title: 'a masked key without synonyms is unknown',
    exchange: describeBroker([MASKED_HOURS, MILLIS_SET]),
    key: 'log.retention.hours',
    cells: [
      '(unknown)',
      'static broker config',
      '(overridden by log.retention.ms; the broker wrongly describes log.retention.hours as 168, whatever its file has)',
    ],
  },
  {
    title: 'a resolved value names its placeholder',
    exchange: describeBroker([
      { ...setOnBroker('compression.type', 'zstd'), synonyms: [setOnBroker('compression.type', `\${file:/a:b}`)] },
    ]),
    key: 'compression.type',
    cells: ['zstd', 'set on the broker', `(resolved from \${file:/a:b})`],
  },
  {
    title: 'an ignored value is listed among many static ones',
    exchange: describeBroker([...MANY_STATIC_CONFIGS, setInFile('leader.replication.throttled.rate', '9')]),
    key: 'leader.replication.throttled.rate',
    cells: ['9', 'static broker config', '(ignored because Apache Kafka uses this key only if it is set dynamically)'],
  },
  {
    title: "on a broker before Kafka 4, a value that equals Kafka 4's default is called the broker's default",
    exchange: describeTopic([KAFKA_4_DEFAULT, byDefault('message.downconversion.enable', 'true')]),
    key: 'message.timestamp.after.max.ms',
    cells: ['3600000 (1 hour)', "the broker's default"],
  },
  {
    title: 'an override of a key that Kafka 4 removed does not prove an older broker',
    exchange: describeTopic([KAFKA_4_DEFAULT, setOnTopic('message.downconversion.enable', 'true')]),
    key: 'message.timestamp.after.max.ms',
    cells: ['3600000 (1 hour)', "Kafka's default"],
  },
  {
    title: 'the message format of Kafka 0.11 is a default',
    exchange: describeTopic([byDefault('message.format.version', '0.11.0-IV2')], { version: 0 }),
    key: 'message.format.version',
    cells: ['0.11.0-IV2', "Kafka's default"],
  },
];

for (const { title, exchange, key, cells } of TABLE_CASES) {
  test.serial(`table: ${title}`, async (t) => {
    t.deepEqual(cellsOf(await screenOf(t, atOneServer(exchange)), key), cells);
  });
}

test.serial("--non-default keeps a later release's default, and --rows config keeps the wire's value of a masked key", async (t) => {
  const connections = atOneServer(
    describeTopic([KAFKA_4_DEFAULT, byDefault('message.format.version', '3.0-IV1')]),
    describeBroker([MASKED_HOURS, MILLIS_SET]),
  );
  const lines = await screenOf(t, connections, '--rows', 'config', '--non-default');
  const values = lines.slice(0, -1).map((line) => JSON.parse(line).value);
  t.deepEqual(values, ['3600000', '168', '5']);
});
