import test from 'ava';
import { Backlog, type BacklogEnd, type ReadProgress } from '../../src/cli/run/backlog.ts';

const SIGNAL_MILLIS = 1_700_000_000_000;
const MIB = 1 << 20;

/** Times are in seconds since the signal. */
interface Moment {
  readonly at: number;
  readonly idle: number;
  readonly mib: number;
  readonly packetAt: number | null;
}

function progressOf({ at, idle, mib, packetAt }: Moment): ReadProgress {
  return {
    epochMillis: SIGNAL_MILLIS + 1000 * at,
    idleMillis: 5000 + 1000 * idle,
    inputBytes: (100 + mib) * MIB,
    packetEpochMillis: packetAt === null ? null : SIGNAL_MILLIS + 1000 * packetAt,
  };
}

const cases: [title: string, pending: Moment[], last: Moment, end: BacklogEnd][] = [
  [
    'on a quiet network, it waits for the packets that the kernel holds',
    [{ at: 1.1, idle: 1.1, mib: 0, packetAt: null }],
    { at: 1.4, idle: 1.4, mib: 0, packetAt: null },
    'idle',
  ],
  [
    'it is read until a packet is later than the signal',
    [{ at: 20, idle: 0, mib: 20, packetAt: -0.1 }],
    { at: 21, idle: 0, mib: 21, packetAt: 0.1 },
    'later-packet',
  ],
  [
    'time in which the output was blocked is not idle',
    [{ at: 30, idle: 0.1, mib: 0, packetAt: -5 }],
    { at: 32, idle: 1.5, mib: 0.5, packetAt: -1 },
    'idle',
  ],
  [
    'waits for a slow capture program do not add up while it delivers',
    [1, 2, 3].map((at) => ({ at, idle: 0.9 * at, mib: 2 * at, packetAt: -5 })),
    { at: 5, idle: 4.5, mib: 6, packetAt: -1 },
    'idle',
  ],
  [
    'a pipe from a host whose clock is ahead has time to end',
    [{ at: 0.1, idle: 0, mib: 0.1, packetAt: 60 }],
    { at: 1.4, idle: 0.5, mib: 0.2, packetAt: 61 },
    'later-packet',
  ],
  [
    'an old capture in a pipe is not read without end',
    [{ at: 5, idle: 0, mib: 60, packetAt: -9000 }],
    { at: 6, idle: 0, mib: 70, packetAt: -8000 },
    'too-long',
  ],
];

for (const [title, pending, last, end] of cases) {
  test(`the backlog after a signal: ${title}`, (t) => {
    const backlog = new Backlog(progressOf({ at: 0, idle: 0, mib: 0, packetAt: null }));
    for (const moment of pending) t.is(backlog.reasonToStop(progressOf(moment)), null);
    t.is(backlog.reasonToStop(progressOf(last)), end);
  });
}
