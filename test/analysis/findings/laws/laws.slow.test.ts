import { globSync } from 'node:fs';
import test from 'ava';
import { sweep } from '../../../helpers/sweep.ts';
import { inputOf } from '../../rules/scene.ts';
import { scenes } from '../../rules/scenes.ts';
import { laws } from './laws.ts';
import { subjectOf } from './subject.ts';

const recordings = globSync('{captures,test/data}/**/*.{pcap,pcapng}{,.gz,.zst}').sort();
const inputs = [
  ...recordings.map((path) => ({ name: path, filesOf: () => inputOf(path) })),
  ...scenes.map(({ code, about, trigger }) => ({ name: `the scene ${code}: ${about}`, filesOf: () => inputOf(trigger) })),
];

for (const { name, filesOf } of sweep(inputs))
  test.serial(`the laws of findings hold for ${name}`, async (t) => {
    const violations: string[] = [];
    for (const file of filesOf()) {
      const subject = await subjectOf(file);
      for (const law of Object.values(laws)) violations.push(...(await Array.fromAsync(law(subject))));
    }
    t.deepEqual(violations, []);
  });
