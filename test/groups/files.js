import { readdirSync } from 'node:fs';
import { sep } from 'node:path';

// The quick and the slow tests are each loaded into three processes. With one process per file, startup and compilation take longer than
// the tests.

/** The slow tests of these folders get a process for each file, because they use hooks, replace built-in methods or measure memory. */
export const ISOLATED_FOLDERS = ['docs', 'fuzz', 'hostile', 'package', 'page', 'released'];

/** The group `commands` has all other folders. */
const GROUPS = {
  analysis: ['analysis', 'configs'],
  packets: ['base', 'differential', 'dissection', 'pipeline', 'property', 'protocol'],
};

const folderOf = (path) => path.split('/')[0];
const groupOf = (path) => Object.keys(GROUPS).find((group) => GROUPS[group].includes(folderOf(path))) ?? 'commands';
const tierOf = (path) => /\.(slow|nightly)\.test\.js$/.exec(path)?.[1] ?? 'quick';

/** A group's test files of the tier `quick` or `slow`, as paths below dist/test. */
export function filesOf(group, tier) {
  return readdirSync('dist/test', { recursive: true })
    .map((name) => name.replaceAll(sep, '/'))
    .filter((path) => path.endsWith('.test.js') && groupOf(path) === group && tierOf(path) === tier)
    .filter((path) => tier === 'quick' || !ISOLATED_FOLDERS.includes(folderOf(path)))
    .sort();
}
