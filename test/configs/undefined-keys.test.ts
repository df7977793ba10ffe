import test from 'ava';
import { caveatOf } from '../../src/configs/wording/caveats.ts';
import { configKey, configKeys } from '../../src/protocol/schema/config-keys.ts';
import {
  BROKER,
  DEFAULT_CONFIG,
  DYNAMIC_BROKER_CONFIG,
  DYNAMIC_DEFAULT_BROKER_CONFIG,
  STATIC_BROKER_CONFIG,
} from '../../src/protocol/schema/enums.ts';
import { NEWEST_RELEASE } from '../../src/protocol/schema/generated/key-table.ts';
import { captureOf, describeAll } from '../helpers/lab.ts';
import { runCli } from '../helpers/run-cli.ts';
import { scratchFile } from '../helpers/scratch.ts';

interface Entry {
  readonly value?: string | null;
  readonly source?: number | null;
  /** Another key of the same response, which has a value. */
  readonly beside?: string;
}

function noteOf(key: string, { value = null, source = STATIC_BROKER_CONFIG, beside }: Entry = {}): string | null {
  const otherEntry = (name: string) => (name === beside ? { key: name, value: '1', source: DEFAULT_CONFIG } : undefined);
  return caveatOf({ type: BROKER, name: '1' }, { key, value, source }, otherEntry);
}

const misspellingOf = (key: string) => `Apache Kafka has no such key; probably a misspelling of ${key}`;
const removedAfter = (release: string) => `this key was removed after Apache Kafka ${release}`;

for (const [key, intended] of [
  ['log.retention.hour', 'log.retention.hours'],
  ['log.retnetion.hours', 'log.retention.hours'],
  ['log.retention.housr', 'log.retention.hours'],
  ['log.dris', 'log.dirs'],
  ['num.io.threats', 'num.io.threads'],
  ['min.in.sync.replicas', 'min.insync.replicas'],
  ['Log.Cleanup.Policy', 'log.cleanup.policy'],
  ['auto-create-topic-enabled', 'auto.create.topics.enable'],
  ['listener.name.outside.ssl.keystore.locaton', 'ssl.keystore.location'],
  ['super.user', 'super.users'],
] as const) {
  test(`the broker key ${key} is noted as a misspelling of ${intended}`, (t) => {
    for (const source of [STATIC_BROKER_CONFIG, DYNAMIC_BROKER_CONFIG, DYNAMIC_DEFAULT_BROKER_CONFIG])
      t.is(noteOf(key, { source }), misspellingOf(intended));
  });
}

test('withheld keys of plugins and vendors get no note', (t) => {
  const keys = [
    'super.users',
    'allow.everyone.if.no.acl.found',
    'cruise.control.metrics.topic',
    'confluent.metrics.reporter.bootstrap.servers',
    'rsm.config.storage.backend.class',
    'remote.log.metadata.topic.replication.factor',
    'strimzi.authorization.client.id',
    'listener.name.outside.plain.sasl.jaas.config',
    'listener.name.outside.ssl.key.password',
    'log.retention.days',
    'queued.min.requests',
    'sort',
  ];
  t.deepEqual(
    keys.filter((key) => noteOf(key) !== null),
    [],
  );
});

test("none of Kafka's current broker keys is called removed or misspelled", (t) => {
  const keys = [...configKeys().keys()].filter((key) => configKey(BROKER, key)?.until === NEWEST_RELEASE);
  t.true(keys.length > 300);
  t.deepEqual(
    keys.filter((key) => /removed|misspelling/.test(noteOf(key) ?? '')),
    [],
  );
});

/** Keys that show the broker's release. */
const ON_3_3 = { beside: 'early.start.listeners' };
const ON_4_2 = { beside: 'group.streams.max.size' };

for (const [title, key, entry, expected] of [
  ['a key that 4.0 removed', 'log.message.format.version', {}, removedAfter('3.9')],
  ['a key that 3.0 removed', 'advertised.host.name', {}, removedAfter('2.8')],
  [
    'a removed key that was set dynamically',
    'log.message.downconversion.enable',
    { ...ON_4_2, source: DYNAMIC_BROKER_CONFIG },
    removedAfter('3.9'),
  ],
  ['a key of 3.4 to 3.9 on a broker that is too old for it', 'zookeeper.metadata.migration.enable', ON_3_3, null],
  ['that key on a broker of unknown release', 'zookeeper.metadata.migration.enable', {}, null],
  ['that key on a later broker', 'zookeeper.metadata.migration.enable', ON_4_2, removedAfter('3.9')],
  ['a removed key whose value an older broker shows', 'log.message.format.version', { value: '3.0-IV1' }, null],
  ['a removed key that is not set', 'zookeeper.connect', { source: DEFAULT_CONFIG }, null],
  ['a removed key in version 0, which has no sources', 'advertised.host.name', { source: null }, null],
  ['a removed password on a broker of any release', 'password.encoder.secret', { beside: 'num.io.threads' }, null],
  ['a removed password on a later broker', 'password.encoder.secret', { beside: 'group.streams.max.size' }, removedAfter('3.9')],
  ["a vendor's similar key, whose value is shown", 'log.retention.hour', { value: '1' }, null],
] as const) {
  test(`the note on ${title} is: ${expected ?? 'none'}`, (t) => {
    t.is(noteOf(key, entry), expected);
  });
}

test('removed and misspelled keys are listed with their notes among many static configs', async (t) => {
  const plugins = Array.from({ length: 12 }, (_, index) => `plugin.option${index}`);
  const configs = ['log.retention.hour', 'zookeeper.connect', ...plugins].map((key) => ({
    key,
    value: null,
    source: STATIC_BROKER_CONFIG,
    isSensitive: true,
  }));
  const file = scratchFile(t, 'a.pcap', captureOf({ script: [describeAll(1, 'broker:1', configs)] }));

  for (const command of [[], ['describe', 'broker', '1'], ['timeline', '--key', 'log.retention.hour,zookeeper.connect']]) {
    const { stdout } = await runCli([...command, '-f', 'table', file]);
    t.true(stdout.includes(misspellingOf('log.retention.hours')), stdout);
    t.true(stdout.includes(removedAfter('3.9')), stdout);
  }
});
