import test from 'ava';
import { describe, diff, FilterError, summary, timeline } from '../../src/index.ts';
import { runCli } from '../helpers/run-cli.ts';

const INCIDENT = 'captures/incident-max-message-bytes.pcap.gz';
const WITH_BROKER_1 = 'captures/kafka4.1-segmentio-v3.pcap';

function lines(rows: readonly object[]): string {
  return rows.map((row) => `${JSON.stringify(row)}\n`).join('');
}

test('summary, describe, timeline and diff give the rows that the commands print', async (t) => {
  const filter = { resource: 'topic:invoices', key: 'max.message.bytes' };
  const sides = { left: '@2026-12-25T00:19:52Z', right: '@2026-12-25T00:20:07Z' };
  const options = ['--resource', filter.resource, '--key', filter.key];
  const cases: readonly (readonly [readonly object[], readonly string[]])[] = [
    [await summary(INCIDENT), ['summary']],
    [await timeline(INCIDENT, { filter }), ['timeline', ...options]],
    [await timeline(INCIDENT, { filter: { topic: 'nothing' } }), ['timeline', '--topic', 'nothing']],
    [await describe(INCIDENT), ['describe']],
    [await describe(INCIDENT, { filter }), ['describe', ...options]],
    [await describe(INCIDENT, { filter: { topic: 'invoices' }, redact: 'k' }), ['describe', 'topic', 'invoices', '--redact=k']],
    [await diff(INCIDENT, { ...sides, filter }), ['diff', '--left', sides.left, '--right', sides.right, ...options]],
    [await diff([INCIDENT, INCIDENT], { onUnseen: () => {} }), ['diff', INCIDENT]],
  ];
  for (const [rows, words] of cases) {
    const { stdout } = await runCli([...words, '-q', INCIDENT]);
    // The function `diff` gives its `unseen` rows to the callback.
    t.is(lines(rows), words[0] === 'diff' ? stdout.replace(/^\{"type":"unseen".*\n/gm, '') : stdout, words.join(' '));
  }
  for (const index of [1, 6]) t.true((cases[index]?.[0].length ?? 0) > 0);
  t.like(cases[2]?.[0], [{ type: 'unseen', reason: 'no-configs' }]);
});

test('describe() returns the rows of its subject, and refuses the filters that the command refuses', async (t) => {
  const rows = await describe(INCIDENT, { filter: { topic: 'invoices', key: 'max.message.bytes' } });
  t.like(rows[0], { type: 'lastValue', resourceName: 'invoices', key: 'max.message.bytes' });
  t.deepEqual(await describe(INCIDENT, { filter: { topic: 'nothing' } }), []);
  const filter = { topic: 'invoices', server: '9092' };
  await t.throwsAsync(describe(INCIDENT, { filter }), { instanceOf: FilterError, message: 'describe has no option --server' });
  await t.throwsAsync(describe(INCIDENT, { filter: { topic: 'a', clientId: 'b' } }), { instanceOf: FilterError });
});

test('diff refuses what it cannot compare', async (t) => {
  await t.throwsAsync(diff(INCIDENT), { instanceOf: FilterError, message: /^diff takes two captures/ });
  await t.throwsAsync(diff(WITH_BROKER_1, { left: 'broker:1', right: 'broker:7' }), { instanceOf: FilterError, message: /broker:7/ });
});
