import { connectionFrom, ordersMetadata } from '../../../helpers/cluster-lab.ts';
import { monitor } from '../brokers/broker-lab.ts';
import type { Scene } from '../scene.ts';

export const scenes: readonly Scene[] = [
  {
    code: 'leader-changed',
    about: "a higher epoch, unlike a stale broker's lower one",
    trigger: [connectionFrom('ui', [ordersMetadata(0), ordersMetadata(9, { leaderId: 2, leaderEpoch: 1 })])],
    expected: /^notice: .* partition 0 of topic "orders" moved from broker 1 to broker 2/,
    nearMiss: [connectionFrom('ui', [ordersMetadata(0, { leaderEpoch: 2 }), ordersMetadata(9, { leaderId: 2, leaderEpoch: 1 })])],
  },
  {
    code: 'leader-changed',
    about: 'no leader is a problem',
    trigger: [connectionFrom('ui', [ordersMetadata(0), ordersMetadata(9, { leaderId: -1, leaderEpoch: 1 })])],
    expected: /^problem: (?!.*again)Partition 0 of topic "orders" went offline .* last leader was broker 1/,
    nearMiss: [monitor],
  },
];
