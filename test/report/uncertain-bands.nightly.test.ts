import test from 'ava';
import { captureOfHistory, historyOf } from '../configs/simulation/short-history.ts';
import { scratchFile } from '../helpers/scratch.ts';
import { pageOf } from './incident.ts';

test.serial("a config's lane has both values for the period in which a change without a captured request was made", async (t) => {
  const { report } = await pageOf(scratchFile(t, 'purge.pcap', captureOfHistory(historyOf('1A 1A 1B 1B 1A 1A'), 'override')));
  const bands = report.configs.flatMap((lane) => lane.bands).filter(({ text }) => /days|hour/.test(text));

  t.deepEqual(
    bands.map(({ text, briefText = text, tone, start, end }) => `${briefText}, ${tone}, ${Math.round((end - start) / 1000)} s`),
    [
      '30 days, original, 30 s',
      '30 days or 1 hour, notice, 30 s',
      '1 hour, harmful, 30 s',
      '1 hour or 30 days, notice, 30 s',
      '30 days, original, 30 s',
    ],
  );
});
