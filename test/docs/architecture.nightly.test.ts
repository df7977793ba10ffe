import { existsSync, readdirSync, readFileSync } from 'node:fs';
import test from 'ava';

const textOf = (...paths: string[]) => paths.map((path) => readFileSync(path, 'utf8')).join('\n');
const map = textOf('ARCHITECTURE.md');
const text = textOf('ARCHITECTURE.md', 'src/analysis/README.md');

test('ARCHITECTURE.md has a row for each folder of src, and names the folders in it', (t) => {
  const foldersIn = (path: string) =>
    readdirSync(path, { withFileTypes: true })
      .filter((entry) => entry.isDirectory())
      .map(({ name }) => name);
  const rows = [...map.matchAll(/^\| `(\w+)\/` \|/gm)].map(([, name = '']) => name);
  t.deepEqual(rows.sort(), foldersIn('src').sort());
  for (const name of rows) for (const inner of foldersIn(`src/${name}`)) t.regex(map, new RegExp(`\\b${inner}/`), `${name}/${inner}`);
});

test('the files that the maps of the code name exist', (t) => {
  const named = text.match(/(?<=`)(?:[\w/.-]+\.(?:tsx?|js|md)|(?:analysis|test)\/[\w/.-]+)(?=`)/g) ?? [];
  const paths = named.filter((path) => !path.includes('SUBJECT'));
  const missing = paths.filter((path) => !existsSync(/^(test|tools)\//.test(path) ? path : `src/${path}`));
  t.true(paths.length > 0);
  t.deepEqual(missing, []);
});

test('the files that the guides for contributors name exist', (t) => {
  const paths = textOf('CONTRIBUTING.md', 'test/README.md', '.ci/README.md').match(/(?<=`)(?:src|test|tools)\/[\w/.-]+(?=`)/g) ?? [];
  t.true(paths.length > 0);
  t.deepEqual(
    paths.filter((path) => !existsSync(path)),
    [],
  );
});

test('each step through the code names a function that its file declares', (t) => {
  const [walks = ''] = text.split('\n## Recipes\n');
  const steps = [...walks.matchAll(/^\d+\. `(.+?)` \(`(.+?)`\)/gm)];
  t.is(steps.length, walks.match(/^\d+\. /gm)?.length ?? -1);
  for (const [, names = '', path] of steps) {
    const source = readFileSync(`src/${path}`, 'utf8');
    for (const name of names.split('.'))
      t.regex(source, new RegExp(`(class|function|const) ${name}\\b|^  (async |\\*)?${name}\\(`, 'm'), path);
  }
});
