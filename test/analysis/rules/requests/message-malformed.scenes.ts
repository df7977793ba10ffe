import { unanswered } from '../../../helpers/cluster-lab.ts';
import { describeConfigs, type Raw } from '../../../helpers/lab.ts';
import { resizedBy, withChanged, withSizePrefix } from '../../../helpers/malformed-lab.ts';
import { inNextVersion, spliced } from '../../../helpers/newer-versions.ts';
import type { Scene } from '../scene.ts';

const read = (at: number) => ({ ...describeConfigs(at, 'topic:orders', [{ key: 'retention.ms', value: '1000' }]), correlationId: at });
const shortened = (at: number) => withChanged('response', resizedBy(-3), read(at));
const padded = (at: number) => withChanged('response', resizedBy(1), read(at));
const withNewField = (each: Raw): Raw => ({ ...each, bytes: spliced(each.bytes, -1, 0, [9, 9]) });

export const scenes: readonly Scene[] = [
  {
    code: 'message-malformed',
    about: 'responses on a connection that is older than the capture, unlike those of an unknown version',
    trigger: [{ script: [1, 2, 3].flatMap(shortened), handshake: false, closedAt: 60 }],
    expected: /^problem: Broker 10.0.0.1:9092 sent 3 malformed DescribeConfigs v4 responses .* results\[0\]\.configs\[0\]\.taggedFields/,
    nearMiss: [{ script: inNextVersion(read(1)).map(withNewField), handshake: false, closedAt: 60 }],
  },
  {
    code: 'message-malformed',
    about: 'a size prefix that counts itself, unlike a response whose end was lost',
    trigger: [
      {
        script: withChanged(
          'response',
          withSizePrefix((size) => size + 4),
          read(1),
        ),
        closedAt: 60,
      },
    ],
    expected: /^problem: .* a malformed DescribeConfigs v4 response .* has a size prefix that is 4 too large/,
    nearMiss: [{ script: withChanged('response', (bytes) => bytes.subarray(0, -4), read(1)), closedBy: null }],
  },
  {
    code: 'message-malformed',
    about: 'a zero after the body, unless the client goes on',
    trigger: [{ script: padded(1) }],
    expected: /^problem: .* has 1 byte after the end of its body/,
    nearMiss: [{ script: [1, 2].flatMap(padded) }],
  },
  {
    code: 'message-malformed',
    about: 'a request at which the broker closes, unlike one with bytes after its body',
    trigger: [{ script: [read(1), ...withChanged('request', resizedBy(-2), unanswered(read(2)))], closedBy: 'server' }],
    expected: /^problem: Client "tool" sent a malformed DescribeConfigs v4 request .* includeDocumentation/,
    also: ['closed-unanswered'],
    nearMiss: [{ script: withChanged('request', resizedBy(3), read(1)) }],
  },
];
