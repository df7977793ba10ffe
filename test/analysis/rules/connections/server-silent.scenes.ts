import type { Scene } from '../scene.ts';
import { attempt, served } from './connection-lab.ts';
import { tlsTo } from './tls-lab.ts';

const abandonedHello = (at: number) => ({ ...tlsTo('b1.example', at, false), closedBy: 'client', closedAt: at + 1 }) as const;

export const scenes: readonly Scene[] = [
  {
    code: 'server-silent',
    about: 'SYNs without a reply, unlike one still on its way',
    trigger: [served, attempt('10.0.0.2:9092', 'ignored', 3)],
    expected: /^problem: (?!.*Probably)Host 10.0.0.9 .* broker 2 \| .* Broker 2 advertises .* 4 SYNs .*10.0.0.2:9092/,
    nearMiss: [served, attempt('10.0.0.2:9092', 'ignored')],
  },
  {
    code: 'server-silent',
    about: 'ClientHellos that time out, unlike a single one',
    trigger: [1, 3, 5].map(abandonedHello),
    expected: /^problem: 3 TLS handshakes from host 10.0.0.9 .* timed out \| .* after waiting 1 s/,
    also: ['capture-incomplete'],
    nearMiss: [abandonedHello(1)],
  },
];
