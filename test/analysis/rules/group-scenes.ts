import { by, changed, endTxn, epoch, heartbeat, initProducerId, join, leaders, leave, range, sync } from '../group-lab.ts';
import type { Said } from '../lab.ts';
import type { Scene } from './scene.ts';

const deployment = (members: number) => range(members).map((n) => by(`worker-${n}`, n, join(n, n + 1, `m${n}`)));
const asStatic = (said: Said, groupId = 'billing') => changed(said, { groupInstanceId: 'pod-0', groupId });
const twoMembers = (...nodes: number[]) => [
  by('first', 0, leaders(0, ...nodes), join(1, 1, 'a'), sync(2, 'a', [0]), heartbeat(5, 'a')),
  by('second', 1, join(1, 1, 'b'), sync(2, 'b', []), heartbeat(5, 'b')),
];

export const groupScenes: readonly Scene[] = [
  {
    code: 'group-unsettled',
    about: 'a member polls too late, not just once',
    trigger: [by('worker', 0, join(1, 1), leave(60), join(61, 3), leave(120), join(121, 5))],
    says: 'problem: Group "billing" rebalanced 3 times in 2 minutes: "worker" (10.0.0.9) left and rejoined twice, most likely because it exceeds max.poll.interval.ms',
    nearMiss: [by('worker', 0, join(1, 1), leave(60), join(61, 3), leave(120))],
  },
  {
    code: 'group-unsettled',
    about: 'a member gives a reason and settles; rejoins hours apart are no loop',
    trigger: [by('worker', 0, join(1, 1), leave(6, 'member-1', 'poll timeout'), join(7, 3), leave(12), join(13, 5), heartbeat(73))],
    says: /twice, giving the reason "poll timeout"; it has been stable for 1 minute since$/,
    nearMiss: [by('worker', 0, join(1, 1), leave(3600), join(3601, 3), leave(7200), join(7201, 5))],
  },
  {
    code: 'group-unsettled',
    about: 'one process restarts, not three with one client id in turn',
    trigger: range(3).map((n) => by('worker', n, join(10 * n, n + 1, `m${n}`), leave(10 * n + 9, `m${n}`))),
    says: /because it keeps restarting$/,
    nearMiss: range(6).map((n) => by('worker', n, join(10 * n, n + 1, `m${n}`), leave(10 * n + 29, `m${n}`))),
  },
  {
    code: 'group-unsettled',
    about: 'a process crashes without leaving',
    trigger: range(3).map((n) => by('worker', n, join(60 * n, n + 1, `m${n}`))),
    says: /because it keeps restarting$/,
    nearMiss: range(3).map((n) => by('worker', n, join(60 * n, n + 1, `m${n}`), heartbeat(130, `m${n}`))),
  },
  {
    code: 'group-unsettled',
    about: 'sessions expire',
    trigger: [by('worker', 0, heartbeat(1, 'a', 25), join(2, 3, 'b'), heartbeat(50, 'b', 25), join(51, 5, 'c'))],
    says: /removed by the coordinator/,
    nearMiss: [by('worker', 0, ...[1, 2, 3].map((n) => [heartbeat(n, 'a', 27), changed(join(n + 0.5, n + 1, 'a'), { memberId: 'a' })]))],
  },
  {
    code: 'group-unsettled',
    about: 'KIP-848, from the middle of a connection',
    trigger: [{ ...by('worker', 0, epoch(0, 1, 1), epoch(1, -1, -1), epoch(2, 0, 3), epoch(8, -1, -1), epoch(9, 0, 5)), handshake: false }],
    says: /rebalanced twice in 7 seconds.*max.poll.interval.ms$/,
    nearMiss: [
      by(
        'worker',
        0,
        range(5).map((n) => epoch(n, n, n + 1)),
      ),
    ],
  },
  {
    code: 'group-started-over',
    about: 'a deployment of many members',
    trigger: deployment(6),
    says: 'notice: Group "billing" rebalanced 6 times in 5 seconds: 6 members joined and 0 left (clients: "worker-0", "worker-1", "worker-2" and 3 more)',
    nearMiss: deployment(5),
  },
  {
    code: 'assignment-empty',
    about: 'more members than partitions, not a cooperative handover',
    trigger: twoMembers(1),
    says: 'notice: No partition was assigned to "second" in group "billing": the group has 2 members for 1 partition of topic "orders"',
    nearMiss: twoMembers(1, 1),
  },
  {
    code: 'assignment-empty',
    about: 'KIP-848',
    trigger: [by('worker', 0, leaders(0, 1), epoch(1, 0, 2, []), epoch(16, 2, 2))],
    says: 'notice: No partition was assigned to "worker" in group "billing", which subscribes to topic "orders"',
    nearMiss: [by('worker', 0, leaders(0, 1), epoch(1, 0, 2, []), epoch(6, 2, 2, [0]), epoch(26, 2, 2))],
  },
  {
    code: 'clients-fenced',
    about: 'two producers with one transactional.id',
    trigger: [by('a', 0, endTxn(3, 'pay', 90)), by('b', 1, initProducerId(2, 'pay'))],
    says: 'problem: "a" (10.0.0.9) and "b" (10.0.0.9) use the same transactional.id "pay": the broker fenced "a", and refused 1 request',
    nearMiss: [by('a', 0, initProducerId(1, 'pay'), endTxn(3, 'pay', 90)), by('b', 1, initProducerId(2, 'ship'))],
  },
  {
    code: 'clients-fenced',
    about: 'two processes with one client id, not a restart and then a timeout',
    trigger: [by('a', 0, initProducerId(1, 'pay'), endTxn(3, 'pay', 90)), by('a', 1, initProducerId(2, 'pay'))],
    says: /^problem: Several instances of "a"/,
    nearMiss: [by('a', 0, initProducerId(1, 'pay')), by('a', 1, initProducerId(2, 'pay'), endTxn(70, 'pay', 90))],
  },
  {
    code: 'clients-fenced',
    about: 'two static members with one id in one group',
    trigger: [by('a', 0, asStatic(heartbeat(3, 'old', 82))), by('b', 1, asStatic(join(2, 1)))],
    says: /the same group.instance.id "pod-0" in group "billing"/,
    nearMiss: [by('a', 0, asStatic(heartbeat(3, 'old', 82))), by('b', 1, asStatic(join(2, 1), 'shipping'))],
  },
];
