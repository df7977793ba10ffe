import test from 'ava';
import { MAX_SAMPLED_BYTES, MAX_SAMPLED_RECORDS, MAX_WRITER_DETAILS } from '../../../../src/limits.ts';
import { connectionOnPort, range } from '../../../helpers/group-lab.ts';
import { batch, produce } from '../../../helpers/traffic-lab.ts';
import { keyedBatch, summaryOf, writer } from '../../body-lab.ts';

/** Writes after all other clients of these tests. */
function lateWriter() {
  const { script, ...connection } = writer('late', 30, () => ['k'], 'orders');
  return { ...connection, script: script.map((each) => ({ ...each, at: each.at + 5000 })) };
}

function filler(topics: number, records: Buffer, topicsPerRequest: number) {
  const requests = range(Math.ceil(topics / topicsPerRequest)).map((at) => {
    const indexes = range(topicsPerRequest).map((index) => at * topicsPerRequest + index);
    return produce(at / 10, Object.fromEntries(indexes.map((index) => [`t${index}-0`, { records: [records] }])));
  });
  // Only the first large requests of a connection are all sampled.
  return requests.map((request, port) => connectionOnPort('filler', 1000 + port, request));
}

const KEYS = /all with the same key/;
const BATCH_BYTES = 60_000;
const cases = [
  { limit: 'MAX_SAMPLED_RECORDS', connections: () => filler(MAX_SAMPLED_RECORDS / 16, keyedBatch(Array(16).fill('k')), 25), lacks: KEYS },
  {
    limit: 'MAX_SAMPLED_BYTES',
    connections: () => filler(MAX_SAMPLED_BYTES / BATCH_BYTES, batch(1, { valueBytes: BATCH_BYTES }), 1),
    lacks: KEYS,
  },
  { limit: 'MAX_WRITER_DETAILS', connections: () => filler(MAX_WRITER_DETAILS, batch(1), 200), lacks: /s apart/ },
];

for (const { limit, connections, lacks } of cases) {
  test(`beyond ${limit}, summary counts a writer's records but says nothing of its details`, async (t) => {
    const text = await summaryOf(t, [...connections(), lateWriter()], ['--topic', 'orders']);
    t.regex(text, /writer +late +30 records/);
    t.notRegex(text, lacks);
    t.regex(await summaryOf(t, [lateWriter()]), lacks);
  });
}
