import test from 'ava';
import { DEFAULT, DELETE, hour, nodes, ops, retention, set, week } from '../analysis/rules/configs/config-lab.ts';
import { alter, captureOf, describeConfigs, describeTogether, type ScriptedExchange } from '../helpers/lab.ts';
import { scratchFile } from '../helpers/scratch.ts';
import { Source } from './simulation/keys.ts';
import { outputOf } from './simulation/output.ts';

const day = '86400000';
const ALL = Source.allBrokers;
const KEY = 'log.retention.ms';

const setDefault = (at: number, value: string) => set(at, KEY, value, 'broker:');
const deleteDefault = (at: number) => alter(at, 'broker:', [[KEY, DELETE, null]]);
const hours = { key: 'log.retention.hours', value: '168', source: DEFAULT };
const synonymsWith = (value: string) => [{ key: KEY, value, source: ALL }, hours];
const withSynonyms = (at: number, value: string, valueOfDefault: string) =>
  describeConfigs(at, 'topic:orders', [{ key: 'retention.ms', value, source: ALL, synonyms: synonymsWith(valueOfDefault) }]);
const withOverride = (at: number, synonyms: ReturnType<typeof synonymsWith>) => {
  const own = { key: 'retention.ms', value: hour, source: Source.topic };
  return describeConfigs(at, 'topic:audit', [{ ...own, synonyms: [own, ...synonyms] }]);
};

type Change = readonly [from: string | null, to: string | null, clientId: string | null];

/** The exchanges, and the changes of the default for all brokers that they show. */
const cases: Record<string, readonly [readonly ScriptedExchange[], ...Change[]]> = {
  'the synonyms show it': [
    [retention(1, week), setDefault(2, day), withSynonyms(2.5, week, day), withSynonyms(3, day, day)],
    [week, day, 'ops'],
  ],
  'the write shows it': [
    [retention(1, week), setDefault(2, day), retention(2.5, week, ALL)],
    [week, day, 'ops'],
  ],
  'the next response shows it': [
    [retention(1, week), retention(31, week, ALL), retention(61, day, ALL)],
    [week, day, null],
  ],
  'a response with the new value overtakes it': [
    [retention(1, week), setDefault(2, day), retention(2.5, day, ALL), retention(2.6, week, ALL), retention(3, day, ALL)],
    [week, day, 'ops'],
  ],
  'another topic in its response has the new default': [
    [
      describeTogether(withOverride(1, []), retention(1, week)),
      setDefault(2, day),
      describeTogether(withSynonyms(2.5, week, day), withOverride(2.5, synonymsWith(day))),
      withSynonyms(3, day, day),
    ],
    [week, day, 'ops'],
  ],
  'the default is deleted': [
    [retention(1, day, ALL), deleteDefault(2), retention(2.5, day), retention(3, week)],
    [day, week, 'ops'],
  ],
  'control: the old value is written first': [
    [retention(1, week), setDefault(2, week), retention(2.5, week, ALL), setDefault(3, day), retention(3.5, day, ALL)],
    [week, week, 'ops'],
    [week, day, 'ops'],
  ],
  'control: the old value stays with the new source': [
    [retention(1, week), retention(31, week, ALL), retention(61, week, ALL), retention(91, day, ALL)],
    [week, week, null],
    [week, day, null],
  ],
};

for (const [name, [script, ...expected]] of Object.entries(cases)) {
  test.serial(`a response with the old value and the new source: ${name}`, async (t) => {
    const { history } = await outputOf(scratchFile(t, 'a.pcap', captureOf(ops(nodes, ...script))));
    const ofDefault = history.filter(({ resourceName }) => resourceName === '');

    t.deepEqual(
      ofDefault.map(({ from, to, clientId }) => [from.value, to.value, clientId]),
      expected,
    );
    t.true(history.length - ofDefault.length <= expected.length, 'the topic only follows the default');
  });
}

for (const [name, values] of [
  ['first-default', [week, day]],
  ['second-default', ['1296000000', '1382400000']],
] as const) {
  test.serial(`the recording ${name} has one change, in the timeline and in the terminal view`, async (t) => {
    const { history, list } = await outputOf(`test/data/configs/${name}.pcap.gz`);

    t.deepEqual(
      history.map(({ resourceName, from, to, clientId }) => [resourceName, from.value, to.value, clientId?.startsWith('adminclient-')]),
      [
        ['', ...values, true],
        ['prod.mail', ...values, true],
      ],
    );
    t.deepEqual(
      list.entries.map((entry) => entry.values),
      [values],
    );
  });
}
