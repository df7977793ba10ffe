import test from 'ava';
import { findingRecordings } from '../../helpers/finding-recordings.ts';
import { sweep } from '../../helpers/sweep.ts';
import { checkLaws } from './laws.ts';
import { Recording } from './recording.ts';

const CUTS = Number(process.env['TEST_CUTS'] || 12);

for (const path of sweep(findingRecordings)) {
  test.serial(`live snapshots and longer captures keep the problems of ${path}`, async (t) => {
    const recording = await Recording.open(path);
    await checkLaws(t, recording, recording.cuts(CUTS));
  });
}
