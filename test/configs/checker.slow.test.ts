import test from 'ava';
import { scratchFile } from '../helpers/scratch.ts';
import { faultsOf } from './simulation/checker.ts';
import { type Output, outputOf } from './simulation/output.ts';
import { seriesOf } from './simulation/series.ts';
import { Truth } from './simulation/truth.ts';
import { simulatedCapture } from './simulation/wire.ts';

// The checker of the random series must notice each single false statement. These captures have every write, so nothing is excused.

const SEEDS = [2, 4];
const WRONG = '7';

/** One copy of `items` for each item that `spoil` applies to, with that item replaced. */
function spoiled<Item>(items: readonly Item[], spoil: Spoil<Item>): Item[][] {
  return items.flatMap((item, index) => {
    const replacement = spoil(item);
    return replacement ? [items.toSpliced(index, 1, ...replacement)] : [];
  });
}

type Spoil<Item> = (item: Item) => readonly Item[] | false;
type Damage = (output: Output) => Output[];

const inHistory =
  (spoil: Spoil<Output['history'][number]>): Damage =>
  (output) =>
    spoiled(output.history, spoil).map((history) => ({ ...output, history }));
const inChanges =
  (spoil: Spoil<Output['changes'][number]>): Damage =>
  (output) =>
    spoiled(output.changes, spoil).map((changes) => ({ ...output, changes }));
const inLastValues =
  (spoil: Spoil<Output['lastValues'][number]>): Damage =>
  (output) =>
    spoiled(output.lastValues, spoil).map((lastValues) => ({ ...output, lastValues }));
const inList =
  (spoil: Spoil<Output['list']['entries'][number]>): Damage =>
  (output) =>
    spoiled(output.list.entries, spoil).map((entries) => ({ ...output, list: { entries, isCut: false } }));

const isOverride = ({ source }: { readonly source: number | null }) => source === 1;

const damages: Readonly<Record<string, Damage>> = {
  'a wrong old value': inHistory((row) => row.from.isSet === true && [{ ...row, from: { ...row.from, value: WRONG } }]),
  'a wrong new value': inHistory((row) => [{ ...row, to: { ...row.to, value: WRONG } }]),
  'a wrong source': inHistory((row) => isOverride(row.to) && [{ ...row, to: { ...row.to, source: 3 } }]),
  'a known value that is called unknown': inHistory(
    (row) => isOverride(row.to) && row.to.value !== null && [{ ...row, to: { ...row.to, value: null } }],
  ),
  'a wrong author': inHistory((row) => [{ ...row, clientId: 'console' }]),
  'a missing author': inHistory((row) => [{ ...row, clientId: null, by: [], inherited: [] }]),
  'a change that is called no change': inHistory(
    (row) => row.effect === 'changed' && row.by[0]?.apiName === 'IncrementalAlterConfigs' && [{ ...row, effect: 'none' }],
  ),
  'a missing write': inHistory((row) => row.effect === 'changed' && row.by[0]?.apiName === 'IncrementalAlterConfigs' && []),
  'a missing change': inChanges((row) => row.from.value !== null && row.to.value !== null && []),
  'a wrong value in a change': inChanges((row) => [{ ...row, from: { ...row.from, value: WRONG } }]),
  'a wrong last value': inLastValues((row) => isOverride(row) && !row.isOutdated && [{ ...row, value: WRONG }]),
  'a known last value that is called outdated': inLastValues(
    (row) => row.source === 3 && row.resourceName === '' && [{ ...row, isOutdated: true }],
  ),
  'a wrong value in the closing list': inList((entry) => [{ ...entry, values: [...entry.values, WRONG] }]),
  'an empty closing list': (output) => [{ ...output, list: { entries: [], isCut: false } }],
};

test('the checker of random config series notices each spoiled statement', async (t) => {
  const tried = new Set<string>();
  for (const seed of SEEDS) {
    const truth = new Truth(seriesOf(seed));
    const output = await outputOf(scratchFile(t, 'series.pcap', simulatedCapture(truth)));
    const known = new Set(faultsOf(truth, output).map((fault) => JSON.stringify(fault)));
    for (const [name, damage] of Object.entries(damages))
      for (const damaged of damage(output).slice(0, 2)) {
        t.true(
          faultsOf(truth, damaged).some((fault) => !known.has(JSON.stringify(fault))),
          `${name}, seed ${seed}`,
        );
        tried.add(name);
      }
  }
  t.deepEqual([...tried].sort(), Object.keys(damages).sort());
});
