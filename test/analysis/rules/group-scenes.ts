import { commits, reads } from '../consumer-lab.ts';
import {
  changed,
  connectionOnPort,
  endTxn,
  epoch,
  heartbeat,
  initProducerId,
  join,
  joinByPattern,
  leaders,
  leave,
  ofMember,
  range,
  streamsEpoch,
  sync,
} from '../group-lab.ts';
import type { ScriptedConnection, ScriptedExchange } from '../lab.ts';
import { rejoin, restart, synced } from '../rebalance-lab.ts';
import type { Scene } from './scene.ts';

const deployment = (members: number) => range(members).map((n) => connectionOnPort(`worker-${n}`, n, join(n, n + 1, `m${n}`)));
/** Three new pods join 10 s apart, and 5 s after each an old one leaves, which the new one rejoins for. */
const rollout = range(3).flatMap((n) => [
  connectionOnPort(`cart-psxrl2p79-4pg4${n + 5}`, n, heartbeat(1, `old${n}`), leave(10 * n + 15, `old${n}`)),
  connectionOnPort(
    `cart-kb7rspssm-djrt${n + 5}`,
    n + 10,
    join(10 * n + 10, 2 * n + 2, `new${n}`),
    ofMember(`new${n}`, join(10 * n + 16, 2 * n + 3, `new${n}`)),
  ),
]);
/** One member of a consumer group (KIP-848) gets six new epochs, each with these partitions. */
const epochs = (partitionsOf: (n: number) => number[] | undefined) => [
  connectionOnPort('worker', 0, ...range(6).map((n) => epoch(n + 1, n + 1, n + 2, partitionsOf(n)))),
];
const asStatic = (scripted: ScriptedExchange, groupId = 'billing') => changed(scripted, { groupInstanceId: 'pod-0', groupId });
const leavesEachMinute = (rebalanceTimeoutMs: number) => {
  const joins = (at: number, generation: number) => changed(join(at, generation), { rebalanceTimeoutMs });
  return connectionOnPort('worker', 0, joins(1, 1), leave(60), joins(61, 3), leave(120), joins(121, 5));
};
const joinsWithPollInterval = (at: number, generation: number) => changed(join(at, generation), { rebalanceTimeoutMs: 20_000 });
const joinsWithSession = (at: number, sessionTimeoutMs: number) => changed(join(at, 3, 'b'), { sessionTimeoutMs });
const leavesAfterFetch = [joinsWithPollInterval(1, 1), reads(5, 0, 10, 10), leave(25)];
const stopsHeartbeatsAt = (at: number) => [
  asStatic(joinsWithPollInterval(1, 1)),
  reads(5, 0, 10, 10),
  heartbeat(at),
  heartbeat(100, 'member-1', 25),
];
/** A member that is silent from second 2 until `at`, and then gets UNKNOWN_MEMBER_ID. */
const removed = (id: string, port: number, at: number) =>
  connectionOnPort(id, port, join(1, 1, id), sync(2, id, [port]), heartbeat(at, id, 25));
const staying = connectionOnPort(
  'b',
  1,
  range(7).map((n) => heartbeat(10 * n, 'b')),
);
const commitsTransaction = connectionOnPort('first-run', 0, initProducerId(1, 'pay'), endTxn(2, 'pay'));
const twoMembers = (...nodes: number[]) => [
  connectionOnPort('first', 0, leaders(0, ...nodes), join(1, 1, 'a'), sync(2, 'a', [0]), heartbeat(5, 'a')),
  connectionOnPort('second', 1, join(1, 1, 'b'), sync(2, 'b', []), heartbeat(5, 'b')),
];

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
      reads(at, 0, 0, 10 * n + 10),
      join(at + 1, 2 * n + 1, `m${n}`),
      commit,
      leave(at + 5, `m${n}`),
    );
  });
const newcomer = (waits: number) => connectionOnPort('new', 1, { ...join(5, 2, 'b'), takes: waits });
const twoTopics = (leaderGives: Parameters<typeof synced>[2], until: number) => [
  connectionOnPort(
    'audit',
    0,
    leaders(0, 1),
    rejoin(1, 'a', { a: 'audit', b: 'orders' }),
    synced(2, 'a', leaderGives),
    heartbeat(until, 'a'),
  ),
  connectionOnPort('orders', 1, rejoin(1, 'b', { a: 'audit', b: 'orders' }), synced(2, 'b', leaderGives)),
];
const goneStatic = connectionOnPort('gone', 1, asStatic(heartbeat(1, 'b')));
const BOTH = { a: 'orders', b: 'orders' };
const follower = (waits: number) => connectionOnPort('follower', 1, rejoin(1, 'b', BOTH), { ...synced(1.001, 'b', {}), takes: waits });

/** A leader whose SyncGroup gets no response, and who closes the connection after `seconds`. */
const givesUp = (seconds: number): ScriptedConnection => ({
  ...connectionOnPort('leader', 0, rejoin(1, 'a', BOTH), { ...synced(2, 'a', {}), response: null }),
  closedBy: 'client',
  closedAt: 2 + seconds,
});
const idle = connectionOnPort('idle', 8, leaders(0, 1, 1), leaders(100, 1, 1));
/** Member "b" of a Streams group has task 1, and closes its connection at second 8. At second 50 member "a" gets these tasks. */
const streamsMemberDies = (tasks: number[], ...last: ScriptedExchange[]): ScriptedConnection[] => [
  connectionOnPort('stays', 0, streamsEpoch(0, 'a', 0, 2, { tasks: [0] }), streamsEpoch(50, 'a', 2, 3, { tasks })),
  {
    ...connectionOnPort('dies', 1, streamsEpoch(0, 'b', 0, 2, { tasks: [1] }), streamsEpoch(5, 'b', 2, 2), last),
    closedBy: 'client',
    closedAt: 8,
  },
];
const fallsSilent = connectionOnPort('silent', 1, ofMember('b', epoch(0, 0, 1, [1])));
const withStatus = (status: number, seconds: number, ...last: ScriptedExchange[]) => [
  connectionOnPort('app', 0, streamsEpoch(0, 'a', 0, 1, { tasks: [], status }), streamsEpoch(seconds, 'a', 1, 1, { status }), last),
];
/** Three memberships of one process, from second 1000 on. */
const loop = connectionOnPort('worker', 0, join(1000, 3), leave(1006), join(1007, 5), leave(1012), join(1013, 7), heartbeat(1200));

export const groupScenes: readonly Scene[] = [
  {
    code: 'group-unsettled',
    about: 'restarts under new client ids get nowhere; not a job that drains its topic',
    trigger: visits(300, () => 5),
    script:
      /^problem: .* \| A consumer on 10.0.0.9, last seen as client "consumer-2", left and rejoined twice\. .* Probably the consumer keeps restarting\.$/,
    also: ['consumer-stopped'],
    nearMiss: visits(300, (n) => 10 * n + 10),
  },
  {
    code: 'group-unsettled',
    about: 'a consumer that keeps up is back within 10 seconds; a job stays away for longer',
    trigger: visits(14, (n) => 10 * n + 10),
    script: /^notice: .* keeps restarting\.$/,
    nearMiss: visits(14.1, (n) => 10 * n + 10),
  },
  {
    code: 'rebalance-slow',
    about: 'a killed member is waited for, 10 seconds or more',
    trigger: [connectionOnPort('old', 0, heartbeat(1, 'a')), newcomer(10)],
    script:
      'notice: Group "billing" waited 10 s in a rebalance for a session timeout | Group "billing" waited 10 s in a rebalance for the session timeout of client "old". That member had gone without LeaveGroup.',
    nearMiss: [connectionOnPort('old', 0, heartbeat(1, 'a')), newcomer(9.9)],
  },
  {
    code: 'rebalance-slow',
    about: 'a busy member rejoins late; not a static member that restarts later',
    trigger: [connectionOnPort('busy', 0, heartbeat(6, 'a', 27), rejoin(65, 'a', { b: 'orders', a: 'orders' })), newcomer(60.001)],
    script: /^problem: .* for a slow member \| Group "billing" waited (60 s|1 min) in a rebalance for client "busy" to rejoin\.$/,
    nearMiss: [connectionOnPort('static', 0, rejoin(65, 'a', { b: 'orders', a: 'orders' })), newcomer(1)],
  },
  {
    code: 'rebalance-slow',
    about: 'it is still waiting when the capture ends',
    trigger: [
      connectionOnPort('hung', 0, heartbeat(15, 'a', 27)),
      connectionOnPort('other', 1, heartbeat(4, 'b', 27), { ...rejoin(5, 'b', BOTH), response: null }),
    ],
    script: /has been waiting 10 s in a rebalance for client "hung"\. That member still sent requests, but did not rejoin\.$/,
    nearMiss: [
      connectionOnPort('hung', 0, heartbeat(14, 'a', 27)),
      connectionOnPort('other', 1, heartbeat(4, 'b', 27), { ...rejoin(5, 'b', BOTH), response: null }),
    ],
  },
  {
    code: 'rebalance-slow',
    about: 'a member that left is not blamed',
    trigger: [connectionOnPort('old', 0, heartbeat(1, 'a'), leave(2, 'a')), newcomer(20)],
    script: /waited 20 s in a rebalance\. The capture shows no member of the previous generation in it\.$/,
    nearMiss: [connectionOnPort('old', 0, heartbeat(1, 'a'), leave(2, 'a')), newcomer(3)],
  },
  {
    code: 'rebalance-slow',
    about: 'the leader never syncs',
    trigger: [connectionOnPort('leader', 0, rejoin(1, 'a', BOTH)), follower(30)],
    script: /waited 30 s in a rebalance for its leader, client "leader"\. The leader never sent SyncGroup\.$/,
    nearMiss: [
      connectionOnPort('leader', 0, rejoin(1, 'a', BOTH), synced(2, 'a', {}), heartbeat(40, 'a')),
      connectionOnPort('follower', 1, rejoin(1, 'b', BOTH)),
    ],
  },
  {
    code: 'rebalance-slow',
    about: 'a leader that continues on another connection may have synced unseen',
    trigger: [connectionOnPort('leader', 0, rejoin(1, 'a', BOTH), heartbeat(20, 'a')), follower(30)],
    script: /The leader never sent SyncGroup\.$/,
    nearMiss: [connectionOnPort('leader', 0, rejoin(1, 'a', BOTH)), connectionOnPort('leader', 2, heartbeat(20, 'a')), follower(30)],
  },
  {
    code: 'rebalance-slow',
    about: 'a static member is gone and keeps its partition; not one that restarts in time',
    trigger: [
      goneStatic,
      connectionOnPort('leader', 0, { ...rejoin(5, 'a', BOTH), takes: 60 }, synced(65, 'a', { a: ['orders', 0], b: ['orders', 1] })),
    ],
    script:
      'problem: Group "billing" waited 1 min in a rebalance for a static member | Group "billing" waited 1 min in a rebalance for client "gone", which did not rejoin. ' +
      'A static member (group.instance.id "pod-0") stays in the group until its session timeout. That member got partition 1 of topic "orders", which nobody else reads meanwhile.',
    nearMiss: [goneStatic, connectionOnPort('back', 2, restart(30, 1, 'pod-0', 'b2', 'a'))],
  },
  {
    code: 'rebalance-slow',
    about: 'a new group waits for its initial delay, which each member that joins extends',
    trigger: [connectionOnPort('first', 0, { ...join(0, 1, 'a'), takes: 10 })],
    script:
      /^notice: .* for its coordinator \| .* The group was new\. Probably its coordinator waited for more members, as group.initial.rebalance.delay.ms requires\.$/,
    nearMiss: [0, 3, 6, 9, 11.5].map((at, n) =>
      connectionOnPort(`m${n}`, n, { ...changed(join(at, 1, `m${n}`), {}, { leader: 'm0' }), takes: 12 - at }),
    ),
  },
  {
    code: 'rebalance-slow',
    about: 'a group with earlier members has no initial delay',
    trigger: [connectionOnPort('stays', 0, heartbeat(0, 'a'), { ...rejoin(1, 'a', { a: 'orders' }), takes: 10 })],
    script: /Probably its coordinator waited for a member outside the capture\.$/,
    nearMiss: [connectionOnPort('stays', 0, heartbeat(0, 'a'), { ...rejoin(1, 'a', { a: 'orders' }), takes: 9.9 })],
  },
  {
    code: 'rebalance-slow',
    about: 'the leader takes long to assign',
    trigger: [connectionOnPort('leader', 0, rejoin(1, 'a', BOTH), synced(11.001, 'a', {})), follower(10)],
    script: /for its leader, client "leader", to send the assignment\.$/,
    nearMiss: [connectionOnPort('leader', 0, rejoin(1, 'a', BOTH), synced(10, 'a', {})), follower(9)],
  },
  {
    code: 'rebalance-slow',
    about: 'KIP-848: a member takes long to revoke',
    trigger: [connectionOnPort('worker', 0, epoch(0, 0, 1, [0, 1]), epoch(5, 1, 1, [0]), epoch(15.001, 1, 2))],
    script: /waited 10 s in a rebalance for client "worker" to revoke partitions\.$/,
    nearMiss: [connectionOnPort('worker', 0, epoch(0, 0, 1, [0]), epoch(5, 1, 1, [0, 1]), epoch(15, 1, 2))],
  },
  {
    code: 'rebalance-slow',
    about: 'KIP-848: only the revocation counts, not the time until the member heard of it',
    trigger: [
      connectionOnPort('worker', 0, epoch(0, 0, 1, [0, 1]), epoch(9, 1, 1, [0]), epoch(21.001, 1, 2)),
      connectionOnPort('new', 1, ofMember('b', epoch(1, 0, 2, []))),
    ],
    script: /waited 12 s in a rebalance for client "worker" to revoke partitions\.$/,
    nearMiss: [
      connectionOnPort('worker', 0, epoch(0, 0, 1, [0, 1]), epoch(10, 1, 1, [0]), epoch(12, 1, 2)),
      connectionOnPort('new', 1, ofMember('b', epoch(1, 0, 2, []))),
    ],
  },
  {
    code: 'rebalance-slow',
    about: 'KIP-848: a member revokes late; a slow response is not its fault',
    trigger: [connectionOnPort('worker', 0, epoch(0, 0, 1, [0, 1]), epoch(5, 1, 1, [0]), epoch(20.001, 1, 2))],
    script: /waited 15 s in a rebalance for client "worker" to revoke/,
    nearMiss: [connectionOnPort('worker', 0, { ...epoch(0, 0, 1, [0]), takes: 10.5 })],
  },
  {
    code: 'rebalance-slow',
    about: 'a new member that happens to join last is not waited for',
    trigger: [newcomer(12), connectionOnPort('old', 0, rejoin(16.9, 'a', { b: 'orders', a: 'orders' }))],
    script: /for client "old" to rejoin\.$/,
    nearMiss: [newcomer(12), connectionOnPort('last', 0, changed(join(16.9, 2, 'a'), {}, { leader: 'b' }))],
  },
  {
    code: 'rebalance-slow',
    about: 'the coordinator holds the SyncGroup until the leader gives up, not until the capture ends',
    trigger: [givesUp(30), idle],
    script:
      'notice: Group "billing" waited 30 s in a rebalance for its coordinator | Group "billing" waited 30 s in a rebalance for its coordinator. ' +
      'The leader, client "leader", sent SyncGroup with the assignment, and got no response in that time.',
    nearMiss: [givesUp(3), idle],
  },
  {
    code: 'rebalance-slow',
    about: 'the coordinator answers SyncGroup late; not a SyncGroup that a member repeats later',
    trigger: [connectionOnPort('leader', 0, rejoin(1, 'a', BOTH), { ...synced(2, 'a', {}), takes: 12 })],
    script: /sent SyncGroup with the assignment, and got the response only after that time\.$/,
    nearMiss: [connectionOnPort('leader', 0, rejoin(1, 'a', BOTH), synced(2, 'a', {}), synced(30, 'a', {}))],
  },
  {
    code: 'rebalance-slow',
    about: 'a member of a Streams group dies; not one that leaves',
    trigger: streamsMemberDies([0, 1]),
    script:
      'notice: Group "billing" waited 42 s for a rebalance after a member was gone | Client "dies" closed its connection without leaving group "billing". ' +
      'The group rebalanced without it 42 s later, after its session timeout. Until then that member kept partition 1 of topic "orders".',
    nearMiss: streamsMemberDies([0, 1], streamsEpoch(7, 'b', -1, -1)),
  },
  {
    code: 'rebalance-slow',
    about: 'the tasks of a dead member move; a new epoch alone does not prove that it was removed',
    trigger: streamsMemberDies([1]),
    script: /42 s later/,
    nearMiss: streamsMemberDies([0]),
  },
  {
    code: 'rebalance-slow',
    about: 'KIP-848: the successor of a silent member waits for its partition; not one that joins an empty group',
    trigger: [fallsSilent, connectionOnPort('successor', 0, epoch(5, 0, 2, []), epoch(65.001, 2, 3, [1]))],
    script: /^problem: .* \| Client "silent" stopped sending heartbeats without leaving group "billing"\. .* 65 s later/,
    nearMiss: [fallsSilent, connectionOnPort('successor', 0, epoch(65, 0, 3, [1]), epoch(70, 3, 4, [1]))],
  },
  {
    code: 'rebalance-slow',
    about: 'a classic group rebalances when a session expires; earlier, the member must have left unseen',
    trigger: [
      connectionOnPort('gone', 1, heartbeat(1, 'b')),
      connectionOnPort('stays', 0, heartbeat(46, 'a', 27), rejoin(47.001, 'a', { a: 'orders' })),
    ],
    script: /"gone" stopped sending heartbeats .* 46 s later, after its session timeout\.$/,
    nearMiss: [
      connectionOnPort('gone', 1, heartbeat(1, 'b')),
      connectionOnPort('stays', 0, heartbeat(29, 'a', 27), rejoin(30, 'a', { a: 'orders' })),
    ],
  },
  {
    code: 'assignment-empty',
    about: 'Streams: a source topic is missing; not if it is then created',
    trigger: withStatus(1, 10),
    script:
      'problem: Streams group "billing" got no tasks because a source topic is missing | ' +
      'The coordinator gave client "app" the status MISSING_SOURCE_TOPICS. It said "See topic orders".',
    nearMiss: withStatus(1, 10, streamsEpoch(15, 'a', 1, 2, { tasks: [0] })),
  },
  {
    code: 'assignment-empty',
    about: 'Streams: internal topics stay missing; at a start that is normal',
    trigger: withStatus(3, 15),
    script: /^problem: Streams group "billing" got no tasks because internal topics are missing/,
    nearMiss: withStatus(3, 10),
  },
  {
    code: 'assignment-empty',
    about: 'a pattern matches nothing; the coordinator needs a moment to resolve one',
    trigger: [connectionOnPort('worker', 0, joinByPattern(1, 1, 'order.+', []), epoch(16, 1, 1))],
    script: /The group subscribes to the pattern "order\.\+"\.$/,
    nearMiss: [connectionOnPort('worker', 0, joinByPattern(1, 1, 'order.+', []), epoch(6, 1, 1))],
  },
  {
    code: 'assignment-empty',
    about: 'a member that had partitions, and has left',
    trigger: [connectionOnPort('worker', 0, epoch(1, 0, 1, [0]), epoch(2, 1, 2, []), epoch(20, -1, -1))],
    script: /^notice: Group "billing" had no partition .* in group "billing" by the latest rebalance\./,
    nearMiss: [connectionOnPort('worker', 0, epoch(1, 0, 1, [0]), epoch(20, -1, -1))],
  },
  {
    code: 'group-unsettled',
    about: 'rebalances before and after the loop are not counted, and end the stable time',
    trigger: [loop, connectionOnPort('other', 1, join(0, 1, 'b'), ofMember('b', join(1073, 8, 'b')), heartbeat(1200, 'b'))],
    script: /^problem: Group "billing" rebalanced 3 times in 13 s .* The group was then stable for 1 min\.$/,
    nearMiss: [connectionOnPort('other', 1, join(0, 1, 'b'), ofMember('b', join(1073, 8, 'b')), heartbeat(1200, 'b'))],
  },
  {
    code: 'group-started-over',
    about: 'only members that left before the last rebalance are counted',
    trigger: [...deployment(6), connectionOnPort('worker-0', 10, leave(2.5, 'm0')), connectionOnPort('worker-1', 11, leave(30, 'm1'))],
    script: /in 5 s, while 6 members joined and 1 left\./,
    nearMiss: [...deployment(5), connectionOnPort('worker-0', 10, leave(2.5, 'm0'))],
  },
  {
    code: 'assignment-mismatch',
    about: 'the leader hands out its own topic alone; different subscriptions are no fault',
    trigger: twoTopics({ a: ['audit', 0], b: ['audit', 1] }, 12),
    script:
      /^problem: .* \| Client "orders" in group "billing" subscribes to topic "orders", but got partition 1 of topic "audit"\. Nobody was assigned topic "orders"/,
    nearMiss: twoTopics({ a: ['audit', 0, 1], b: ['orders', 0] }, 12),
  },
  {
    code: 'assignment-mismatch',
    about: 'it lasts 10 seconds',
    trigger: twoTopics({ a: ['audit', 0, 1] }, 12),
    script:
      'problem: The assignment of group "billing" does not match its members\' subscriptions | Nobody was assigned topic "orders", although members of group "billing" subscribe to it.',
    nearMiss: twoTopics({ a: ['audit', 0, 1] }, 11.9),
  },
  {
    code: 'group-unsettled',
    about: 'a member polls too late, not just once',
    trigger: [leavesEachMinute(50_000)],
    script:
      'problem: A consumer of group "billing" may have exceeded max.poll.interval.ms (50 s) twice | Client "worker" left group "billing" twice, but kept running. ' +
      'Each time the consumer left 59 s after it got its partitions. Its max.poll.interval.ms is 50 s. The capture shows no accepted commit of the group. ' +
      'Group "billing" rebalanced 3 times in 2 min. Probably the application exceeded max.poll.interval.ms.',
    nearMiss: [connectionOnPort('worker', 0, join(1, 1), leave(60), join(61, 3), leave(120))],
  },
  {
    code: 'group-unsettled',
    about: 'without a reason, a member leaves one poll interval after its Fetch; not a consumer that is closed at that time',
    trigger: [connectionOnPort('worker', 0, leavesAfterFetch), idle],
    script:
      /^problem: A consumer of group "billing" exceeded max.poll.interval.ms \(20 s\) \| .* left 20 s after its last Fetch that returned records\./,
    nearMiss: [{ ...connectionOnPort('worker', 0, leavesAfterFetch), closedBy: 'client', closedAt: 25.5 }, idle],
  },
  {
    code: 'group-unsettled',
    about: 'one probable poll timeout is a notice; not a member that committed until shortly before it left',
    trigger: [
      connectionOnPort('worker', 0, joinsWithPollInterval(1, 1), commits(5, 1), commits(10, 2), leave(40), joinsWithPollInterval(45, 3)),
    ],
    script: /^notice: A consumer of group "billing" may have exceeded max.poll.interval.ms \(20 s\) \|/,
    nearMiss: [
      connectionOnPort('worker', 0, joinsWithPollInterval(1, 1), commits(5, 1), commits(35, 2), leave(40), joinsWithPollInterval(45, 3)),
    ],
  },
  {
    code: 'group-unsettled',
    about: 'a later join states the session timeout of a member that joined before the capture; not a silence within it',
    trigger: [connectionOnPort('worker', 0, heartbeat(1, 'a'), heartbeat(10, 'a', 25), joinsWithSession(11, 8000))],
    script: /^problem: Session timeout \(8 s\) expired in group "billing": no heartbeat for 9 s \|/,
    also: ['request-refused'],
    nearMiss: [connectionOnPort('worker', 0, heartbeat(1, 'a'), heartbeat(10, 'a', 25), joinsWithSession(11, 10_000))],
  },
  {
    code: 'group-unsettled',
    about: 'the heartbeats of a static member stop one poll interval after its Fetch',
    trigger: [connectionOnPort('worker', 0, stopsHeartbeatsAt(24))],
    script: /^problem: Heartbeats in group "billing" stopped at max.poll.interval.ms \(20 s\), and the session expired \|/,
    also: ['request-refused'],
    nearMiss: [connectionOnPort('worker', 0, stopsHeartbeatsAt(24).slice(0, -1), heartbeat(60))],
  },
  {
    code: 'group-unsettled',
    about: 'the heartbeats of a static member stop long after its poll interval',
    trigger: [connectionOnPort('worker', 0, stopsHeartbeatsAt(40))],
    script: /^problem: Session timeout \(45 s\) expired (?!.*poll)/,
    also: ['request-refused'],
    nearMiss: [connectionOnPort('worker', 0, stopsHeartbeatsAt(60))],
  },
  {
    code: 'group-unsettled',
    about: 'a consumer notices by itself that its session expired; not a new process on another connection',
    trigger: [connectionOnPort('worker', 0, heartbeat(1, 'a'), joinsWithSession(11, 8000))],
    script: /timeout \(8 s\) expired .* no heartbeat for 10 s \| .* The consumer then joined as a new member\./,
    nearMiss: [connectionOnPort('worker', 0, heartbeat(1, 'a')), connectionOnPort('worker', 1, joinsWithSession(11, 8000))],
  },
  {
    code: 'group-unsettled',
    about: 'a member that leaves within its poll interval is not said to exceed it',
    trigger: [leavesEachMinute(300_000)],
    script: /left and rejoined twice\. Group "billing" rebalanced 3 times in 2 min\.$/,
    nearMiss: [connectionOnPort('worker', 0, join(1, 1), leave(60))],
  },
  {
    code: 'group-unsettled',
    about: 'all members are removed after their session timeout; not members that were silent for less',
    trigger: [removed('a', 0, 50), removed('b', 1, 60)],
    script:
      'problem: Session timeout (45 s) expired twice in group "billing": no heartbeat for 58 s | ' +
      'Clients "a" and "b" of group "billing" sent neither a heartbeat nor a commit for up to 58 s. The session timeout is 45 s. ' +
      'The coordinator had removed the members, and responded with UNKNOWN_MEMBER_ID. The capture shows no accepted commit of the group.',
    also: ['request-refused'],
    nearMiss: [removed('a', 0, 40), removed('b', 1, 46)],
  },
  {
    code: 'group-unsettled',
    about: 'one member is removed and another stays; not a member whose heartbeat is accepted',
    trigger: [connectionOnPort('a', 0, heartbeat(1, 'a'), heartbeat(61, 'a', 25)), staying],
    script:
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
    script: /twice\. .* The consumer gave the reason "unsubscribed"\. The group was then stable for 1 min\.$/,
    nearMiss: [connectionOnPort('worker', 0, join(1, 1), leave(3600), join(3601, 3), leave(7200), join(7201, 5))],
  },
  {
    code: 'group-unsettled',
    about: 'one process restarts, not three with one client id in turn',
    trigger: range(3).map((n) => connectionOnPort('worker', n, join(10 * n, n + 1, `m${n}`), leave(10 * n + 9, `m${n}`))),
    script: /Probably the consumer keeps restarting\.$/,
    nearMiss: range(6).map((n) => connectionOnPort('worker', n, join(10 * n, n + 1, `m${n}`), leave(10 * n + 29, `m${n}`))),
  },
  {
    code: 'group-unsettled',
    about: 'a process crashes without leaving',
    trigger: range(3).map((n) => connectionOnPort('worker', n, join(60 * n, n + 1, `m${n}`))),
    script: /dropped out and rejoined twice\. .* Probably the consumer keeps restarting\.$/,
    nearMiss: range(3).map((n) => connectionOnPort('worker', n, join(60 * n, n + 1, `m${n}`), heartbeat(130, `m${n}`))),
  },
  {
    code: 'group-unsettled',
    about: 'sessions expire',
    trigger: [connectionOnPort('worker', 0, heartbeat(1, 'a', 25), join(2, 3, 'b'), heartbeat(50, 'b', 25), join(51, 5, 'c'))],
    script: /^problem: Session timeout \(45 s\) expired in group "billing": no heartbeat for 48 s \| .* rebalanced twice in 49 s\.$/,
    also: ['request-refused'],
    nearMiss: [
      connectionOnPort(
        'worker',
        0,
        ...[1, 2, 3].map((n) => [heartbeat(n, 'a', 27), changed(join(n + 0.5, n + 1, 'a'), { memberId: 'a' })]),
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
          epoch(0, 1, 1),
          epoch(1, -1, -1),
          changed(epoch(2, 0, 3), { rebalanceTimeoutMs: 5000 }),
          epoch(8, -1, -1),
          epoch(9, 0, 5),
        ),
        handshake: false,
      },
    ],
    script: /may have exceeded max.poll.interval.ms \(5 s\) twice \| .* rebalanced twice in 7 s\./,
    nearMiss: [
      connectionOnPort(
        'worker',
        0,
        range(5).map((n) => epoch(n, n, n + 1)),
      ),
    ],
  },
  {
    code: 'group-started-over',
    about: 'new pods replace old ones in turn',
    trigger: rollout,
    script: /, while 3 new members replaced 3 old ones\. .* clients cart-\* \(6 pods\)\. Probably a rolling deployment or restart\.$/,
    nearMiss: rollout.slice(0, 4),
  },
  {
    code: 'group-started-over',
    about: 'an epoch counts only if it changes an assignment',
    trigger: epochs((n) => range(n + 1)),
    script: /^notice: Group "billing" rebalanced 6 times in 5 s /,
    nearMiss: epochs((n) => (n % 2 === 0 ? [0] : undefined)),
  },
  {
    code: 'group-started-over',
    about: 'a deployment of many members',
    trigger: deployment(6),
    script:
      'notice: Group "billing" rebalanced 6 times in 5 s | Group "billing" rebalanced 6 times in 5 s, while 6 members joined. Its members in the capture were clients worker-* (6 instances).',
    nearMiss: deployment(5),
  },
  {
    code: 'assignment-empty',
    about: 'more members than partitions, not a cooperative handover',
    trigger: twoMembers(1),
    script:
      'notice: Group "billing" has no partition for client "second" | No partition was assigned to client "second" in group "billing". The capture shows 2 members for 1 partition of topic "orders".',
    nearMiss: twoMembers(1, 1),
  },
  {
    code: 'assignment-empty',
    about: 'KIP-848',
    trigger: [connectionOnPort('worker', 0, leaders(0, 1), epoch(1, 0, 2, []), epoch(16, 2, 2))],
    script:
      'notice: Group "billing" has no partition for client "worker" | No partition was assigned to client "worker" in group "billing". The group subscribes to topic "orders".',
    nearMiss: [connectionOnPort('worker', 0, leaders(0, 1), epoch(1, 0, 2, []), epoch(6, 2, 2, [0]), epoch(26, 2, 2))],
  },
  {
    code: 'clients-fenced',
    about: 'two producers with one transactional.id',
    trigger: [connectionOnPort('a', 0, endTxn(3, 'pay', 90)), connectionOnPort('b', 1, initProducerId(2, 'pay'))],
    script:
      'problem: Several clients use the same transactional.id "pay" | Client "a" on 10.0.0.9 and client "b" on 10.0.0.9 use the same transactional.id "pay". The broker fenced client "a" on 10.0.0.9, and refused 1 request with PRODUCER_FENCED.',
    also: ['request-refused'],
    nearMiss: [
      connectionOnPort('a', 0, initProducerId(1, 'pay'), endTxn(3, 'pay', 90)),
      connectionOnPort('b', 1, initProducerId(2, 'ship')),
    ],
  },
  {
    code: 'clients-fenced',
    about: 'a restored job repeats a commit; not a repeated commit that is accepted',
    trigger: [commitsTransaction, connectionOnPort('second-run', 1, endTxn(32, 'pay', 90))],
    script:
      'notice: 1 repeated commit got PRODUCER_FENCED, but the records were already committed | Client "second-run" on 10.0.0.9 repeated the commit of transactional.id "pay" with an old producer epoch. ' +
      'Client "first-run" had committed that transaction 30 s earlier. Probably a job was restored from a checkpoint or savepoint.',
    nearMiss: [commitsTransaction, connectionOnPort('second-run', 1, endTxn(32, 'pay'))],
  },
  {
    code: 'clients-fenced',
    about: 'two processes with one client id, not a restart and then a timeout',
    trigger: [connectionOnPort('a', 0, initProducerId(1, 'pay'), endTxn(3, 'pay', 90)), connectionOnPort('a', 1, initProducerId(2, 'pay'))],
    script: /^problem: .* \| Several instances of client "a" on 10.0.0.9 use .* The broker fenced at least one of them/,
    also: ['request-refused'],
    nearMiss: [
      connectionOnPort('a', 0, initProducerId(1, 'pay')),
      connectionOnPort('a', 1, initProducerId(2, 'pay'), endTxn(70, 'pay', 90)),
    ],
  },
  {
    code: 'clients-fenced',
    about: 'two static members with one id in one group',
    trigger: [connectionOnPort('a', 0, asStatic(heartbeat(3, 'old', 82))), connectionOnPort('b', 1, asStatic(join(2, 1)))],
    script: /the same group.instance.id "pod-0" in group "billing"/,
    also: ['request-refused'],
    nearMiss: [connectionOnPort('a', 0, asStatic(heartbeat(3, 'old', 82))), connectionOnPort('b', 1, asStatic(join(2, 1), 'shipping'))],
  },
];
