import type { Scene } from '../scene.ts';
import { hour, OWN, oncall, ops, read, remove, set, week } from './config-lab.ts';

export const scenes: readonly Scene[] = [
  {
    code: 'change-undone',
    about: 'twice, not once',
    trigger: [oncall(set(1, 'segment.ms', hour), set(11, 'segment.ms', hour)), ops(remove(3, 'segment.ms'), remove(13, 'segment.ms'))],
    expected:
      'problem: Two clients keep overwriting segment.ms of topic "orders" | ' +
      'Client "oncall" set segment.ms of topic "orders" to 3600000 (1 hour). ' +
      'Client "ops" reverted that client\'s changes twice, the first time after 2 s. The last of these changes was by client "ops". ' +
      'No further change was seen before the capture ended less than 1 s later; last value: the default.',
    nearMiss: [oncall(set(1, 'segment.ms', hour)), ops(remove(3, 'segment.ms'), remove(13, 'segment.ms'))],
  },
  {
    code: 'change-undone',
    about: 'the second client sets a new value, and not the original one',
    trigger: [
      oncall(read(0, { 'segment.ms': week }, OWN), set(1, 'segment.ms', hour), set(11, 'segment.ms', hour)),
      ops(set(3, 'segment.ms', '7200000'), set(13, 'segment.ms', '7200000')),
    ],
    expected: /Client "ops" replaced that client's changes twice/,
    nearMiss: [oncall(set(1, 'segment.ms', hour)), ops(set(3, 'segment.ms', '7200000'))],
  },
];
