import test from 'ava';
import { type ReadSettings, summary } from '../../../../src/index.ts';
import { connectionFrom, ordersMetadata } from '../../../helpers/cluster-lab.ts';
import { range } from '../../../helpers/group-lab.ts';
import { captureOf, type ScriptedConnection } from '../../../helpers/lab.ts';
import { runCli } from '../../../helpers/run-cli.ts';
import { scratchFile } from '../../../helpers/scratch.ts';
import { unpackPage } from '../../../report/incident.ts';

const opened = (id: string, client: string, at: number, more: Partial<ScriptedConnection> = {}) =>
  connectionFrom(id, [ordersMetadata(at)], { client, closedBy: null, ...more });
const idle = (client: string): ScriptedConnection => ({ client, script: [], closedBy: null });

/** 30 ids on each of two hosts, all connected before the capture. */
const gateways = range(60).map((n) =>
  opened(`gateway-${n >> 1}`, `10.0.1.${1 + (n % 2)}:${41_000 + n}`, 1 + n / 100, { handshake: false }),
);
const jobs = range(3).map((n) => opened('job', `10.0.2.1:${42_000 + n}`, n, { closedBy: 'client', closedAt: 10 }));
const leaked = range(4).map((n) => opened('cart', `10.0.3.${n === 0 ? 1 : 2}:${43_000 + n}`, 20 + n));
const all = [...gateways, ...jobs, ...leaked];

async function rowsOf(connections: readonly ScriptedConnection[], settings: ReadSettings = {}) {
  return (await summary(captureOf(...connections), settings)).filter((row) => row.type === 'openConnections');
}

test('open connections are counted by service, whether or not they began before the capture', async (t) => {
  t.like(await rowsOf(all), {
    length: 2,
    0: { service: 'gateway-* (30 ids) on 2 hosts', open: 60, newlyOpened: 0, hostCount: 2, total: 64, showsCloses: true },
    1: { service: '"cart" on 2 hosts', open: 4, newlyOpened: 4, topHost: { client: '10.0.3.2', clientId: 'cart', open: 3 } },
  });
});

test('open connections are those at the end of the selected time, and of the selected clients', async (t) => {
  t.like(await rowsOf(all, { filter: { until: '+5s' } }), { length: 2, 1: { service: '"job"', open: 3, total: 63 } });
  t.like(await rowsOf(all, { filter: { since: '+21.5s' } }), { 0: { open: 60 }, 1: { open: 4, newlyOpened: 2 } });
  t.like(await rowsOf(all, { filter: { clientId: 'cart' } }), { length: 1, 0: { open: 4, total: 4 } });
  t.like(await rowsOf(all, { filter: { client: '10.0.3.2' } }), { length: 1, 0: { open: 3 } });
});

test('open connections without a request are counted apart from the service on their host', async (t) => {
  const rows = await rowsOf([...leaked, idle('10.0.3.1:44001'), idle('10.0.3.2:44002'), idle('10.0.9.9:44003')]);
  t.deepEqual(
    rows.map(({ service, open }) => `${service}: ${open}`),
    ['"cart" on 2 hosts: 4', 'unknown, on 2 hosts of "cart": 2', 'unknown, on 1 host: 1'],
  );
});

test('failed attempts and connections to other servers are no open connections', async (t) => {
  const others: ScriptedConnection[] = [
    { ...idle('10.0.3.1:44001'), syn: 'ignored' },
    { ...idle('10.0.3.1:44002'), syn: 'refused' },
    { ...idle('10.0.3.1:44003'), server: '10.0.8.8:5432' },
  ];
  t.like(await rowsOf([...leaked, ...others]), { length: 1, 0: { total: 4 } });
});

test('a capture of only the packets with data does not claim that its connections are open', async (t) => {
  const { stdout } = await runCli(['summary', '-f', 'table', scratchFile(t, 'a.pcap', captureOf(...gateways))]);
  t.regex(stdout, /Open connections {2}60 seen, but the capture can't show which of them were closed\n/);
});

for (const command of ['summary', 'describe', 'describe broker 10.0.0.1:9092']) {
  test(`${command} shows the service with many open connections, and not those with few`, async (t) => {
    const args = [...command.split(' '), '-f', 'table', scratchFile(t, 'a.pcap', captureOf(...all))];
    const { stdout } = await runCli(args);
    t.regex(stdout, /Open connections {2}64 at the end, not counting any that sent no packet\n/);
    t.regex(stdout, /gateway-\* \(30 ids\) on 2 hosts +60 +0 +30 on 10\.0\.1\.1\n\n/);
    t.notRegex((await runCli([...args, '--redact'])).stdout, /gateway|10\.0\.1\.1\b/);
  });
}

test('the report shows the service with many open connections', async (t) => {
  const { stdout } = await runCli(['report', '-o', '-', scratchFile(t, 'a.pcap', captureOf(...all))]);
  t.is(unpackPage(stdout).report.openConnections.rows?.length, 1);
});

for (const command of ['summary', 'describe', 'describe client gateway-*', 'trace']) {
  test(`${command} doesn't count connections with numbered ids as clients or instances`, async (t) => {
    const { stdout } = await runCli([...command.split(' '), '-f', 'table', scratchFile(t, 'a.pcap', captureOf(...gateways))]);
    t.regex(stdout, /30 client ids on 2 hosts/);
    t.notRegex(stdout, /60 (clients|instances)/);
  });
}
