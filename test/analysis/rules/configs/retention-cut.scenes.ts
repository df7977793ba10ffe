import { errorCodeOf } from '../../../helpers/error-codes.ts';
import { alter, envelope, type ScriptedConnection, type ScriptedExchange } from '../../../helpers/lab.ts';
import type { Scene } from '../scene.ts';
import {
  atOtherBroker,
  changing,
  DEFAULT,
  hour,
  nodes,
  OWN,
  oncall,
  ops,
  read,
  remove,
  retention,
  SET,
  STATIC,
  set,
  topics,
  week,
} from './config-lab.ts';

const forwarded = (scripted: ScriptedExchange): ScriptedConnection => ({
  client: '10.0.0.2:40003',
  server: '10.0.0.3:9093',
  script: [envelope(scripted.at, { ...scripted, clientId: 'laptop' }, 'User:alice', [10, 0, 0, 6])],
});

const restartWithOneHour = (millis: string | null) => [
  ops(read(1, { 'log.retention.ms': millis, 'log.retention.hours': '168' }, STATIC, 'broker:1')),
  oncall(read(120, { 'log.retention.ms': millis, 'log.retention.hours': '1' }, STATIC, 'broker:1')),
];

export const scenes: readonly Scene[] = [
  {
    code: 'retention-cut',
    about: 'a lower retention, not an unlimited one',
    trigger: changing('retention.ms', week, hour),
    expected:
      /^problem:.* "ops" cut retention.ms of topic "orders" from 604800000 \(7 days\) to 3600000 \(1 hour\).* value: 3600000 \(1 hour\)/,
    nearMiss: changing('retention.ms', week, '-1'),
  },
  {
    code: 'retention-cut',
    about: 'a cut that is undone, not a raise that is undone',
    trigger: [...changing('retention.ms', week, hour), oncall(set(14, 'retention.ms', week))],
    expected:
      /^problem:.* "orders".* from 7 days to 1 hour \(later undone\).* "ops".* if a retention check ran.* "oncall".* 12 s later.* 604800000 \(7 days\) again/,
    also: ['config-changed'],
    nearMiss: [...changing('retention.ms', hour, week), oncall(set(14, 'retention.ms', hour))],
  },
  {
    code: 'retention-cut',
    about: 'of a topic that deletes, not of one that only compacts',
    trigger: [ops(read(1, { 'cleanup.policy': 'compact,delete', 'retention.ms': week }), set(2, 'retention.ms', hour))],
    expected:
      /^problem:.* "ops" cut retention.ms of topic "orders" from 604800000 \(7 days\) to 3600000 \(1 hour\).* value: 3600000 \(1 hour\)/,
    nearMiss: [ops(read(1, { 'cleanup.policy': 'compact', 'retention.ms': week }), set(2, 'retention.ms', hour))],
  },
  {
    code: 'retention-cut',
    about: 'a DELETE falls back on the default that another topic shows, whatever value it carries',
    trigger: [ops(retention(1, '-1', OWN), read(1.5, { 'retention.ms': week }, DEFAULT, 'topic:other'), remove(2, 'retention.ms', '-1'))],
    expected:
      /^problem:.* "ops" cut retention.ms of topic "orders" from -1 \(unlimited\).* default of 604800000 \(7 days\).* value: 604800000 \(7 days\)/,
    nearMiss: [ops(retention(1, hour, OWN), remove(2, 'retention.ms', '1'), retention(3, week))],
  },
  {
    code: 'retention-cut',
    about: 'the default of all brokers, which had it in hours',
    trigger: [
      ops(
        read(1, { 'log.retention.ms': null, 'log.retention.hours': '168' }, STATIC, 'broker:1'),
        set(2, 'log.retention.ms', hour, 'broker:'),
      ),
    ],
    expected:
      /^problem: Default.* "ops" cut log.retention.ms of all brokers from 604800000 \(7 days\) to 3600000 \(1 hour\).* value: 3600000 \(1 hour\)/,
    nearMiss: [
      ops(
        read(1, { 'log.retention.ms': null, 'log.retention.hours': '1' }, STATIC, 'broker:1'),
        set(2, 'log.retention.ms', hour, 'broker:'),
      ),
    ],
  },
  {
    code: 'retention-cut',
    about: 'static hours, unless a value in milliseconds hides them',
    trigger: restartWithOneHour(null),
    expected: /^problem: Default retention .* from 7 days to 1 hour/,
    nearMiss: restartWithOneHour('-1'),
  },
  {
    code: 'retention-cut',
    about: 'the default of all brokers, as a topic without an override shows it',
    trigger: [ops(retention(1, week), set(2, 'log.retention.ms', hour, 'broker:'))],
    expected:
      /^problem: Default.* "ops" cut log.retention.ms of all brokers from 604800000 \(7 days\) to 3600000 \(1 hour\).* value: 3600000 \(1 hour\)/,
    nearMiss: [ops(retention(1, week, OWN), set(2, 'log.retention.ms', hour, 'broker:'))],
  },
  {
    code: 'retention-cut',
    about: 'many topics are one finding',
    trigger: [ops(...topics(5).flatMap((name, at) => [set(at, 'retention.ms', week, name), set(at + 0.5, 'retention.ms', hour, name)]))],
    expected: /^problem:.* 5 topics.* "ops".* "t1", "t2", "t3" and 2 more from 604800000 \(7 days\) to 3600000 \(1 hour\)/,
    also: ['config-changed'],
    nearMiss: [ops(...topics(5).map((name, at) => set(at, 'retention.ms', hour, name)))],
  },
  {
    code: 'retention-cut',
    about: 'without its request',
    trigger: [ops(retention(1, week), retention(20, hour, OWN))],
    expected:
      /^problem:.* not seen cut retention.ms of topic "orders" from 604800000 \(7 days\) to 3600000 \(1 hour\).* value: 3600000 \(1 hour\)/,
    nearMiss: [ops(retention(1, hour), retention(20, week, OWN))],
  },
  {
    code: 'retention-cut',
    about: 'read at another server, unless that never shows it and may be another cluster',
    trigger: [atOtherBroker(retention(1, week), retention(20, hour, OWN)), ops(set(2, 'retention.ms', hour))],
    expected:
      /^problem:.* "ops" cut retention.ms of topic "orders" from 604800000 \(7 days\) to 3600000 \(1 hour\).* value: 3600000 \(1 hour\)/,
    nearMiss: [atOtherBroker(retention(1, week), retention(20, week)), ops(set(2, 'retention.ms', hour))],
  },
  {
    code: 'retention-cut',
    about: 'seen only in an Envelope, and accepted',
    trigger: [ops(retention(1, week)), forwarded(set(2, 'retention.ms', hour))],
    expected: /^problem:.* "laptop" \(User:alice\) cut retention.ms of topic "orders" from 604800000 \(7 days\) to 3600000 \(1 hour\)/,
    nearMiss: [
      ops(retention(1, week)),
      forwarded(alter(2, 'topic:orders', [['retention.ms', SET, hour]], { errorCode: errorCodeOf('TOPIC_AUTHORIZATION_FAILED') })),
    ],
  },
  {
    code: 'retention-cut',
    about: 'on one broker that had the longer retention, not on one that merely differs from the others',
    trigger: [
      ops(nodes, retention(1, week, OWN), retention(30, week, OWN)),
      atOtherBroker(retention(1.5, week, OWN), retention(2, hour, OWN), retention(31, hour, OWN)),
    ],
    expected:
      /^problem:.* not seen cut retention.ms of topic "orders" from 604800000 \(7 days\) to 3600000 \(1 hour\).* still 3600000 \(1 hour\) on broker 2/,
    also: ['brokers-disagree'],
    nearMiss: [
      ops(nodes, retention(1, week, OWN), retention(30, week, OWN)),
      atOtherBroker(retention(2, hour, OWN), retention(31, hour, OWN)),
    ],
  },
  {
    code: 'retention-cut',
    about: 'by a request without a response, if a broker shows its value',
    trigger: [oncall(retention(1, week), retention(20, hour, OWN)), ops({ ...set(2, 'retention.ms', hour), response: null })],
    expected:
      /^problem:.* "ops" may have cut retention.ms of topic "orders" from 604800000 \(7 days\) to 3600000 \(1 hour\).* No response confirms/,
    nearMiss: [oncall(retention(1, week)), ops({ ...set(2, 'retention.ms', hour), response: null })],
  },
];
