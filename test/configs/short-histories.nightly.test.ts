import test from 'ava';
import { scratchFile } from '../helpers/scratch.ts';
import { brokenLawsIn } from './simulation/history-laws.ts';
import { historiesOf } from './simulation/short-history.ts';
import { brokenViewLawsIn } from './simulation/view-laws.ts';

/** The longest test takes ten minutes of CPU time, and shares the cores with others. This only ends one that hangs. */
const TIMEOUT_MILLIS = 120 * 60_000;

// Brokers have 10 seconds to apply a change, and may lag for up to 60. The three intervals lie below, between and above these.
for (const [length, secondsApart] of [
  [5, 30],
  [4, 30],
  [4, 3],
  [4, 100],
] as const) {
  test.serial(`every history of ${length} responses and writes, ${secondsApart} seconds apart, keeps the laws`, async (t) => {
    t.timeout(TIMEOUT_MILLIS);
    t.deepEqual(await brokenLawsIn(historiesOf(length, ['write']), scratchFile(t, 'history.pcap', ''), secondsApart), []);
  });
}

for (const kind of ['recreation', 'read without request'] as const) {
  test.serial(`every history of 4 events with a ${kind} keeps the laws`, async (t) => {
    t.timeout(TIMEOUT_MILLIS);
    const histories = [...historiesOf(4, ['write', kind])].filter((history) => history.some((event) => event.kind === kind));
    t.deepEqual(await brokenLawsIn(histories, scratchFile(t, 'history.pcap', '')), []);
  });
}

test.serial('in every history of four responses, trace, describe, summary and the report agree with them', async (t) => {
  t.timeout(TIMEOUT_MILLIS);
  t.deepEqual(await brokenViewLawsIn(historiesOf(4, []), scratchFile(t, 'history.pcap', '')), []);
});
