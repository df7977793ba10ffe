import { unanswered } from '../../../helpers/cluster-lab.ts';
import { frame, type Raw, type ScriptedConnection } from '../../../helpers/lab.ts';
import type { Scene } from '../scene.ts';
import { read } from './connection-lab.ts';

/** Two requests, then responses with these correlation ids. */
function pipelined(...ids: number[]): ScriptedConnection {
  const response = (correlationId: number): Raw => ({
    at: 3,
    from: 'server',
    bytes: frame(32, 4, 'response', { correlationId }, read(0).response ?? {}),
  });
  return { script: [...[1, 2].map((correlationId) => ({ ...unanswered(read(correlationId)), correlationId })), ...ids.map(response)] };
}

export const scenes: readonly Scene[] = [
  {
    code: 'responses-out-of-order',
    about: 'swapped',
    trigger: [pipelined(2, 1)],
    expected: /^problem: .* out of order .*correlation id 1/,
    nearMiss: [pipelined(1, 2)],
  },
  {
    code: 'responses-out-of-order',
    about: 'left out',
    trigger: [pipelined(2)],
    expected: /has no response to 1 earlier request.* DescribeConfigs/,
    nearMiss: [pipelined(1)],
  },
  {
    code: 'responses-out-of-order',
    about: 'a wrong id, after which the client closes at once',
    trigger: [pipelined(1, 7)],
    expected: /^problem: .* 1 response with a wrong correlation id .*correlation id 7 instead of 2/,
    nearMiss: [pipelined(1, 1)],
  },
];
