import test from 'ava';
import { commits, consumerConnection, endAt, everySecond, keepsUp, writerFor } from '../../../helpers/consumer-lab.ts';
import { heartbeat } from '../../../helpers/group-lab.ts';
import { captureOf } from '../../../helpers/lab.ts';
import { type Burst, Recording } from '../../../property/cuts/recording.ts';

// Ten records are written each second. The consumer keeps up, and commits in seconds 4.5, 9.5 and so on.

const MAX_LAG = 50;

async function groupRowWithout(lost: Burst, endSeconds: number) {
  const work = everySecond(60, (n) => [keepsUp(n), heartbeat(n + 0.3), ...(n % 5 === 4 ? [commits(n + 0.5, endAt(n))] : [])]);
  const whole = await Recording.open(captureOf(writerFor(60), consumerConnection(work)));
  const lossy = whole.until(endSeconds).without([lost]);
  const { rows } = await lossy.readFile(lossy.lastPacket);
  return rows.find((row) => row.type === 'group');
}

test('after a break in the capture, the lag is the last known one', async (t) => {
  const row = await groupRowWithout({ from: 11.6, to: 30.6 }, 33.6);
  t.like(row, { lag: 20, isLagLowerBound: false, lastKnown: { lag: 20, writtenSince: 220 }, progress: 'unknown' });
});

test('the lag over time has no peak between a break and the next commit', async (t) => {
  const row = await groupRowWithout({ from: 11.6, to: 30.6 }, 48);
  t.like(row, { lastKnown: null });
  t.true(Math.max(...(row?.lagOverTime ?? []).map((lag) => lag ?? 0)) <= MAX_LAG, `${row?.lagOverTime}`);
});
test('a recorded group that keeps up gets no high lag from a break', async (t) => {
  const whole = await Recording.open('test/data/progress/stalled-across-a-break.pcap.gz');
  const lossy = whole.until(26).without([{ from: 9, to: 24.5 }]);
  const { rows } = await lossy.readFile(lossy.lastPacket);

  // The last captured commit would give 170.
  t.like(
    rows.find((row) => row.type === 'group' && row.group === 'mailer'),
    { lag: 20, lastKnown: { lag: 20, writtenSince: 150 } },
  );
});
