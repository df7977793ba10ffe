import { createTopic, deleteTopic } from '../../../helpers/cluster-lab.ts';
import { ops, ordersConfig } from '../requests/request-lab.ts';
import type { Scene } from '../scene.ts';

export const scenes: readonly Scene[] = [
  {
    code: 'topic-replaced',
    about: "unlike a client's own trial",
    trigger: [ops(ordersConfig('retention.ms', '604800000'), deleteTopic(2), createTopic(5, { 'retention.ms': '3600000' }))],
    expected:
      'problem: Topic "orders" was deleted and created again | Client "ops" deleted topic "orders", and created it again 3 s later. The records of the old topic are gone. In the new topic, retention.ms went from 604800000 (7 days) to 3600000 (1 hour).',
    nearMiss: [ops(createTopic(1), deleteTopic(2), createTopic(3))],
  },
];
