import { ordersMetadata, unanswered } from '../../../helpers/cluster-lab.ts';
import { closedAfter, hello, served } from '../connections/connection-lab.ts';
import type { Scene } from '../scene.ts';

export const scenes: readonly Scene[] = [
  {
    code: 'login-wanted',
    about: 'unless the listener serves others without one',
    trigger: [closedAfter(hello, unanswered(ordersMetadata(2)))],
    expected: /^problem: .* got no response to Metadata.* Probably the listener requires a SASL login/,
    nearMiss: [served, closedAfter(hello, unanswered(ordersMetadata(2)))],
  },
  {
    code: 'login-wanted',
    about: 'counts the requests if a connection had several',
    trigger: [closedAfter(hello, unanswered(ordersMetadata(2)), unanswered(ordersMetadata(2.001)))],
    expected: /got no response to 2 requests \(Metadata\)\. .* closed 1 connection instead/,
    nearMiss: [served, closedAfter(hello, unanswered(ordersMetadata(2)), unanswered(ordersMetadata(2.001)))],
  },
];
