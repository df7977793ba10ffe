import test from 'ava';
import { sweep } from '../../helpers/sweep.ts';
import { SETTINGS } from './cluster.ts';
import { faultsIn } from './follow-advice.ts';
import { historiesOf, withOneMonitor } from './histories.ts';

/** The nightly test has all histories of three changes. The step is a prime, so that the sample has all monitors and levels. */
const SAMPLE_STEP = 101;

for (const [name, setting] of Object.entries(SETTINGS)) {
  test.serial(`following the advice on ${name} restores every topic after up to three changes`, async (t) => {
    const short = [...historiesOf(setting, 1), ...withOneMonitor(historiesOf(setting, 2))];
    const sample = historiesOf(setting, 3).filter((_, index) => index % SAMPLE_STEP === 0);

    t.deepEqual(await faultsIn(sweep([...short, ...sample])), []);
  });
}
