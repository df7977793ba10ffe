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

const wrongSizes = {
  'is negative': withSizePrefix(() => -1),
  'is zero': withSizePrefix(() => 0),
  'is left out': (bytes: Uint8Array) => bytes.subarray(4),
  'is little-endian': withSizePrefix((size) => size << 24),
  'takes in the later responses': withSizePrefix((size) => size + 5000),
};

for (const [mistake, change] of Object.entries(wrongSizes)) {
  test(`a size prefix that ${mistake} is one malformed response, and the pipelined requests are not called unanswered`, async (t) => {
    const [request, response] = withChanged('response', change, exchanges.DescribeConfigs(2)) as [Raw, Raw];
    const [nextRequest, nextResponse] = withChanged('response', (bytes) => bytes, exchanges.DescribeConfigs(3)) as [Raw, Raw];
    const script = [exchanges.DescribeConfigs(1), request, nextRequest, { ...response, at: 3.0005 }, nextResponse];
    const later = { client: '10.0.0.8:40001', script: [exchanges.DescribeConfigs(70)] };

    for (const connection of [{ closedAt: 60 }, { closedAt: 60, handshake: false }, { closedBy: null }]) {
      const findings = await findingsIn([{ script, ...connection }, later]);
      t.deepEqual(
        findings.map(({ title }) => title),
        ['Broker 10.0.0.1:9092 sent a malformed DescribeConfigs v4 response'],
      );
    }
  });
}

test('a lost packet in a response that its connection cuts short is no wrong size prefix', async (t) => {
  const [request, { bytes }] = withChanged('response', resizedBy(1000), exchanges.DescribeConfigs(2)) as [Raw, Raw];
  const parts = [0, 10, 20].map(
    (from): Raw => ({ from: 'server', at: 3.1, bytes: bytes.subarray(from, from + 10), isMissing: from === 10 }),
  );
  const script = [exchanges.DescribeConfigs(1), request, { ...exchanges.DescribeConfigs(3), response: null }, ...parts];
  t.deepEqual((await readAll(captureOf({ script }), { filter: { status: 'malformed' } })).exchanges, []);
});

test('a server that is still sending an earlier response has not answered a request', async (t) => {
  const request = { ...exchanges.DescribeConfigs(1), response: null };
  const rest: Raw = { from: 'server', at: 1.1, bytes: Buffer.from('0000002000000009'.repeat(8), 'hex') };
  const findings = await findingsIn([{ script: [request, rest], handshake: false, closedAt: 60 }]);
  t.deepEqual(
    findings.map(({ code }) => code),
    ['given-up'],
  );
});
