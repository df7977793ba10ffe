import { setImmediate } from 'node:timers/promises';
import test from 'ava';
import { diff, dissect, type ReadSettings, records, summary, timeline, trace, traffic } from '../../src/index.ts';
import { runCli } from '../helpers/run-cli.ts';

const SAMPLE = 'captures/incident-max-message-bytes.pcap.gz';
const SMALL = 'captures/kafka2.8-franz-v4.pcap';

const calls: readonly (readonly [string[], (settings: ReadSettings) => Promise<object[]>])[] = [
  [['summary'], (settings) => summary(SAMPLE, settings)],
  [['traffic'], (settings) => traffic(SAMPLE, settings)],
  [['timeline'], (settings) => timeline(SAMPLE, settings)],
  [['diff', '--left', '@+6s', '--right', '@+18s'], (settings) => diff(SAMPLE, { ...settings, left: '@+6s', right: '@+18s' })],
  [['--api', 'Produce'], (settings) => Array.fromAsync(dissect(SAMPLE, { ...settings, apis: ['Produce'] }))],
];

for (const [words, call] of calls) {
  test.serial(
    `redact and filter.topic give what ${words.join(' ')} prints with these options, and hide diagnostics' addresses`,
    async (t) => {
      const diagnostics: object[] = [];
      const rows = await call({ redact: 'key', filter: { topic: 'inv*' }, onDiagnostic: (each) => diagnostics.push(each) });
      const { stdout } = await runCli([...words, '--redact=key', '--topic', 'inv*', SAMPLE]);
      t.deepEqual(
        rows,
        stdout
          .trim()
          .split('\n')
          .map((line) => JSON.parse(line)),
      );
      t.notRegex(JSON.stringify([rows, diagnostics]), /invoices|billing|127\.0/);
    },
  );
}

test.serial('filter.error is any error where it is true, and no filter where it is false', async (t) => {
  const count = async (error?: boolean) => (await Array.fromAsync(dissect(SMALL, { filter: { error } }))).length;
  t.is(await count(true), 2);
  t.is(await count(false), await count());
});

test.serial('a setting without effect gives a process warning', async (t) => {
  const warnings: string[] = [];
  process.removeAllListeners('warning').on('warning', ({ message }) => warnings.push(message));
  const settings = { redact: true, showSecrets: true, keylogs: [], topic: 'a', unset: undefined, filter: { key: '*', colour: 'red' } };
  await summary(SMALL, settings);
  await setImmediate();
  t.deepEqual(warnings, [
    'kafka-dissect: showSecrets has no effect beside redact',
    'kafka-dissect: the setting keylogs is unknown, and ignored; did you mean keyLogs?',
    'kafka-dissect: the setting topic is unknown, and ignored; did you mean filter.topic?',
    'kafka-dissect: the setting filter.colour is unknown, and ignored',
  ]);
});

for (const [settings, name, message] of [
  [null, 'TypeError', /^the settings must be an object/],
  [{ filter: null }, 'TypeError', /filter must be an object .*, not null$/],
  [{ filter: { topic: ['a'] } }, 'TypeError', /filter.topic must be a string, not an array; .* commas/],
  [{ filter: { since: new Date() } }, 'TypeError', /filter.since must be a string, not an object of Date/],
  [{ filter: { slowerThan: 200 } }, 'FilterError', /filter.slowerThan must be a string, not a number; .*200ms/],
  [{ filter: 'topic:a' }, 'TypeError', /filter must be an object .*, not a string$/],
  [{ showSecrets: 'false' }, 'TypeError', /showSecrets must be true or false, not a string$/],
  [{ redact: 0 }, 'TypeError', /redact must be true, false or a string, not a number$/],
  [{ filter: { nonDefault: 'no' } }, 'TypeError', /filter.nonDefault must be true or false, not a string$/],
  [{ keyLogs: 'a.keys' }, 'TypeError', /keyLogs must be an array of paths, not a string$/],
  [{ keyLogs: [undefined] }, 'TypeError', /keyLogs must be an array of paths/],
  [{ signal: new AbortController() }, 'TypeError', /signal must be an AbortSignal, not an object of AbortController/],
  [{ onProgress: true }, 'TypeError', /onProgress must be a function, not a boolean/],
] as const) {
  test(`a setting of the wrong type is refused: ${message.source}`, async (t) => {
    for (const call of [dissect, records, summary, timeline, trace, traffic, diff])
      await t.throwsAsync(async () => call([SMALL, SMALL], settings as never), { name, message }, call.name);
  });
}
