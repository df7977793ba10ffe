import { uint16, uint32 } from '../../base/wire/bytes.ts';
import { Layer, layerOfEtherType, PayloadIdKind } from './layer.ts';
import type { ParsedSegment } from './parsed-segment.ts';

/**
 * The tunnel protocol of a UDP destination port (IANA; Linux used 8472 for VXLAN before it was assigned a port). Other ports are ignored.
 */
function layerOfUdpPort(destinationPort: number): Layer {
  switch (destinationPort) {
    case 4789:
    case 8472:
    case 6784: // Weave
      return Layer.vxlan;
    case 4790:
      return Layer.vxlanGpe;
    case 4754: // RFC 8086
      return Layer.gre;
    case 6635: // RFC 7510
      return Layer.mpls;
    case 37008:
      return Layer.tzsp;
    case 6081:
      return Layer.geneve;
    case 2152:
      return Layer.gtp;
    default:
      return Layer.ignored;
  }
}

export const UDP_HEADER_BYTES = 8;
/** The headers of UDP, VXLAN and Ethernet: all that {@link layerOfUdp} reads. */
export const TUNNEL_SIGNATURE_BYTES = 30;

/** The tunnel protocol in the UDP datagram at the front of `segment`, which keeps its header. */
export function layerOfUdp(segment: ParsedSegment): Layer {
  if (!segment.has(UDP_HEADER_BYTES)) return Layer.ignored;
  const port = uint16(segment.bytes, segment.start + 2);
  return layerOfUdpPort(port) || (isVxlan(segment) ? Layer.vxlan : segment.ignored(PayloadIdKind.udpPort, port));
}

/** UDP (RFC 768), parsed only to find tunnels. */
export function udp(segment: ParsedSegment): Layer {
  const layer = layerOfUdp(segment);
  if (layer === Layer.ignored) return layer;
  const length = uint16(segment.bytes, segment.start + 4);
  if (length >= UDP_HEADER_BYTES) segment.shortenTo(length);
  segment.skipHeader(UDP_HEADER_BYTES);
  return layer;
}

/** Detects VXLAN on a non-standard port: by its flags and reserved bytes, and a known EtherType in the frame that follows. */
function isVxlan(segment: ParsedSegment): boolean {
  const { bytes } = segment;
  const at = segment.start + UDP_HEADER_BYTES;
  if (!segment.has(TUNNEL_SIGNATURE_BYTES) || uint32(bytes, at) !== 0x08000000 || bytes[at + 7] !== 0) return false;
  return layerOfEtherType(uint16(bytes, at + 20)) !== Layer.ignored;
}

/** VXLAN (RFC 7348) carries an Ethernet frame. Without the "valid network identifier" flag, the packet is another protocol on that port. */
export function vxlan(segment: ParsedSegment): Layer {
  if (!segment.has(8)) return segment.truncated('VXLAN header', 8);
  const flags = segment.bytes[segment.start] as number;
  if ((flags & 0x08) === 0) return Layer.ignored;
  segment.skipHeader(8);
  return Layer.ethernet;
}

/** Geneve (RFC 8926), version 0. Control packets are ignored. */
export function geneve(segment: ParsedSegment): Layer {
  if (!segment.has(8)) return segment.truncated('Geneve header', 8);
  const first = segment.bytes[segment.start] as number;
  const control = ((segment.bytes[segment.start + 1] as number) & 0x80) !== 0;
  if (first >> 6 !== 0 || control) return Layer.ignored;
  const headerBytes = 8 + ((first & 0x3f) << 2);
  if (!segment.has(headerBytes)) return segment.truncated('Geneve header', headerBytes);
  const type = uint16(segment.bytes, segment.start + 2);
  segment.skipHeader(headerBytes);
  return segment.layerOfEtherType(type);
}

const userData = 0xff;

/** GTP-U version 1 (3GPP TS 29.281). User data carries IP packets; signalling is ignored. */
export function gtp(segment: ParsedSegment): Layer {
  if (!segment.has(8)) return segment.truncated('GTP-U header', 8);
  const bytes = segment.bytes;
  const flags = bytes[segment.start] as number;
  if (flags >> 4 !== 3 || bytes[segment.start + 1] !== userData) return Layer.ignored;
  let headerBytes = 8;
  if ((flags & 0x07) !== 0) {
    headerBytes = 12;
    if (!segment.has(headerBytes)) return segment.truncated('GTP-U header', headerBytes);
    let moreExtensions = (flags & 0x04) !== 0 && bytes[segment.start + 11] !== 0;
    while (moreExtensions) {
      if (!segment.has(headerBytes + 4)) return segment.truncated('GTP-U extension header', headerBytes + 4);
      const extensionBytes = (bytes[segment.start + headerBytes] as number) << 2;
      if (extensionBytes === 0) return segment.malformed('GTP-U extension header of 0 bytes');
      headerBytes += extensionBytes;
      if (!segment.has(headerBytes)) return segment.truncated('GTP-U extension header', headerBytes);
      moreExtensions = bytes[segment.start + headerBytes - 1] !== 0;
    }
  }
  segment.skipHeader(headerBytes);
  const version = segment.has(1) ? (bytes[segment.start] as number) >> 4 : 0;
  return version === 4 || version === 6 ? Layer.ip : Layer.ignored;
}

const checksumPresent = 0x8000;
const routingPresent = 0x4000;
const keyPresent = 0x2000;
const sequencePresent = 0x1000;
const acknowledgmentPresent = 0x0080;

/** GRE (RFC 2784, with key and sequence number by RFC 2890) and its version 1 for PPTP (RFC 2637). */
export function gre(segment: ParsedSegment): Layer {
  if (!segment.has(4)) return segment.truncated('GRE header', 4);
  const flags = uint16(segment.bytes, segment.start);
  const type = uint16(segment.bytes, segment.start + 2);
  const version = flags & 0x07;
  if (version > 1) return segment.malformed(`GRE version ${version}`);
  if ((flags & routingPresent) !== 0) return segment.malformed('GRE with source routes, which RFC 2784 took out');
  let headerBytes = 4;
  if ((flags & checksumPresent) !== 0) headerBytes += 4;
  if ((flags & keyPresent) !== 0) headerBytes += 4;
  if ((flags & sequencePresent) !== 0) headerBytes += 4;
  if (version === 1 && (flags & acknowledgmentPresent) !== 0) headerBytes += 4;
  if (!segment.has(headerBytes)) return segment.truncated('GRE header', headerBytes);
  segment.skipHeader(headerBytes);
  const layer = segment.layerOfEtherType(type);
  const hasSequence = (flags & sequencePresent) !== 0;
  if (layer === Layer.ppp && !hasSequence) return Layer.ignored; // an acknowledgment alone
  if (layer === Layer.erspan2 && !hasSequence) return Layer.ethernet; // type I has no header of its own
  return layer;
}

/** ERSPAN type II (draft-foschiano-erspan): a mirrored Ethernet frame after 8 bytes. */
export function erspan2(segment: ParsedSegment): Layer {
  if (!segment.has(8)) return segment.truncated('ERSPAN header', 8);
  segment.skipHeader(8);
  return Layer.ethernet;
}

/** ERSPAN type III: a mirrored Ethernet frame after 12 bytes, or after 20 if the last bit of the header is set. */
export function erspan3(segment: ParsedSegment): Layer {
  if (!segment.has(12)) return segment.truncated('ERSPAN header', 12);
  const headerBytes = 12 + (((segment.bytes[segment.start + 11] as number) & 1) << 3);
  if (!segment.has(headerBytes)) return segment.truncated('ERSPAN header', headerBytes);
  segment.skipHeader(headerBytes);
  return Layer.ethernet;
}

/** VXLAN-GPE (draft-ietf-nvo3-vxlan-gpe): VXLAN with a "next protocol" field. */
export function vxlanGpe(segment: ParsedSegment): Layer {
  if (!segment.has(8)) return segment.truncated('VXLAN-GPE header', 8);
  const protocol = segment.bytes[segment.start + 3] as number;
  segment.skipHeader(8);
  return layerOfTunneled(protocol);
}

/** Network Service Header (RFC 8300). It states its length in 4-byte words, and the next protocol. */
export function serviceHeader(segment: ParsedSegment): Layer {
  if (!segment.has(8)) return segment.truncated('Network Service Header', 8);
  const headerBytes = ((segment.bytes[segment.start + 1] as number) & 0x3f) << 2;
  const protocol = segment.bytes[segment.start + 3] as number;
  if (headerBytes < 8) return segment.malformed(`Network Service Header of ${headerBytes} bytes`);
  if (!segment.has(headerBytes)) return segment.truncated('Network Service Header', headerBytes);
  segment.skipHeader(headerBytes);
  return layerOfTunneled(protocol);
}

/** "Next protocol" of VXLAN-GPE and of the Network Service Header, which agree on these values. */
function layerOfTunneled(protocol: number): Layer {
  switch (protocol) {
    case 1:
      return Layer.ipv4;
    case 2:
      return Layer.ipv6;
    case 3:
      return Layer.ethernet;
    case 4:
      return Layer.serviceHeader;
    case 5:
      return Layer.mpls;
    default:
      return Layer.ignored;
  }
}

const tzspPadding = 0;
const tzspEnd = 1;
const tzspEthernet = 1;

/** TZSP, in which MikroTik routers send sniffed packets: version, type, encapsulated protocol, then a list of tags with an end tag. */
export function tzsp(segment: ParsedSegment): Layer {
  if (!segment.has(5)) return segment.truncated('TZSP header', 5);
  const { bytes, start, end } = segment;
  if (bytes[start] !== 1 || uint16(bytes, start + 2) !== tzspEthernet) return Layer.ignored;
  let at = start + 4;
  while (at < end && bytes[at] !== tzspEnd) at += bytes[at] === tzspPadding ? 1 : 2 + (bytes[at + 1] as number);
  if (at >= end) return segment.malformed('TZSP tags without an end');
  segment.skipHeader(at + 1 - start);
  return Layer.ethernet;
}

/** EtherIP (RFC 3378): version 3, then an Ethernet frame. */
export function etherIp(segment: ParsedSegment): Layer {
  if (!segment.has(2)) return segment.truncated('EtherIP header', 2);
  segment.skipHeader(2);
  return Layer.ethernet;
}
