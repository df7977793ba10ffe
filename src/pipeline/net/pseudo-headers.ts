import { Layer } from './layer.ts';
import { layerOfLinkType } from './link.ts';
import type { ParsedSegment } from './parsed-segment.ts';

/**
 * Pseudo-headers: the capturing system adds them before a packet, and they were never on the wire. Formats:
 * https://www.tcpdump.org/linktypes.html
 */

/** PKTAP of macOS, little-endian: the header's length, a record type, and the link type of the packet that follows. */
export function pktap(segment: ParsedSegment): Layer {
  if (!segment.has(12)) return segment.truncated('PKTAP header', 12);
  const { view } = segment.buffer;
  const headerBytes = view.getUint32(segment.start, true);
  const linkType = view.getUint32(segment.start + 8, true);
  if (headerBytes < 12) return segment.malformed(`PKTAP header of ${headerBytes} bytes`);
  if (!segment.has(headerBytes)) return segment.truncated('PKTAP header', headerBytes);
  segment.skipHeader(headerBytes);
  return layerOfLinkType(linkType);
}

const payloadAttribute = 9;

/** NFLOG of Linux: four bytes, then attributes in the byte order of the capturing machine, one of them the IP packet. */
export function nflog(segment: ParsedSegment): Layer {
  const { view } = segment.buffer;
  let headerBytes = 4;
  while (segment.has(headerBytes + 4)) {
    const at = segment.start + headerBytes;
    // Attribute types are small numbers, which reveals the byte order.
    const little = view.getUint16(at + 2, true) <= view.getUint16(at + 2);
    const length = view.getUint16(at, little);
    if (length < 4) return segment.malformed(`NFLOG attribute of ${length} bytes`);
    if (view.getUint16(at + 2, little) === payloadAttribute) {
      segment.skipHeader(headerBytes + 4);
      segment.shortenTo(length - 4);
      return Layer.ip;
    }
    headerBytes += (length + 3) & ~3;
  }
  return segment.truncated('NFLOG header', headerBytes + 4);
}

/** PFLOG of the BSDs' packet filter: its length without the padding to a multiple of four, then IP. */
export function pflog(segment: ParsedSegment): Layer {
  if (!segment.has(1)) return segment.truncated('PFLOG header', 1);
  return beforeIp(segment, 'PFLOG header', ((segment.bytes[segment.start] as number) + 3) & ~3);
}

/** LINKTYPE_ENC of OpenBSD: a 12-byte header, then the decrypted payload of IPsec. */
export function encapsulated(segment: ParsedSegment): Layer {
  return beforeIp(segment, 'IPsec pseudo-header', 12);
}

/** LINKTYPE_IPNET of Solaris, between zones. */
export function ipnet(segment: ParsedSegment): Layer {
  return beforeIp(segment, 'IPNET header', 24);
}

function beforeIp(segment: ParsedSegment, name: string, headerBytes: number): Layer {
  if (!segment.has(headerBytes)) return segment.truncated(name, headerBytes);
  segment.skipHeader(headerBytes);
  return Layer.ip;
}
