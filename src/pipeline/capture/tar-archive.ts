import { SourceError, type SourceWarning } from '../../base/platform/byte-source.ts';
import type { ArchivedFile } from './archive-reader.ts';
import type { SlidingWindow } from './sliding-window.ts';
import { StoredSource } from './stored-source.ts';

/** The size of a header. File contents are padded to a multiple of it. */
const BLOCK_BYTES = 512;
/** Header fields, as start and end offsets. */
const NAME = [0, 100] as const;
const SIZE = [124, 136] as const;
const CHECKSUM = [148, 156] as const;
const TYPE_AT = 156;
/** The byte after the magic is zero in POSIX archives. The GNU format has a space there, and uses the prefix field for other data. */
const VERSION_AT = 262;
const PREFIX = [345, 500] as const;
/** Type flags of files with content: regular, regular in old archives, contiguous, and GNU sparse. */
const FILE_TYPES = '0\x007S';
const SPARSE = 'S';
/** Longest extended header that is buffered; longer ones hold attributes, not names. */
const MAX_EXTENDED_BYTES = 1 << 16;

/** Whether a tar archive begins at the window's start. Tests the checksum of the first header, since old archives have no magic. */
export async function isTar(window: SlidingWindow): Promise<boolean> {
  if (!(await window.require(BLOCK_BYTES))) return false;
  const header = window.bytes.subarray(window.start, window.start + BLOCK_BYTES);
  return sumOf(header) === numberOf(header, CHECKSUM);
}

/** The files of a tar archive (POSIX.1, pax, "ustar Interchange Format" and "pax Extended Header"; GNU tar's long names and large sizes). */
export async function* tarredFiles(input: SlidingWindow, warn: SourceWarning): AsyncGenerator<ArchivedFile, void> {
  /** Values from an extended header, which override those of the next header. */
  let extended: { readonly name?: string; readonly size?: number } = {};
  for (let header = await readHeader(input); header !== null; header = await readHeader(input)) {
    const type = String.fromCharCode(header[TYPE_AT] as number);
    const size = extended.size ?? numberOf(header, SIZE);
    const end = input.offsetOf(input.start) + size + (-size & (BLOCK_BYTES - 1));
    if (type === 'L' || type === 'x') {
      await input.require(Math.min(size, MAX_EXTENDED_BYTES));
      extended = extendedBy(type, textOf(input.bytes, input.start, Math.min(input.start + size, input.end)));
      await input.skip(end - input.offsetOf(input.start));
      continue;
    }
    if (FILE_TYPES.includes(type)) {
      const source = new StoredSource('tar', input, warn, size);
      const problem = type === SPARSE ? 'it is a sparse file; tar -xOf FILE | kafka-dissect - reads it' : null;
      yield { name: extended.name ?? nameOf(header), source, problem };
      await source.skipRest(end);
      if (source.hasFailed) return;
    } else await input.skip(end - input.offsetOf(input.start));
    extended = {};
  }
}

/** The next header; null at the all-zero block that ends the archive. */
async function readHeader(input: SlidingWindow): Promise<Uint8Array | null> {
  if (!(await input.require(BLOCK_BYTES))) throw input.failure ?? new SourceError('capture-truncated', 'the tar archive is cut short');
  const at = input.offsetOf(input.start);
  const header = input.bytes.slice(input.start, input.start + BLOCK_BYTES);
  input.start += BLOCK_BYTES;
  if (header.every((byte) => byte === 0)) return null;
  if (sumOf(header) === numberOf(header, CHECKSUM)) return header;
  throw new SourceError('capture-corrupt', `the tar archive is damaged at its byte ${at}, where a header should be; what follows is lost`);
}

function extendedBy(type: 'L' | 'x', text: string): { readonly name?: string; readonly size?: number } {
  if (type === 'L') return { name: text };
  const name = /^\d+ path=(.*)$/m.exec(text)?.[1];
  const size = /^\d+ size=(\d+)$/m.exec(text)?.[1];
  return { ...(name === undefined ? {} : { name }), ...(size === undefined ? {} : { size: Number(size) }) };
}

function nameOf(header: Uint8Array): string {
  const prefix = header[VERSION_AT] === 0 ? textOf(header, ...PREFIX) : '';
  return prefix === '' ? textOf(header, ...NAME) : `${prefix}/${textOf(header, ...NAME)}`;
}

/** A numeric field: octal digits, or a binary number after a first byte of 0x80, which GNU tar and others write for large values. */
function numberOf(header: Uint8Array, [start, end]: readonly [number, number]): number {
  if (header[start] !== 0x80) return Number.parseInt(textOf(header, start, end), 8) || 0;
  return header.subarray(start + 1, end).reduce((number, byte) => number * 256 + byte, 0);
}

/** The header checksum: the sum of all bytes, with the checksum field counted as spaces. */
function sumOf(header: Uint8Array): number {
  return header.reduce((sum, byte, at) => sum + (at >= CHECKSUM[0] && at < CHECKSUM[1] ? 0x20 : byte), 0);
}

/** A string that ends at the first zero byte, or at `end`. */
function textOf(bytes: Uint8Array, start: number, end: number): string {
  const zero = bytes.subarray(start, end).indexOf(0);
  return Buffer.from(bytes.subarray(start, zero < 0 ? end : start + zero)).toString();
}
