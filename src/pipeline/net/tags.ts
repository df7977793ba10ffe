import { uint16 } from '../../base/wire/bytes.ts';
import { Layer } from './layer.ts';
import type { ParsedSegment } from './parsed-segment.ts';

/** Tags that switches insert after the Ethernet header. All but the 802.1ah tag end with the EtherType of their payload. */

/** The service tag of provider backbone bridging (IEEE 802.1ah). The customer's whole Ethernet frame follows. */
export function backboneTag(segment: ParsedSegment): Layer {
  if (!segment.has(4)) return segment.truncated('802.1ah tag', 4);
  segment.skipHeader(4);
  return Layer.ethernet;
}

/** Cisco's VN-Tag, of virtual interfaces. */
export function vnTag(segment: ParsedSegment): Layer {
  return tag(segment, 'VN-Tag', 4);
}

/** The E-Tag of port extenders (IEEE 802.1BR). */
export function bridgeTag(segment: ParsedSegment): Layer {
  return tag(segment, '802.1BR tag', 6);
}

/** High-availability Seamless Redundancy (IEC 62439-3). */
export function redundancyTag(segment: ParsedSegment): Layer {
  return tag(segment, 'HSR tag', 4);
}

/** Cisco metadata, which carries the TrustSec security group: a version, then the length of its options in 4-byte words. */
export function ciscoMetadata(segment: ParsedSegment): Layer {
  if (!segment.has(2)) return segment.truncated('Cisco metadata', 2);
  return tag(segment, 'Cisco metadata', 2 + ((segment.bytes[segment.start + 1] as number) << 2));
}

const timestampSubtype = 1;
const shortTimestamp = 0x20;

/** Arista's timestamp: a subtype and a version, then 8 bytes, or in version 2 only 6 (tcpdump, print-arista.c). */
export function aristaTimestamp(segment: ParsedSegment): Layer {
  if (!segment.has(4)) return segment.truncated('Arista timestamp', 4);
  if (uint16(segment.bytes, segment.start) !== timestampSubtype) return Layer.ignored;
  return tag(segment, 'Arista timestamp', uint16(segment.bytes, segment.start + 2) === shortTimestamp ? 10 : 12);
}

function tag(segment: ParsedSegment, name: string, tagBytes: number): Layer {
  if (!segment.has(tagBytes + 2)) return segment.truncated(name, tagBytes + 2);
  const type = uint16(segment.bytes, segment.start + tagBytes);
  segment.skipHeader(tagBytes + 2);
  return segment.layerOfEtherType(type);
}
