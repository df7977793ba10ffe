import test from 'ava';
import { connectionLimit } from '../../src/dissection/connection-limit.ts';
import { MAX_CONNECTIONS } from '../../src/limits.ts';

const GIB = 2 ** 30;
const reading = { isDecrypting: false, isAnalysing: false, heapShare: 1 };

test('no more than MAX_CONNECTIONS are tracked, however large the heap is', (t) => {
  t.is(connectionLimit(64 * GIB, reading), MAX_CONNECTIONS);
});

for (const [what, heapGib, work, promised] of [
  ['reading', 2, reading, 250_000],
  ['decrypting', 4, { ...reading, isDecrypting: true }, 250_000],
  ['decrypting and analysing, beside reading ahead,', 4, { isDecrypting: true, isAnalysing: true, heapShare: 3 / 4 }, 100_000],
] as const) {
  test(`${what} ${promised} connections fits into a heap of ${heapGib} GiB, but not into half of it`, (t) => {
    t.true(connectionLimit(heapGib * GIB, work) >= promised);
    t.true(connectionLimit((heapGib * GIB) / 2, work) < promised);
  });
}
