import test from 'ava';
import { WindowTracker } from '../../src/dissection/time/window-tracker.ts';
import { TimeWindow } from '../../src/filters/time-window.ts';
import { LATE_NANOS, LATE_PACKETS } from '../../src/limits.ts';
import { emptyPacket } from '../../src/pipeline/capture/packet.ts';

const UNTIL = '2026-11-29T17:05:00Z';
const SECOND = 1_000_000_000;

/** Whether reading may end when packets with these times went by, in nanoseconds behind `--until`. */
function isPassed(times: readonly number[]): boolean {
  const asked = TimeWindow.of({ until: UNTIL });
  if (asked === null) throw new Error('no window');
  const window = new WindowTracker(asked, () => ({ requests: 0, responses: 0 }));
  for (const behind of times) {
    const seconds = Date.parse(UNTIL) / 1000 + Math.floor(behind / SECOND);
    window.packet({ ...emptyPacket(), seconds, nanos: ((behind % SECOND) + SECOND) % SECOND }, null);
  }
  return window.isPassed;
}

const packets = (count: number, behind: number): number[] => Array(count).fill(behind);

test('reading continues until LATE_PACKETS packets are past the end of the time window', (t) => {
  t.false(isPassed(packets(LATE_PACKETS - 1, LATE_NANOS)));
  t.true(isPassed(packets(LATE_PACKETS, LATE_NANOS)));
});

test("packets less than LATE_NANOS past the time window don't count towards LATE_PACKETS", (t) => {
  t.false(isPassed(packets(10 * LATE_PACKETS, LATE_NANOS - 1)));
  t.false(isPassed([...packets(LATE_PACKETS - 1, LATE_NANOS), LATE_NANOS - 1]));
});

test('a packet inside the time window restarts the count of LATE_PACKETS', (t) => {
  const first = [...packets(LATE_PACKETS - 1, LATE_NANOS), -1];
  t.false(isPassed([...first, ...packets(LATE_PACKETS - 1, LATE_NANOS)]));
  t.true(isPassed([...first, ...packets(LATE_PACKETS, LATE_NANOS)]));
});
