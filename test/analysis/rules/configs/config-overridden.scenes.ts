import type { Scene } from '../scene.ts';
import { hour, OWN, ops, read, remove, retention, STATIC, set, week } from './config-lab.ts';

const compactedAgainstDefault = (topic: string) => [
  ops(read(1, { 'cleanup.policy': 'compact' }, OWN, `topic:${topic}`), set(2, 'log.cleanup.policy', 'delete', 'broker:')),
];

const ONE_BROKER = 2;
const ALL_BROKERS = 3;

/** Topic "orders" has an override, and topic "payments" inherits a new value from `source`. No response names the broker. */
const unseenDefault = (source: number) => [
  ops(
    retention(1, hour, OWN),
    read(2, { 'retention.ms': week }, STATIC, 'topic:payments'),
    read(60, { 'retention.ms': '1209600000' }, source, 'topic:payments'),
    retention(61, hour, OWN),
  ),
];

export const scenes: readonly Scene[] = [
  {
    code: 'config-overridden',
    about: "a topic's own value hides a new default, unless it is deleted",
    trigger: [ops(retention(1, hour, OWN), set(2, 'log.retention.ms', week, 'broker:'))],
    expected:
      'notice: The new default of log.retention.ms has no effect on topic "orders" | ' +
      'Client "ops" set log.retention.ms of all brokers to 604800000 (7 days). ' +
      'This has no effect on topic "orders", whose own retention.ms of 3600000 (1 hour) overrides the default.',
    also: ['config-changed'],
    nearMiss: [ops(retention(1, hour, OWN), set(2, 'log.retention.ms', week, 'broker:'), remove(3, 'retention.ms'))],
  },
  ...['__consumer_offsets', '__transaction_state'].map(
    (own): Scene => ({
      code: 'config-overridden',
      about: `a compacted topic is told to keep its override, and ${own} is not reported`,
      trigger: compactedAgainstDefault('connect-offsets'),
      expected:
        'notice: The new default of log.cleanup.policy has no effect on topic "connect-offsets" | ' +
        'Client "ops" set log.cleanup.policy of all brokers to delete. ' +
        'This has no effect on topic "connect-offsets", whose own cleanup.policy of compact overrides the default. ' +
        'Keep the override of a compacted topic, or retention will delete even the latest record of a key.',
      also: ['config-changed'],
      nearMiss: compactedAgainstDefault(own),
    }),
  ),
  {
    code: 'config-overridden',
    about: "a broker's dynamic value hides that of all brokers, its static one doesn't",
    trigger: [ops(read(1, { 'num.io.threads': '4' }, 2, 'broker:1'), set(2, 'num.io.threads', '8', 'broker:'))],
    expected:
      'notice: The new default of num.io.threads has no effect on broker 1 | Client "ops" set num.io.threads of all brokers to 8. ' +
      'This has no effect on broker 1, whose own num.io.threads of 4 overrides the default.',
    also: ['config-changed'],
    nearMiss: [ops(read(1, { 'num.io.threads': '4' }, STATIC, 'broker:1'), set(2, 'num.io.threads', '8', 'broker:'))],
  },
  {
    code: 'config-overridden',
    about: 'a default changed without a captured request, unless the two values may come from different brokers',
    trigger: unseenDefault(ALL_BROKERS),
    expected:
      'notice: The new default of log.retention.ms has no effect on topic "orders" | ' +
      'Somebody whose request was not seen set log.retention.ms of all brokers to 1209600000 (14 days). ' +
      'This has no effect on topic "orders", whose own retention.ms of 3600000 (1 hour) overrides the default.',
    also: ['config-changed'],
    nearMiss: unseenDefault(ONE_BROKER),
  },
];
