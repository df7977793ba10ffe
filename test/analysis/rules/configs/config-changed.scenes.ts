import { errorCodeOf } from '../../../helpers/error-codes.ts';
import { alter } from '../../../helpers/lab.ts';
import type { Scene } from '../scene.ts';
import { APPEND, changing, hour, ops, remove, retention, SET, set, topics, week } from './config-lab.ts';

const manyKeys = ['flush.ms', 'segment.ms', 'segment.jitter.ms', 'delete.retention.ms', 'file.delete.delay.ms'].map(
  (key) => [key, SET, hour] as const,
);

export const scenes: readonly Scene[] = [
  {
    code: 'config-changed',
    about: 'without an old value it says "set"',
    trigger: [ops(remove(1, 'retention.ms'))],
    expected: /^notice:.* "ops" deleted retention.ms of topic "orders".* does not show.* before.* value: the default/,
    nearMiss: [ops(retention(0, week), remove(1, 'retention.ms'))],
  },
  {
    code: 'config-changed',
    about: 'many keys in one request are listed in short sentences',
    trigger: [ops(alter(1, 'topic:orders', manyKeys))],
    expected:
      /^notice: 5 configs of topic "orders".* "ops".* flush.ms to 3600000 \(1 hour\) and segment.ms.* segment.jitter.ms to 3600000 \(1 hour\).* delete.retention.ms and file.delete.delay.ms/,
    nearMiss: [ops(alter(1, 'topic:orders', manyKeys, { errorCode: errorCodeOf('INVALID_CONFIG') }))],
  },
  {
    code: 'config-changed',
    about: '-2 is the whole retention',
    trigger: changing('local.retention.ms', hour, '-2'),
    expected: /^notice:.* "ops" changed local.retention.ms of topic "orders" from 3600000 \(1 hour\) to -2 \(the same as retention.ms\)/,
    nearMiss: changing('local.retention.ms', '-2', '-2'),
  },
  {
    code: 'config-changed',
    about: 'several keys, a secret among them',
    trigger: [
      ops(
        alter(1, 'broker:1', [
          ['ssl.key.password', SET, 'made-up'],
          ['log.cleanup.policy', APPEND, 'compact'],
        ]),
      ),
    ],
    expected:
      /^notice: 2 configs of broker 1.* ssl.key.password to a secret value and log.cleanup.policy by adding compact(?!.*last value)/,
    also: ['secrets-readable'],
    nearMiss: [ops(alter(1, 'broker:1', [['ssl.key.password', SET, 'made-up']], { validateOnly: true }))],
  },
  {
    code: 'config-changed',
    about: 'many different values of one key are one finding',
    trigger: [ops(...topics(9).map((name, at) => set(at, 'leader.replication.throttled.replicas', `0:${at}`, name)))],
    expected: /^notice:.* leader.replication.throttled.replicas of 9 topics.* "ops".* 9 writes.* first.* "0:0"/,
    nearMiss: changing('retention.ms', week, hour),
  },
];
