import test from 'ava';
import type { Streams } from '../../src/cli/io/streams.ts';
import { LiveScreen } from '../../src/cli/print/live-screen.ts';
import type { SummaryRecord } from '../../src/index.ts';
import type { LivePace } from '../../src/output/tables/live-view.ts';

const DRAW_MILLIS = 400;
const streams: Streams = {
  stdout: () => {},
  stderr: () => {},
  terminal: null,
  errorTerminal: null,
  stdin: 'other',
  allowPager: () => {},
  drained: () => undefined,
};

/** Runs the screen of an interface, whose latest packet is always a minute old, for three redraws. */
async function threeRedraws(work: () => void) {
  const redraws: { began: number; ended: number; pace: LivePace }[] = [];
  const firstTime = new Date(Date.now() - 120_000).toISOString();
  let packets = 0;
  const screen = await new Promise<LiveScreen>((resolve) => {
    const started: LiveScreen = new LiveScreen(streams, false, (_record, paceNow) => {
      const began = performance.now();
      work();
      if (redraws.push({ began, ended: performance.now(), pace: paceNow() }) === 3) resolve(started);
      return [];
    });
    started.start(() => ({ packets: ++packets, firstTime, lastTime: new Date(Date.now() - 60_000).toISOString() }) as SummaryRecord);
  });
  screen.stop();
  return redraws;
}

// These tests assert only lower bounds of time, which hold on a busy machine too.

test.serial('the live screen pauses four times as long as a costly redraw took', async (t) => {
  const redraws = await threeRedraws(() => {
    const until = performance.now() + DRAW_MILLIS;
    const cpuBefore = process.cpuUsage();
    while (performance.now() < until || process.cpuUsage(cpuBefore).user < DRAW_MILLIS * 200);
  });
  for (const [index, { began, pace }] of redraws.slice(1).entries()) {
    t.true(began - (redraws[index]?.ended ?? began) >= 4 * DRAW_MILLIS);
    t.true(pace.intervalMillis >= 5 * DRAW_MILLIS);
  }
});

test.serial('the live screen passes on how far it is behind, from the second late packet on', async (t) => {
  const [first, , third] = await threeRedraws(() => {});
  t.is(first?.pace.behindMillis, null);
  t.true((third?.pace.behindMillis ?? 0) >= 3000);
});
