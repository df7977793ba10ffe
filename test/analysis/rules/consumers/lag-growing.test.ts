import test from 'ava';
import { commits, consumerConnection, endAt, everySecond, reads, writer, writerFor } from '../../../helpers/consumer-lab.ts';
import { changed, connectionOnPort } from '../../../helpers/group-lab.ts';
import { captureOf, metadata, type ScriptedConnection } from '../../../helpers/lab.ts';
import { runCli } from '../../../helpers/run-cli.ts';
import { scratchFile } from '../../../helpers/scratch.ts';
import { batch, fetchExchange } from '../../../helpers/traffic-lab.ts';
import { findingsIn } from '../scene.ts';

const lagging = (lagAt: (second: number) => number, seconds = 40) =>
  consumerConnection(everySecond(seconds, (n) => commits(n + 0.5, endAt(n) - lagAt(n))));

const cases: Record<string, [lagAt: (second: number) => number, peak: number]> = {
  'is still behind': [(n) => 5 * n, 195],
  'has caught up': [(n) => (n <= 20 ? 5 * n : Math.max(0, 300 - 10 * n)), 100],
};

for (const [title, [lagAt, peak]] of Object.entries(cases)) {
  test(`the command of lag-growing shows the peak lag by partition of a group that ${title}`, async (t) => {
    const file = scratchFile(t, 'lag.pcap', captureOf(writer, lagging(lagAt)));
    const [finding] = await findingsIn(file);
    const { stdout } = await runCli([...(finding?.see ?? []), file]);
    t.like(JSON.parse(stdout), { type: 'lag', group: 'billing', topic: 'orders', partition: 0, lag: peak });
  });
}

test('the lag of a consumer is followed across its connections', async (t) => {
  const slow = everySecond(40, (n) => reads(n, { offset: 5 * n, count: 5, highWatermark: endAt(n) }));
  const [finding] = await findingsIn([consumerConnection(slow.slice(0, 20)), connectionOnPort('reader', 1, slow.slice(20))]);
  t.regex(finding?.text ?? '', /grew from 1\d to 205 records/);
});

for (const levelSeconds of [5, 100, 1000]) {
  test(`a lag that was 0 in every Fetch for ${levelSeconds} s grows only from then on`, async (t) => {
    const keepsUp = everySecond(levelSeconds, (n) => reads(n, { offset: 10 * n, count: 10, highWatermark: endAt(n) }));
    const slow = everySecond(20, (n) =>
      reads(levelSeconds + n, { offset: 10 * levelSeconds + 5 * n, count: 5, highWatermark: endAt(levelSeconds + n) }),
    );
    const findings = await findingsIn([consumerConnection(keepsUp, slow)]);
    t.regex(findings.find(({ code }) => code === 'lag-growing')?.text ?? '', /grew from 0 to 105 records in 20 s/);
  });
}

test('backlogs that partitions return at different times are no growing lag', async (t) => {
  const returns = (at: number, partition: number, offset: number, records: number) => {
    const name = `orders-${partition}`;
    return fetchExchange(
      at,
      { [name]: { fetchOffset: offset } },
      { [name]: { highWatermark: offset + records, records: [batch(records, { offset })] } },
    );
  };
  const script = everySecond(8, (n) => [returns(n / 10, n, 0, 1), returns(3 * n + 3, n, 1, 50)]);
  t.deepEqual(await findingsIn([consumerConnection(script)]), []);
});

test('the lag of a group is not added to that of its namesake in another cluster', async (t) => {
  const elsewhere = (connection: ScriptedConnection): ScriptedConnection => ({ ...connection, server: '10.0.1.1:9092' });
  const steady = everySecond(40, (n) => changed(commits(n + 0.5, endAt(n) - 10), { memberId: 'member-2' }));
  const findings = await findingsIn([
    connectionOnPort('admin', 5, metadata(0, [[1, '10.0.0.1', 9092]], 'cluster-a')),
    writer,
    lagging((n) => 5 * n),
    ...[connectionOnPort('admin', 6, metadata(0, [[1, '10.0.1.1', 9092]], 'cluster-b')), writer, connectionOnPort('other', 1, steady)].map(
      elsewhere,
    ),
  ]);
  t.deepEqual(
    findings.filter(({ code }) => code === 'lag-growing').map(({ count }) => count),
    [195],
  );
});

for (const [perSecond, seconds, severity] of [
  [1, 40, 'notice'],
  [5, 140, 'problem'],
] as const) {
  test(`with Fetch responses 3 s late, a lag that grows by ${perSecond} a second is a ${severity}`, async (t) => {
    const slow = everySecond(seconds / 4, (n) => ({
      ...reads(4 * n, { offset: 40 * n, count: 40, highWatermark: endAt(4 * n + 3) }),
      takes: 3.5,
    }));
    const connections = [writerFor(seconds), lagging((n) => n * perSecond, seconds), connectionOnPort('reader', 1, slow)];
    const found = (await findingsIn(connections)).find(({ code }) => code === 'lag-growing');
    t.is(found?.severity, severity);
    t.is(found?.text.includes('delayed by up to 3 s, which can account for this much lag'), severity === 'notice');
  });
}
