import test from 'ava';
import { scratchFile } from '../helpers/scratch.ts';
import { sweep } from '../helpers/sweep.ts';
import { accountOf, brokenLawsIn } from './simulation/history-laws.ts';
import { captureOfHistory, historiesOf, historyOf } from './simulation/short-history.ts';
import { brokenViewLawsIn } from './simulation/view-laws.ts';

test.serial('every history of two or three events keeps the laws', async (t) => {
  const histories = [2, 3].flatMap((length) => [...historiesOf(length, ['write', 'recreation', 'read without request'])]);
  t.is(histories.length, 372);
  t.deepEqual(await brokenLawsIn(sweep(histories), scratchFile(t, 'history.pcap', '')), []);
});

test.serial('in every history of two or three events, trace, describe, summary and the report agree with the responses', async (t) => {
  const histories = [2, 3].flatMap((length) => [...historiesOf(length, ['write', 'recreation', 'read without request'])]);
  t.deepEqual(await brokenViewLawsIn(sweep(histories), scratchFile(t, 'history.pcap', '')), []);
});

/** Longer histories, with their changes and whether the brokers' values are disputed. */
const CASES = [
  ['a broker returns to the old value', '1A 2B 1A 2A', 30, 'A→B B→A', false],
  ['a broker keeps the new value', '1A 2B 1A 2B', 30, '', true],
  ['a value alternates', '1A 1B 1A 1B', 30, 'A→B B→A A→B', false],
  ['the third change is shown by the second broker', '1A 2B 2A 2B', 30, 'A→B B→A A→B', false],
  ['a broker skips a value', '1A 2B 1C 1A', 30, 'A→B B→C C→A', false],
  ['a stale broker goes on to a third value', '1A 1B 2A 2C', 30, 'A→B B→C', true],
  ['a broker is stale from the start, and the other one changes', '1A 2B 1C 2B', 30, 'A→C', true],
  ['a stale broker catches up', '1A 2A 1B 2A 2B', 100, 'A→B', true],
  ['two brokers have the old value long after a change', '1A 1B 1B 2A 3A', 30, 'A→B B→A', false],
  ['a broker that has shown a change returns within seconds', '1A 1B 2C 1A', 3, 'A→B B→C C→A', false],
  ['two brokers go on from different values', '1A 2B 1A 1C 2A', 30, 'A→C B→A', true],
] as const;

for (const [about, text, secondsApart, changes, isDisputed] of CASES) {
  for (const level of ['override', 'default'] as const) {
    test.serial(`the history of the ${level} is right if ${about}`, async (t) => {
      const account = await accountOf(scratchFile(t, 'history.pcap', captureOfHistory(historyOf(text), level, secondsApart)));

      t.is(account.changes.map(({ from, to }) => `${from}→${to}`).join(' '), changes);
      t.is(account.isDisputed, isDisputed);
      t.is(account.codes.includes('retention-cut'), changes !== '');
    });
  }
}

for (const [text, secondsApart] of [
  ['1A 2B wC 1A', 30],
  ['1A 2B wC 3A', 100],
  ['wA 1A 2B 3A', 30],
  ['wA 1A 1B 2A', 3],
  ['wA 1A 1B 2C', 3],
  ['wA 1B 1C 1B', 30],
  ['wA 1B 1C 2A', 30],
  ['1A 1B wA 1B 1C', 30],
  ['1A 2B 1A wB 2B', 30],
  ['1A 2B wC 1A 3A', 30],
  ['1A wB 2A 2C 1C', 30],
  ['1A 2B wA 1A 1C', 30],
] as const) {
  test.serial(`the history ${text}, with a write whose effect is in doubt, keeps the laws`, async (t) => {
    t.deepEqual(await brokenLawsIn([historyOf(text)], scratchFile(t, 'history.pcap', ''), secondsApart), []);
  });
}

// Such a response is read when its connection ends, and so after later ones.
test.serial('a response without its request keeps its place among the others', async (t) => {
  const histories = ['1A 1B 1A? 1C', '1A? 1B 1A 1B'].map(historyOf);
  t.deepEqual(await brokenLawsIn(histories, scratchFile(t, 'history.pcap', '')), []);
});

test.serial('a broker that reports the old value during a purge disagrees', async (t) => {
  const capture = captureOfHistory(historyOf('1A 2A 2B 1A 2B 1A 2B 2A 1A'), 'override');
  const { codes } = await accountOf(scratchFile(t, 'history.pcap', capture));

  t.true(codes.includes('retention-cut'));
  t.true(codes.includes('brokers-disagree'));
});
