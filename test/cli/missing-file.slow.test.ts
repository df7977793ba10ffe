import { join } from 'node:path';
import test from 'ava';
import { runCli } from '../helpers/run-cli.ts';
import { scratchFolder } from '../helpers/scratch.ts';

// In this capture, a topic is used by its id before any message has its name.
const CAPTURE = 'captures/incident-max-message-bytes.pcap.gz';

const ids = (ndjson: string) => ndjson.match(/"id":"x\w+"/g) ?? [];

for (const [kind, pathIn] of [
  ['a missing file', (folder: string) => join(folder, 'missing.pcap')],
  ['a folder without captures', (folder: string) => folder],
] as const) {
  test(`${kind} doesn't change which exchanges of another file match a topic`, async (t) => {
    const args = ['--api', 'all', '--topic', 'invoices'];
    const alone = await runCli([...args, CAPTURE]);
    const together = await runCli([...args, pathIn(scratchFolder(t)), CAPTURE]);
    t.deepEqual([alone.code, together.code], [0, 1]);
    t.true(ids(alone.stdout).length > 0);
    t.deepEqual(ids(together.stdout), ids(alone.stdout));
  });
}
