import test from 'ava';
import { foldedFindings, findingsIn as foundIn } from '../../../src/analysis/queries/shared/findings/findings.ts';
import { PacketNames } from '../../../src/request/instants.ts';
import { connectionFrom, exchange, ordersMetadata, unanswered } from '../../helpers/cluster-lab.ts';
import { errorCodeOf } from '../../helpers/error-codes.ts';
import { changed, range } from '../../helpers/group-lab.ts';
import { alter, captureOf, type ScriptedConnection, type ScriptedExchange, timeAt } from '../../helpers/lab.ts';
import { runCli } from '../../helpers/run-cli.ts';
import { scratchFile } from '../../helpers/scratch.ts';
import { batch, fetchExchange, produce } from '../../helpers/traffic-lab.ts';
import { type Captures, findingsIn, modelOf } from '../rules/scene.ts';

const recording = (name: string) => `test/data/routine/${name}.pcap.gz`;
const monitorUntil = (at: number) => connectionFrom('monitor', [ordersMetadata(0), ordersMetadata(at)]);
const write = (at: number, result = {}) => produce(at, { 'orders-0': { records: [batch(1)], baseOffset: Math.round(at * 10), ...result } });
const shop = (...script: ScriptedExchange[]) => connectionFrom('shop', script, { closedBy: null });

/** `problem CODE`, `notice CODE` or `symptom CODE` for each finding. */
async function verdictsOf(capture: Captures): Promise<string[]> {
  return (await findingsIn(capture)).map(({ code, severity, causedBy }) => `${causedBy ? 'symptom' : severity} ${code}`);
}

/** The entries on the screen, without their symptoms. */
async function entriesOf(capture: Captures) {
  const scope = await modelOf(capture);
  const packets = new PacketNames(['-']);
  return foldedFindings(foundIn(scope, packets), scope, packets).flatMap(({ row }) => (row.causedBy ? [] : row));
}

const shortIsr = { errorCode: errorCodeOf('NOT_ENOUGH_REPLICAS') };
const unverified = (error = 'NOT_COORDINATOR') => ({
  ...shortIsr,
  errorMessage: `Unable to verify the partition has been added to the transaction. Underlying error: ${error}`,
});
const refusedFor = (seconds: number, result: object, from = 1) => range(seconds).map((n) => write(from + n, result));

for (const error of ['NOT_COORDINATOR', 'COORDINATOR_LOAD_IN_PROGRESS', 'NETWORK_EXCEPTION', 'CONCURRENT_TRANSACTIONS']) {
  test(`NOT_ENOUGH_REPLICAS in place of ${error} is no finding if it ends soon`, async (t) => {
    t.deepEqual(await verdictsOf([monitorUntil(30), shop(...refusedFor(3, unverified(error)), write(4))]), []);
  });

  test(`no screen blames the ISR when NOT_ENOUGH_REPLICAS in place of ${error} lasts`, async (t) => {
    const capture = [monitorUntil(30), shop(...refusedFor(20, unverified(error)))];
    t.deepEqual(await verdictsOf(capture), ['problem records-refused']);

    const file = scratchFile(t, 'a.pcap', captureOf(...capture));
    for (const command of [['summary'], ['describe', 'topic', 'orders']]) {
      const { stdout } = await runCli([...command, '--full', '-f', 'table', file]);
      t.regex(stdout, /transaction coordinator/);
      t.notRegex(stdout, /min\.insync|ISR is smaller/);
    }
  });
}

test('a change of min.insync.replicas is not blamed for a moving transaction coordinator', async (t) => {
  const raise = connectionFrom('admin', [alter(0.5, 'topic:orders', [['min.insync.replicas', 0, '2']])]);
  const isBlamed = async (result: object) =>
    (await verdictsOf([monitorUntil(30), raise, shop(...refusedFor(20, result))])).includes('problem change-broke-requests');
  t.deepEqual([await isBlamed(unverified()), await isBlamed(shortIsr)], [false, true]);
});

const mixedResponse = (at: number) =>
  produce(at, { 'orders-0': { records: [batch(1)], ...unverified() }, 'orders-1': { records: [batch(1)], ...shortIsr } });

for (const [about, script] of [
  ['right after it', [...refusedFor(12, unverified()), ...refusedFor(12, shortIsr, 13)]],
  ['in the same responses', range(12).map(mixedResponse)],
] as const) {
  test(`a missing transaction coordinator is not merged with real refusals ${about}`, async (t) => {
    const entries = await entriesOf([monitorUntil(30), shop(...script)]);
    t.deepEqual(entries.map(({ count, advice }) => [count, advice?.includes('min.insync.replicas')]).sort(), [
      [12, false],
      [12, true],
    ]);
  });
}

test('without an error message, the refusal of a transactional write does not prove a short ISR', async (t) => {
  const script = refusedFor(12, shortIsr).map((each) => ({ ...changed(each, { transactionalId: 'pay' }), version: 7 }));
  const findings = await findingsIn([connectionFrom('ui', [ordersMetadata(0, { isrNodes: [1, 2] })]), shop(...script)]);
  t.like(findings[0], { code: 'records-refused', severity: 'problem', cause: null });
  t.notRegex(findings.map(({ text }) => text).join(), /fell below/);
});

const shutdownOf = (brokerId: number, at: number) =>
  connectionFrom(`${brokerId}`, [exchange(at, 'ControlledShutdown', 3, { brokerId, brokerEpoch: 1 }, { remainingPartitions: [] })]);
/** Five producers each wait once. */
const slowAt = (at: number, takes: number) => range(5).map((n) => shop({ ...write(at + n / 10), takes }));

// biome-ignore format: a table
const slowness: readonly (readonly [about: string, connections: ScriptedConnection[], expected: string[]])[] = [
  ['only in the handover', slowAt(101, 7), ['problem broker-stopped', 'symptom answers-slow']],
  ['for a short time in the handover', slowAt(101, 2), ['notice broker-stopped', 'symptom answers-slow']],
  ['just before the handover too', [...slowAt(80, 6), ...slowAt(101, 7)], ['problem answers-slow', 'notice broker-stopped']],
  ['a little before the handover, and much in it', [...slowAt(80, 1.5), ...slowAt(101, 7)], ['problem broker-stopped', 'symptom answers-slow', 'notice answers-slow']],
  ['in the handover, and again much later', [...slowAt(101, 7), ...slowAt(500, 6)], ['problem broker-stopped', 'symptom answers-slow', 'problem answers-slow']],
  ['only after the handover', slowAt(140, 7), ['problem answers-slow', 'notice broker-stopped']],
];

for (const [about, connections, expected] of slowness) {
  test(`a broker shuts down, and another is slow ${about}`, async (t) => {
    t.deepEqual(await verdictsOf([monitorUntil(600), shutdownOf(3, 100), ...connections]), expected);
  });
}

test('a request that still waits in a handover when the capture ends is listed under the shutdown', async (t) => {
  const capture = [monitorUntil(108), shutdownOf(3, 100), shop(write(99), unanswered(write(101)))];
  t.deepEqual(await verdictsOf(capture), ['problem broker-stopped', 'symptom answer-overdue']);
});

test('each episode of slow responses is a finding, and the screen has the worst with its own times', async (t) => {
  const capture = [monitorUntil(3000), ...slowAt(100, 1.5), ...slowAt(1000, 3), ...slowAt(2000, 2)];
  t.deepEqual(await verdictsOf(capture), Array(3).fill('notice answers-slow'));

  const entries = await entriesOf(capture);
  t.like(entries, { length: 1, 0: { count: 5, firstTime: timeAt(1000), lastTime: timeAt(1003.4) } });
  t.regex(entries[0]?.title ?? '', /3 s .*3 episodes/);
});

const cutOff = (request: (at: number) => ScriptedExchange, closedBy: 'client' | 'server', closedAt: number) =>
  connectionFrom('app', [request(99), unanswered(request(101))], { server: '10.0.0.3:9092', closedBy, closedAt });
const fetch = (at: number) => fetchExchange(at, {}, {});
/** A broker closes its connections, refuses a new one, and serves again at `backAt`. */
function restartOf(brokerId: number, at: number, backAt: number, pending: ScriptedExchange[] = []): ScriptedConnection[] {
  const server = `10.0.0.${brokerId}:9092`;
  return [
    connectionFrom('app', [ordersMetadata(1), ordersMetadata(at - 3), ...pending], { server, closedBy: 'server', closedAt: at }),
    connectionFrom('app', [], { server, syn: 'refused', closedAt: at + 1 }),
    connectionFrom('app', [ordersMetadata(backAt)], { server }),
  ];
}

// biome-ignore format: a table
const cutOffRequests: readonly (readonly [about: string, connections: ScriptedConnection[], isProblem: boolean])[] = [
  ['a Fetch that the broker cuts off', [cutOff(fetch, 'server', 101.2)], false],
  ['a Produce that the broker cuts off', [cutOff(write, 'server', 101.2)], true],
  ['a Fetch that its client gives up', [cutOff(fetch, 'client', 107), ...restartOf(3, 107.5, 130)], false],
  ['a Produce that its client gives up', [cutOff(write, 'client', 107), ...restartOf(3, 107.5, 130)], true],
];

for (const [about, connections, isProblem] of cutOffRequests) {
  test(`in a controlled shutdown, ${about} is ${isProblem ? 'a' : 'no'} problem`, async (t) => {
    const verdicts = await verdictsOf([monitorUntil(200), shutdownOf(3, 100), ...connections]);
    t.is(
      verdicts.some((verdict) => verdict.startsWith('problem')),
      isProblem,
      verdicts.join(),
    );
  });
}

const cleanRestartOf = (brokerId: number, at: number, backAt: number) => [shutdownOf(brokerId, at - 2), ...restartOf(brokerId, at, backAt)];

// biome-ignore format: a table
const secondStops: readonly (readonly [about: string, connections: ScriptedConnection[], isRolling: boolean])[] = [
  ['another broker restarts', cleanRestartOf(3, 200, 230), true],
  ['another broker stops before it is back', cleanRestartOf(3, 110, 230), false],
  ['another broker crashes', restartOf(3, 200, 230, [write(199), unanswered(write(199.9))]), false],
  ['another broker restarts an hour later', cleanRestartOf(3, 3700, 3730), false],
];

for (const [about, connections, isRolling] of secondStops) {
  test(`it is ${isRolling ? 'a' : 'no'} rolling restart if a broker restarts, and ${about}`, async (t) => {
    const capture = [monitorUntil(4000), ...cleanRestartOf(2, 100, 130), ...connections];
    t.is((await findingsIn(capture)).filter(({ code }) => code === 'broker-stopped').length, 2);
    t.is(
      (await entriesOf(capture)).some(({ title }) => title?.startsWith('Rolling restart')),
      isRolling,
    );
  });
}

test('a rolling restart is one entry with its brokers, its times and the longest wait in it', async (t) => {
  const waits = [shop({ ...write(101), takes: 2 }), shop({ ...write(201), takes: 3 }), shop({ ...write(900), takes: 4 })];
  const entries = await entriesOf([monitorUntil(1000), ...cleanRestartOf(2, 100, 130), ...cleanRestartOf(3, 200, 230), ...waits]);
  t.like(entries, { length: 1, 0: { severity: 'notice', firstTime: timeAt(98), lastTime: timeAt(229.999997) } });
  t.regex(entries[0]?.title ?? '', /brokers 2 and 3.* 3 s$/);
});

test('a recorded rolling restart is one entry', async (t) => {
  const stops = (await entriesOf('test/data/cluster/healthy-rolling-restart.pcap.gz')).filter(({ code }) => code === 'broker-stopped');
  t.is(stops.length, 1);
  t.regex(stops[0]?.title ?? '', /^Rolling restart of brokers 1, 2 and 3/);
  t.notRegex(stops[0]?.text ?? '', /no delay/i);
});

test("the requests of a ZooKeeper cluster's controller are no client's wait in a rolling restart", async (t) => {
  const [entry] = await entriesOf('test/data/findings/rolling-at-broker1.pcap.gz');
  t.regex(entry?.title ?? '', /^Rolling restart/);
  t.notRegex(entry?.text ?? '', /UpdateMetadata|LeaderAndIsr/);
});

test('in a recorded handover, the slow responses are under the shutdown, and nothing else is blamed', async (t) => {
  const findings = await findingsIn(recording('slow-during-a-handover'));
  t.like(findings, { 0: { code: 'broker-stopped' }, 1: { code: 'answers-slow', causedBy: 'f1' } });
  t.notRegex(JSON.stringify(findings), /disks|min\.insync|producer-backlog|controller 3|thread dump/i);
  t.regex(findings.find(({ code }) => code === 'consumer-stopped')?.advice ?? '', /capture .* 5 min/);
});

test('a starting broker that resets an old connection has not stopped', async (t) => {
  const findings = await findingsIn(recording('broker-is-starting'));
  t.deepEqual(
    findings.flatMap(({ code, routine }) => (routine ? [] : code)),
    ['isr-shrunk', 'connection-refused'],
  );
  t.notRegex(JSON.stringify(findings), /accepted/);
  t.regex(findings[1]?.probableCause ?? '', /^Nothing listens/);
});

test('Kafka Streams is not told to close its consumer', async (t) => {
  const advice = (await findingsIn(recording('streams-is-deployed'))).find(({ code }) => code === 'rebalance-slow')?.advice ?? '';
  t.regex(advice, /Kafka Streams .*group\.instance\.id/);
  t.notRegex(advice, /closing its consumer/);
});

test('a recorded partition with less than a record a second is not hot', async (t) => {
  t.deepEqual(await verdictsOf(recording('uneven-at-a-low-rate')), []);
});
