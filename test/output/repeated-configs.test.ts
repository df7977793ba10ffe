// The printers format each distinct list of configs once. These tests check that nothing of one resource or run shows in another.
import test, { type ExecutionContext } from 'ava';
import { type Config, captureOf, describeConfigs, type ScriptedExchange } from '../helpers/lab.ts';
import { runCli } from '../helpers/run-cli.ts';
import { scratchFile } from '../helpers/scratch.ts';

const configsWith = (retention: string): Config[] => [
  { key: 'retention.ms', value: retention, source: 1 },
  { key: 'cleanup.policy', value: 'compact,delete', source: 1 },
  { key: 'a.password', value: 'hunter2', source: 1, isSensitive: true },
];
const RETENTIONS = ['1000', '1000', '1000', '2000', '1000', '2000', '2000'];
const SCRIPT = RETENTIONS.map((retention, index) => describeConfigs(index + 1, `topic:topic-${index}`, configsWith(retention)));

async function linesOf(t: ExecutionContext, words: string, script: readonly ScriptedExchange[] = SCRIPT): Promise<string[]> {
  const { stdout } = await runCli([...words.split(' '), scratchFile(t, 'a.pcap', captureOf({ script }))]);
  return stdout.split(/\r?\n/);
}

for (const format of ['--rows config', '--rows config -f csv', '-f configs', '-f line']) {
  test(`${format} gives each topic its own value if lists of configs repeat`, async (t) => {
    const lines = (await linesOf(t, format)).filter((line) => line.includes('retention.ms'));
    t.deepEqual(
      lines.map((line) => /(topic-\d).*?retention\.ms\D+(\d+)/.exec(line)?.slice(1)),
      RETENTIONS.map((retention, index) => [`topic-${index}`, retention]),
    );
  });

  test(`${format} applies --key and --show-secrets to lists that an earlier run has read`, async (t) => {
    const count = async (options: string, text: string) =>
      (await linesOf(t, format + options)).filter((line) => line.includes(text)).length;
    t.is(await count(' --show-secrets', 'hunter2'), SCRIPT.length);
    t.is(await count('', 'hunter2'), 0);
    t.is(await count(' --key retention.ms', 'compact'), 0);
    t.is(await count(' --key cleanup.policy', 'compact'), SCRIPT.length);
    t.is(await count('', 'compact'), SCRIPT.length);
  });
}

test('each cell of a config row in CSV is below the name of its member in NDJSON', async (t) => {
  const script = [describeConfigs(1, 'topic:orders', [{ key: 'retention.ms', value: '1000', source: 1 }], { keys: ['retention.ms'] })];
  const [json = ''] = await linesOf(t, '--rows config', script);
  const row = JSON.parse(json) as Record<string, unknown>;
  t.deepEqual(await linesOf(t, '--rows config -f csv', script), [Object.keys(row).join(), Object.values(row).join(), '']);
});
