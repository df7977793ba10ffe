import { connectionFrom, createTopic, exchange, ordersMetadata } from '../../../helpers/cluster-lab.ts';
import { errorCodeOf } from '../../../helpers/error-codes.ts';
import { range } from '../../../helpers/group-lab.ts';
import { describeConfigs, describeTogether, metadata } from '../../../helpers/lab.ts';
import type { Scene } from '../scene.ts';
import { coordinator, eachSecond, ops, shop } from './request-lab.ts';

const brokers = (count: number) => range(count).map((index): [number, string, number] => [index + 1, `10.0.0.${index + 1}`, 9092]);

export const scenes: readonly Scene[] = [
  {
    code: 'request-refused',
    about: 'a topic that appears later is not called misspelt',
    trigger: [ops(describeConfigs(1, 'topic:orders', [], { errorCode: errorCodeOf('UNKNOWN_TOPIC_OR_PARTITION') }), ordersMetadata(30))],
    expected: /a later Metadata response lists the topic/,
    nearMiss: [ops(ordersMetadata(30))],
  },
  {
    code: 'request-refused',
    about: 'no coordinator for long, unlike for a moment',
    trigger: [shop(...eachSecond(10, (at) => coordinator(at, { keyType: 1, errorCode: errorCodeOf('COORDINATOR_NOT_AVAILABLE') })))],
    expected: /^problem: FindCoordinator.* "shop".* COORDINATOR_NOT_AVAILABLE(?!.*Probably).* __transaction_state.* 10 times in 9 s/,
    nearMiss: [shop(...eachSecond(3, (at) => coordinator(at, { keyType: 1, errorCode: errorCodeOf('COORDINATOR_NOT_AVAILABLE') })))],
  },
  {
    code: 'request-refused',
    about: 'no coordinator for one group, while another has one',
    trigger: [
      shop(
        metadata(0, brokers(1)),
        ...eachSecond(10, (at) => coordinator(at, { keyType: 0, errorCode: errorCodeOf('COORDINATOR_NOT_AVAILABLE') })),
      ),
      connectionFrom('other', [
        exchange(1, 'Heartbeat', 3, { groupId: 'audit', generationId: 1, memberId: 'm', groupInstanceId: null }, { errorCode: 0 }),
      ]),
    ],
    expected: /^(?!.*Probably).* __consumer_offsets/,
    nearMiss: [shop(metadata(0, brokers(1)))],
  },
  {
    code: 'request-refused',
    about: 'no coordinator with one broker',
    trigger: [
      shop(
        metadata(0, brokers(1)),
        ...eachSecond(10, (at) => coordinator(at, { keyType: 0, errorCode: errorCodeOf('COORDINATOR_NOT_AVAILABLE') })),
      ),
    ],
    expected: /Probably.* offsets.topic.replication.factor exceeds the 1 broker/,
    nearMiss: [shop(metadata(0, brokers(1)))],
  },
  {
    code: 'request-refused',
    about: 'no coordinator, although there are enough brokers',
    trigger: [
      shop(
        metadata(0, brokers(3)),
        ...eachSecond(10, (at) => coordinator(at, { keyType: 0, errorCode: errorCodeOf('COORDINATOR_NOT_AVAILABLE') })),
      ),
    ],
    expected: /^(?!.*Probably).* __consumer_offsets/,
    nearMiss: [shop(metadata(0, brokers(3)))],
  },
  {
    code: 'request-refused',
    about: 'with the field that explains it, unlike a topic that exists',
    trigger: [ops(createTopic(1, {}, errorCodeOf('INVALID_REPLICATION_FACTOR')))],
    expected: /^problem: CreateTopics for topic "orders".* INVALID_REPLICATION_FACTOR.* replicationFactor 5.* "ops".* once/,
    nearMiss: [ops(createTopic(1, {}, errorCodeOf('TOPIC_ALREADY_EXISTS')))],
  },
  {
    code: 'request-refused',
    about: 'a mistyped name is a notice',
    trigger: [ops(describeConfigs(1, 'topic:order', [], { errorCode: errorCodeOf('UNKNOWN_TOPIC_OR_PARTITION') }))],
    expected: /^notice: DescribeConfigs for topic "order".* UNKNOWN_TOPIC_OR_PARTITION.* no such topic.* "ops".* once/,
    nearMiss: [ops(describeConfigs(1, 'topic:orders', []))],
  },
  {
    code: 'request-refused',
    about: 'a space at the end of a name is pointed out',
    trigger: [ops(describeConfigs(1, 'topic:orders ', [], { errorCode: errorCodeOf('INVALID_TOPIC_EXCEPTION') }))],
    expected: /INVALID_TOPIC_EXCEPTION.* ends with a space/,
    nearMiss: [ops(describeConfigs(1, 'topic:orders', []))],
  },
  {
    code: 'request-refused',
    about: 'a topic that was just created',
    trigger: [
      ops(createTopic(1)),
      shop(describeConfigs(1.1, 'topic:orders', [], { errorCode: errorCodeOf('UNKNOWN_TOPIC_OR_PARTITION') })),
    ],
    expected: /^notice: DescribeConfigs for topic "orders".* UNKNOWN_TOPIC_OR_PARTITION.* just been created.* "shop".* once/,
    nearMiss: [ops(createTopic(1))],
  },
  {
    code: 'request-refused',
    about: 'one request that fails for two topics failed once',
    trigger: [
      ops(
        describeTogether(
          ...['topic:a', 'topic:b'].map((name) => describeConfigs(1, name, [], { errorCode: errorCodeOf('UNKNOWN_TOPIC_OR_PARTITION') })),
        ),
      ),
    ],
    expected: /UNKNOWN_TOPIC_OR_PARTITION.* once.* topics "a" and "b"/,
    nearMiss: [ops(describeTogether(...['topic:a', 'topic:b'].map((name) => describeConfigs(1, name, []))))],
  },
];
