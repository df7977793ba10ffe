import test from 'ava';
import { summary } from '../../../../../src/index.ts';
import { everySecond, reads } from '../../../../helpers/consumer-lab.ts';
import { changed, connectionOnPort, heartbeat, join, leave } from '../../../../helpers/group-lab.ts';
import { captureOf, type ScriptedConnection } from '../../../../helpers/lab.ts';
import { batch, commit, produce } from '../../../../helpers/traffic-lab.ts';

// The state of a group and the finding `consumer-stopped` come from the same stalls, so each case has both.

/** Ten records are written every 5 s. */
const logEndAt = (second: number) => 10 * (Math.floor(second / 5) + 1);
const every5Seconds = (from: number, to: number) => Array.from({ length: (to - from) / 5 + 1 }, (_, count) => from + 5 * count);

function writer(seconds: number): ScriptedConnection {
  const writes = everySecond(seconds / 5 + 1, (count) =>
    produce(5 * count, { 'orders-0': { baseOffset: 10 * count, records: [batch(10)] } }),
  );
  return { ...connectionOnPort('writer', 999, writes), client: '10.0.0.8:40000' };
}

interface Life {
  /** A member from second 0 joined before the capture. */
  readonly from?: number;
  readonly to: number;
  /** When it fetches and commits; by default, throughout. */
  readonly commitsAt?: number[];
  readonly offsetAt?: (second: number) => number;
  readonly end?: 'leaves' | 'dies';
  /** It commits without joining the group, and sends no heartbeats. */
  readonly callsAssign?: boolean;
}

function member({ from = 0, to, commitsAt = every5Seconds(from, to), offsetAt = logEndAt, end, callsAssign }: Life): ScriptedConnection {
  const memberId = callsAssign ? '' : `member-${from}`;
  const generation = { generationId: from + 1, generationIdOrMemberEpoch: callsAssign ? -1 : from + 1 };
  const work = commitsAt.flatMap((at) => [
    reads(at + 0.3, { offset: Math.max(0, offsetAt(at) - 10), count: 10, highWatermark: logEndAt(at) }),
    changed(commit(at + 0.5, 'billing', { 'orders-0': { committedOffset: offsetAt(at) } }), { memberId, ...generation }),
  ]);
  const heartbeats = every5Seconds(from, to).map((at) => changed(heartbeat(at + 0.7, memberId), generation));

  const joins = from > 0 ? [join(from + 0.1, from + 1, memberId)] : [];
  const leaves = end === 'leaves' ? [leave(to + 1, memberId)] : [];
  const script = [...joins, ...work, ...heartbeats, ...leaves].sort((one, other) => one.at - other.at);
  const connection = connectionOnPort('reader', from, callsAssign ? work : script);
  return end === undefined ? connection : { ...connection, closedBy: 'client', closedAt: to + 2 };
}

const jobRun = (from: number): Life => ({ from, to: from + 20, end: 'leaves' });

const cases: Record<string, [seconds: number, members: Life[], state: string, findings: string[]]> = {
  'a member that keeps up': [100, [{ to: 100 }], 'keeps-up', []],
  'long batches, as seen before': [290, [{ to: 290, commitsAt: [0, 60, 120, 180, 240] }], 'keeps-up', []],
  'a first long batch, or a hang': [100, [{ to: 100, commitsAt: [0] }], 'unknown', ['notice']],
  'no commit for longer than a poll may take': [320, [{ to: 320, commitsAt: [0] }], 'no-progress', ['problem']],
  'a short hang': [70, [{ to: 70, commitsAt: every5Seconds(0, 40) }], 'no-progress', ['notice']],
  'a long hang': [120, [{ to: 120, commitsAt: every5Seconds(0, 40) }], 'no-progress', ['problem']],
  'a hang that is over': [200, [{ to: 200, commitsAt: [...every5Seconds(0, 40), ...every5Seconds(160, 200)] }], 'keeps-up', ['problem']],
  'a hang after a longer one': [
    270,
    [{ to: 270, commitsAt: [...every5Seconds(0, 40), ...every5Seconds(160, 190)] }],
    'no-progress',
    ['problem', 'problem'],
  ],
  'a service that exits': [200, [{ to: 100, end: 'leaves' }], 'no-progress', ['problem']],
  'a service that is killed': [200, [{ to: 100, end: 'dies' }], 'no-progress', ['problem']],
  'a service that exits soon after a restart': [220, [{ to: 100, end: 'leaves' }, jobRun(105)], 'no-progress', ['problem']],
  'a service that starts, and exits much later': [500, [{ from: 10, to: 400, end: 'leaves' }], 'no-progress', ['problem']],
  'an exit soon after the capture began': [120, [{ to: 30, end: 'leaves' }], 'no-progress', ['notice']],
  'a job after its run': [200, [jobRun(50)], 'unknown', ['notice']],
  'a job that exits without leaving': [200, [{ ...jobRun(50), end: 'dies' }], 'unknown', ['notice']],
  'a job that calls assign()': [200, [{ to: 40, callsAssign: true, end: 'dies' }], 'unknown', ['notice']],
  'a consumer that calls assign(), and hangs': [200, [{ to: 40, callsAssign: true }], 'no-progress', ['notice']],
  'a job that ran three times': [400, [10, 150, 290].map(jobRun), 'unknown', []],
  'a job whose next run begins by repeating its offset': [
    150,
    [jobRun(10), { from: 150, to: 150, offsetAt: () => logEndAt(30) }],
    'unknown',
    [],
  ],
  'a job that gives up before the log end': [200, [{ ...jobRun(50), offsetAt: (second) => second - 50 }], 'no-progress', ['problem']],
};

for (const [title, [seconds, members, state, findings]] of Object.entries(cases))
  test(`the state and the findings of a group with ${title}`, async (t) => {
    const rows = await summary(captureOf(writer(seconds), ...members.map(member)));
    const severities = rows.flatMap((row) => (row.type === 'finding' && row.code === 'consumer-stopped' ? row.severity : []));
    t.deepEqual([rows.find((row) => row.type === 'group')?.progress, severities], [state, findings]);
  });
