import { ordersMetadata, unanswered } from '../../../helpers/cluster-lab.ts';
import { errorCodeOf } from '../../../helpers/error-codes.ts';
import { apiVersions } from '../../../helpers/lab.ts';
import type { Scene } from '../scene.ts';
import { closedAfter, hello, read, served } from './connection-lab.ts';

export const scenes: readonly Scene[] = [
  {
    code: 'version-refused',
    about: 'one that Kafka 4 removed',
    trigger: [served, closedAfter(unanswered(read(1, 0)))],
    expected: /version 0 .* runs Kafka 4, which refuses that version/,
    nearMiss: [served, closedAfter(read(0, 0), unanswered(read(1, 0)))],
  },
  {
    code: 'version-refused',
    about: 'one that the broker does not offer',
    trigger: [closedAfter(apiVersions(1, 'kgo', 'v1', 3), unanswered(read(2)))],
    expected: /The broker does not support that version\. It offers versions \d+ to \d+\.$/,
    nearMiss: [closedAfter(hello, unanswered(read(2)))],
  },
  {
    code: 'version-refused',
    about: 'after a refused ApiVersions',
    trigger: [
      closedAfter(
        { ...hello, response: { ...hello.response, errorCode: errorCodeOf('UNSUPPORTED_VERSION') } },
        unanswered(ordersMetadata(2)),
      ),
    ],
    expected: /had refused the client's ApiVersions request/,
    nearMiss: [closedAfter(hello, unanswered(ordersMetadata(2)))],
  },
];
