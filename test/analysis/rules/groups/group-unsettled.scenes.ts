import { commits, reads } from '../../../helpers/consumer-lab.ts';
import { errorCodeOf } from '../../../helpers/error-codes.ts';
import { changed, connectionOnPort, epoch, heartbeat, join, leave, ofMember, range, sync } from '../../../helpers/group-lab.ts';
import type { ScriptedConnection, ScriptedExchange } from '../../../helpers/lab.ts';
import type { Scene } from '../scene.ts';
import { asStatic, idle } from './member-lab.ts';

const leavesEachMinute = (rebalanceTimeoutMs: number) => {
  const joins = (at: number, generation: number) => changed(join(at, generation), { rebalanceTimeoutMs });
  return connectionOnPort('worker', 0, joins(1, 1), leave(60), joins(61, 3), leave(120), joins(121, 5));
};
const joinsWithPollInterval = (at: number, generation: number) => changed(join(at, generation), { rebalanceTimeoutMs: 20_000 });
const joinsWithSession = (at: number, sessionTimeoutMs: number) => changed(join(at, 3, 'b'), { sessionTimeoutMs });
const leavesAfterFetch = [joinsWithPollInterval(1, 1), reads(5, { offset: 0, count: 10, highWatermark: 10 }), leave(25)];
const leavesForPollTimeout = (at: number, memberId?: string) => leave(at, memberId, 'consumer poll timeout has expired.');
const stopsHeartbeatsAt = (at: number) => [
  asStatic(joinsWithPollInterval(1, 1)),
  reads(5, { offset: 0, count: 10, highWatermark: 10 }),
  heartbeat(at),
  heartbeat(100, 'member-1', errorCodeOf('UNKNOWN_MEMBER_ID')),
];
/** A member that is silent from second 2 until `at`, and then gets UNKNOWN_MEMBER_ID. */
const removed = (id: string, port: number, at: number) =>
  connectionOnPort(id, port, join(1, 1, id), sync(2, id, [port]), heartbeat(at, id, errorCodeOf('UNKNOWN_MEMBER_ID')));
const refusedTwice = (at: number) =>
  connectionOnPort(
    'a',
    0,
    heartbeat(10, 'a', errorCodeOf('UNKNOWN_MEMBER_ID')),
    heartbeat(at, 'a', errorCodeOf('UNKNOWN_MEMBER_ID')),
    join(at + 1, 3, 'b'),
  );
const staying = connectionOnPort(
  'b',
  1,
  range(7).map((n) => heartbeat(10 * n, 'b')),
);

/**
 * Three consumers, `period` seconds apart, that each join the group for 4 s and commit once. The log grows by ten records before each one
 * joins.
 */
const visits = (period: number, committed: (visit: number) => number) =>
  range(3).map((n) => {
    const at = period * n;
    const commit = changed(commits(at + 3, committed(n)), { memberId: `m${n}` });
    return connectionOnPort(
      `consumer-${n}`,
      n,
      reads(at, { offset: 0, count: 0, highWatermark: 10 * n + 10 }),
      join(at + 1, 2 * n + 1, `m${n}`),
      commit,
      leave(at + 5, `m${n}`),
    );
  });
/** Three memberships of one process, from second 1000 on. */
const loop = connectionOnPort('worker', 0, join(1000, 3), leave(1006), join(1007, 5), leave(1012), join(1013, 7), heartbeat(1200));

const closedAt = (at: number, ...script: ScriptedExchange[]): ScriptedConnection => ({
  ...connectionOnPort('worker', 0, script),
  closedBy: 'client',
  closedAt: at,
});

export const scenes: readonly Scene[] = [
  {
    code: 'group-unsettled',
    about: 'restarts under new client ids get nowhere; not a job that drains its topic',
    trigger: visits(300, () => 5),
    expected: /^problem:.* 10.0.0.9, last seen as client "consumer-2", left and rejoined twice.* Probably.* restarting/,
    also: ['consumer-stopped'],
    nearMiss: visits(300, (n) => 10 * n + 10),
  },
  {
    code: 'group-unsettled',
    about: 'a consumer that keeps up is back within 10 seconds; a job stays away for longer',
    trigger: visits(14, (n) => 10 * n + 10),
    expected: /^notice: .* keeps restarting\.$/,
    nearMiss: visits(14.1, (n) => 10 * n + 10),
  },
  {
    code: 'group-unsettled',
    about: 'rebalances before and after the loop are not counted, and end the stable time',
    trigger: [loop, connectionOnPort('other', 1, join(0, 1, 'b'), ofMember('b', join(1073, 8, 'b')), heartbeat(1200, 'b'))],
    expected: /^problem: Group "billing" rebalanced 3 times in 13 s .* The group was then stable for 1 min\.$/,
    nearMiss: [connectionOnPort('other', 1, join(0, 1, 'b'), ofMember('b', join(1073, 8, 'b')), heartbeat(1200, 'b'))],
  },
  {
    code: 'group-unsettled',
    about: 'a member polls too late, not just once',
    trigger: [leavesEachMinute(50_000)],
    expected:
      /^problem:.* "billing" may have exceeded max.poll.interval.ms \(50 s\) twice.* "worker".* kept running.* 59 s after it got its partitions.* no successful commit.* Probably.* 3 times in 2 min/,
    nearMiss: [connectionOnPort('worker', 0, join(1, 1), leave(60), join(61, 3), leave(120))],
  },
  {
    code: 'group-unsettled',
    about: 'the time before a poll timeout is given only for the cases that the capture shows',
    trigger: [
      connectionOnPort('worker', 0, leavesForPollTimeout(0.5, 'earlier'), ...leavesAfterFetch.slice(0, 2), leavesForPollTimeout(25)),
    ],
    expected: /twice .* In the 1 case that the capture shows in full, the consumer left 20 s after its last Fetch that returned records\./,
    nearMiss: [connectionOnPort('worker', 0, joinsWithPollInterval(1, 1), reads(5, { offset: 0, count: 10, highWatermark: 10 }), leave(6))],
  },
  {
    code: 'group-unsettled',
    about: 'without a reason, a member leaves one poll interval after its Fetch; not a consumer that is closed at that time',
    trigger: [connectionOnPort('worker', 0, leavesAfterFetch), idle],
    expected:
      /^problem: A consumer of group "billing" exceeded max.poll.interval.ms \(20 s\) \| .* left 20 s after its last Fetch that returned records\./,
    nearMiss: [{ ...connectionOnPort('worker', 0, leavesAfterFetch), closedBy: 'client', closedAt: 25.5 }, idle],
  },
  {
    code: 'group-unsettled',
    about: 'one probable poll timeout is a notice; not a member that committed until shortly before it left',
    trigger: [
      connectionOnPort('worker', 0, joinsWithPollInterval(1, 1), commits(5, 1), commits(10, 2), leave(40), joinsWithPollInterval(45, 3)),
    ],
    expected: /^notice: A consumer of group "billing" may have exceeded max.poll.interval.ms \(20 s\) \|/,
    nearMiss: [
      connectionOnPort('worker', 0, joinsWithPollInterval(1, 1), commits(5, 1), commits(35, 2), leave(40), joinsWithPollInterval(45, 3)),
    ],
  },
  {
    code: 'group-unsettled',
    about: 'a later join states the session timeout of a member that joined before the capture; not a silence within it',
    trigger: [
      connectionOnPort('worker', 0, heartbeat(1, 'a'), heartbeat(10, 'a', errorCodeOf('UNKNOWN_MEMBER_ID')), joinsWithSession(11, 8000)),
    ],
    expected: /^problem: Session timeout \(8 s\) expired in group "billing": no heartbeat for 9 s \|/,
    also: ['request-refused'],
    nearMiss: [
      connectionOnPort('worker', 0, heartbeat(1, 'a'), heartbeat(10, 'a', errorCodeOf('UNKNOWN_MEMBER_ID')), joinsWithSession(11, 10_000)),
    ],
  },
  {
    code: 'group-unsettled',
    about: 'the heartbeats of a static member stop one poll interval after its Fetch',
    trigger: [connectionOnPort('worker', 0, stopsHeartbeatsAt(24))],
    expected:
      /^problem: .* "billing" may have exceeded max.poll.interval.ms \(20 s\) \| .* Its last heartbeat came 19 s after its last Fetch/,
    also: ['request-refused'],
    nearMiss: [connectionOnPort('worker', 0, stopsHeartbeatsAt(24).slice(0, -1), heartbeat(60))],
  },
  {
    code: 'group-unsettled',
    about: 'the heartbeats of a static member stop long after its poll interval',
    trigger: [connectionOnPort('worker', 0, stopsHeartbeatsAt(40))],
    expected: /^problem: Session timeout \(45 s\) expired (?!.*poll)/,
    also: ['request-refused'],
    nearMiss: [connectionOnPort('worker', 0, stopsHeartbeatsAt(60))],
  },
  {
    code: 'group-unsettled',
    about: 'a consumer notices by itself that its session expired; not a new process on another connection',
    trigger: [connectionOnPort('worker', 0, heartbeat(1, 'a'), joinsWithSession(11, 8000))],
    expected: /timeout \(8 s\) expired .* no heartbeat for 10 s \| .* The consumer then joined as a new member\./,
    nearMiss: [connectionOnPort('worker', 0, heartbeat(1, 'a')), connectionOnPort('worker', 1, joinsWithSession(11, 8000))],
  },
  {
    code: 'group-unsettled',
    about: 'a member that leaves within its poll interval is not said to exceed it',
    trigger: [leavesEachMinute(300_000)],
    expected: /^(?!.*Probably).* 3 times in 2 min.* left and rejoined twice/,
    nearMiss: [connectionOnPort('worker', 0, join(1, 1), leave(60))],
  },
  {
    code: 'group-unsettled',
    about: 'a gap after the first refusal only suggests why the member was removed; not a gap shorter than the session timeout',
    trigger: [refusedTwice(60)],
    expected:
      /^problem: A member .* was removed, and its later heartbeats were 50 s apart \| .* The session timeout is 45 s\..* before and after this gap\..* Probably an earlier gap/,
    also: ['request-refused'],
    nearMiss: [refusedTwice(30)],
  },
  {
    code: 'group-unsettled',
    about: 'all members are removed after their session timeout; not members that were silent for less',
    trigger: [removed('a', 0, 50), removed('b', 1, 60)],
    expected:
      /^problem: Session timeout \(45 s\) expired twice in group "billing"(?!.*Probably).* "a" and "b".* up to 58 s.* UNKNOWN_MEMBER_ID.* no successful commit/,
    also: ['request-refused'],
    nearMiss: [removed('a', 0, 40), removed('b', 1, 46)],
  },
  {
    code: 'group-unsettled',
    about: 'one member is removed and another stays; not a member whose heartbeat is accepted',
    trigger: [connectionOnPort('a', 0, heartbeat(1, 'a'), heartbeat(61, 'a', errorCodeOf('UNKNOWN_MEMBER_ID'))), staying],
    expected:
      /^problem: The coordinator ended a session of group "billing" after 60 s without a heartbeat \| .* does not show the session timeout\./,
    also: ['request-refused'],
    nearMiss: [connectionOnPort('a', 0, heartbeat(1, 'a'), heartbeat(61, 'a')), staying],
  },
  {
    code: 'group-unsettled',
    about: 'a member gives a reason and settles; rejoins hours apart are no loop',
    trigger: [
      connectionOnPort('worker', 0, join(1, 1), leave(6, 'member-1', 'unsubscribed'), join(7, 3), leave(12), join(13, 5), heartbeat(73)),
    ],
    expected: /^(?!.*Probably).* twice.* reason "unsubscribed".* stable for 1 min/,
    nearMiss: [connectionOnPort('worker', 0, join(1, 1), leave(3600), join(3601, 3), leave(7200), join(7201, 5))],
  },
  {
    code: 'group-unsettled',
    about: 'one process restarts, not three with one client id in turn',
    trigger: range(3).map((n) => connectionOnPort('worker', n, join(10 * n, n + 1, `m${n}`), leave(10 * n + 9, `m${n}`))),
    expected: /Probably the consumer keeps restarting\.$/,
    nearMiss: range(6).map((n) => connectionOnPort('worker', n, join(10 * n, n + 1, `m${n}`), leave(10 * n + 29, `m${n}`))),
  },
  {
    code: 'group-unsettled',
    about: 'a process crashes without leaving',
    trigger: range(3).map((n) => connectionOnPort('worker', n, join(60 * n, n + 1, `m${n}`))),
    expected: /dropped out and rejoined twice.* Probably.* restarting/,
    nearMiss: range(3).map((n) => connectionOnPort('worker', n, join(60 * n, n + 1, `m${n}`), heartbeat(130, `m${n}`))),
  },
  {
    code: 'group-unsettled',
    about: 'sessions expire',
    trigger: [
      connectionOnPort(
        'worker',
        0,
        heartbeat(1, 'a', errorCodeOf('UNKNOWN_MEMBER_ID')),
        join(2, 3, 'b'),
        heartbeat(50, 'b', errorCodeOf('UNKNOWN_MEMBER_ID')),
        join(51, 5, 'c'),
      ),
    ],
    expected: /^problem: Session timeout \(45 s\) expired in group "billing": no heartbeat for 48 s \| .* rebalanced twice in 49 s\.$/,
    also: ['request-refused'],
    nearMiss: [
      connectionOnPort(
        'worker',
        0,
        ...[1, 2, 3].map((n) => [
          heartbeat(n, 'a', errorCodeOf('REBALANCE_IN_PROGRESS')),
          changed(join(n + 0.5, n + 1, 'a'), { memberId: 'a' }),
        ]),
      ),
    ],
  },
  {
    code: 'group-unsettled',
    about: 'KIP-848, from the middle of a connection',
    trigger: [
      {
        ...connectionOnPort(
          'worker',
          0,
          epoch(0, { from: 1, to: 1 }),
          epoch(1, { from: -1, to: -1 }),
          changed(epoch(2, { from: 0, to: 3 }), { rebalanceTimeoutMs: 5000 }),
          epoch(8, { from: -1, to: -1 }),
          epoch(9, { from: 0, to: 5 }),
        ),
        handshake: false,
      },
    ],
    expected: /may have exceeded max.poll.interval.ms \(5 s\) twice \| .* rebalanced twice in 7 s\./,
    nearMiss: [
      connectionOnPort(
        'worker',
        0,
        range(5).map((n) => epoch(n, { from: n, to: n + 1 })),
      ),
    ],
  },
  {
    code: 'group-unsettled',
    about: 'the leader disconnects before its SyncGroup, unlike after it',
    trigger: [closedAt(3, join(1, 1))],
    expected: /^problem: The leader of group "billing" disconnected without sending SyncGroup .* 2 s later\..* no later assignment/,
    nearMiss: [closedAt(3, join(1, 1), sync(2, 'member-1', [0]))],
  },
  {
    code: 'group-unsettled',
    about: 'the leader disconnects and another takes over, unlike a leader that the broker disconnects',
    trigger: [closedAt(3, join(1, 1)), connectionOnPort('other', 1, join(50, 2, 'b'), changed(sync(51, 'b', [0]), { generationId: 2 }))],
    expected: /disconnected without sending SyncGroup .* A later rebalance completed after 48 s/,
    nearMiss: [{ ...closedAt(3, join(1, 1)), closedBy: 'server' }],
  },
  {
    code: 'group-unsettled',
    about: 'new leaders leave before their SyncGroup twice, unlike once',
    trigger: [closedAt(3, join(1, 1), leave(2)), connectionOnPort('worker', 1, join(20, 3, 'b'), leave(21, 'b'))],
    expected: /left without sending SyncGroup .* 2 rebalances ended without the leader's SyncGroup/,
    nearMiss: [closedAt(3, join(1, 1), leave(2))],
  },
  {
    code: 'group-unsettled',
    about: 'new leaders leave without SyncGroup, unlike ones whose accepted commits prove that it was sent',
    trigger: [closedAt(3, join(1, 1), leave(2)), connectionOnPort('worker', 1, join(20, 3, 'b'), leave(21, 'b'))],
    expected: /left without sending SyncGroup/,
    nearMiss: [
      closedAt(3, join(1, 1, 'a'), ofMember('a', commits(1.5, 7)), leave(2, 'a')),
      connectionOnPort('worker', 1, join(20, 3, 'b'), ofMember('b', commits(20.5, 7)), leave(21, 'b')),
    ],
  },
];
