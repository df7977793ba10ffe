import test, { type ExecutionContext } from 'ava';
import { findSubject } from '../../src/cli/run/find-subject.ts';
import { Run } from '../../src/cli/run/run.ts';
import { describeAnswer } from '../../src/library/describe.ts';
import { pageOf } from '../analysis/queries/describe/page.ts';
import { offsetFetch } from '../helpers/group-lab.ts';
import { captureOf, describeConfigs, type ScriptedExchange } from '../helpers/lab.ts';
import { runCli, withStreams } from '../helpers/run-cli.ts';
import { scratchFile } from '../helpers/scratch.ts';
import { batch, produce, topicNames } from '../helpers/traffic-lab.ts';

const INCIDENT = 'captures/incident-max-message-bytes.pcap.gz';
const GROUPS = 'test/data/answers/brokers/stuck-consumer.pcap.gz';

const described = (at: number, resource: string) => describeConfigs(at, resource, [{ key: 'retention.ms', value: '1' }]);
const fileOf = (t: ExecutionContext, ...script: ScriptedExchange[]) => scratchFile(t, 'a.pcap', captureOf({ script }));

for (const [name, file] of [
  ['invoices', INCIDENT],
  ['oncall-laptop', INCIDENT],
  ['127.0.20.2', INCIDENT],
  ['1', INCIDENT],
  ['127.0.10.2:9092', INCIDENT],
  ['refund-worker', GROUPS],
] as const) {
  test.serial(`the pass that finds ${name} also has its page`, async (t) => {
    t.plan(1);
    await withStreams((streams) =>
      Run.of({ inputs: [file], operand: '', afterRedact: undefined, nameHint: null }, streams, async (run) => {
        const answer = await findSubject(name, {}, run, (filter) => describeAnswer([file], { filter }, true));
        t.truthy(answer?.record);
      }),
    );
  });
}

test.serial('a wrong guess of the kind changes neither the rows nor the closing summary', async (t) => {
  const file = fileOf(t, described(0, 'topic:2024'), described(1, 'group:quiet'));
  t.deepEqual(await runCli(['describe', '2024', file]), await runCli(['describe', 'topic', '2024', file]));
  t.deepEqual(await runCli(['describe', 'quiet', file]), await runCli(['describe', 'group', 'quiet', file]));
});

test.serial("a group that only asked for offsets doesn't make its client's name ambiguous", async (t) => {
  const file = fileOf(t, { ...offsetFetch(0, -1), clientId: 'billing' });
  t.regex(await pageOf(['group', 'billing'], file), /^Group "billing"/);
  t.regex(await pageOf(['billing'], file), /^Client "billing"/);
});

test.serial('a name is ambiguous even if its second subject comes after the first mention, or outside the time range', async (t) => {
  const file = fileOf(t, described(0, 'topic:a'), { ...described(20, 'topic:b'), clientId: 'a' });
  for (const range of [[], ['--until', '+5s'], ['--since', '+5s']]) {
    const { code, stderr } = await runCli(['describe', 'a', ...range, file]);
    t.is(code, 2);
    t.regex(stderr, /2 subjects are named a/);
  }
});

test.serial('timeline and trace notice a second subject of the same name in the last request', async (t) => {
  const written = (at: number, topic: string, clientId: string) => produce(at, { [`${topic}-0`]: { records: [batch(1)] } }, { clientId });
  const clientLast = fileOf(t, topicNames(0, 'a'), written(1, 'a', 'writer'), written(2, 'b', 'a'));
  const topicLast = fileOf(t, written(0, 'b', 'a'), written(1, 'a', 'writer'));

  for (const command of ['timeline', 'trace']) {
    for (const file of [clientLast, topicLast]) t.regex((await runCli([command, 'a', file])).stderr, /2 subjects are named a/);
    t.deepEqual(await runCli([command, 'b', topicLast]), await runCli([command, 'topic', 'b', topicLast]));
  }
});

test.serial('a subject outside the time range is not reported as unknown', async (t) => {
  const { code, stderr } = await runCli(['describe', 'oncall-laptop', '--until', '+1s', INCIDENT]);
  t.is(code, 0);
  t.regex(stderr, /Nothing matches/);
});
