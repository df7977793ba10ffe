import { readFileSync } from 'node:fs';
import test from 'ava';
import { codePages } from './code-pages.ts';

for (const [path, text] of Object.entries(codePages))
  test(`${path} is up to date; npm run golden writes it`, (t) => t.is(readFileSync(path, 'utf8'), text));
