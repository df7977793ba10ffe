// The time scale of the model's series. A Counter sums records and bytes over time, and a Gauge follows a value such as an offset.

import type { Instant } from '../../../contract/time.ts';
import type { PacketTime } from '../../../pipeline/capture/packet.ts';

/** Seconds since 1970, the time of all series; 0 for a packet without a time. */
export function secondsOf({ seconds, nanos }: PacketTime): number {
  return seconds + nanos / 1e9 || 0;
}

/** The time of a point of a series. */
export function instantAt(time: number): Instant {
  const micros = Math.round(time * 1e6);
  return { seconds: Math.floor(micros / 1e6), nanos: (micros % 1e6) * 1000, fine: false };
}

/** Like {@link secondsOf}, but 0 for a missing time. */
export function secondsAt(time: Instant | null | undefined): number {
  return time ? secondsOf(time) : 0;
}

export function byTime(one: { readonly time: number }, other: { readonly time: number }): number {
  return one.time - other.time;
}
