import { describeAll, describeConfigs } from '../../../helpers/lab.ts';
import type { Scene } from '../scene.ts';
import { hour, ops, read, retention, set, week } from './config-lab.ts';

export const scenes: readonly Scene[] = [
  {
    code: 'change-without-effect',
    about: "a topic's key on the brokers, not a vendor's",
    trigger: [ops(set(1, 'max.message.bytes', '5000000', 'broker:'))],
    expected: /^problem:.* max.message.bytes on all brokers had no effect.* topic config.* message.max.bytes.* "ops"/,
    nearMiss: [ops(set(1, 'vendor.balancer.enable', 'true', 'broker:'))],
  },
  {
    code: 'change-without-effect',
    about: "a client's key on a broker, unless the broker shows that it knows it",
    trigger: [ops(set(1, 'max.request.size', '9', 'broker:1'))],
    expected: /^problem:.* max.request.size on broker 1 had no effect.* client config.* "ops"/,
    nearMiss: [ops(set(1, 'max.request.size', '9', 'broker:1'), read(2, { 'max.request.size': '9' }, 2, 'broker:1'))],
  },
  {
    code: 'change-without-effect',
    about: 'a key is missing from a description of all keys, not of some',
    trigger: [ops(set(1, 'vendor.key', hour), describeAll(2, 'topic:orders'))],
    expected: /^notice:.* "ops" set vendor.key of topic "orders".* missing.* Probably.* ignores/,
    also: ['config-changed'],
    nearMiss: [
      ops(set(1, 'vendor.key', hour), describeConfigs(2, 'topic:orders', [{ key: 'flush.ms', value: '1' }], { keys: ['flush.ms'] })),
    ],
  },
  {
    code: 'change-without-effect',
    about: 'the old value long after, not just after',
    trigger: [ops(retention(1, week), set(2, 'retention.ms', hour), retention(20, week))],
    expected:
      /^problem:.* "ops" set retention.ms of topic "orders" to 3600000 \(1 hour\).* 18 s later.* 604800000 \(7 days, Kafka's default\).* not confirmed.* may still apply/,
    nearMiss: [ops(retention(1, week), set(2, 'retention.ms', hour), retention(3, week))],
  },
];
