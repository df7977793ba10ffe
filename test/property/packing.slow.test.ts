// The same packets give the same answer, however their files were packed.

import test, { type ExecutionContext } from 'ava';
import { dissect, summary, timeline } from '../../src/index.ts';
import { Random } from '../bench/random.ts';
import { packings } from '../helpers/packings.ts';
import { runCli } from '../helpers/run-cli.ts';
import { SEED } from '../helpers/seeded.ts';
import { sweep } from '../helpers/sweep.ts';
import { CASES, recordingOf, type Scenario, withoutPlaces } from './packing-scenarios.ts';

async function answersOf(inputs: () => Parameters<typeof summary>[0]) {
  const findings = (await summary(inputs())).filter((row) => row.type === 'finding');
  return {
    exchanges: withoutPlaces(
      await Array.fromAsync(dissect(inputs(), { apis: ['DescribeConfigs', 'IncrementalAlterConfigs', 'Metadata'] })),
    ),
    changes: withoutPlaces((await timeline(inputs())).filter(({ type }) => type === 'history')),
    // The notice about clocks names the captures.
    findings: findings.map(({ code, severity, count, title }) => ({
      code,
      severity,
      count,
      title: title.replace(/^The clocks of .* are/, ''),
    })),
  };
}

async function checkPackings(t: ExecutionContext, { files, without = [] }: Scenario, linkType: number): Promise<void> {
  const { folder, inputs } = packings(t, files, linkType);
  const { 'separate files': separate, ...others } = inputs;
  const expected = await answersOf(separate);
  for (const [packing, packed] of Object.entries(others))
    if (!without.includes(packing)) t.deepEqual(await answersOf(packed), expected, packing);

  // Only the command reads folders.
  for (const words of [['--api', 'Metadata'], ['summary']])
    t.is((await runCli([...words, folder])).stdout, (await runCli([...words, ...separate()])).stdout, 'folder');
}

for (const [index, { name, title, scenario }] of sweep(CASES.entries()))
  test.serial(`${name}: all packings of ${title} give the same exchanges, config changes and findings`, async (t) => {
    const { packets, linkType } = await recordingOf(name);
    await checkPackings(t, scenario(packets, new Random(SEED * CASES.length + index)), linkType);
  });
