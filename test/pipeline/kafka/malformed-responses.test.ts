import test from 'ava';
import { findingsIn } from '../../analysis/rules/scene.ts';
import { alter, captureOf, describeConfigs, type Raw } from '../../helpers/lab.ts';
import { resizedBy, withChanged, withSizePrefix } from '../../helpers/malformed-lab.ts';
import { readAll } from '../../helpers/read-all.ts';

const mistakes = {
  'lacks its last bytes': resizedBy(-3),
  'has no body': (bytes: Uint8Array) => resizedBy(8 - bytes.length)(bytes),
  'has a size prefix that is too small': withSizePrefix((size) => size - 4),
  'has a size prefix that is too large': withSizePrefix((size) => size + 4),
  'is too large to wait for': (bytes: Uint8Array) => resizedBy(100_000)(bytes).fill(7, 8),
};
const exchanges = {
  DescribeConfigs: (at: number) => describeConfigs(at, 'topic:orders', [{ key: 'retention.ms', value: '5' }], { correlationId: at }),
  IncrementalAlterConfigs: (at: number) => alter(at, 'topic:orders', [['retention.ms', 0, '5']], { correlationId: at }),
};

/** A long message, in the segments that the lab's capture would cut it into. */
const segmented = (each: Raw): Raw[] =>
  Array.from({ length: Math.ceil(each.bytes.length / 60_000) }, (_, index) => ({
    ...each,
    bytes: each.bytes.subarray(index * 60_000, (index + 1) * 60_000),
  }));

for (const [mistake, change] of Object.entries(mistakes)) {
  for (const [api, exchangeAt] of Object.entries(exchanges)) {
    test(`a response of ${api} that ${mistake} is malformed and not missing, with or without the handshake`, async (t) => {
      for (const times of [[1], [1, 2, 3]]) {
        const script = times.flatMap((at) => withChanged('response', change, exchangeAt(at))).flatMap(segmented);
        const outcomes = [];
        for (const handshake of [true, false]) {
          const capture = captureOf({ script, handshake, closedAt: 60 });
          const { exchanges: malformed } = await readAll(capture, { apis: 'all', filter: { status: 'malformed' } });
          outcomes.push(malformed.map(({ status, reason }) => [status, reason]));
          t.is(malformed.length, times.length);
          t.deepEqual(
            (await findingsIn(capture)).map(({ code }) => code),
            ['message-malformed'],
          );
        }
        t.deepEqual(outcomes[1], outcomes[0]);
      }
    });
  }
}

test('a server that is still sending an earlier response has not answered a request', async (t) => {
  const request = { ...exchanges.DescribeConfigs(1), response: null };
  const rest: Raw = { from: 'server', at: 1.1, bytes: Buffer.from('0000002000000009'.repeat(8), 'hex') };
  const findings = await findingsIn([{ script: [request, rest], handshake: false, closedAt: 60 }]);
  t.deepEqual(
    findings.map(({ code }) => code),
    ['given-up'],
  );
});
