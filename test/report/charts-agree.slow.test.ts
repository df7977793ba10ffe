import { globSync } from 'node:fs';
import test from 'ava';
import { sweep } from '../helpers/sweep.ts';
import { factsOf } from './chart-oracles/facts.ts';
import { chartViolations } from './chart-oracles/violations.ts';

const recordings = globSync('{captures,test/data}/**/*.{pcap,pcapng}{,.gz,.zst}').sort();

/** The finding counts the records that were written after the only member left. The rows and the chart call that lag unknown. */
const DISAGREEING = [
  'test/data/answers/consumers/suggested-command-names-the-group.pcap.gz',
  'test/data/consumers/hang-kip848-java.pcap.gz',
  'test/data/consumers/slow-handler-java.pcap.gz',
];

for (const file of sweep(recordings))
  (DISAGREEING.includes(file) ? test.serial.failing : test.serial)(`each line of each chart agrees with the text of ${file}`, async (t) => {
    const facts = await factsOf(file);
    t.deepEqual(facts === null ? [] : chartViolations(facts), []);
  });
