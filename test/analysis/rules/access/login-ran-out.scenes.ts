import { unanswered } from '../../../helpers/cluster-lab.ts';
import { closedAfter, loginFor60s, read } from '../connections/connection-lab.ts';
import type { Scene } from '../scene.ts';

export const scenes: readonly Scene[] = [
  {
    code: 'login-ran-out',
    about: 'after its lifetime',
    trigger: [closedAfter(...loginFor60s, unanswered(read(63)))],
    expected: /The SASL session had expired, and the client had not re-authenticated/,
    also: ['secrets-readable'],
    nearMiss: [closedAfter(...loginFor60s, unanswered(read(61)))],
  },
];
