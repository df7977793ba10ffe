import test, { type ExecutionContext } from 'ava';
import { diff, FilterError, timeline, type UnseenRow } from '../../src/index.ts';
import { alter, captureOf, describeConfigs, type ScriptedExchange } from '../helpers/lab.ts';
import { runCli } from '../helpers/run-cli.ts';
import { scratchFile } from '../helpers/scratch.ts';

const URL_KEY = 'sasl.oauthbearer.token.endpoint.url';
const SIDES = { left: '@+5s', right: '@+100s' };
const SIDE_OPTIONS = ['--left', SIDES.left, '--right', SIDES.right];

const fileOf = (t: ExecutionContext, ...script: ScriptedExchange[]) => scratchFile(t, 'a.pcap', captureOf({ script }));
const read = (second: number, key: string, value: string) => describeConfigs(second, 'broker:1', [{ key, value, source: 2 }]);

/** The types of the rows that a library function returns, and the reasons that it gives to `onUnseen`. */
async function answerOf(call: (onUnseen: (row: UnseenRow) => void) => Promise<readonly { readonly type: string }[]>) {
  const reasons: string[] = [];
  const rows = await call(({ reason }) => reasons.push(reason));
  return { types: [...new Set(rows.map(({ type }) => type))], reasons };
}

test('diff says that a config was altered after it was last read, also beside a difference', async (t) => {
  const key = 'num.io.threads';
  const file = fileOf(t, read(1, key, '8'), read(20, key, '16'), alter(30, 'broker:1', [[key, 0, '8']]));

  t.deepEqual(await answerOf((onUnseen) => diff(file, { ...SIDES, onUnseen })), { types: ['difference'], reasons: ['outdated'] });
  t.regex((await runCli(['diff', ...SIDE_OPTIONS, file])).stderr, /warning: Configs that were altered and not read again: 1/);
});

test('timeline says that a write got no response, also beside a change', async (t) => {
  const key = 'num.io.threads';
  const file = fileOf(t, read(1, key, '8'), read(20, key, '16'), alter(30, 'broker:1', [[key, 0, '8']], { response: null }));

  const { types, reasons } = await answerOf((onUnseen) => timeline(file, { onUnseen }));
  t.true(types.includes('history'));
  t.deepEqual(reasons, ['lost']);
  t.regex((await runCli(['timeline', file])).stderr, /warning: 1 config change may have taken effect/);
});

test('timeline says that the clocks of two captures could not be aligned, unless one ends before the other begins', async (t) => {
  const key = 'num.io.threads';
  const first = fileOf(t, read(1, key, '8'), read(20, key, '16'));
  const secondFrom = (second: number) =>
    scratchFile(t, 'b.pcap', captureOf({ client: '10.9.9.9:40000', script: [read(second, key, '16'), read(second + 20, key, '16')] }));
  const reasonsWith = async (second: string) => (await answerOf((onUnseen) => timeline([first, second], { onUnseen }))).reasons;

  t.deepEqual(await reasonsWith(secondFrom(10)), ['clocks']);
  t.deepEqual(await reasonsWith(secondFrom(1000)), []);
  t.regex((await runCli(['timeline', first, secondFrom(10)])).stderr, /warning: The captures' clocks could not be aligned/);
});

test('values that differ only behind a secret are not called equal', async (t) => {
  const file = fileOf(t, read(1, URL_KEY, 'https://app:hunter2@one.example'), read(20, URL_KEY, 'https://app:hunter2@two.example'));
  const diffWith = (settings: object) => answerOf((onUnseen) => diff(file, { ...SIDES, ...settings, onUnseen }));

  t.deepEqual(await diffWith({}), { types: [], reasons: ['masked'] });
  t.deepEqual(await diffWith({ showSecrets: true }), { types: ['difference'], reasons: [] });
  t.is((await runCli(['diff', ...SIDE_OPTIONS, '--fail-on', 'difference,incomplete', file])).code, 4);

  for (const command of [['diff', ...SIDE_OPTIONS], ['timeline']]) {
    const { stdout } = await runCli([...command, '-f', 'table', file]);
    t.regex(stdout, /compared only with --show-secrets/);
    t.notRegex(stdout, /No differences|No change found|hunter2/);
  }
});

test('a masked value that the filter leaves out raises no doubt', async (t) => {
  const file = fileOf(t, read(1, URL_KEY, 'https://app:hunter2@one.example'), read(2, 'num.io.threads', '8'));
  const { reasons } = await answerOf((onUnseen) => timeline(file, { filter: { key: 'num.io.threads' }, onUnseen }));
  t.deepEqual(reasons, []);
});

test('diff rejects instead of returning no rows, if a response is missing', async (t) => {
  const key = 'num.io.threads';
  const unanswered = { ...read(20, key, '16'), response: null };
  const file = fileOf(t, read(1, key, '8'), unanswered);

  await t.throwsAsync(diff(file, SIDES), { instanceOf: FilterError, message: /No response was seen to 1 DescribeConfigs request/ });
  t.deepEqual(await answerOf((onUnseen) => diff(file, { ...SIDES, onUnseen })), { types: [], reasons: ['lost'] });
  for (const format of ['ndjson', 'csv']) t.regex((await runCli(['diff', ...SIDE_OPTIONS, '-f', format, file])).stdout, /lost/);

  t.deepEqual(await diff(file, { left: '@+5s', right: '@+10s' }), []);
  t.deepEqual(await diff(fileOf(t, read(1, key, '8'), unanswered, read(30, key, '8')), SIDES), []);
});

test('diff returns the differences that it found, even if it may have missed others', async (t) => {
  const key = 'num.io.threads';
  const file = fileOf(t, read(1, key, '8'), read(20, key, '16'), alter(30, 'broker:1', [[key, 0, '8']]));

  t.is((await diff(file, SIDES)).length, 1);
  await t.throwsAsync(diff(file, { ...SIDES, left: '@+25s' }), { instanceOf: FilterError, message: /altered and not read again/ });
});
