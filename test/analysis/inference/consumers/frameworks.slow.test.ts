import test from 'ava';
import { summary } from '../../../../src/index.ts';
import { everySecond, reads } from '../../../helpers/consumer-lab.ts';
import { errorCodeOf } from '../../../helpers/error-codes.ts';
import { changed, connectionOnPort, endTxn, heartbeat, join, leaders, leave, offsetFetch, sync } from '../../../helpers/group-lab.ts';
import { captureOf, missing, type Raw, type ScriptedConnection, type ScriptedExchange } from '../../../helpers/lab.ts';
import { runCli } from '../../../helpers/run-cli.ts';
import { scratchFile } from '../../../helpers/scratch.ts';
import { batch, commit, produce } from '../../../helpers/traffic-lab.ts';

// Consumers that commit rarely, as those of Kafka Connect and Kafka Streams do, and consumers that stop fetching.

const TASK = 'connector-consumer-search-0';
const STREAMS = 'billing-StreamThread-1-consumer';

/** Ten records are written each second. */
const logEndAt = (second: number) => 10 * (Math.floor(second) + 1);

function writer(seconds: number): ScriptedConnection {
  const writes = everySecond(seconds + 1, (second) => produce(second, { 'orders-0': { baseOffset: 10 * second, records: [batch(10)] } }));
  return { ...connectionOnPort('writer', 999, leaders(0, [1]), writes), client: '10.0.0.8:40000' };
}

interface Life {
  readonly clientId?: string;
  /** A member from second 0 joined before the capture. */
  readonly from?: number;
  readonly to: number;
  readonly commitsAt: readonly number[];
  /** How many seconds of records each commit leaves out. */
  readonly delay?: number;
  readonly fetchesUntil?: number;
  /** The committed offset that it gets when it joins. */
  readonly startsAt?: number;
  readonly end?: 'leaves' | 'dies';
  readonly usesTransactions?: boolean;
}

function scriptOf({ from = 0, to, commitsAt, delay = 0, fetchesUntil = to, startsAt, end, usesTransactions }: Life): ScriptedExchange[] {
  const memberId = `member-${from}`;
  const member = { memberId, generationId: from + 1, generationIdOrMemberEpoch: from + 1 };
  const commitAt = (at: number) => {
    const offsets = { 'orders-0': { committedOffset: logEndAt(at - delay) } };
    if (!usesTransactions) return [changed(commit(at + 0.5, 'billing', offsets), member)];
    return [changed(commit(at + 0.5, 'billing', offsets, { api: 28, version: 3 }), member), endTxn(at + 0.6, 'txn')];
  };

  return [
    ...(from > 0 ? [join(from, from + 1, memberId), changed(sync(from + 0.1, memberId, [0]), member)] : []),
    ...(startsAt === undefined ? [] : [offsetFetch(from + 0.2, startsAt)]),
    ...everySecond(fetchesUntil - from + 1, (count) => {
      const second = from + count;
      return reads(second + 0.3, { offset: 10 * second, count: 10, highWatermark: logEndAt(second) });
    }),
    ...commitsAt.flatMap(commitAt),
    ...everySecond(to - from + 1, (count) => changed(heartbeat(from + count + 0.7, memberId), member)),
    ...(end === 'leaves' ? [leave(to + 0.9, memberId)] : []),
  ].sort((one, other) => one.at - other.at);
}

function consumer(life: Life): ScriptedConnection {
  const connection = connectionOnPort(life.clientId ?? TASK, life.from ?? 0, scriptOf(life));
  return life.end === undefined ? connection : { ...connection, closedBy: 'client', closedAt: life.to + 1 };
}

/** The group's state, followed by the severity and mark of each stall. */
async function verdictOf(connections: readonly ScriptedConnection[]): Promise<string[]> {
  const rows = await summary(captureOf(...connections));
  const stalls = rows.filter((row) => row.type === 'finding').filter(({ code }) => code === 'consumer-stopped');
  const state = rows.find((row) => row.type === 'group')?.progress ?? 'absent';
  return [state, ...stalls.map(({ severity, isOngoing }) => (isOngoing ? `ongoing ${severity}` : severity))];
}

const EACH_MINUTE = [10, 70, 130, 190, 250];
const fails: Life = { to: 255, commitsAt: [...EACH_MINUTE, 255], end: 'leaves' };
const restarts = (from: number, to: number, commitsAt: number[]): Life => ({ from, to, commitsAt, startsAt: logEndAt(255) });
const isKilledBeforeCommit: Life = { to: 305, commitsAt: EACH_MINUTE, end: 'dies' };

const atTheBroker: Record<string, [seconds: number, lives: Life[], verdict: string[]]> = {
  'a task between two commits': [305, [{ to: 305, commitsAt: EACH_MINUTE }], ['keeps-up']],
  'a task that left 10 s ago': [265, [fails], ['unknown']],
  'a task that left 30 s ago': [285, [fails], ['no-progress', 'notice']],
  'a task that left 80 s ago': [335, [fails], ['no-progress', 'ongoing problem']],
  'another service that left 80 s ago': [335, [{ ...fails, clientId: 'reader' }], ['no-progress', 'ongoing problem']],
  'a task that was killed 20 s ago, just before its commit': [326, [isKilledBeforeCommit], ['no-progress', 'notice']],
  'a task that was killed 70 s ago': [376, [isKilledBeforeCommit], ['no-progress', 'ongoing problem']],
  'a consumer that has been silent for less than its session timeout': [285, [{ to: 255, commitsAt: EACH_MINUTE }], ['keeps-up']],
  'a task that failed soon after its start': [
    120,
    [{ from: 10, to: 30, commitsAt: [30], end: 'leaves' }],
    ['no-progress', 'ongoing problem'],
  ],
  'a job that left soon after its start': [
    120,
    [{ clientId: 'reader', from: 10, to: 30, commitsAt: [30], end: 'leaves' }],
    ['unknown', 'notice'],
  ],
  'a worker that restarts within 40 s': [420, [fails, restarts(295, 420, [355, 415])], ['keeps-up']],
  'a task that was handed over in a rebalance': [310, [fails, restarts(258, 310, [])], ['keeps-up']],
  'a task that is back after 80 s, and has not yet committed': [365, [fails, restarts(335, 365, [])], ['unknown', 'problem']],
  'a task that is back after 80 s, and commits': [460, [fails, restarts(335, 460, [395, 455])], ['keeps-up', 'problem']],
  'a task that is back after 80 s, and never commits': [480, [fails, restarts(335, 480, [])], ['no-progress', 'ongoing problem']],

  'a task with one commit': [60, [{ to: 60, commitsAt: [20] }], ['keeps-up']],
  'a Streams application with one commit': [50, [{ clientId: STREAMS, to: 50, commitsAt: [20] }], ['keeps-up']],
  'another client with one commit': [60, [{ clientId: 'reader', to: 60, commitsAt: [20] }], ['unknown', 'notice']],
  'a task whose interval is longer than the default': [110, [{ to: 110, commitsAt: [20] }], ['unknown']],
  'a Streams application whose second commit is overdue': [65, [{ clientId: STREAMS, to: 65, commitsAt: [20] }], ['unknown', 'notice']],
  'a Streams application with one transaction': [
    50,
    [{ clientId: STREAMS, to: 50, commitsAt: [20], usesTransactions: true }],
    ['unknown', 'notice'],
  ],
  'a task that stops after commits every 5 s': [65, [{ to: 65, commitsAt: [5, 10, 15, 20, 25] }], ['no-progress', 'notice']],
  'a task whose only commit is far behind': [70, [{ to: 70, commitsAt: [40], delay: 30 }], ['unknown']],
  'a task that stops fetching after its only commit': [60, [{ to: 60, commitsAt: [20], fetchesUntil: 25 }], ['unknown', 'notice']],
};

for (const [title, [seconds, lives, verdict]] of Object.entries(atTheBroker))
  test(`the state and the stalls of ${title}`, async (t) => {
    t.deepEqual(await verdictOf([writer(seconds), ...lives.map(consumer)]), verdict);
  });

test("a task that leaves the captured worker's host may have moved to another", async (t) => {
  const otherClient = connectionOnPort('worker', 500, leaders(0, [1]), leaders(400, [1]));
  t.deepEqual(await verdictOf([consumer(fails), otherClient]), ['unknown']);
});

const commitsOften = { clientId: 'reader', to: 100, commitsAt: [5, 10, 15, 20, 25, 30, 35, 40] };
const pauses = scriptOf({ ...commitsOften, fetchesUntil: 40 });
const afterLastFetch = (exchanges: readonly ScriptedExchange[]) => [...pauses, ...exchanges].sort((one, other) => one.at - other.at);
const idleFetch = (at: number) => reads(at, { offset: logEndAt(40), highWatermark: logEndAt(40) });

const atItsHost: Record<string, [script: ScriptedConnection['script'], ...verdict: string[]]> = {
  'stops fetching and committing': [pauses, 'no-progress', 'notice'],
  'fetches, and gets no records': [afterLastFetch(everySecond(59, (second) => idleFetch(41 + second))), 'keeps-up'],
  'was sent to another leader': [
    afterLastFetch([reads(41, { offset: logEndAt(40), highWatermark: -1, errorCode: errorCodeOf('NOT_LEADER_OR_FOLLOWER') })]),
    'unknown',
  ],
  'may have fetched in lost packets': [
    pauses.flatMap<Raw | ScriptedExchange>((each) => (each.at === 90.7 ? missing(each) : [each])),
    'unknown',
  ],
  'commits the records that it fetched earlier': [
    scriptOf({ ...commitsOften, commitsAt: [60, 70, 80, 90, 100], delay: 60, fetchesUntil: 45 }),
    'unknown',
  ],
};

for (const [title, [script, ...verdict]] of Object.entries(atItsHost))
  test(`on its own host, the state of a consumer that ${title}`, async (t) => {
    t.deepEqual(
      await verdictOf([{ ...connectionOnPort('reader', 0), script: script.map((each) => ({ ...each, clientId: 'reader' })) }]),
      verdict,
    );
  });

test('a consumer that waits for a Fetch response has not stopped fetching', async (t) => {
  const waiting = connectionOnPort('reader', 1, idleFetch(40.5), { ...idleFetch(41), response: null });
  t.deepEqual(await verdictOf([connectionOnPort('reader', 0, pauses), waiting]), ['unknown']);
});

test('the state says that a commit interval was assumed, and only then', async (t) => {
  const textOf = async (seconds: number, life: Omit<Life, 'to'>) => {
    const file = scratchFile(t, 'task.pcap', captureOf(writer(seconds), consumer({ ...life, to: seconds })));
    return (await runCli(['summary', '-f', 'table', file])).stdout;
  };
  t.regex(await textOf(60, { commitsAt: [20] }), /keeps up \(assuming a commit interval of 1 min, .* client id .* Kafka Connect\)/);
  t.regex(await textOf(50, { clientId: STREAMS, commitsAt: [20] }), /keeps up \(assuming a commit interval of 30 s, .* Kafka Streams\)/);
  t.regex(await textOf(25, { commitsAt: [20] }), /keeps up ·/);
  t.regex(await textOf(120, { commitsAt: [20, 80] }), /keeps up ·/);
});

const recording = (name: string) => `test/data/progress/${name}.pcap.gz`;

for (const [name, state] of [
  ['task-failed', 'no-progress'],
  ['task-failed-at-another-leader', 'no-progress'],
  ['streams-died', 'no-progress'],
  ['slow-sink', 'falls-behind'],
  ['file-sink-short', 'unknown'],
  ['healthy-sink-short', 'keeps-up'],
  ['target-down-short', 'unknown'],
  ['hang-after-one-commit', 'unknown'],
] as const)
  test(`the state in the recording ${name} is ${state}`, async (t) => {
    const rows = await summary(recording(name));
    t.is(rows.find((row) => row.type === 'group')?.progress, state);
  });

for (const until of ['06:49:38', '06:50:10'])
  test(`a slow sink falls behind at ${until}, whether or not it has just fetched`, async (t) => {
    const rows = await summary(recording('slow-sink'), { filter: { until } });
    t.is(rows.find((row) => row.type === 'group')?.progress, 'falls-behind');
  });

async function adviceIn(capture: Parameters<typeof summary>[0], code: string): Promise<string | null | undefined> {
  const findings = (await summary(capture)).filter((row) => row.type === 'finding');
  return findings.find((finding) => finding.code === code)?.advice;
}

for (const [name, code, expected, unexpected] of [
  ['task-failed', 'consumer-stopped', /on purpose.* GET \/connectors\/NAME\/status.* POST \/connectors\/NAME\/restart/, /thread dump/],
  ['source-task-failed', 'producer-stopped', /GET \/connectors\/NAME\/status.* POST \/connectors\/NAME\/restart/, /some libraries/],
  ['target-down-short', 'consumer-stopped', /GET \/connectors\/NAME\/status.* log/, /restart/],
  ['streams-died', 'consumer-stopped', /its log.* start it again/, /connectors/],
  ['unreadable-record', 'consumer-stopped', /^Read the log .* deserialize .* thread dump/, /connectors/],
] as const)
  test(`the advice in the recording ${name} fits the framework`, async (t) => {
    const advice = (await adviceIn(recording(name), code)) ?? '';
    t.regex(advice, expected);
    t.notRegex(advice, unexpected);
  });

test('the advice for a task that stays in its group names the log first, and then a pause', async (t) => {
  const capture = captureOf(writer(480), consumer({ to: 480, commitsAt: EACH_MINUTE, fetchesUntil: 255 }));
  t.regex((await adviceIn(capture, 'consumer-stopped')) ?? '', /worker's log.* paused.* thread dump.* POST \/connectors\/NAME\/tasks\//);
});
