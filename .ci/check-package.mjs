// Compares what `npm pack` would pack with what it should: the files listed beside this script, the bundle, and the types of
// its exports. Prints the differences, and the links from a packed page to a file that is not packed; ends with 1 if there are any.
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { posix } from 'node:path';

const listed = readFileSync(new URL('package-files.txt', import.meta.url), 'utf8')
  .trim()
  .split('\n');
const filesIn = (folder, ending) => readdirSync(folder, { recursive: true }).filter((path) => ending.test(path));
const types = filesIn('dist/types', /\.d\.ts$/).map((path) => `dist/types/${path}`);
const bundled = filesIn('dist/bundle', /\.c?js$/).map((path) => `dist/bundle/${path}`);
const expected = new Set([...listed, ...types, ...bundled]);

const report = JSON.parse(execFileSync('npm', ['pack', '--dry-run', '--json', '--ignore-scripts'], { encoding: 'utf8' }));
const [{ files, size, unpackedSize }] = Array.isArray(report) ? report : Object.values(report);
const packed = new Set(files.map(({ path }) => path));

/** The files that the relative links of a Markdown page lead to. */
function linkedFiles(page) {
  const targets = readFileSync(page, 'utf8').match(/(?<=\]\()(?!https:)[^)#]+/g) ?? [];
  return targets.map((target) => posix.join(posix.dirname(page), target));
}

const pages = [...packed].filter((path) => path.endsWith('.md'));
const deadLinks = pages.flatMap((page) =>
  linkedFiles(page)
    .filter((path) => !packed.has(path))
    .map((path) => `dead link: ${page} -> ${path}`),
);

const differences = [
  ...[...expected].filter((path) => !packed.has(path)).map((path) => `missing: ${path}`),
  ...[...packed].filter((path) => !expected.has(path)).map((path) => `not expected: ${path}`),
  ...deadLinks,
];
for (const difference of differences) console.log(difference);
console.log(`${packed.size} files, ${Math.round(size / 1024)} KiB packed, ${Math.round(unpackedSize / 1024)} KiB unpacked`);
process.exitCode = differences.length > 0 ? 1 : 0;
