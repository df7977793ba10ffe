import type { SlidingWindow } from '../sliding-window.ts';

/** The size of a header. File contents are padded to a multiple of it. */
export const BLOCK_BYTES = 512;
/** The length of the numeric fields for sizes and offsets. */
export const NUMBER_BYTES = 12;
const NAME = [0, 100] as const;
const CHECKSUM = [148, 156] as const;
/** The byte after the magic is zero in POSIX archives. The GNU format has a space there, and uses the prefix field for other data. */
const VERSION_AT = 262;
const PREFIX = [345, 500] as const;

/** Whether a tar header is at the window's start. Tests its checksum, since old archives have no magic. */
export async function isTar(window: SlidingWindow): Promise<boolean> {
  if (!(await window.require(BLOCK_BYTES))) return false;
  const header = window.bytes.subarray(window.start, window.start + BLOCK_BYTES);
  // The sum of all bytes, with the checksum field counted as spaces.
  const sum = header.reduce((total, byte, at) => total + (at >= CHECKSUM[0] && at < CHECKSUM[1] ? 0x20 : byte), 0);
  return sum === numberOf(header, ...CHECKSUM);
}

export function nameOf(header: Uint8Array): string {
  const prefix = header[VERSION_AT] === 0 ? textOf(header, ...PREFIX) : '';
  return prefix === '' ? textOf(header, ...NAME) : `${prefix}/${textOf(header, ...NAME)}`;
}

/** A numeric field: octal digits, or a binary number after a first byte of 0x80, which GNU tar and others write for large values. */
export function numberOf(header: Uint8Array, start: number, end = start + NUMBER_BYTES): number {
  if (header[start] !== 0x80) return Math.max(0, Number.parseInt(textOf(header, start, end), 8) || 0);
  return header.subarray(start + 1, end).reduce((number, byte) => number * 256 + byte, 0);
}

/** A string that ends at the first zero byte, or at `end`. */
export function textOf(bytes: Uint8Array, start: number, end: number): string {
  const zero = bytes.subarray(start, end).indexOf(0);
  return Buffer.from(bytes.subarray(start, zero < 0 ? end : start + zero)).toString();
}
