import { type CaptureFormat, formatOfMagic } from './file-header.ts';

/** The supported formats: captures, and the compression and archive formats that may contain them. */
export type ReadFormat = CaptureFormat | 'gzip' | 'zstd' | 'zip' | 'tar';

/** Bytes that {@link sniff} needs. */
export const SNIFF_BYTES = 4;

const GZIP_MAGIC = 0x1f8b;
const ZSTD_MAGIC = 0x28b52ffd;
/** The first file header, or one of the two markers of a split archive (APPNOTE.TXT, sections 8.5.3 and 8.5.4). */
const ZIP_MAGICS: readonly number[] = [0x504b0304, 0x504b0708, 0x504b3030];
/** A skippable zstd frame begins with one of sixteen magic numbers. */
const SKIPPABLE_MAGIC = 0x502a4d18;

/** Detects the format from the first bytes; null if it is unknown. Tar is not detected here, since it has no magic number at its start. */
export function sniff(view: DataView, start: number, end: number): ReadFormat | null {
  if (end - start < SNIFF_BYTES) return null;
  const magic = view.getUint32(start);
  if (magic >>> 16 === GZIP_MAGIC) return 'gzip';
  if (magic === ZSTD_MAGIC || (magic & 0xf0ffffff) === SKIPPABLE_MAGIC) return 'zstd';
  if (ZIP_MAGICS.includes(magic)) return 'zip';
  return formatOfMagic(view, start);
}
