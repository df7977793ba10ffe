import { globSync } from 'node:fs';
import test from 'ava';
import { sweep } from '../../helpers/sweep.ts';
import { violationsIn } from './law.ts';

const recordings = globSync(['captures/*.pcap*', 'test/data/**/*.pcap*']).sort();

for (const path of sweep(recordings)) {
  test.serial(`no host's part of ${path} claims more than the whole`, async (t) => {
    t.deepEqual(await violationsIn(path), []);
  });
}
