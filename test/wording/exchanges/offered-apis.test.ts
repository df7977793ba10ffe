import test, { type ExecutionContext } from 'ava';
import { offer } from '../../analysis/rules/connections/connection-lab.ts';
import { captureOf } from '../../helpers/lab.ts';
import { runInProcess } from '../../helpers/run-cli.ts';
import { scratchFile } from '../../helpers/scratch.ts';

const ALL_BUT_ONE_BASIC_API = [0, 1, 3, 11, 19, 32, 33];

async function printed(t: ExecutionContext, apiKeys: readonly number[], ...options: string[]): Promise<string> {
  const file = scratchFile(t, 'a.pcap', captureOf({ script: [offer(...apiKeys)] }));
  const { stdout } = await runInProcess(['--api', 'ApiVersions', ...options, file], null);
  return String(stdout);
}

test('the line of an ApiVersions exchange names the basic APIs that the server lacks', async (t) => {
  t.regex(await printed(t, ALL_BUT_ONE_BASIC_API, '-f', 'line'), /7 APIs \(without IncrementalAlterConfigs\)/);
  t.regex(await printed(t, [...ALL_BUT_ONE_BASIC_API, 44], '-f', 'line'), /8 APIs +\d/);
});

test('with --full, the line names all offered APIs', async (t) => {
  t.regex(await printed(t, [0, 46, 9999], '-f', 'line', '--full'), /3 APIs \(Produce, ListPartitionReassignments, UNKNOWN\(9999\)\)/);
});

test('the tree names each offered API', async (t) => {
  t.regex(await printed(t, [46], '-f', 'tree'), /ApiKey int16 = 46 \(ListPartitionReassignments\)/);
});
