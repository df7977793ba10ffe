import { readdirSync } from 'node:fs';
import { sep } from 'node:path';

// The quick and the slow tests are each loaded into three processes. With one process per file, startup and compilation take longer than
// the tests.

/** The slow tests of these folders get a process for each file: they use top-level await or `afterEach`, or measure memory. */
export const ISOLATED_FOLDERS = ['docs', 'fuzz', 'hostile', 'package', 'pipeline/tls', 'property', 'released', 'report'];

/** The group `commands` has all other folders. */
const GROUPS = {
  analysis: ['analysis', 'configs'],
  packets: ['base', 'differential', 'dissection', 'pipeline', 'property', 'protocol'],
};

const isIn = (folders, path) => folders.some((folder) => path.startsWith(`${folder}/`));
const groupOf = (path) => Object.keys(GROUPS).find((group) => isIn(GROUPS[group], path)) ?? 'commands';
const tierOf = (path) => /\.(slow|nightly)\.test\.js$/.exec(path)?.[1] ?? 'quick';

/** A group's test files of the tier `quick` or `slow`, as paths below dist/test. */
export function filesOf(group, tier) {
  return readdirSync('dist/test', { recursive: true })
    .map((name) => name.replaceAll(sep, '/'))
    .filter((path) => path.endsWith('.test.js') && groupOf(path) === group && tierOf(path) === tier)
    .filter((path) => tier === 'quick' || !isIn(ISOLATED_FOLDERS, path))
    .sort();
}
