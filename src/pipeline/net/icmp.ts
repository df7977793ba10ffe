import { uint16, uint32 } from '../../base/wire/bytes.ts';
import { hostPort } from './address.ts';
import { ipv4, ipv6 } from './ip.ts';
import { Layer, PayloadIdKind } from './layer.ts';
import type { ParsedSegment } from './parsed-segment.ts';
import type { PacketTooBig } from './segment.ts';

const ICMP = 1;
const ICMPV6 = 58;
const HEADER_BYTES = 8;
const PORTS_BYTES = 4;
/** Type 3 with code 4 (RFC 1191, section 4). */
const FRAGMENTATION_NEEDED = 0x0304;
/** Type 2, whose code is ignored (RFC 4443, section 3.2). */
const PACKET_TOO_BIG = 2;
/** The smallest MTU of any link (RFC 791). Routers that predate RFC 1191 report 0. */
const MIN_MTU = 68;

/** Reads an ICMP "fragmentation needed" or an ICMPv6 "packet too big". Null for any other packet. Overwrites the segment's addresses. */
export function readPacketTooBig(segment: ParsedSegment): PacketTooBig | null {
  const mtu = reportedMtu(segment);
  if (mtu < MIN_MTU) return null;
  segment.skipHeader(HEADER_BYTES);
  const quoted = segment.carriedNumber === ICMP ? ipv4(segment) : ipv6(segment);
  if (quoted !== Layer.tcp || !segment.has(PORTS_BYTES)) return null;
  const { ipVersion, bytes, start, packet } = segment;
  const { source0, source1, source2, source3, destination0, destination1, destination2, destination3 } = segment;
  const source = hostPort(ipVersion, source0, source1, source2, source3, uint16(bytes, start));
  const destination = hostPort(ipVersion, destination0, destination1, destination2, destination3, uint16(bytes, start + 2));
  return { source, destination, mtu, packet };
}

/** The MTU in the ICMP message; 0 for any other packet. */
function reportedMtu(segment: ParsedSegment): number {
  const { carried, carriedNumber, bytes, start } = segment;
  if (carried !== PayloadIdKind.ipProtocol || !segment.has(HEADER_BYTES)) return 0;
  if (carriedNumber === ICMP) return uint16(bytes, start) === FRAGMENTATION_NEEDED ? uint16(bytes, start + 6) : 0;
  return carriedNumber === ICMPV6 && bytes[start] === PACKET_TOO_BIG ? uint32(bytes, start + 4) : 0;
}
