import { describeConfigs, replaceAll } from '../../../helpers/lab.ts';
import type { Scene } from '../scene.ts';
import { DEFAULT, hour, OWN, oncall, ops, retention, set, topics, week } from './config-lab.ts';

const afterReset = describeConfigs(3, 'topic:orders', [
  { key: 'retention.ms', value: week, source: DEFAULT },
  { key: 'segment.ms', value: hour, source: OWN },
]);

export const scenes: readonly Scene[] = [
  {
    code: 'configs-reset',
    about: 'an override that an AlterConfigs leaves out',
    trigger: [ops(retention(1, '-1', OWN), replaceAll(2, 'topic:orders', { 'segment.ms': hour }), afterReset)],
    expected:
      /^problem:.* "ops".* "orders" with only segment.ms.* retention.ms \(was -1 \(unlimited\)\).* deleted sooner.* value: 604800000 \(7 days\)/,
    also: ['config-changed'],
    nearMiss: [ops(retention(1, week, OWN), replaceAll(2, 'topic:orders', { 'segment.ms': hour }), retention(3, week))],
  },
  {
    code: 'configs-reset',
    about: 'an override that was just set, on many topics',
    trigger: [
      oncall(...topics(5).map((name) => set(1, 'segment.ms', hour, name))),
      ops(...topics(5).map((name) => replaceAll(2, name, {}))),
    ],
    expected: /^problem:.* 5 topics.* "ops".* no configs.* segment.ms \(was 3600000 \(1 hour\)\).* value: the default/,
    also: ['config-changed'],
    nearMiss: [oncall(set(1, 'segment.ms', hour)), ops(replaceAll(2, 'topic:orders', { 'segment.ms': hour }))],
  },
];
