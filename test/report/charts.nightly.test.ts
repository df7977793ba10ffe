import test from 'ava';
import { contentOf, type Report } from '../../src/output/report/report.ts';
import type { Chart } from '../../src/wording/report.ts';
import { summaryOf } from '../analysis/body-lab.ts';
import { simulate } from '../analysis/inference/consumers/progress/simulated-group.ts';
import { connectionOnPort, heartbeat, join, leave, range } from '../helpers/group-lab.ts';
import { captureOf, describeConfigs, metadata, type ScriptedConnection, type ScriptedExchange } from '../helpers/lab.ts';
import { batch, fetchExchange, produce } from '../helpers/traffic-lab.ts';
import { worsened } from '../helpers/worsened.ts';
import { captureFile, incident, pageOf, removeCaptures, restartOfCapturedBroker } from './incident.ts';

test.after.always(removeCaptures);

const reportOf = async (capture: Uint8Array, ...options: string[]) => (await pageOf(...options, captureFile(capture))).report;

/** One character for each interval: `#` for a positive value, `0` for zero and `?` for an unknown value. */
function shapeOf({ charts }: Pick<Report, 'charts'>, wanted: Chart['kind'], line = 0): string {
  const values = charts.find(({ kind }) => kind === wanted)?.series[line]?.values ?? [];
  return values.map((value) => (value ? '#' : String(value ?? '?'))).join('');
}

const write = (at: number) => produce(at, { 'orders-0': { records: [batch(1)] } });
const from = (host: number, broker: number, ...script: ScriptedExchange[]): ScriptedConnection => ({
  client: `10.0.1.${host}:500${broker}`,
  server: `10.0.0.${broker}:9092`,
  script,
  closedBy: null,
});
const threeBrokers = metadata(
  0,
  [1, 2, 3].map((id) => [id, `10.0.0.${id}`, 9092]),
);

const replication = fetchExchange(2, { 'orders-0': {} }, { 'orders-0': {} }, { fields: { replicaId: 1 } });
const broker1FollowsBroker2 = { ...from(1, 2, replication), client: '10.0.0.1:5000' };
const oneAddressForAll = metadata(
  0,
  [1, 2, 3].map((id) => [id, '10.0.0.1', 9092]),
);

for (const { title, connections, report = null, summary } of [
  {
    title: 'one broker of three',
    connections: [from(1, 1, threeBrokers), from(2, 1, write(1))],
    report: { side: 'broker', name: 'broker 1' },
    summary: 'broker 1',
  },
  {
    title: 'a broker without Metadata',
    connections: [from(1, 1, write(0)), from(2, 1, write(1))],
    report: { side: 'broker', name: '10.0.0.1:9092' },
    summary: 'broker 10.0.0.1:9092',
  },
  {
    title: 'a broker that follows another, without Metadata',
    connections: [from(1, 1, write(0)), broker1FollowsBroker2],
    report: { side: 'broker', name: '10.0.0.1:9092' },
    summary: 'broker 10.0.0.1:9092',
  },
  {
    title: 'two brokers of three',
    connections: [from(1, 1, threeBrokers), from(2, 2, write(1))],
    report: { side: 'broker', name: '2 of 3 brokers' },
    summary: 'brokers 1 and 2',
  },
  { title: 'one client host', connections: [from(1, 1, threeBrokers), from(1, 2, write(1))], report: { side: 'client', name: '10.0.1.1' } },
  { title: 'all brokers', connections: [from(1, 1, threeBrokers), from(2, 2, write(1)), from(2, 3, write(1))] },
  { title: 'all brokers, of which one leads', connections: [from(1, 3, threeBrokers), from(2, 1, write(1)), broker1FollowsBroker2] },
  { title: 'brokers that advertise one address', connections: [from(1, 1, oneAddressForAll), from(2, 1, write(1))] },
  { title: 'the only broker', connections: [from(1, 1, metadata(0, [[1, '10.0.0.1', 9092]])), from(2, 1, write(1))] },
]) {
  test.serial(`the charts and the summary agree on the brokers that were captured: ${title}`, async (t) => {
    t.deepEqual((await reportOf(captureOf(...connections))).measuredAt, report);
    const heading = /^Topics.*/m.exec(await summaryOf(t, connections))?.[0];
    if (report?.side === 'client') t.is(heading, `Topics  writes and fetches are only those of host ${report.name}`);
    else t.is(heading, summary === undefined ? 'Topics' : `Topics  writes and fetches are only those at ${summary}`);
  });
}

test('the place of the charts is redacted', async (t) => {
  const { measuredAt } = await reportOf(captureOf(from(1, 1, write(0))), '--redact');
  t.is(measuredAt?.side, 'client');
  t.not(measuredAt?.name, '10.0.1.1');
});

test('traffic is unknown while the captured broker is down, in the chart and in the table of topics', async (t) => {
  const report = await reportOf(restartOfCapturedBroker());
  t.regex(shapeOf(report, 'produced'), /^#{20}\?{20}#{20}$/);
  t.is(report.topics[0]?.values[30], null);
  t.deepEqual(report.unseen, [
    { tone: 'unknown', text: 'broker down, and the others not captured', start: report.edges[20], end: report.edges[40] },
  ]);
});

test('a quiet broker that is up has zero traffic', async (t) => {
  const report = await reportOf(captureOf(from(1, 1, threeBrokers, write(0.5)), from(2, 1, write(0.5), write(30.9))));
  t.regex(shapeOf(report, 'produced'), /^#0{29}#$/);
  t.deepEqual(report.unseen, []);
});

test('an outage is no gap in a capture that has all brokers', async (t) => {
  const { report } = await pageOf('test/data/cluster/broker-killed.pcap.gz');
  t.deepEqual(report.unseen, []);
  t.notRegex(shapeOf(report, 'produced'), /\?/);
});

test('a missing rotated file is a gap in records, errors and lag', async (t) => {
  const report = await reportOf(await worsened(incident(), ({ share }) => share < 0.5 || share > 0.75));
  t.regex(shapeOf(report, 'produced', 1), /^#{30}\?{15}#{15}$/);
  t.regex(shapeOf(report, 'errors'), /^0{20}#{10}\?{15}0{15}$/);
  t.regex(shapeOf(report, 'lag'), /^#{30}\?{15}#{15}$/);
  t.like(report.unseen, { length: 1, 0: { text: 'not captured' } });
});

test('the time between two separate captures is a gap', async (t) => {
  const { report } = await pageOf(...[1, 2].map((part) => `test/data/routine/before-and-after-${part}.pcap.gz`));
  t.like(report.unseen, { length: 1, 0: { text: 'not captured' } });
  t.regex(shapeOf(report, 'errors'), /^[0#]+\?{20,}[0#]+$/);
});

test("a group's lag includes what is written to the partition of a hung member", async (t) => {
  const partitions = [{}, { backlog: 5000, handled: () => 0, member: 1 }];
  const { charts } = await reportOf(captureOf(...simulate({ partitions, commitsOnlyChanges: true })));
  const lastLag = charts.find(({ kind }) => kind === 'lag')?.series[0]?.values.at(-1);
  t.is(lastLag, 650);
});

test('the time after the capture of one broker ended is a gap, unless another broker has the topic', async (t) => {
  const writes = (topic: string, seconds: number) => range(seconds).map((at) => produce(at + 0.5, { [topic]: { records: [batch(1)] } }));
  const files = [from(1, 1, threeBrokers, ...writes('long-0', 40)), from(2, 2, ...writes('short-0', 20))];
  const { report } = await pageOf(...files.map((connection) => captureFile(captureOf(connection))));
  t.regex(shapeOf(report, 'produced'), /^#+$/);
  t.regex(shapeOf(report, 'produced', 1), /^#{20}\?+$/);
  t.like(report.unseen.at(-1), { text: 'broker 2 not captured', start: report.edges[20], end: report.edges.at(-1) });
});

test("a problem's group has a lane of its leaves and rebalances, and its topic a line although nobody writes to it", async (t) => {
  const { report } = await pageOf('test/data/findings/batch-outlasts-the-poll-interval.pcap.gz');
  t.like(report.groups, { length: 1, 0: { name: 'catalog-index', detail: '2 rebalances in total' } });
  t.deepEqual(
    report.groups[0]?.bands.flatMap(({ text }) => text || []),
    ['member left', 'rebalance', 'member left', 'rebalance', 'member left'],
  );
  t.is(report.charts.find(({ kind }) => kind === 'consumed')?.series[0]?.name, 'product-updates (name inferred)');
});

test('a broker with an offline log directory is not shown as up', async (t) => {
  const { report } = await pageOf('test/data/findings/one-log-dir-is-offline.pcap.gz');
  t.deepEqual(
    report.brokers.find(({ name }) => name === 'broker 2')?.bands.map(({ text }) => text),
    ['up', 'log directory offline'],
  );
});

test("a missing rotated file is a gap in a client's chart of DescribeConfigs", async (t) => {
  const polls = range(60).map((second) => ({ ...describeConfigs(second + 0.5, 'topic:orders', []), correlationId: second }));
  const capture = captureOf(from(1, 1, ...polls), from(2, 1, ...polls));
  const report = await reportOf(await worsened(capture, ({ share }) => share < 0.5 || share > 0.75));

  const [content] = report.pages.filter(({ name }) => name === 'tool').map(contentOf);
  t.regex(shapeOf({ charts: content?.charts ?? [] }, 'describes'), /^#+\?+#+$/);
});

test('the lane of a group has a band for each rebalance, or counts those that are too close together', async (t) => {
  // The axis is so long that a band is at least 5 s wide.
  const rejoins = [100, 110, 120, 300, 301, 302].flatMap((at, index) => [
    leave(at - 0.5, 'member-1', 'consumer poll timeout has expired.'),
    join(at, 2 * index + 3),
  ]);
  const slowJoins = [500, 510].map((at, index) => ({ ...join(at, 20 + index), takes: 9.99 }));
  const { groups } = await reportOf(captureOf(connectionOnPort('worker', 0, join(0, 1), ...rejoins, ...slowJoins, heartbeat(1000))));

  t.is(groups[0]?.detail, '9 rebalances in total');
  const texts = groups[0]?.bands.flatMap(({ text, tone }) => (tone === 'notice' ? text : []));
  t.deepEqual(texts, ['rebalance', 'rebalance', 'rebalance', 'rebalance', '3 rebalances', 'rebalance', 'rebalance']);
});
