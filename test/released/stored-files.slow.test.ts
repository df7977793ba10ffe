import { readdirSync, readFileSync } from 'node:fs';
import test from 'ava';
import { recordSchema } from '../../src/contract/json-schema/record-schema.ts';
import { compile, firstMistake } from '../helpers/record-schema.ts';
import { runCli } from '../helpers/run-cli.ts';
import { parseLines, RELEASED } from './command-lines.ts';

const files = (ending: string) => readdirSync(RELEASED).filter((name) => name.endsWith(ending));
const read = (name: string) => readFileSync(`${RELEASED}/${name}`, 'utf8');
const fitsPublishedSchema = compile(recordSchema());

for (const name of files('.ndjson')) {
  test(`the lines that a release saved in ${name} still fit the published schema`, (t) => {
    t.is(firstMistake(read(name), fitsPublishedSchema), null);
  });
}

for (const name of files('.pcapng')) {
  test(`${name}, which a release wrote by -w, gives the exchanges that it gave then`, async (t) => {
    const then = parseLines(read(`${name}.ndjson`));
    const { code, stdout } = await runCli(['--strict', `${RELEASED}/${name}`]);
    t.deepEqual([code, parseLines(stdout).length], [0, then.length]);
    t.like(parseLines(stdout), then);
  });
}
