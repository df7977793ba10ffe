import { writeFileSync } from 'node:fs';
import test from 'ava';
import { scratchFile } from '../helpers/scratch.ts';
import { sweep } from '../helpers/sweep.ts';
import { deploymentOf } from './simulation/deployment.ts';
import { seedsFromEnvironment } from './simulation/series.ts';
import { verdictOn } from './simulation/server-laws.ts';
import { range } from './simulation/truth.ts';

const SEEDS = range(1, 500);
/** Seeds that once failed. Add each new one. */
const FAILED_SEEDS = [42, 93, 171, 522, 560, 679, 695, 975];

test('no command invents, denies or hides a config value on one or two clusters', async (t) => {
  const file = scratchFile(t, 'deployment.pcap', '');
  const seeds = seedsFromEnvironment() ?? [...sweep(SEEDS), ...FAILED_SEEDS];
  let trueChangeCount = 0;

  for (const seed of seeds) {
    const deployment = deploymentOf(seed);
    writeFileSync(file, deployment.capture);
    const { brokenLaws, trueChanges } = await verdictOn(deployment, file);
    t.deepEqual(brokenLaws, [], `seed ${seed}`);
    trueChangeCount += trueChanges.length;
  }

  // Saying less must not pass: the captures of all seeds show 402 true changes. A sample of the seeds may have fewer true changes than its share.
  t.log(`${trueChangeCount} true changes in ${seeds.length} deployments`);
  const minimum = seeds.length < SEEDS.length ? 0.7 * seeds.length : 402;
  t.true(trueChangeCount >= minimum || seedsFromEnvironment() !== null);
});
