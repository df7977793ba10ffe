import { UsageError } from '../usage-error.ts';

/** Bytes per unit. A single letter is a binary unit, as in `head -c` and `dd`. */
const UNITS: ReadonlyMap<string, number> = new Map([
  ['', 1],
  ['b', 1],
  ['k', 2 ** 10],
  ['kib', 2 ** 10],
  ['kb', 1e3],
  ['m', 2 ** 20],
  ['mib', 2 ** 20],
  ['mb', 1e6],
  ['g', 2 ** 30],
  ['gib', 2 ** 30],
  ['gb', 1e9],
]);

/** Largest value of a Kafka frame's size prefix, an int32. */
const MAX_FRAME_SIZE = 2 ** 31 - 1;

/** Parses `65536`, `100MiB` or `64k` as a byte count from 1 to the largest frame size. Throws {@link UsageError} for anything else. */
export function parseByteSize(option: string, text: string): number {
  const [, digits, unit = ''] = /^(\d+(?:\.\d+)?) *([a-z]*)$/i.exec(text) ?? [];
  const factor = UNITS.get(unit.toLowerCase());
  if (digits === undefined || factor === undefined)
    throw new UsageError(`${option} takes a number of bytes, as in 65536 or 100MiB, not ${text}`);
  const bytes = Math.floor(Number(digits) * factor);
  if (bytes < 1 || bytes > MAX_FRAME_SIZE)
    throw new UsageError(`${option} takes from 1 to ${MAX_FRAME_SIZE} bytes (a frame's size is an int32), not ${text}`);
  return bytes;
}
