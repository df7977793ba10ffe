import { globSync } from 'node:fs';
import test from 'ava';
import { sweep } from '../helpers/sweep.ts';
import { factsOf } from './chart-oracles/facts.ts';
import { chartViolations } from './chart-oracles/violations.ts';

const recordings = globSync('{captures,test/data}/**/*.{pcap,pcapng}{,.gz,.zst}').sort();

for (const file of sweep(recordings))
  test.serial(`each line of each chart agrees with the text of ${file}`, async (t) => {
    const facts = await factsOf(file);
    t.deepEqual(facts === null ? [] : chartViolations(facts), []);
  });
