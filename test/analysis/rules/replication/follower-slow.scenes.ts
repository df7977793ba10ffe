import { connectionFrom } from '../../../helpers/cluster-lab.ts';
import { range } from '../../../helpers/group-lab.ts';
import { describeConfigs } from '../../../helpers/lab.ts';
import { confirming, monitor, write } from '../brokers/broker-lab.ts';
import type { Scene } from '../scene.ts';

const writing = (takes: number) =>
  connectionFrom(
    'shop',
    range(6).map((n) => write(2 + 3 * n, { takes })),
  );

export const scenes: readonly Scene[] = [
  {
    code: 'follower-slow',
    about: 'beside a fast one, unlike followers that are equally slow',
    trigger: [monitor, confirming(2, 0.005), confirming(3, 0.4), writing(0.5)],
    expected:
      /^problem: Writes with acks=all waited for broker 3, .* \| Broker 3 \(10.0.0.3\) took 400 ms .* fetched from broker 1.* broker 2 took 5 ms.* of client "shop"\. Those Produce requests took 500 ms/,
    nearMiss: [monitor, confirming(2, 0.3), confirming(3, 0.4), writing(0.5)],
  },
  {
    code: 'follower-slow',
    about: 'explains late writes despite a late response of another API, unlike a follower outside the ISR',
    trigger: [
      monitor,
      confirming(2, 0.005),
      confirming(3, 0.9),
      writing(1.5),
      connectionFrom('ui', [describeConfigs(5, 'topic:orders', [], { takes: 2 })]),
    ],
    expected: /^problem: Writes with acks=all waited for broker 3/,
    also: ['answers-slow'],
    nearMiss: [monitor, confirming(2, 0.005), confirming(3, 0.9, { committed: 1 }), writing(1.5)],
  },
  {
    code: 'follower-slow',
    about: 'as far away as another region is a notice, unlike one that is slow for a few seconds',
    trigger: [monitor, confirming(2, 0.005), confirming(3, 0.15), writing(0.2)],
    expected: /^notice: Writes with acks=all waited for broker 3/,
    nearMiss: [monitor, confirming(2, 0.005), confirming(3, 0.15, { rounds: 6 }), writing(0.2)],
  },
  {
    code: 'follower-slow',
    about: 'after a longer normal time has no round trip and no cause, unlike two that became slow together',
    trigger: [monitor, confirming(2, 0.005, { rounds: 28 }), confirming(3, 0.4, { rounds: 28, slowFrom: 18 }), writing(0.5)],
    expected:
      /took 400 ms \(median\) to confirm the records that it fetched from broker 1\. By comparison, broker 2 took 5 ms\. (?!.*Probably)/,
    nearMiss: [monitor, ...[2, 3].map((nodeId) => confirming(nodeId, 0.4, { rounds: 28, slowFrom: 18 })), writing(0.5)],
  },
  {
    code: 'follower-slow',
    about: 'is the only one, unlike one for which no write waited',
    trigger: [monitor, confirming(3, 0.4), writing(0.5)],
    expected: /^problem: Writes with acks=all waited for broker 3/,
    nearMiss: [monitor, confirming(3, 0.4), writing(0.01)],
  },
];
