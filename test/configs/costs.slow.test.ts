import test from 'ava';
import { findingsIn } from '../analysis/rules/scene.ts';
import { commandsIn } from './advice/follow-advice.ts';
import { printed } from './simulation/output.ts';

const recording = (name: string) => `test/data/config-costs/${name}.pcap.gz`;

test.serial('a purge reports the records that it deleted', async (t) => {
  const [cut] = await findingsIn(recording('purge'));

  t.is(cut?.code, 'retention-cut');
  t.regex(cut?.text ?? '', /\. 50 records were deleted: .* from 0 to 50\./);
});

test.serial('the advice after a purge is about the shorter retention that it left', async (t) => {
  const [cut] = await findingsIn(recording('purge'));
  t.regex(cut?.advice ?? '', /^The retention is still shorter than before the cut\. .* back to 2592000000/);
});

test.serial('a topic that a producer created again is one problem, with the configs that it lost', async (t) => {
  const findings = await findingsIn(recording('auto-created-again'));
  const [replaced] = findings;

  t.deepEqual(
    findings.map(({ code, causedBy }) => [code, causedBy]),
    [
      ['topic-replaced', null],
      ['topic-by-asking', replaced?.id],
    ],
  );
  t.regex(replaced?.text ?? '', /cleanup\.policy went from compact/);
  t.notRegex(replaced?.text ?? '', /does not show who/);
  t.deepEqual(commandsIn(replaced), ['--topic profiles --add-config cleanup.policy=compact,max.message.bytes=20000000']);
});

test.serial('the title of a cut has the shortest retention that a broker got', async (t) => {
  const [cut] = await findingsIn(recording('default-deleted'));
  t.regex(cut?.title ?? '', /from 14 days to 3 days$/);
});

test.serial('timeline names the configs in which the brokers differ', async (t) => {
  const screen = await printed(['timeline', '-f', 'table', recording('default-deleted')]);

  t.regex(screen, /log\.retention\.hours=168 on broker 1; log\.retention\.hours=72 on broker 2\./);
  t.notRegex(screen, /No known change/);
});

test.serial('timeline names the broker of each value that the deletion of a default left', async (t) => {
  const screen = await printed(['timeline', '-f', 'table', recording('default-deleted')]);

  t.regex(screen, /topic orders .* → 604800000 .* on broker 1 only/);
  t.regex(screen, /topic orders .* → 259200000 .* on broker 2 only/);
});

test.serial('with --redact, the configs in which the brokers differ have no values', async (t) => {
  const screen = await printed(['timeline', '-f', 'table', '--redact=key', recording('default-deleted')]);

  t.regex(screen, /log\.retention\.hours=/);
  t.notRegex(screen, /hours=(168|72)\b/);
});

test.serial('the outcome of a harmless change names who undid it, and a filter for that client selects it', async (t) => {
  const rows = await printed(['summary', '--rows', 'finding', '--client-id', 'team-b', recording('lost-update')]);
  t.regex(rows, /team-a\\" changed retention\.ms.*team-b\\" undid the change/);
});
