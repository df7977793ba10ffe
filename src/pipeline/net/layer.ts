/**
 * The kind of header that comes next in a packet. Each parser removes its own header from the front of the packet and returns the next
 * layer, so headers can nest in any order and the parsers don't depend on each other.
 */
export const Layer = {
  /** A form of the link layer that may carry TCP, but can't be read. `ParsedSegment.problem` names it. */
  unsupported: -1,
  /** Nothing that could carry TCP: UDP, ICMP, ARP… */
  ignored: 0,
  /** A header is truncated or inconsistent. `ParsedSegment.problem` has the details. */
  malformed: 1,
  /** All headers are parsed, and the TCP segment is ready. */
  segment: 2,
  /** An IP fragment, which needs reassembly. */
  fragment: 3,
  ethernet: 4,
  vlan: 5,
  llc: 6,
  pppoe: 7,
  ppp: 8,
  hdlc: 9,
  pppWithDirection: 10,
  ciscoHdlc: 11,
  mpls: 12,
  linuxCooked1: 13,
  linuxCooked2: 14,
  bsdNull: 15,
  bsdLoop: 16,
  /** IPv4 or IPv6, as the first nibble says. */
  ip: 17,
  ipv4: 18,
  ipv6: 19,
  hopByHop: 20,
  destinationOptions: 21,
  routing: 22,
  ipv6Fragment: 23,
  authentication: 24,
  tcp: 25,
  udp: 26,
  gre: 27,
  erspan2: 28,
  erspan3: 29,
  vxlan: 30,
  geneve: 31,
  gtp: 32,
  vxlanGpe: 33,
  tzsp: 34,
  etherIp: 35,
  backboneTag: 36,
  vnTag: 37,
  bridgeTag: 38,
  redundancyTag: 39,
  ciscoMetadata: 40,
  aristaTimestamp: 41,
  serviceHeader: 42,
  pktap: 43,
  nflog: 44,
  exportedPdu: 45,
  pflog: 46,
  encapsulated: 47,
  ipnet: 48,
  wifi: 49,
  radiotap: 50,
} as const;
export type Layer = (typeof Layer)[keyof typeof Layer];

/** The layer that an EtherType names (IEEE 802 numbers). */
export function layerOfEtherType(type: number): Layer {
  switch (type) {
    case 0x0800:
      return Layer.ipv4;
    case 0x86dd:
      return Layer.ipv6;
    case 0x8100: // 802.1Q
    case 0x88a8: // 802.1ad
    case 0x9100: // QinQ before 802.1ad
    case 0x9200:
      return Layer.vlan;
    case 0x8847: // unicast
    case 0x8848: // with upstream-assigned label
      return Layer.mpls;
    case 0x8864: // session stage
      return Layer.pppoe;
    case 0x6558: // transparent Ethernet bridging, in GRE and Geneve
      return Layer.ethernet;
    case 0x880b: // PPP, in GRE version 1
      return Layer.ppp;
    case 0x88be:
      return Layer.erspan2;
    case 0x22eb:
      return Layer.erspan3;
    case 0x88e7: // 802.1ah
      return Layer.backboneTag;
    case 0x8926: // Cisco's VN-Tag
      return Layer.vnTag;
    case 0x893f: // 802.1BR
      return Layer.bridgeTag;
    case 0x892f: // HSR
      return Layer.redundancyTag;
    case 0x8909: // Cisco TrustSec
      return Layer.ciscoMetadata;
    case 0xd28b:
      return Layer.aristaTimestamp;
    case 0x894f:
      return Layer.serviceHeader;
    default:
      return Layer.ignored;
  }
}

/** The layer that an IPv4 protocol number names (IANA). */
export function layerOfIpProtocol(protocol: number): Layer {
  switch (protocol) {
    case 6:
      return Layer.tcp;
    case 17:
      return Layer.udp;
    case 4:
      return Layer.ipv4;
    case 41:
      return Layer.ipv6;
    case 47:
      return Layer.gre;
    case 51:
      return Layer.authentication;
    case 97:
      return Layer.etherIp;
    case 137:
      return Layer.mpls;
    case 143: // RFC 8986
      return Layer.ethernet;
    default:
      return Layer.ignored;
  }
}

/** The layer that an IPv6 next header names: an extension header, or the same as the IPv4 protocol number. */
export function layerOfNextHeader(nextHeader: number): Layer {
  switch (nextHeader) {
    case 0:
      return Layer.hopByHop;
    case 43:
      return Layer.routing;
    case 44:
      return Layer.ipv6Fragment;
    case 60:
      return Layer.destinationOptions;
    default:
      return layerOfIpProtocol(nextHeader);
  }
}

/** The kind of number that identifies the payload of a packet without TCP. */
export const PayloadIdKind = { unknown: 0, etherType: 1, ipProtocol: 2, udpPort: 3, wifi: 4 } as const;
export type PayloadIdKind = (typeof PayloadIdKind)[keyof typeof PayloadIdKind];

/** The numbers of `PayloadIdKind.wifi`: why an 802.11 frame yields no packet. */
export const WifiFrame = { withoutData: 0, encrypted: 1, withoutSnap: 2, damaged: 3 } as const;
