import { readdirSync } from 'node:fs';
import test from 'ava';
import { findingsIn } from './scene.ts';

const FOLDER = 'test/data/consumers';

const problemsIn = async (file: string) => (await findingsIn(`${FOLDER}/${file}`)).filter(({ severity }) => severity === 'problem');

for (const file of readdirSync(FOLDER).filter((name) => /^healthy-.*\.pcap\.gz$/.test(name))) {
  test(`the consumers of ${file} have no problem`, async (t) => {
    t.deepEqual(await problemsIn(file), []);
  });
}
