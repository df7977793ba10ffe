import { readFileSync } from 'node:fs';
import { basename } from 'node:path';
import test from 'ava';
import { goldenRuns } from '../helpers/golden-captures.ts';
import { withVersionPlaceholder } from '../helpers/provenance.ts';
import { spawnCli } from '../helpers/run-cli.ts';

// test/golden runs the sources, and shows where their output differs.
for (const { path, words } of goldenRuns()) {
  test.serial(`the bundled command prints ${basename(path)}`, async (t) => {
    const { code, stdout, stderr } = await spawnCli(words);
    t.is(code, 0, stderr);
    t.true(withVersionPlaceholder(stdout) === readFileSync(path, 'utf8'));
  });
}
