import test from 'ava';
import { HeapBudget } from '../../src/base/platform/heap-budget.ts';
import { analyzerLimits, type ConnectionWork, reassemblerLimits } from '../../src/dissection/connection-limit.ts';

const MIB = 2 ** 20;
/** What `summary` adds to each connection, for its TCP analysis. */
const SUMMARY_EXTRA_BYTES = 2500;
const NONE = { open: 0, evicted: 0 };

function limitsOf(heap: HeapBudget, purpose: ConnectionWork['purpose'], isDecrypting = false) {
  return reassemblerLimits(heap, {
    purpose,
    extraBytes: purpose === 'analysing' ? SUMMARY_EXTRA_BYTES : 0,
    isDecrypting: () => isDecrypting,
  });
}

// Node's default heaps of 2 and 4 GB have about this much to spare.
for (const [purpose, isDecrypting, spareMib, promised] of [
  ['printing', false, 1900, 262_144],
  ['printing', true, 3700, 262_144],
  ['analysing', false, 3700, 185_000],
  ['analysing', true, 3700, 100_000],
] as const) {
  test(`${purpose} ${promised} connections${isDecrypting ? ' with TLS' : ''} fits into ${spareMib} MiB, but not into half of it`, (t) => {
    const limitIn = (mebibytes: number) => limitsOf(new HeapBudget(mebibytes * MIB), purpose, isDecrypting).fitting(NONE).open;
    t.true(limitIn(spareMib) >= promised);
    t.true(limitIn(spareMib / 2) < promised);
  });
}

test('a full model leaves fewer connections, but some', (t) => {
  const heap = new HeapBudget(64 * MIB);
  const { fitting } = limitsOf(heap, 'analysing');
  const { ended, paths } = analyzerLimits(heap);
  const limits = () => [fitting(NONE).open, ended(0), paths(0)];

  const before = limits();
  heap.take(heap.bytesLeft + 1);
  for (const [index, limit] of limits().entries()) t.true(limit > 1000 && limit < (before[index] as number));
});

test('the most connections leave less to the model, but some', (t) => {
  const heap = new HeapBudget(64 * MIB);
  const { fitting } = limitsOf(heap, 'analysing');

  const before = heap.bytesLeft;
  fitting({ open: fitting(NONE).open, evicted: 0 });
  t.true(heap.bytesLeft > before / 4 && heap.bytesLeft < before / 2);
});

test('evicted connections displace open ones, but not all', (t) => {
  const { fitting } = limitsOf(new HeapBudget(64 * MIB), 'printing');
  const most = fitting(NONE);

  const { open } = fitting({ open: 0, evicted: most.evicted });
  t.true(open > most.open / 5 && open < most.open / 3);
});
