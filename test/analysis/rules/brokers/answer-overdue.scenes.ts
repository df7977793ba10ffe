import { connectionFrom, ordersMetadata, unanswered } from '../../../helpers/cluster-lab.ts';
import type { Scene } from '../scene.ts';
import { monitor, poll, waiting } from './broker-lab.ts';

export const scenes: readonly Scene[] = [
  {
    code: 'answer-overdue',
    about: "unlike a request behind the client's own long poll",
    trigger: [monitor, connectionFrom('tool', waiting, { closedBy: null })],
    expected:
      /^problem: 1 request to broker 1 remained unanswered for 58 s \| One DescribeConfigs request of client "tool" had no response by the end .* broker 1 \(10.0.0.1:9092\) had lasted 58 s\.$/,
    nearMiss: [
      monitor,
      connectionFrom('tool', [ordersMetadata(1), unanswered(poll(50, { maxWaitMs: 10_000 })), unanswered(ordersMetadata(51))], {
        closedBy: null,
      }),
    ],
  },
];
