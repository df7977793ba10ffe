import { readdirSync } from 'node:fs';
import { posix, sep } from 'node:path';
import thorough from '../thorough.config.js';

// `npm test` loads its test files into three processes. With one process per file, startup and compilation take longer than the tests.

const folders = {
  packets: ['base', 'dissection', 'pipeline'],
  messages: ['contract', 'output', 'protocol', 'redact'],
};

const groupOf = (path) => Object.keys(folders).find((group) => folders[group].includes(path.split('/')[2])) ?? 'commands';

/** Imports the quick tests of a group of folders. The group `commands` contains all folders that are not listed above. */
export async function load(group) {
  const paths = readdirSync('dist/test', { recursive: true })
    .map((name) => `dist/test/${name.replaceAll(sep, '/')}`)
    .filter((path) => path.endsWith('.test.js') && groupOf(path) === group)
    .filter((path) => !thorough.files.some((pattern) => posix.matchesGlob(path, pattern)));
  // One generated module imports all the files, because AVA requires all tests to be declared in one turn of the event loop.
  const imports = paths.sort().map((path) => `import ${JSON.stringify(new URL(`../../${path}`, import.meta.url))};`);
  await import(`data:text/javascript,${encodeURIComponent(imports.join(''))}`);
}
