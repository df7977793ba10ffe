import { ordersMetadata } from '../../../helpers/cluster-lab.ts';
import { errorCodeOf } from '../../../helpers/error-codes.ts';
import { describeConfigs } from '../../../helpers/lab.ts';
import { ops, shop } from '../requests/request-lab.ts';
import type { Scene } from '../scene.ts';

export const scenes: readonly Scene[] = [
  {
    code: 'topic-by-asking',
    about: 'unless the request forbids it',
    trigger: [
      shop(ordersMetadata(1, { errorCode: errorCodeOf('UNKNOWN_TOPIC_OR_PARTITION'), allowAutoTopicCreation: true }), ordersMetadata(2)),
    ],
    expected:
      'notice: Metadata was requested for missing topic "orders", which then appeared | Client "shop" asked for the metadata of topic "orders", which did not exist. Seconds later, the topic existed. Probably a broker auto-created it (auto.create.topics.enable).',
    nearMiss: [shop(ordersMetadata(1, { errorCode: errorCodeOf('UNKNOWN_TOPIC_OR_PARTITION') }), ordersMetadata(2))],
  },
  {
    code: 'topic-by-asking',
    about: 'without blaming a broker that does not create topics',
    trigger: [
      ops(describeConfigs(0, 'broker:1', [{ key: 'auto.create.topics.enable', value: 'false', source: 4 }])),
      shop(ordersMetadata(1, { errorCode: errorCodeOf('UNKNOWN_TOPIC_OR_PARTITION'), allowAutoTopicCreation: true }), ordersMetadata(2)),
    ],
    expected: /Seconds later, the topic existed\. For broker 1, auto.create.topics.enable was false \(static broker config\)\.$/,
    nearMiss: [shop(ordersMetadata(2))],
  },
];
