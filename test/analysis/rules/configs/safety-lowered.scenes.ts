import { alter } from '../../../helpers/lab.ts';
import type { Scene } from '../scene.ts';
import { APPEND, changing, OWN, oncall, ops, read, remove, set } from './config-lab.ts';

export const scenes: readonly Scene[] = [
  {
    code: 'safety-lowered',
    about: 'fewer in-sync replicas, unless that undoes a raise',
    trigger: changing('min.insync.replicas', '3', '2'),
    expected: /^problem:.* "ops" changed min.insync.replicas of topic "orders" from 3 to 2.* fewer copies/,
    nearMiss: [...changing('min.insync.replicas', '2', '3'), oncall(set(9, 'min.insync.replicas', '2'))],
  },
  {
    code: 'safety-lowered',
    about: 'unclean leader election, whatever it was',
    trigger: [ops(set(2, 'unclean.leader.election.enable', 'TRUE'))],
    expected: /^problem:.* "ops" set unclean.leader.election.enable of topic "orders" to true.* loses records/,
    nearMiss: changing('unclean.leader.election.enable', 'true', 'TRUE'),
  },
  {
    code: 'safety-lowered',
    about: 'a compacted topic that deletes as well',
    trigger: [ops(read(1, { 'cleanup.policy': 'compact' }, OWN), alter(2, 'topic:orders', [['cleanup.policy', APPEND, 'delete']]))],
    expected: /^problem: Deletion.* "ops" changed cleanup.policy of topic "orders" from compact to compact,delete/,
    nearMiss: changing('cleanup.policy', 'compact,delete', 'compact'),
  },
  {
    code: 'safety-lowered',
    about: 'a topic that begins to be compacted',
    trigger: changing('cleanup.policy', 'delete', 'compact'),
    expected: /^problem: Compaction.* "ops" changed cleanup.policy of topic "orders" from delete to compact/,
    nearMiss: changing('cleanup.policy', 'compact,delete', 'delete, compact'),
  },
  {
    code: 'safety-lowered',
    about: 'remote storage turned off',
    trigger: changing('remote.storage.enable', 'true', 'false'),
    expected: /^problem: Remote storage.* "ops" changed remote.storage.enable of topic "orders" from true to false/,
    nearMiss: changing('remote.storage.enable', 'false', 'true'),
  },
  {
    code: 'safety-lowered',
    about: 'a DELETE that falls back on fewer replicas, not on more',
    trigger: [ops(read(1, { 'min.insync.replicas': '2' }, OWN), remove(2, 'min.insync.replicas'), read(3, { 'min.insync.replicas': '1' }))],
    expected: /^problem:.* "ops" changed min.insync.replicas of topic "orders" from 2.* default of 1.* fewer copies/,
    nearMiss: [
      ops(read(1, { 'min.insync.replicas': '1' }, OWN), remove(2, 'min.insync.replicas'), read(3, { 'min.insync.replicas': '2' })),
    ],
  },
];
