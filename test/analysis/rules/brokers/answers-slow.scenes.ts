import { connectionFrom } from '../../../helpers/cluster-lab.ts';
import type { Scene } from '../scene.ts';
import { confirming, monitor, poll, write } from './broker-lab.ts';

const besideSlowFollower = (takes: number) => [
  monitor,
  confirming(2, 0.005),
  confirming(3, 0.9),
  connectionFrom(
    'shop',
    [2, 5, 8, 11, 14, 17].map((at) => write(at, { takes })),
  ),
];

export const scenes: readonly Scene[] = [
  {
    code: 'answers-slow',
    about: 'five late responses, unlike long polls',
    trigger: [
      connectionFrom(
        'shop',
        [1, 4, 7, 10, 13].map((at) => write(at, { takes: 2 })),
      ),
    ],
    expected: /^notice: (?!.*ISR).* up to 2 s .* 5 responses to Produce from broker 10.0.0.1:9092 .* client "shop"/,
    nearMiss: [
      connectionFrom(
        'shop',
        [1, 4, 7, 10, 13].map((at) => ({ ...poll(at, { maxWaitMs: 2000 }), takes: 2 })),
      ),
    ],
  },
  {
    code: 'answers-slow',
    about: 'the requests behind a slow one count, with the latency that the client saw; unlike those behind a long poll',
    trigger: [
      connectionFrom('shop', [
        write(1, { takes: 6 }),
        write(2, { takes: 5.5 }),
        write(3, { takes: 10 }),
        write(4, { takes: 9.1 }),
        write(12.9, { takes: 0.3 }),
      ]),
    ],
    expected: /^notice: 4 responses from broker 10.0.0.1:9092 .* up to 10 s .* 2 responses to Produce .* 2 more queued .* client "shop"/,
    nearMiss: [
      connectionFrom('shop', [
        { ...poll(1, { maxWaitMs: 10_000 }), takes: 10 },
        ...[2, 3, 4, 5, 6].map((at) => write(at, { takes: 11 + at / 100 - at })),
      ]),
    ],
  },
  {
    code: 'answers-slow',
    about: 'a delay that began behind a long poll is not all blamed on the slow response',
    trigger: [connectionFrom('shop', [{ ...poll(1, { maxWaitMs: 3000 }), takes: 3 }, write(2, { takes: 8 })])],
    expected: /delayed by 8 s .* includes a wait behind earlier requests/,
    nearMiss: [connectionFrom('shop', [{ ...poll(1, { maxWaitMs: 7500 }), takes: 7.5 }, write(2, { takes: 7 })])],
  },
  {
    code: 'answers-slow',
    about: 'names the slow follower that the writes waited for; unlike writes that it delayed by less than a second',
    trigger: besideSlowFollower(1.5),
    expected: /acks=all .* ISR, which includes broker 3/,
    also: ['follower-slow'],
    nearMiss: besideSlowFollower(0.95),
  },
];
