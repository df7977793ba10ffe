import test from 'ava';
import { connectionFrom } from '../../helpers/cluster-lab.ts';
import { errorCodeOf } from '../../helpers/error-codes.ts';
import { alter, captureOf, metadata, type ScriptedExchange } from '../../helpers/lab.ts';
import { runCli } from '../../helpers/run-cli.ts';
import { scratchFile } from '../../helpers/scratch.ts';
import { batch, produce } from '../../helpers/traffic-lab.ts';
import { findingsIn } from '../rules/scene.ts';

/** One client's connection to the broker on a host. Without `clusterId`, the capture doesn't show that broker's cluster. */
const at = (index: number, clusterId: string | null, ...script: ScriptedExchange[]) =>
  connectionFrom('ops', [...(clusterId ? [metadata(0, [[1, `10.0.${index}.1`, 9092]], clusterId)] : []), ...script], {
    client: `10.0.0.9:${40_000 + index}`,
    server: `10.0.${index}.1:9092`,
  });

const changed = alter(1, 'topic:orders', [['flush.ms', 0, '9']]);
const exchanges = {
  'config-changed': changed,
  'records-refused': produce(1, { 'orders-0': { records: [batch(2)], errorCode: errorCodeOf('MESSAGE_TOO_LARGE') } }),
  'timestamps-skewed': produce(1, { 'orders-0': { records: [batch(2, { timestamp: 1_700_000_000 })] } }),
};

async function clustersIn(...connections: ReturnType<typeof at>[]) {
  const rows = (await findingsIn(connections)).filter(({ code }) => code !== 'clusters-mixed');
  return rows.map((row) => [row.code, 'clusterId' in row ? row.clusterId : null, /This concerns [^.]*\./.exec(row.text)?.[0] ?? null]);
}

for (const [code, exchange] of Object.entries(exchanges)) {
  test(`${code} is reported once for each cluster of a client, and names that cluster`, async (t) => {
    t.deepEqual(await clustersIn(at(1, 'cluster-a', exchange), at(2, 'cluster-b', exchange)), [
      [code, 'cluster-a', 'This concerns cluster "cluster-a".'],
      [code, 'cluster-b', 'This concerns cluster "cluster-b".'],
    ]);
  });
}

test('a finding names no cluster if the capture has only one, or lacks the cluster of its server', async (t) => {
  t.deepEqual(await clustersIn(at(1, 'cluster-a', changed)), [['config-changed', null, null]]);
  t.deepEqual(await clustersIn(at(1, 'cluster-a'), at(2, 'cluster-b'), at(3, null, changed)), [['config-changed', null, null]]);
});

test("--redact replaces a finding's cluster id in its text and its member alike", async (t) => {
  const path = scratchFile(t, 'clusters.pcap', captureOf(at(1, 'secret-a', changed), at(2, 'secret-b')));
  const { stdout } = await runCli(['summary', '--redact', '-f', 'ndjson', '--rows', 'finding', path]);
  const { text, clusterId } = JSON.parse(stdout.split('\n').find((line) => line.includes('config-changed')) ?? '');
  t.notRegex(stdout, /secret-a/);
  t.true(text.includes(`cluster "${clusterId}"`), stdout);
});
