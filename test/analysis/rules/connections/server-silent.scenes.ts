import type { Scene } from '../scene.ts';
import { attempt, served } from './connection-lab.ts';

export const scenes: readonly Scene[] = [
  {
    code: 'server-silent',
    about: 'SYNs without a reply, unlike one still on its way',
    trigger: [served, attempt('10.0.0.2:9092', 'ignored', 3)],
    expected: /^problem: (?!.*Probably)Host 10.0.0.9 .* broker 2 \| .* Broker 2 advertises .* 4 SYNs .*10.0.0.2:9092/,
    nearMiss: [served, attempt('10.0.0.2:9092', 'ignored')],
  },
];
