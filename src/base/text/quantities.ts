// Formats numbers for people to read, often rounded. NDJSON has the exact values.

const TIME_UNITS = [
  { symbol: 'd', millis: 86_400_000 },
  { symbol: 'h', millis: 3_600_000 },
  { symbol: 'min', millis: 60_000 },
  { symbol: 's', millis: 1000 },
] as const;
const BINARY_UNITS = ['bytes', 'KiB', 'MiB', 'GiB', 'TiB'];

const tenths = (value: number) => Number(value.toFixed(1));

/** `7,221` */
export function countText(count: number): string {
  // The line format prints a count for each Produce, and toLocaleString is slow, especially on its first call.
  if (!Number.isSafeInteger(count) || count < 0) return isShortDecimal(count) ? `${count}` : count.toLocaleString('en');
  return count < 1000 ? `${count}` : `${countText(Math.floor(count / 1000))},${String(count % 1000).padStart(3, '0')}`;
}

function isShortDecimal(value: number): boolean {
  return Math.abs(value) < 1000 && Number(value.toFixed(3)) === value;
}

/** `topic` for one, else `topics`. */
export function plural(count: number, noun: string): string {
  if (count === 1) return noun;
  return /(ss|(?<!epo)ch)$/.test(noun) ? `${noun}es` : `${noun}s`;
}

/** `1 byte`, `7221 bytes`: for diagnostics, which scripts read, and for lengths in a message. */
export function pluralizeRaw(count: number, noun: string): string {
  return `${count} ${plural(count, noun)}`;
}

/** `1 exchange was`, `2 exchanges were` */
export function pluralizeWithVerb(count: number, noun: string): string {
  return `${pluralizeRaw(count, noun)} ${count === 1 ? 'was' : 'were'}`;
}

/** `7,221 packets`: for all other counts. */
export function pluralize(count: number, noun: string): string {
  return `${countText(count)} ${plural(count, noun)}`;
}

/** An amount of traffic: `891 B`, `2.8 kB`, `105 kB`, `2.5 MB`. */
export function bytesText(bytes: number): string {
  // Each bound is where rounding reaches the next form.
  if (bytes < 999.5) return `${Math.round(bytes)} B`;
  if (bytes < 9950) return `${(bytes / 1e3).toFixed(1)} kB`;
  if (bytes < 999_500) return `${Math.round(bytes / 1e3)} kB`;
  return bytes < 999_950_000 ? `${(bytes / 1e6).toFixed(1)} MB` : `${(bytes / 1e9).toFixed(1)} GB`;
}

/** A limit or a buffer size, which is usually set in powers of two: `1000 bytes`, `50 MiB`. */
export function sizeText(bytes: number): string {
  if (bytes < 1024) return pluralizeRaw(bytes, 'byte');
  const unit = Math.min(Math.floor(Math.log2(bytes) / 10), BINARY_UNITS.length - 1);
  return `${tenths(bytes / 1024 ** unit)} ${BINARY_UNITS[unit]}`;
}

/** A latency, in the units of {@link durationText}, but with trailing zeros so that a column lines up: `0.30 ms`, `4.0 ms`, `640 ms`, `1.5 s`. */
export function millisText(millis: number): string {
  const distance = Math.abs(millis);
  if (millis >= 1e5) return durationText(millis);
  if (distance >= 999.5) return `${(millis / 1e3).toFixed(1)} s`;
  if (distance < 1) return `${millis.toFixed(2)} ms`;
  if (distance < 10) return `${millis.toFixed(1)} ms`;
  return `${millis.toFixed(0)} ms`;
}

/** A latency at a capture's resolution: `1.234 ms`. */
export function exactMillisText(millis: number, decimals = 3): string {
  return `${millis.toFixed(decimals)} ms`;
}

/** `200 ms`, `68 s`, `1 h`, `27.8 h`. */
export function durationText(millis: number): string {
  // Use a unit above seconds only for exactly 1 or from 2 on: in between, one decimal is too coarse.
  const unit = TIME_UNITS.find((each) => millis === each.millis || millis >= (each.symbol === 's' ? 1 : 2) * each.millis);
  if (unit === undefined) return `${Math.abs(millis) < 10 ? Number(millis.toPrecision(2)) : Math.round(millis)} ms`;
  const exact = millis / unit.millis;
  const amount = exact < 100 ? tenths(exact) : Math.round(exact);
  return `${amount} ${unit.symbol}`;
}

/** Like {@link durationText}, with days and hours spelled out as in Kafka's documentation of configs: `7 days`, `1 hour`, `30 s`. */
export function configDurationText(millis: number): string {
  const text = durationText(millis);
  if (text.endsWith(' d')) return pluralize(Number.parseFloat(text), 'day');
  if (text.endsWith(' h')) return pluralize(Number.parseFloat(text), 'hour');
  return text;
}

/** `a, b or c` */
export function alternativesText(words: readonly string[]): string {
  return [words.slice(0, -1).join(', '), words.at(-1)].filter(Boolean).join(' or ');
}

/** `a, b and c` */
export function enumerationText(words: readonly string[]): string {
  return [words.slice(0, -1).join(', '), words.at(-1)].filter(Boolean).join(' and ');
}
