import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { findingCodes } from '../../src/contract/findings.ts';
import { summary } from '../../src/index.ts';

const FOLDER = 'test/data/findings';
const [table = '', withoutRecording = ''] = readFileSync(join(FOLDER, 'README.md'), 'utf8').split('## Without a recording');
const rows = [...table.matchAll(/^\| `(.+)` \| (.+) \| (.+) \| (.+) \|$/gm)];

for (const [, code, links = '', happened, facts = ''] of rows) {
  test(`${code} is found in a recording where ${happened}`, async (t) => {
    const captures = (links.match(/(?<=\]\()[^)]+/g) ?? []).map((path) => join(FOLDER, path));
    const texts = (await summary(captures)).flatMap((row) => (row.type === 'finding' && row.code === code ? row.text : []));
    const hasFacts = (text: string) => facts.split('; ').every((fact) => text.includes(fact));
    t.true(texts.some(hasFacts), `${facts}\nis not in\n${texts.join('\n')}`);
  });
}

test(`${FOLDER}/README.md gives each finding code a recording, or says that it has none`, (t) => {
  const listed = [...rows, ...withoutRecording.matchAll(/`([a-z\d-]+)`/g)].map(([, code]) => code);
  t.deepEqual(listed.sort(), [...findingCodes].sort());
});
