import { SourceError, type SourceWarning } from '../../base/platform/byte-source.ts';
import type { ArchivedFile } from './archive-reader.ts';
import type { SlidingWindow } from './sliding-window.ts';
import { StoredSource } from './stored-source.ts';

/** Headers, and what a file's content is padded to. */
const BLOCK_BYTES = 512;
/** Fields of a header, from and to. */
const NAME = [0, 100] as const;
const SIZE = [124, 136] as const;
const CHECKSUM = [148, 156] as const;
const TYPE_AT = 156;
/** Behind the magic: zero as POSIX wants it. GNU's own format has a blank there, and other things in place of the prefix. */
const VERSION_AT = 262;
const PREFIX = [345, 500] as const;
/** A file, also where an old archive or one of contiguous files says so, or GNU tar of one with holes. */
const FILE_TYPES = '0\x007S';
const SPARSE = 'S';
/** Longest extended header that is looked at; longer ones hold attributes, not names. */
const MAX_EXTENDED_BYTES = 1 << 16;

/** Whether a tar archive begins at the window's start: its first header has the right checksum. Old ones have no magic. */
export async function isTar(window: SlidingWindow): Promise<boolean> {
  if (!(await window.require(BLOCK_BYTES))) return false;
  const header = window.bytes.subarray(window.start, window.start + BLOCK_BYTES);
  return sumOf(header) === numberOf(header, CHECKSUM);
}

/** The files of a tar archive (POSIX.1, pax, "ustar Interchange Format" and "pax Extended Header"; GNU tar's long names and large sizes). */
export async function* tarredFiles(input: SlidingWindow, warn: SourceWarning): AsyncGenerator<ArchivedFile, void> {
  /** What stands in front of a header that has no room for it. */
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
      await source.leave(end);
      if (source.hasFailed) return;
    } else await input.skip(end - input.offsetOf(input.start));
    extended = {};
  }
}

/** The next file's header; null at the end, where one of zeros stands. */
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

/** Octal digits, or behind a first byte of 0x80 a binary number, as GNU tar and others write what has more digits. */
function numberOf(header: Uint8Array, [start, end]: readonly [number, number]): number {
  if (header[start] !== 0x80) return Number.parseInt(textOf(header, start, end), 8) || 0;
  return header.subarray(start + 1, end).reduce((number, byte) => number * 256 + byte, 0);
}

/** Of all bytes, those of the checksum taken for blanks. */
function sumOf(header: Uint8Array): number {
  return header.reduce((sum, byte, at) => sum + (at >= CHECKSUM[0] && at < CHECKSUM[1] ? 0x20 : byte), 0);
}

/** The text up to a zero. */
function textOf(bytes: Uint8Array, start: number, end: number): string {
  const zero = bytes.subarray(start, end).indexOf(0);
  return Buffer.from(bytes.subarray(start, zero < 0 ? end : start + zero)).toString();
}
