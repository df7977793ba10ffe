import test from 'ava';
import { connectionFrom, exchange, ordersMetadata, unanswered } from '../../helpers/cluster-lab.ts';
import { errorCodeOf } from '../../helpers/error-codes.ts';
import { captureOf, describeConfigs, type ScriptedConnection } from '../../helpers/lab.ts';
import { fetchExchange } from '../../helpers/traffic-lab.ts';
import { captureFile, removeCaptures, pageOf as reportOf } from '../../report/incident.ts';
import { pageOf, textOf } from '../queries/describe/page.ts';
import { findingsIn } from '../rules/scene.ts';
import { wordingFaults } from '../rules/wording.ts';

test.after.always(removeCaptures);

const read = (at: number, takes = 0.001) => describeConfigs(at, 'topic:orders', [], { takes });
const monitor = connectionFrom('monitor', [ordersMetadata(0), read(60)]);
const refusedBy = (server: string, at: number) => connectionFrom('app', [], { server, syn: 'refused', closedAt: at });
const codesOf = async (...connections: ScriptedConnection[]) => (await findingsIn([monitor, ...connections])).map(({ code }) => code);

test('a broker that is identified only by its stop has a single page', async (t) => {
  const file = 'test/data/findings/acknowledged-then-lost.pcap.gz';
  const page = await pageOf(['broker', '3'], file);
  t.regex(textOf(page, 'Findings'), /lost at least 11 acknowledged records/);
  t.regex(textOf(page, 'Clients'), /meter-gateway/);
  t.notRegex(await pageOf([], file), /unidentified listener|id not seen/);
});

test('a killed broker is reported as stopped, although one client closes its connection much later', async (t) => {
  const server = '10.0.0.3:9092';
  const killed = ['a', 'b', 'c'].map((id) => connectionFrom(id, [read(1)], { server, closedBy: 'server', closedAt: 10 }));
  const stopped = [...killed, refusedBy(server, 11)];
  t.true((await codesOf(...stopped, connectionFrom('cut', [read(5, 12)], { server }))).includes('broker-stopped'));
  t.false((await codesOf(...stopped, connectionFrom('served', [read(5), read(17)], { server }))).includes('broker-stopped'));
});

test('one waiting follower shows a freeze only if the leader is replaced meanwhile', async (t) => {
  const follows = (at: number, takes: number) =>
    fetchExchange(at, { 'orders-0': {} }, {}, { takes, fields: { replicaId: 1, maxWaitMs: 500 } });
  const follower = connectionFrom('fetcher', [follows(9, 0.5), follows(10, 12)], { server: '10.0.0.3:9092' });
  const movedAt = (at: number) =>
    connectionFrom('ui', [ordersMetadata(1, { leaderId: 3, leaderEpoch: 1 }), ordersMetadata(at, { leaderId: 2, leaderEpoch: 2 })]);
  t.true((await codesOf(follower, movedAt(19))).includes('broker-unresponsive'));
  for (const at of [11, 30]) t.false((await codesOf(follower, movedAt(at))).includes('broker-unresponsive'));
});

test('a controller that stops is not called a broker, and its successor is named', async (t) => {
  const request = { brokerId: 1, brokerEpoch: 1, currentMetadataOffset: 1, wantFence: false, wantShutDown: false };
  const heartbeat = (at: number, errorCode = 0) =>
    exchange(at, 'BrokerHeartbeat', 0, request, { errorCode, isCaughtUp: true, isFenced: false, shouldShutDown: false });
  const active = '10.0.0.7:9093';
  const standby = '10.0.0.8:9093';
  const rows = await findingsIn([
    monitor,
    connectionFrom('1', [heartbeat(6), heartbeat(8), unanswered(heartbeat(9.9))], { server: active, closedBy: 'server', closedAt: 10 }),
    refusedBy(active, 11),
    connectionFrom('1', [heartbeat(12, errorCodeOf('NOT_CONTROLLER')), heartbeat(14)], { server: standby }),
  ]);
  t.like(rows[0], { code: 'broker-stopped', severity: 'notice', title: `Controller ${active} stopped` });
  t.regex(rows[0]?.text ?? '', /was the active controller, and controller 10.0.0.8:9093 had taken over that role 4 s later/);
  t.notRegex(rows[0]?.text ?? '', /broker/i);
  t.deepEqual(rows.flatMap(wordingFaults), []);
});

test('the report marks an unreachable address that no broker advertises', async (t) => {
  const { report } = await reportOf(captureFile(captureOf(monitor, refusedBy('10.0.0.4:9092', 5), refusedBy('10.0.0.3:9092', 5))));
  t.deepEqual(
    report.pages.flatMap(({ name }) => (name.includes('unreachable') ? name : [])),
    ['10.0.0.4:9092 (unreachable, not a known broker)'],
  );
});
