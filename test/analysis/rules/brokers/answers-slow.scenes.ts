import { connectionFrom } from '../../cluster-lab.ts';
import type { Scene } from '../scene.ts';
import { poll, write } from './broker-lab.ts';

export const scenes: readonly Scene[] = [
  {
    code: 'answers-slow',
    about: 'five late responses, unlike long polls',
    trigger: [
      connectionFrom(
        'shop',
        [1, 4, 7, 10, 13].map((at) => write(at, 2)),
      ),
    ],
    script:
      /^notice: .* \| 5 responses to Produce from broker 10.0.0.1:9092 were slow, with a delay of up to 2 s\. This affected client "shop"\.$/,
    nearMiss: [
      connectionFrom(
        'shop',
        [1, 4, 7, 10, 13].map((at) => ({ ...poll(at, 2000), takes: 2 })),
      ),
    ],
  },
];
