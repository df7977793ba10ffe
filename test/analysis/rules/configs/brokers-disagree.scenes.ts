import type { Scene } from '../scene.ts';
import { allKeys, atOtherBroker, DEFAULT, hour, nodes, OWN, ops, retention, STATIC, week } from './config-lab.ts';

export const scenes: readonly Scene[] = [
  {
    code: 'brokers-disagree',
    about: 'for long, not while a change spreads',
    trigger: [
      ops(nodes, retention(1, week, OWN), retention(30, week, OWN)),
      atOtherBroker(retention(2, hour, OWN), retention(31, hour, OWN)),
    ],
    expected:
      'notice: Brokers report different values for retention.ms of topic "orders" | ' +
      'Brokers disagree on retention.ms of topic "orders". ' +
      'Broker 1 reports 604800000 (7 days, set on the topic), and broker 2 reports 3600000 (1 hour, set on the topic).',
    nearMiss: [
      ops(nodes, retention(1, week, OWN), retention(3, week, OWN)),
      atOtherBroker(retention(2, hour, OWN), retention(31, hour, OWN)),
    ],
  },
  {
    code: 'brokers-disagree',
    about: 'in their files, if they are of one cluster',
    trigger: [ops(nodes, allKeys(1, week, DEFAULT)), atOtherBroker(allKeys(2, hour, STATIC))],
    expected:
      'notice: Brokers report different values for retention.ms of topic "orders" | ' +
      'Brokers disagree on retention.ms of topic "orders". ' +
      "Broker 1 reports 604800000 (7 days, Kafka's default), and broker 2 reports 3600000 (1 hour, static broker config).",
    nearMiss: [ops(allKeys(1, week, DEFAULT)), atOtherBroker(allKeys(2, hour, STATIC))],
  },
];
