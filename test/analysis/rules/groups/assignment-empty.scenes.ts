import { connectionOnPort, epoch, heartbeat, join, joinByPattern, leaders, streamsEpoch, sync } from '../../../helpers/group-lab.ts';
import type { ScriptedExchange } from '../../../helpers/lab.ts';
import type { Scene } from '../scene.ts';

const twoMembers = (...nodes: number[]) => [
  connectionOnPort('first', 0, leaders(0, nodes), join(1, 1, 'a'), sync(2, 'a', [0]), heartbeat(5, 'a')),
  connectionOnPort('second', 1, join(1, 1, 'b'), sync(2, 'b', []), heartbeat(5, 'b')),
];
const withStatus = (status: number, seconds: number, ...last: ScriptedExchange[]) => [
  connectionOnPort(
    'app',
    0,
    streamsEpoch(0, 'a', { from: 0, to: 1, tasks: [], status }),
    streamsEpoch(seconds, 'a', { from: 1, to: 1, status }),
    last,
  ),
];

export const scenes: readonly Scene[] = [
  {
    code: 'assignment-empty',
    about: 'Streams: a source topic is missing; not if it is then created',
    trigger: withStatus(1, 10),
    expected:
      'problem: Streams group "billing" got no tasks because a source topic is missing | ' +
      'The coordinator gave client "app" the status MISSING_SOURCE_TOPICS. It said "See topic orders".',
    nearMiss: withStatus(1, 10, streamsEpoch(15, 'a', { from: 1, to: 2, tasks: [0] })),
  },
  {
    code: 'assignment-empty',
    about: 'Streams: internal topics stay missing; at a start that is normal',
    trigger: withStatus(3, 15),
    expected: /^problem: Streams group "billing" got no tasks because internal topics are missing/,
    nearMiss: withStatus(3, 10),
  },
  {
    code: 'assignment-empty',
    about: 'a pattern matches nothing; the coordinator needs a moment to resolve one',
    trigger: [
      connectionOnPort('worker', 0, joinByPattern(1, { to: 1, pattern: 'order.+', partitions: [] }), epoch(16, { from: 1, to: 1 })),
    ],
    expected: /The group subscribes to the pattern "order\.\+"\.$/,
    nearMiss: [
      connectionOnPort('worker', 0, joinByPattern(1, { to: 1, pattern: 'order.+', partitions: [] }), epoch(6, { from: 1, to: 1 })),
    ],
  },
  {
    code: 'assignment-empty',
    about: 'a member that had partitions, and has left',
    trigger: [
      connectionOnPort(
        'worker',
        0,
        epoch(1, { from: 0, to: 1, partitions: [0] }),
        epoch(2, { from: 1, to: 2, partitions: [] }),
        epoch(20, { from: -1, to: -1 }),
      ),
    ],
    expected:
      /^notice: Group "billing" had no partition .* in group "billing" by the latest rebalance\. The group subscribes to topic "orders"\./,
    nearMiss: [connectionOnPort('worker', 0, epoch(1, { from: 0, to: 1, partitions: [0] }), epoch(20, { from: -1, to: -1 }))],
  },
  {
    code: 'assignment-empty',
    about: 'more members than partitions, not a cooperative handover',
    trigger: twoMembers(1),
    expected:
      'notice: Group "billing" has no partition for client "second" | No partition was assigned to client "second" in group "billing". The capture shows 2 members for 1 partition of topic "orders".',
    nearMiss: twoMembers(1, 1),
  },
  {
    code: 'assignment-empty',
    about: 'KIP-848',
    trigger: [connectionOnPort('worker', 0, leaders(0, [1]), epoch(1, { from: 0, to: 2, partitions: [] }), epoch(16, { from: 2, to: 2 }))],
    expected:
      'notice: Group "billing" has no partition for client "worker" | No partition was assigned to client "worker" in group "billing". The group subscribes to topic "orders".',
    nearMiss: [
      connectionOnPort(
        'worker',
        0,
        leaders(0, [1]),
        epoch(1, { from: 0, to: 2, partitions: [] }),
        epoch(6, { from: 2, to: 2, partitions: [0] }),
        epoch(26, { from: 2, to: 2 }),
      ),
    ],
  },
];
