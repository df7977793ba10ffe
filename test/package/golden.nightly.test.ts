import { basename } from 'node:path';
import test from 'ava';
import { goldenContent, goldenRuns } from '../helpers/golden-captures.ts';
import { matchesGoldenFile } from '../helpers/golden-file.ts';
import { spawnCli } from '../helpers/run-cli.ts';

// test/golden runs the same command lines on the sources.
for (const { path, words } of goldenRuns()) {
  test.serial(`the bundled command prints ${basename(path)}`, async (t) => {
    const { code, stdout, stderr } = await spawnCli(words);
    t.is(code, 0, stderr);
    matchesGoldenFile(t, path, goldenContent(path, stdout));
  });
}
