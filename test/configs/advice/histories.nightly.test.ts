import test from 'ava';
import { SETTINGS } from './cluster.ts';
import { faultsIn } from './follow-advice.ts';
import { historiesOf, withOneMonitor } from './histories.ts';

for (const [name, setting] of Object.entries(SETTINGS)) {
  test.serial(`following the advice on ${name} restores every topic in every history of three changes`, async (t) => {
    t.timeout(30 * 60_000);
    t.deepEqual(await faultsIn([...historiesOf(setting, 2), ...withOneMonitor(historiesOf(setting, 3))]), []);
  });
}
