export type CaptureFormat = 'pcap' | 'pcapng';

/** Length of a classic file header; section headers of pcapng are longer. */
export const FILE_HEADER_BYTES = 24;

const PCAP_MAGICS: readonly number[] = [0xa1b2c3d4, 0xa1b23c4d, 0xa1b2cd34];
const SECTION_HEADER = 0x0a0d0d0a;
export const BYTE_ORDER_MAGIC = 0x1a2b3c4d;

/** The capture format whose magic number is at `offset`; null if there is none. */
export function formatOfMagic(view: DataView, offset: number): CaptureFormat | null {
  const magic = view.getUint32(offset);
  if (magic === SECTION_HEADER) return 'pcapng';
  return PCAP_MAGICS.includes(magic) || PCAP_MAGICS.includes(view.getUint32(offset, true)) ? 'pcap' : null;
}

/**
 * The format of the file header at `offset`, or null if there is none. Checks more than the magic number, which packet data may contain by
 * chance. Returns `'cut'` if the magic number matches but the bytes end inside the header.
 */
export function fileHeaderAt(view: DataView, offset: number, end: number): CaptureFormat | 'cut' | null {
  const format = end - offset < 4 ? null : formatOfMagic(view, offset);
  if (format === null) return null;
  if (end - offset < FILE_HEADER_BYTES) return 'cut';
  const isWhole = format === 'pcap' ? isKnownVersion(view, offset) : isByteOrder(view, offset + 8);
  return isWhole ? format : null;
}

function isKnownVersion(view: DataView, offset: number): boolean {
  const little = !PCAP_MAGICS.includes(view.getUint32(offset));
  return view.getUint16(offset + 4, little) === 2 && view.getUint16(offset + 6, little) <= 4;
}

function isByteOrder(view: DataView, offset: number): boolean {
  return view.getUint32(offset) === BYTE_ORDER_MAGIC || view.getUint32(offset, true) === BYTE_ORDER_MAGIC;
}
