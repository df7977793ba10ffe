import test from 'ava';
import { runInProcess } from '../helpers/run-cli.ts';
import { scratchFile } from '../helpers/scratch.ts';

const CAPTURE = 'test/data/config-costs/default-deleted.pcap.gz';

for (const [left, right, from, to] of [
  ['server:10.7.0.1', 'server:10.7.0.2', '604800000', '259200000'],
  ['@22:13:10', '@22:13:30', '1209600000', '259200000'],
] as const) {
  test.serial(`diff ${left} ${right} means the same as --left and --right`, async (t) => {
    const plain = await runInProcess(['diff', left, right, CAPTURE]);
    const named = await runInProcess(['diff', '--left', left, '--right', right, CAPTURE]);

    t.is(plain.code, 0);
    t.regex(plain.stdout.toString(), new RegExp(`"left":.*"${from}".*"right":.*"${to}"`));
    t.is(plain.stdout.toString(), named.stdout.toString());
  });
}

for (const [text, hasHint] of [
  ['{"orders": {"retention.ms": 1000}}', true],
  ['orders:\n  cleanup.policy: compact\n', true],
  ['some notes on the incident\n', false],
] as const) {
  test.serial(`the refusal of ${JSON.stringify(text)} ${hasHint ? 'points' : "doesn't point"} to the recipe`, async (t) => {
    const { code, stderr } = await runInProcess(['diff', scratchFile(t, 'wanted', Buffer.from(text)), CAPTURE]);

    t.is(code, 1);
    t.is(stderr.includes('docs/jq.md'), hasHint);
  });
}
