import { calendarTime, type Instant, isoTime, MAX_SECONDS } from '../contract/time.ts';

const DAY_SECONDS = 86_400;
const NANOS_PER_SECOND = 1e9;
/** The date unless the time is relative, the time up to its milliseconds, and the zone or unit. */
const TIME_PARTS = /^(?:([^T]+)T)?([^.]+\.\d{3})\d*(.*)/;

/** How terminals show times: UTC, local, or counted from the first packet. */
export type TimeStyle = 'utc' | 'local' | 'relative';

/** Formats a packet's time. `start` is the origin of relative times. Null if the time is unknown. */
export function timeText(style: TimeStyle, at: Instant, start: Instant | null): string | null {
  if (style === 'local') return localTime(at);
  if (style === 'relative') return start === null ? null : relativeTime(at, start);
  return isoTime(at);
}

/** A time to the millisecond, for a heading: `2026-11-29 17:05:00.123 UTC`, `2026-11-29 18:05:00.123 +01:00`, `+12.345s`. */
export function readableTime(style: TimeStyle, at: Instant, start: Instant | null): string | null {
  const time = timeText(style, at, start);
  if (time === null) return null;

  const [, date, clock = '', zone = ''] = TIME_PARTS.exec(time) ?? [];
  if (date === undefined) return clock + zone;
  return `${date} ${clock} ${zone === 'Z' ? 'UTC' : zone}`;
}

/** The time of day to the second, `17:05:00`, or the relative time. */
export function clockTime(style: TimeStyle, at: Instant, start: Instant | null): string | null {
  return readableTime(style, at, start)?.replace(/^\S+ ([\d:]+).*/, '$1') ?? null;
}

/** The local time as ISO 8601 with its UTC offset: `2026-11-29T18:05:00.123456+01:00`. Null in the same cases as {@link isoTime}. */
function localTime(at: Instant): string | null {
  if (!(Math.abs(at.seconds) <= MAX_SECONDS - DAY_SECONDS)) return null;
  const minutes = -new Date(at.seconds * 1000).getTimezoneOffset();
  const distance = [Math.trunc(Math.abs(minutes) / 60), Math.abs(minutes) % 60].map((part) => String(part).padStart(2, '0')).join(':');
  return `${calendarTime(at.seconds + minutes * 60, at)}${minutes < 0 ? '-' : '+'}${distance}`;
}

/** Seconds since `start`: `+12.345678s`. Null where either has no time. */
function relativeTime(at: Instant, start: Instant): string | null {
  const nanos = (at.seconds - start.seconds) * NANOS_PER_SECOND + (at.nanos - start.nanos);
  if (Number.isNaN(nanos)) return null;
  const distance = Math.abs(nanos);
  const decimals = String(distance % NANOS_PER_SECOND).padStart(9, '0');
  return `${nanos < 0 ? '-' : '+'}${Math.floor(distance / NANOS_PER_SECOND)}.${at.fine ? decimals : decimals.slice(0, 6)}s`;
}
