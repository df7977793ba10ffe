// Each test has a capture in which the routine case can't be ruled out, and a similar one in which it can.

import test from 'ava';
import { commits, reads } from '../../../helpers/consumer-lab.ts';
import {
  changed,
  connectionOnPort,
  embedded,
  epoch,
  heartbeat,
  int32,
  join,
  leaders,
  leave,
  ofMember,
  range,
  sync,
  topicList,
} from '../../../helpers/group-lab.ts';
import type { ScriptedConnection } from '../../../helpers/lab.ts';
import { rejoin, synced } from '../../rebalance-lab.ts';
import { findingsIn } from '../scene.ts';

async function verdictOn(code: string, capture: readonly ScriptedConnection[]) {
  const finding = (await findingsIn(capture)).find((each) => each.code === code);
  return finding?.isPossibleProblem ? 'possible' : finding?.severity;
}

test('a consumer that keeps restarting may be a job, unless a log end or its commits show that it leaves records', async (t) => {
  const runs = (committed: (run: number) => number, highWatermark: number | null) =>
    range(4).map((run) => {
      const at = 8 * run;
      const fetches = highWatermark === null ? [] : [reads(at, { offset: 0, count: 0, highWatermark })];
      const commit = ofMember(`m${run}`, commits(at + 3, committed(run)));
      return connectionOnPort('job', run, fetches, join(at + 1, 2 * run + 1, `m${run}`), commit, leave(at + 5, `m${run}`));
    });
  const advancing = (run: number) => 10 * run + 10;
  const unchanged = () => 10;

  t.is(await verdictOn('group-unsettled', runs(advancing, null)), 'possible');
  t.is(await verdictOn('group-unsettled', runs(advancing, 1000)), 'problem');
  t.is(await verdictOn('group-unsettled', runs(unchanged, null)), 'problem');
});

test('a leader that disconnects once may have been stopped, if a later rebalance completes', async (t) => {
  const leader: ScriptedConnection = { ...connectionOnPort('worker', 0, join(1, 1)), closedBy: 'client', closedAt: 3 };
  const successor = connectionOnPort('other', 1, join(50, 2, 'b'), changed(sync(51, 'b', [0]), { generationId: 2 }));

  t.is(await verdictOn('group-unsettled', [leader, successor]), 'possible');
  t.is(await verdictOn('group-unsettled', [leader]), 'problem');
});

test('a slow revocation blocks no other member, unlike a slow JoinGroup', async (t) => {
  const revoking = connectionOnPort(
    'worker',
    0,
    epoch(0, { from: 0, to: 1, partitions: [0, 1] }),
    epoch(5, { from: 1, to: 1, partitions: [0] }),
    epoch(95, { from: 1, to: 2 }),
  );
  const members = { a: 'orders', b: 'orders' };
  const waiting = connectionOnPort('waiting', 0, { ...rejoin(5, 'a', members), takes: 90 });
  const late = connectionOnPort('late', 1, rejoin(94.9, 'b', members));

  t.is(await verdictOn('rebalance-slow', [revoking]), 'possible');
  t.is(await verdictOn('rebalance-slow', [waiting, late]), 'problem');
});

test('a topic that only the newer members subscribe to may stay unassigned for 2 minutes of a deployment', async (t) => {
  const subscription = (...topics: string[]) => embedded(int32(topics.length) + topics.map((each) => topicList(each).slice(8)).join(''));
  const members = [
    { memberId: 'a', groupInstanceId: null, metadata: subscription('audit') },
    { memberId: 'b', groupInstanceId: null, metadata: subscription('audit', 'orders') },
  ];
  const deployment = (until: number) => [
    connectionOnPort(
      'old',
      0,
      leaders(0, [1]),
      changed(rejoin(1, 'a', { a: 'audit' }), {}, { members }),
      synced(2, 'a', { a: ['audit', 0], b: ['audit', 1] }),
      heartbeat(until, 'a'),
    ),
  ];

  t.is(await verdictOn('assignment-mismatch', deployment(100)), 'possible');
  t.is(await verdictOn('assignment-mismatch', deployment(130)), 'problem');
});
