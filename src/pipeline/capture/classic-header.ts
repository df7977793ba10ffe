import { parseWithPackage } from '../../base/platform/pcap-header.ts';

/** The file header of a classic pcap capture (draft-ietf-opsawg-pcap, section 4). */
export interface ClassicHeader {
  readonly littleEndian: boolean;
  /** The fractional part of a record's timestamp is in nanoseconds, not microseconds. */
  readonly nanoseconds: boolean;
  /** Record headers have eight more bytes: interface, protocol and packet type (the "modified" format of patched libpcaps). */
  readonly modified: boolean;
  readonly majorVersion: number;
  readonly minorVersion: number;
  /** The value in the file, which is 0 or wrong in many captures. */
  readonly snaplen: number;
  readonly linkType: number;
  /** Length of the frame check sequence after each packet; 0 if the header doesn't state it. */
  readonly fcsBytes: number;
  /** Reserved bits of the link type field are set. */
  readonly reservedBits: boolean;
}

const MICROSECOND_MAGIC = [0xa1, 0xb2, 0xc3, 0xd4] as const;
const FCS_LENGTH_KNOWN = 0x04000000;
const RESERVED_BITS = 0x0bff0000;

/**
 * Parses the 24 bytes of a file header with the pcap-parser package. Returns null if the package rejects the version.
 *
 * pcap-parser knows two of the six magic numbers, those for microseconds. The other formats have the same header layout, so it is given a
 * copy with the microsecond magic in the same byte order. The bits of the link type field that announce a frame check sequence are
 * separated from the link type here.
 *
 * The package is not used for the records: it rejects nanosecond captures and pcapng, silently drops a truncated last record, and keeps the
 * rest of the file in memory after one corrupt length. `test/differential/pcap-parser.test.ts` compares its records with ours.
 */
export async function parseClassicHeader(bytes: Uint8Array): Promise<ClassicHeader | null> {
  const littleEndian = bytes[3] === 0xa1;
  const magic = Buffer.from(littleEndian ? bytes.slice(0, 4).reverse() : bytes.slice(0, 4)).toString('hex');
  const withMicrosecondMagic = Buffer.from(bytes);
  withMicrosecondMagic.set(littleEndian ? MICROSECOND_MAGIC.toReversed() : MICROSECOND_MAGIC);
  const header = await parseWithPackage(withMicrosecondMagic);
  if (header === null) return null;
  const linkType = header.linkLayerType;
  return {
    littleEndian,
    nanoseconds: magic === 'a1b23c4d',
    modified: magic === 'a1b2cd34',
    majorVersion: header.majorVersion,
    minorVersion: header.minorVersion,
    snaplen: header.snapshotLength,
    linkType: linkType & 0xffff,
    // The length counts 16-bit words.
    fcsBytes: (linkType & FCS_LENGTH_KNOWN) === 0 ? 0 : (linkType >>> 28) * 2,
    reservedBits: (linkType & RESERVED_BITS) !== 0,
  };
}
