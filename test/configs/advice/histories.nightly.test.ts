import test from 'ava';
import { SETTINGS } from './cluster.ts';
import { faultsIn } from './follow-advice.ts';
import { historiesOf, withOneMonitor } from './histories.ts';

for (const setting of Object.values(SETTINGS)) {
  test.serial(`following the advice on ${setting.topicKey} restores every topic in every history of three changes`, async (t) => {
    t.timeout(30 * 60_000);
    t.deepEqual(await faultsIn([...historiesOf(setting, 2), ...withOneMonitor(historiesOf(setting, 3))]), []);
  });
}
