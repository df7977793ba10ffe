import test from 'ava';
import { ReadingDelay } from '../../src/cli/print/reading-delay.ts';

const START = Date.UTC(2026, 0, 1);
const HOUR = 3600;

interface Input {
  readonly isPiped: boolean;
  /** The timestamp of the latest packet that has been read after this many seconds, or null if none was read in the last one. */
  readonly readUntil: (second: number) => number | null;
  /** By how many seconds the capture's clock is ahead. */
  readonly clock?: number;
  /** Whether reading waits for input. By default it does. */
  readonly waits?: (second: number) => boolean;
  readonly seconds?: number;
}

/** The delay that is reported after each second, in whole seconds. */
function reported({ isPiped, readUntil, clock = 0, waits = () => true, seconds = 60 }: Input): (number | null)[] {
  const delay = new ReadingDelay(isPiped);
  const timeOf = (second: number) => new Date(START + 1000 * (second + clock)).toISOString();
  let packets = 0;
  let latest = 0;
  return Array.from({ length: seconds }, (_, index) => {
    const second = index + 1;
    const until = readUntil(second);
    if (until !== null) packets += 100;
    latest = Math.max(latest, until ?? 0);
    const times = packets === 0 ? { firstTime: null, lastTime: null } : { firstTime: timeOf(0), lastTime: timeOf(latest) };
    delay.add({ packets, ...times, now: START + 1000 * second, hasWaited: waits(second) });
    return delay.behindMillis === null ? null : Math.floor(delay.behindMillis / 1000);
  });
}

const never = () => false;
const current = (second: number) => second - (second % 3) / 2;
const halfSpeed = (second: number) => second / 2;
const halfSpeedAfter20 = (second: number) => Math.min(second, 10 + second / 2);

const keepingUp: Record<string, Input> = {
  'packets that are up to a second old': { isPiped: false, readUntil: current },
  'no packets at all': { isPiped: false, readUntil: () => null },
  'a network that falls silent': { isPiped: false, readUntil: (second) => (second < 10 ? second : null) },
  'a packet every 20 seconds': { isPiped: false, readUntil: (second) => (second % 20 === 1 ? second - 1 : null) },
  'batches that tcpdump held back': { isPiped: true, readUntil: (second) => (second % 20 === 1 ? Math.max(0, second - 15) : null) },
  'a host whose clock is an hour slow': { isPiped: true, readUntil: current, clock: -HOUR },
  'a host whose clock is 8 seconds slow': { isPiped: true, readUntil: current, clock: -8 },
  'a host whose clock is an hour fast': { isPiped: true, readUntil: current, clock: HOUR },
  'a clock that is set back': { isPiped: true, readUntil: (second) => (second < 10 ? second : second - 8) },
  'a clock that loses 200 ppm for a day': { isPiped: true, readUntil: (second) => second * 0.9998, seconds: 24 * HOUR },
  'an old file that is read quickly': { isPiped: true, readUntil: (second) => 30 * second, clock: -HOUR, waits: never },
  'a busy minute-old file that is read slowly': { isPiped: true, readUntil: halfSpeed, clock: -60, waits: never },
  'an old file that is first read at its own pace': { isPiped: true, readUntil: halfSpeedAfter20, clock: -HOUR, waits: never },
  'an old file that comes through a slow link': { isPiped: true, readUntil: halfSpeed, clock: -HOUR },
};

for (const [title, input] of Object.entries(keepingUp)) {
  test(`reading is not behind with ${title}`, (t) => {
    t.deepEqual(new Set(reported(input)), new Set([null]));
  });
}

const busyAfter20 = (second: number) => second <= 20;
const fallingBehind: Record<string, Input> = {
  'an interface': { isPiped: false, readUntil: halfSpeed, waits: never },
  'a pipe that is too fast from the start': { isPiped: true, readUntil: halfSpeed, waits: never },
  'a link that is too slow for the capture': { isPiped: true, readUntil: halfSpeed },
  'a host whose clock is an hour slow': { isPiped: true, readUntil: halfSpeedAfter20, clock: -HOUR, waits: busyAfter20 },
  'a host whose clock is an hour fast': { isPiped: true, readUntil: halfSpeedAfter20, clock: HOUR, waits: busyAfter20 },
};

for (const [title, input] of Object.entries(fallingBehind)) {
  test(`the delay of reading is a close lower bound with ${title}`, (t) => {
    const delays = reported(input);
    for (const [index, delay] of delays.entries()) {
      const second = index + 1;
      const truth = second - (input.readUntil(second) ?? 0);
      if (delay === null) t.true(truth <= 5, `silent at ${second} s, when it is ${truth} s behind`);
      else t.true(delay <= truth && delay >= truth - 2.5, `${delay} s at ${second} s, when it is ${truth} s behind`);
    }
  });
}

test('the delay is no longer reported once reading has caught up, or the backlog has ended', (t) => {
  const catchesUp = reported({ isPiped: false, readUntil: (second) => (second <= 20 ? second / 2 : second) });
  t.deepEqual(catchesUp.slice(19, 22), [8, null, null]);

  const ends = reported({ isPiped: false, readUntil: (second) => (second <= 20 ? second / 2 : null) });
  t.deepEqual(ends.slice(19, 22), [8, null, null]);
});
