import test from 'ava';
import { describe, diff, FilterError, summary, timeline } from '../../src/index.ts';
import { runCli } from '../helpers/run-cli.ts';

const INCIDENT = 'captures/incident-orders-retention.pcap.gz';

function lines(rows: readonly object[]): string {
  return rows.map((row) => `${JSON.stringify(row)}\n`).join('');
}

test('summary, describe, timeline and diff give the rows that the commands print', async (t) => {
  const filter = { resource: 'topic:orders', key: 'retention.ms' };
  const sides = { left: '@2026-11-29T18:14:00Z', right: '@2026-11-29T18:16:30Z' };
  const options = ['--resource', filter.resource, '--key', filter.key];
  const cases: readonly (readonly [readonly object[], readonly string[]])[] = [
    [await summary(INCIDENT), ['summary']],
    [await timeline(INCIDENT, { filter }), ['timeline', ...options]],
    [await timeline(INCIDENT, { filter: { topic: 'nothing' } }), ['timeline', '--topic', 'nothing']],
    [await describe(INCIDENT), ['describe']],
    [await describe(INCIDENT, { filter }), ['describe', ...options]],
    [await describe(INCIDENT, { filter: { topic: 'orders' }, redact: 'k' }), ['describe', 'topic', 'orders', '--redact=k']],
    [await diff(INCIDENT, { ...sides, filter }), ['diff', '--left', sides.left, '--right', sides.right, ...options]],
    [await diff([INCIDENT, INCIDENT], { onUnseen: () => {} }), ['diff', INCIDENT]],
  ];
  for (const [rows, words] of cases) {
    const { stdout } = await runCli([...words, '-q', INCIDENT]);
    // The function `diff` gives its `unseen` rows to the callback.
    t.is(lines(rows), words[0] === 'diff' ? stdout.replace(/^\{"type":"unseen".*\n/gm, '') : stdout, words.join(' '));
  }
  t.true((cases[1]?.[0].length ?? 0) > 0);
  t.like(cases[2]?.[0], [{ type: 'unseen', reason: 'no-configs' }]);
});

test('describe() returns the rows of its subject, and refuses the filters that the command refuses', async (t) => {
  const rows = await describe(INCIDENT, { filter: { topic: 'orders', key: 'retention.ms' } });
  t.like(rows[0], { type: 'lastValue', resourceName: 'orders', key: 'retention.ms' });
  t.deepEqual(await describe(INCIDENT, { filter: { topic: 'nothing' } }), []);
  const filter = { topic: 'orders', server: '9092' };
  await t.throwsAsync(describe(INCIDENT, { filter }), { instanceOf: FilterError, message: 'describe has no option --server' });
  await t.throwsAsync(describe(INCIDENT, { filter: { topic: 'a', clientId: 'b' } }), { instanceOf: FilterError });
});

test('diff refuses what it cannot compare', async (t) => {
  await t.throwsAsync(diff(INCIDENT), { instanceOf: FilterError, message: /^diff takes two captures/ });
  await t.throwsAsync(diff(INCIDENT, { left: 'broker:1', right: 'broker:7' }), { instanceOf: FilterError, message: /broker:7/ });
});
