import { readdirSync, readFileSync } from 'node:fs';
import { format } from 'node:util';
import test from 'ava';
import { RELEASED } from './command-lines.ts';

// The build has compiled the programs against today's types. They import the package by its name, and so run the bundle.
for (const name of readdirSync(RELEASED).filter((each) => each.endsWith('.library.ts'))) {
  test.serial(`${name} prints what it printed with its release`, async (t) => {
    const { log } = console;
    let printed = '';
    console.log = (...values) => {
      printed += `${format(...values)}\n`;
    };
    t.teardown(() => void Object.assign(console, { log }));
    await import(`../data/released/${name.replace(/ts$/, 'js')}`);
    t.is(printed, readFileSync(`${RELEASED}/${name.replace(/ts$/, 'txt')}`, 'utf8'));
  });
}
