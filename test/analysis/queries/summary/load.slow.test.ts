import test from 'ava';
import { type LoadRow, type ReadSettings, summary } from '../../../../src/index.ts';
import { connectionFrom, ordersMetadata } from '../../../helpers/cluster-lab.ts';
import { range } from '../../../helpers/group-lab.ts';
import { captureOf, type ScriptedConnection } from '../../../helpers/lab.ts';
import { runCli, runInProcess } from '../../../helpers/run-cli.ts';
import { scratchFile } from '../../../helpers/scratch.ts';
import { batch, fetchExchange, produce } from '../../../helpers/traffic-lab.ts';
import { unpackPage } from '../../../report/incident.ts';

const write = (at: number, topic = 'orders') => produce(at, { [`${topic}-0`]: { records: [batch(1)] } });
const running = (host: number) => ({ client: `10.0.1.${host}:${41_000 + host}`, handshake: false, closedBy: null });
const shops = (count: number) => range(count).map((n) => connectionFrom(`shop-${n}`, [write(1), write(2)], running(n + 1)));
const flood = connectionFrom('producer-1', [write(0.5, 'stock'), ...range(40).map((n) => ordersMetadata(1 + n / 10))], running(100));
const peer = connectionFrom('producer-1', [write(0.5, 'stock'), ordersMetadata(3)], running(101));
const jobs = range(3).map((n) => connectionFrom('report', [ordersMetadata(2 + n)], { client: `10.0.1.200:${40_000 + n}` }));
const replicated = { 'orders-0': { highWatermark: 500, records: [batch(500)] } };
const follower = connectionFrom('broker-2-fetcher-0', [fetchExchange(1, {}, replicated, { fields: { replicaId: 2 } })], running(250));
const busy = [...shops(30), flood, peer, ...jobs, follower];

async function loadOf(connections: readonly ScriptedConnection[], settings: ReadSettings = {}): Promise<LoadRow[]> {
  return (await summary(captureOf(...connections), settings)).filter((row) => row.type === 'load');
}

const largest = (rows: readonly LoadRow[], measure: LoadRow['measure']) => rows.find((row) => row.measure === measure);

test('load rows have the shares of services, with the exact ids of their clients', async (t) => {
  const rows = await loadOf(busy);
  t.like(largest(rows, 'requests'), {
    service: 'shop-* (30 instances)',
    apiName: 'Produce',
    amount: 60,
    total: 106,
    share: 0.566,
    replication: 1,
    instanceCount: 30,
    totalClients: 33,
    instances: { length: 20, 0: { clientId: 'shop-0', client: '10.0.1.1', amount: 2 } },
  });
  t.like(largest(rows, 'responseBytes'), {
    service: '"producer-1" on 2 hosts (writes to "stock"), mostly 10.0.1.100',
    apiName: 'Metadata',
    requests: 41,
  });
  t.like(largest(rows, 'newConnections'), { service: '"report" on 10.0.1.200', apiName: null, requests: null, amount: 3, share: 1 });
});

test('a share of Fetch names no topic that the service writes to', async (t) => {
  const records = { 'orders-0': { highWatermark: 500, records: [batch(500)] } };
  const readers = [1, 2].map((n) => connectionFrom('sarama', [write(0.5, 'stock'), fetchExchange(1, {}, records)], running(n)));
  t.like(largest(await loadOf(readers), 'responseBytes'), { apiName: 'Fetch', service: '"sarama" on 2 hosts, such as 10.0.1.1' });
});

test('the load of clients and replication add up to the totals of the APIs', async (t) => {
  const rows = await summary(captureOf(...busy));
  for (const measure of ['requests', 'requestBytes', 'responseBytes'] as const) {
    const { total = 0, replication = 0 } =
      largest(
        rows.filter((row) => row.type === 'load'),
        measure,
      ) ?? {};
    t.is(
      total + replication,
      rows.reduce((sum, row) => sum + (row.type === 'api' ? row[measure] : 0), 0),
      measure,
    );
  }
});

test('load rows count only the requests that match the filter', async (t) => {
  t.like(await loadOf(busy, { filter: { clientId: 'report' } }), { length: 4, 0: { amount: 3, total: 3, totalClients: 1 } });
  const reused = connectionFrom('report', [ordersMetadata(0), write(5)]);
  t.is(largest(await loadOf([reused], { filter: { since: '+4s' } }), 'newConnections'), undefined);
});

test('summary shows the shares of the load only for many clients', async (t) => {
  const screenOf = async (name: string, connections: readonly ScriptedConnection[]) =>
    String(
      (await runInProcess(['summary', '--no-color', scratchFile(t, name, captureOf(...connections))], { columns: 100, rows: 50 })).stdout,
    );
  const screen = await screenOf('many.pcap', busy);
  t.regex(screen, /Busiest clients {2}33 clients seen; replication \([\d.]+ kB\) is not counted\n/);
  t.regex(screen, /"producer-1" .* mostly 10\.0\.1\.100\s+received [\d.]+ kB of Metadata,\s+\d+\s+%\s+of\s+all\s+response\s+bytes\n/);
  t.notRegex(screen, /Unusual clients/);
  t.notRegex(await screenOf('few.pcap', [...shops(20), flood]), /Busiest clients/);
});

test('summary leaves out a second largest share of less than 2 %', async (t) => {
  const { stdout } = await runCli(['summary', '-f', 'table', scratchFile(t, 'a.pcap', captureOf(...shops(60), peer))]);
  t.deepEqual(stdout.match(/\d+ % of all requests/g), ['98 % of all requests']);
});

for (const [pods, isShown] of [
  [30, false],
  [60, true],
] as const) {
  test(`summary ${isShown ? 'shows' : 'leaves out'} the share of a service that opened ${pods} connections`, async (t) => {
    const started = shops(pods).map((connection) => ({ ...connection, handshake: true }));
    const { stdout } = await runCli(['summary', '-f', 'table', scratchFile(t, 'a.pcap', captureOf(...started, peer))]);
    t.is(/% of all new ones/.test(stdout), isShown);
  });
}

test('the index, the page of a client and the report show a flood of Metadata requests', async (t) => {
  const path = scratchFile(t, 'a.pcap', captureOf(...busy));
  const { stdout: index } = await runCli(['describe', '-f', 'table', path]);
  t.regex(index, /mostly 10\.0\.1\.100 +received .* of Metadata, \d+ % of all response bytes\n/);
  t.regex(index, /shop-\* +30 hosts +60 /);
  t.regex(index, /producer-1 +10\.0\.1\.100 .* Metadata\n/);
  t.regex(index, /producer-1 +10\.0\.1\.101 .* wrote stock\n/);
  t.regex((await runCli(['describe', '-f', 'table', '--client', '10.0.1.100', path])).stdout, /Mainly sent 40 Metadata requests/);
  t.regex(unpackPage((await runCli(['report', '-o', '-', path])).stdout).everything, /Busiest clients/);
});

test('--redact hides the names in the shares of the load', async (t) => {
  const path = scratchFile(t, 'a.pcap', captureOf(...busy));
  for (const format of ['ndjson', 'csv', 'table']) {
    const { stdout } = await runCli(['summary', '--rows', 'load', '-f', format, '--redact', path]);
    t.notRegex(stdout, /shop|producer-1|stock|report|10\.0\.1\./, format);
    t.regex(stdout, /responseBytes.*Metadata|Metadata.*response bytes/, format);
  }
});
