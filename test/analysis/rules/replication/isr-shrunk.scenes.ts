import { connectionFrom, ordersMetadata } from '../../../helpers/cluster-lab.ts';
import type { ScriptedExchange } from '../../../helpers/lab.ts';
import { idOf } from '../../../helpers/traffic-lab.ts';
import { heldBack, monitor } from '../brokers/broker-lab.ts';
import type { Scene } from '../scene.ts';

/** A listing of the whole cluster, which has one topic with two partitions. */
function allTopics(at: number, isrNodes: number[]): ScriptedExchange {
  const listing = ordersMetadata(at);
  const partition = { errorCode: 0, leaderId: 1, leaderEpoch: 0, replicaNodes: [1, 2, 3], isrNodes, offlineReplicas: [] };
  const partitions = [0, 1].map((partitionIndex) => ({ ...partition, partitionIndex }));
  const topics = [{ errorCode: 0, name: 'orders', topicId: idOf('orders'), isInternal: false, topicAuthorizedOperations: 0, partitions }];
  return { ...listing, request: { ...listing.request, topics: null }, response: { ...listing.response, topics } };
}

export const scenes: readonly Scene[] = [
  {
    code: 'isr-shrunk',
    about: 'a replica leaves, unlike one that is reassigned',
    trigger: [monitor, connectionFrom('ui', [ordersMetadata(10, { isrNodes: [1, 2] })])],
    expected: /^notice: At least 1 partition .* Broker 3 had left the ISR of partition 0 of topic "orders" .* rejoined/,
    nearMiss: [connectionFrom('ui', [ordersMetadata(0), ordersMetadata(10, { isrNodes: [1, 2], replicaNodes: [1, 2] })])],
  },
  {
    code: 'isr-shrunk',
    about: 'the count is exact if a listing of all topics has no other partition',
    trigger: [connectionFrom('ui', [allTopics(0, [1, 2, 3]), allTopics(10, [1, 2])])],
    expected: /^notice: All 2 partitions of the cluster were under-replicated while broker 3/,
    nearMiss: [connectionFrom('ui', [allTopics(0, [1, 2, 3])])],
  },
  {
    code: 'isr-shrunk',
    about: 'a replica that was missing from the start is not said to have left',
    trigger: [
      connectionFrom(
        'ui',
        [
          [1, 2],
          [1, 2, 3],
          [1, 2],
        ].map((isrNodes, at) => ordersMetadata(10 * at, { isrNodes })),
      ),
    ],
    expected: /Broker 3 was missing from the ISR .* does not show .* rejoining/,
    nearMiss: [monitor],
  },
  {
    code: 'isr-shrunk',
    about: 'is a problem where acks=all waited for it',
    trigger: [monitor, heldBack, connectionFrom('ui', [ordersMetadata(17, { isrNodes: [1, 2] })])],
    expected: /^problem: .* Broker 3 had left the ISR .* One Produce request of client "shop" waited 10 s/,
    also: ['answers-slow'],
    nearMiss: [monitor, heldBack],
  },
];
