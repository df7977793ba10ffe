import { together } from './wrap.ts';

const DURATIONS = [
  ['d', 86_400_000],
  ['h', 3_600_000],
  ['min', 60_000],
  ['s', 1000],
] as const;
const SIZES = [
  ['GiB', 2 ** 30],
  ['MiB', 2 ** 20],
  ['KiB', 2 ** 10],
] as const;
/** Java's `Long.MAX_VALUE`, by which Kafka's defaults say that there is no limit. */
const LONGEST = '9223372036854775807';
/** How far a rounded quantity may be from the value. */
const TOLERANCE = 0.01;

/** What a config's number means: `7 d` for a `retention.ms` of 604800000, `1 MiB` for bytes. Empty where the number says it itself. */
export function meaningOf(key: string, value: string | null): string {
  if (value === null) return '';
  if (value === LONGEST || (value === '-1' && /\bretention\.(ms|bytes)$/.test(key))) return 'no limit';
  if (value === '-2' && key.includes('local.retention.')) return `as ${key.replace('local.', '')}`;
  if (!/^\d{4,18}$/.test(value)) return '';
  const number = Number(value);
  for (const [unit, size] of unitsOf(key)) {
    const rounded = Number((number / size).toFixed(1));
    if (rounded >= 1 && Math.abs(rounded * size - number) <= number * TOLERANCE) return `${rounded} ${unit}`;
  }
  return '';
}

function unitsOf(key: string): typeof DURATIONS | typeof SIZES | readonly [] {
  if (key.endsWith('.ms')) return DURATIONS;
  return /\bbytes$|\bbuffer\.size$/.test(key) ? SIZES : [];
}

/** Longer ones may be broken behind their `=`. */
const TOGETHER = 40;

/** `retention.ms = 3600000 (1 h)` */
export function configText(key: string, value: string | null): string {
  const meaning = meaningOf(key, value);
  const text = `${together(`${key} =`)} ${value === '' ? '""' : (value ?? 'null')}${meaning === '' ? '' : ` ${together(`(${meaning})`)}`}`;
  return text.length > TOGETHER ? text : together(text);
}
