import test from 'ava';
import type { FindingRow } from '../../../src/contract/rows.ts';
import { runCli } from '../../helpers/run-cli.ts';

const recording = (name: string) => `test/data/findings/${name}.pcap.gz`;

async function problemsOf(words: string, file: string): Promise<string[]> {
  const { stdout } = await runCli([...words.split(' '), '-q', file]);
  const rows: FindingRow[] = stdout
    .split('\n')
    .filter(Boolean)
    .map((line) => JSON.parse(line));
  return rows.filter(({ severity }) => severity === 'problem').map(({ code }) => code);
}

for (const [words, file, code] of [
  ['describe group billing-wipe-1', recording('only-replica-wiped'), 'records-lost'],
  ['summary --group billing-wipe-1', recording('only-replica-wiped'), 'records-lost'],
  ['describe client billing-0', recording('only-replica-wiped'), 'records-lost'],
  ['summary --client-id billing-0', recording('only-replica-wiped'), 'records-lost'],
  ['describe group carts-api', 'test/data/answers/network/mtu-fetch-at-client.pcap.gz', 'never-acknowledged'],
  ['describe client billing', recording('one-group-for-two-topics'), 'assignment-mismatch'],
] as const)
  test(`the rows of ${words} have the problem ${code}, as the page does`, async (t) => {
    t.true((await problemsOf(words, file)).includes(code));
  });

test('lost records do not concern a group that does not read the topic', async (t) => {
  t.false((await problemsOf('summary --group other', recording('only-replica-wiped'))).includes('records-lost'));
});
