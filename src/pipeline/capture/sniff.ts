import { type CaptureFormat, formatOfMagic } from './file-header.ts';

/** What is read: a capture, or what holds one. */
export type ReadFormat = CaptureFormat | 'gzip' | 'zstd' | 'zip' | 'tar';

/** Bytes that {@link sniff} needs. */
export const SNIFF_BYTES = 4;

const GZIP_MAGIC = 0x1f8b;
const ZSTD_MAGIC = 0x28b52ffd;
const ZIP_MAGIC = 0x504b0304;
/** The skippable frames of zstd begin with any of sixteen numbers. */
const SKIPPABLE_MAGIC = 0x502a4d18;

/** Tells a file by its first bytes, never by its name; null where it is none of these. A tar archive has no magic at its beginning. */
export function sniff(view: DataView, start: number, end: number): ReadFormat | null {
  if (end - start < SNIFF_BYTES) return null;
  const magic = view.getUint32(start);
  if (magic >>> 16 === GZIP_MAGIC) return 'gzip';
  if (magic === ZSTD_MAGIC || (magic & 0xf0ffffff) === SKIPPABLE_MAGIC) return 'zstd';
  if (magic === ZIP_MAGIC) return 'zip';
  return formatOfMagic(view, start);
}
