import test from 'ava';
import { newestFindingRows } from '../../src/analysis/queries/traffic/newest-findings.ts';
import { captureInputs } from '../../src/base/platform/given-capture.ts';
import { observe } from '../../src/library/reading.ts';
import { trafficAnswer } from '../../src/library/traffic.ts';
import { everySecond, writes } from '../helpers/consumer-lab.ts';
import { captureOf } from '../helpers/lab.ts';

test('a redraw of the live screen keeps nothing of what it derived', async (t) => {
  const answer = trafficAnswer({}, { showsFindings: true });
  const capture = captureOf({ script: everySecond(3, (second) => writes(second, 10 * second)) });
  const record = await observe(captureInputs([capture]), {}, { ...answer, redactor: null });

  const { model } = answer.scope;
  const derivedCount = answer.queryLive(record, () => {
    newestFindingRows(answer.scope);
    return model.derivedValues.size;
  });
  t.true(derivedCount > 0);
  t.is(model.derivedValues.size, 0);
});
