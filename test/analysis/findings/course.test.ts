import test from 'ava';
import { type Course, hasEnded, isOngoingAt, PAST_EVENT, UNDECIDED } from '../../../src/analysis/findings/course.ts';
import { NO_PAUSES, withPause } from '../../../src/analysis/model/statistics/pauses.ts';
import { instantAt } from '../../../src/analysis/model/statistics/series.ts';

const at = (seconds: number) => instantAt(1_800_000_000 + seconds);

/** Failures at these seconds. */
function failures(times: readonly number[], successes: { from: number; to: number; timeToFail?: number } | null = null) {
  return {
    first: at(times[0] ?? 0),
    last: at(times.at(-1) ?? 0),
    count: times.length,
    pauses: times.map((time, index) => 1000 * (time - (times[index - 1] ?? time))).reduce(withPause, NO_PAUSES),
    successes: successes && {
      first: at(successes.from),
      last: at(successes.to),
      ...(successes.timeToFail !== undefined && { timeToFailMillis: 1000 * successes.timeToFail }),
    },
  };
}

const everyTen = [0, 10, 20, 30];
const inBursts = [0, 1, 2, 20, 21, 22, 40, 41, 42];
const withOnePause = [0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 34, 35, 36, 37, 38, 39, 40];

// biome-ignore format: a table
const cases: readonly (readonly [about: string, course: Course, end: number, state: 'ongoing' | 'ended' | 'unknown'])[] = [
  ['a past event', PAST_EVENT, 0, 'unknown'],
  ['a state that was just seen', [{ confirmedAt: at(0), isOver: false }], 9, 'ongoing'],
  ['a state that was seen long ago', [{ confirmedAt: at(0), isOver: false }], 11, 'unknown'],
  ['a state that is over', [{ confirmedAt: at(0), isOver: true }], 1, 'ended'],
  ['one state that is over, and one that holds', [{ confirmedAt: at(0), isOver: true }, { confirmedAt: at(0), isOver: false }], 1, 'ongoing'],
  ['one state that is over, and one that is undecided', [{ confirmedAt: at(0), isOver: true }, UNDECIDED], 1, 'unknown'],
  ['failures of which the next is due', [failures(everyTen)], 45, 'ongoing'],
  ['failures of which the next is overdue', [failures(everyTen)], 55, 'unknown'],
  ['failures and a long silence', [failures(everyTen)], 3600, 'unknown'],
  ['two failures', [failures([0, 10])], 11, 'unknown'],
  ['failures in bursts, between two of them', [failures(inBursts)], 60, 'ongoing'],
  ['failures with one long pause, after a pause of that length', [failures(withOnePause)], 60, 'unknown'],
  ['failures and one conclusive success', [failures(everyTen, { from: 31, to: 31 })], 31, 'ended'],
  ['an intermittent fault, between two failures', [failures(everyTen, { from: 31, to: 39, timeToFail: 0 })], 39, 'ongoing'],
  ['an intermittent fault, and successes until it was overdue', [failures(everyTen, { from: 31, to: 51, timeToFail: 0 })], 51, 'ended'],
  ['an intermittent fault, a few successes, and silence', [failures(everyTen, { from: 31, to: 39, timeToFail: 0 })], 3600, 'unknown'],
  ['an intermittent fault, silence, and a few successes', [failures(everyTen, { from: 600, to: 605, timeToFail: 0 })], 605, 'unknown'],
  ['a rapid intermittent fault, silence, and a few successes', [failures([0, 1, 2], { from: 20, to: 23, timeToFail: 0 })], 23, 'unknown'],
  ['an intermittent fault with one long pause', [failures(withOnePause, { from: 41, to: 80, timeToFail: 0 })], 80, 'unknown'],
  ['one expired session, and a shorter one since', [failures([0], { from: 1, to: 50, timeToFail: 60 })], 50, 'unknown'],
  ['one expired session, and a much longer one since', [failures([0], { from: 1, to: 130, timeToFail: 60 })], 130, 'ended'],
];

for (const [about, course, end, state] of cases)
  test(`course: ${about} gives the state "${state}"`, (t) => {
    t.deepEqual([isOngoingAt(course, at(end)), hasEnded(course)], [state === 'ongoing', state === 'ended']);
  });
