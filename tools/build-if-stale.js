// Builds, unless the last build is newer than all its sources. Plain JavaScript, because it runs before anything is compiled.
import { spawnSync } from 'node:child_process';
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';

const modified = (path) => statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0;

/** Folders count too, because a folder's modification time changes when a file in it is deleted. */
function latestChange(path) {
  const names = statSync(path).isDirectory() ? readdirSync(path).filter((name) => name !== 'node_modules') : [];
  return Math.max(modified(path), ...names.map((name) => latestChange(join(path, name))));
}

// Check both the compiler's output and the last file that a build writes, which a failed build lacks.
const built = Math.min(modified('dist/src/index.js'), modified('dist/bundle/fill-report.cjs'));
const sources = ['src', 'test', 'tools', 'package.json', 'package-lock.json', 'tsconfig.json'];
if (sources.some((path) => latestChange(path) >= built)) {
  process.exitCode = spawnSync('npm run build', { shell: true, stdio: 'inherit' }).status ?? 1;
}
