// The net stage turns packets into TCP segments, whatever link layer, tags, tunnels and IP fragments surround them.
//
// - `packet-decoder.ts` runs one parser per header (`layer.ts`) on a reused `parsed-segment.ts`. `segment.ts` defines the result.
// - The parsers are in `link.ts`, `wifi.ts`, `pseudo-headers.ts`, `tags.ts`, `tunnels.ts`, `ip.ts`, `tcp-header.ts` and `exported-pdus.ts`.
// - `mislabelled.ts` recognises packets whose link type is wrong.
// - `fragments.ts` and `datagram.ts` reassemble IP fragments.
// - `header-details.ts` (TTL, TCP options) and `icmp.ts` read what network analysis needs.
// - `other-traffic.ts` and `unsupported-link-types.ts` report packets that yield no segment.
// - `packet-order.ts` reports a file whose packets are not in order of time.

import { uint16 } from '../../base/wire/bytes.ts';
import type { DiagnosticSink } from '../../diagnostics.ts';
import { MAX_HEADERS } from '../../limits.ts';
import { type Packet, type PacketPosition, packetDiagnosticFields } from '../capture/packet.ts';
import { addressText } from './address.ts';
import { ExportedPdus } from './exported-pdus.ts';
import { Fragments } from './fragments.ts';
import { readPacketTooBig } from './icmp.ts';
import { authentication, destinationOptions, hopByHop, ip, ipv4, ipv6, ipv6Fragment, routing } from './ip.ts';
import { Layer, PayloadIdKind } from './layer.ts';
import * as link from './link.ts';
import { MislabelledPackets } from './mislabelled.ts';
import { OtherTraffic } from './other-traffic.ts';
import { PacketOrder } from './packet-order.ts';
import { ParsedSegment } from './parsed-segment.ts';
import * as pseudo from './pseudo-headers.ts';
import type { IcmpSink, SegmentSink } from './segment.ts';
import * as tag from './tags.ts';
import { tcp } from './tcp-header.ts';
import * as tunnel from './tunnels.ts';
import { UDP_HEADER_BYTES } from './tunnels.ts';
import { UnsupportedLinkTypes } from './unsupported-link-types.ts';
import { radiotap, wifi } from './wifi.ts';

const LINKTYPE_ETHERNET = 1;
const DNS_PORT = 53;

export interface DnsSink {
  /** Receives the payload and destination address of a UDP datagram from port 53. `message` and `at` are valid only during the call. */
  dnsResponse?(message: Uint8Array, host: string, at: PacketPosition): void;
}

/**
 * Finds the TCP segment in each packet and passes it to the sink. The segment object is reused, so it and its bytes are valid only during
 * that call. Packets without TCP are skipped silently. Malformed packets, unsupported link types and datagrams that stay incomplete are
 * reported.
 *
 * Each parser removes one header and returns the `Layer` that follows it: Ethernet → IPv4 → TCP for most packets, and Ethernet → IPv4 → UDP
 * → VXLAN → Ethernet → IPv4 → TCP in an overlay network. The `Layer` values up to `Layer.segment` are final results, not headers, so `layer
 * > Layer.segment` means that another header remains to be parsed.
 */
export class PacketDecoder {
  /** Receives ICMP "packet too big" messages. Network analysis sets it before the first packet. */
  icmp: IcmpSink | null = null;
  readonly order: PacketOrder;
  readonly #sink: SegmentSink;
  readonly #diagnostics: DiagnosticSink;
  readonly #dns: DnsSink | null;
  readonly #segment = new ParsedSegment();
  readonly #fragments: Fragments;
  readonly #unsupported: UnsupportedLinkTypes;
  readonly #exported = new ExportedPdus();
  readonly #mislabelled = new MislabelledPackets();
  readonly #others: OtherTraffic;
  #hasTcp = false;

  constructor(sink: SegmentSink, diagnostics: DiagnosticSink, dns: DnsSink | null = null) {
    this.#dns = dns;
    this.#sink = sink;
    this.#diagnostics = diagnostics;
    this.#fragments = new Fragments(diagnostics);
    this.#unsupported = new UnsupportedLinkTypes(diagnostics);
    this.#others = new OtherTraffic(diagnostics);
    this.order = new PacketOrder(diagnostics);
  }

  /**
   * Decodes the next packet, and calls the sink at most once before it returns. Returns whether the packet is a fragment whose datagram
   * isn't complete.
   */
  packet(packet: Packet): boolean {
    let layer = packet.linkType === LINKTYPE_ETHERNET ? Layer.ethernet : link.layerOfLinkType(packet.linkType);
    if (layer === Layer.ignored) {
      this.#unsupported.count(packet);
      return false;
    }

    const segment = this.#segment;
    segment.load(packet);
    // A fast path for the usual headers, which the compiler can inline.
    if (layer === Layer.ethernet) layer = link.ethernet(segment);
    if (layer === Layer.ipv4) layer = ipv4(segment);
    if (layer === Layer.tcp) layer = tcp(segment);
    if (layer > Layer.segment) layer = this.#parseFrom(layer);
    const hasNoTcp = layer !== Layer.segment && layer !== Layer.fragment;
    if (hasNoTcp && packet.linkType === LINKTYPE_ETHERNET) layer = this.#parseAgainIfMislabelled(layer);

    if (layer !== Layer.segment) {
      this.#handleOtherPacket(packet, layer);
      return layer === Layer.fragment;
    }

    this.#hasTcp = true;
    this.order.segment(segment);
    this.#sink.segment(segment);
    return false;
  }

  /** Reports or counts a packet that yields no segment. `result` says why it doesn't. */
  #handleOtherPacket(packet: Packet, result: Layer): void {
    const segment = this.#segment;
    if (result === Layer.malformed) this.#reportMalformed(packet);
    else if (result === Layer.unsupported) this.#unsupported.count(packet, segment.problem);
    else this.#others.count(segment);

    if (result === Layer.ignored) this.#readDnsOrIcmp(segment);
  }

  /** Call after the last packet. Reports incomplete datagrams and the counts of skipped packets. */
  end(): void {
    this.#fragments.end();
    this.#unsupported.end();
    this.order.end();
    if (!this.#hasTcp) this.#others.reportAll();
  }

  /** Call after {@link end} if no connection turned out to be Kafka. Reports the unreadable tunnels, since they may carry Kafka traffic. */
  reportTunnels(): void {
    if (this.#hasTcp) this.#others.reportTunnels();
  }

  /** Parses all remaining headers. The result is {@link Layer.fragment} for a fragment that completes no datagram. */
  #parseFrom(first: Layer): Layer {
    const segment = this.#segment;
    let layer = first;
    let isTunnelled = false;
    for (let headers = 0; layer > Layer.segment; headers++) {
      if (headers === MAX_HEADERS) return segment.malformed(`more than ${MAX_HEADERS} headers inside one another`);
      isTunnelled ||= layer === Layer.udp || layer === Layer.gre;
      if (layer === Layer.fragment) {
        layer = this.#fragments.add(segment);
        if (layer === Layer.ignored) return Layer.fragment;
      } else layer = layer === Layer.exportedPdu ? this.#exported.pdu(segment) : parse(layer, segment);
    }
    if (isTunnelled && layer === Layer.segment) segment.includeOffloadedSegments();
    return layer;
  }

  /** Parses a packet again if its link type is wrongly given as Ethernet. Otherwise returns `result`, the outcome of the first parse. */
  #parseAgainIfMislabelled(result: Layer): Layer {
    const segment = this.#segment;
    const layer = this.#mislabelled.layerOf(segment);
    if (layer === Layer.ignored) return result;
    segment.load(segment.packet);
    return this.#parseFrom(layer);
  }

  #readDnsOrIcmp(segment: ParsedSegment): void {
    if (segment.carried === PayloadIdKind.udpPort) this.#readDns(segment);
    else if (this.icmp !== null) {
      const report = readPacketTooBig(segment);
      if (report !== null) this.icmp.packetTooBig(report);
    }
  }

  #readDns(segment: ParsedSegment): void {
    const { bytes, start, end } = segment;
    if (this.#dns === null || uint16(bytes, start) !== DNS_PORT) return;
    const host = addressText(segment.ipVersion, segment.destination0, segment.destination1, segment.destination2, segment.destination3);
    this.#dns.dnsResponse?.(bytes.subarray(start + UDP_HEADER_BYTES, end), host, segment.packet);
  }

  #reportMalformed(packet: Packet): void {
    this.#diagnostics.report({
      code: 'packet-malformed',
      message: this.#segment.problem,
      ...packetDiagnosticFields(packet),
      fileOffset: packet.fileOffset,
      bytes: packet.end - packet.start,
    });
  }
}

/** Removes the header of `layer` from the front of the segment, and returns the next layer. */
function parse(layer: Layer, segment: ParsedSegment): Layer {
  switch (layer) {
    case Layer.ethernet:
      return link.ethernet(segment);
    case Layer.ipv4:
      return ipv4(segment);
    case Layer.ipv6:
      return ipv6(segment);
    case Layer.tcp:
      return tcp(segment);
    case Layer.vlan:
      return link.vlan(segment);
    case Layer.llc:
      return link.llc(segment);
    case Layer.pppoe:
      return link.pppoe(segment);
    case Layer.ppp:
      return link.ppp(segment);
    case Layer.hdlc:
      return link.hdlc(segment);
    case Layer.pppWithDirection:
      return link.pppWithDirection(segment);
    case Layer.ciscoHdlc:
      return link.ciscoHdlc(segment);
    case Layer.mpls:
      return link.mpls(segment);
    case Layer.linuxCooked1:
      return link.linuxCooked1(segment);
    case Layer.linuxCooked2:
      return link.linuxCooked2(segment);
    case Layer.bsdNull:
      return link.bsdNull(segment);
    case Layer.bsdLoop:
      return link.bsdLoop(segment);
    case Layer.ip:
      return ip(segment);
    case Layer.hopByHop:
      return hopByHop(segment);
    case Layer.destinationOptions:
      return destinationOptions(segment);
    case Layer.routing:
      return routing(segment);
    case Layer.ipv6Fragment:
      return ipv6Fragment(segment);
    case Layer.authentication:
      return authentication(segment);
    case Layer.udp:
      return tunnel.udp(segment);
    case Layer.gre:
      return tunnel.gre(segment);
    case Layer.erspan2:
      return tunnel.erspan2(segment);
    case Layer.erspan3:
      return tunnel.erspan3(segment);
    case Layer.vxlan:
      return tunnel.vxlan(segment);
    case Layer.geneve:
      return tunnel.geneve(segment);
    case Layer.gtp:
      return tunnel.gtp(segment);
    case Layer.vxlanGpe:
      return tunnel.vxlanGpe(segment);
    case Layer.tzsp:
      return tunnel.tzsp(segment);
    case Layer.etherIp:
      return tunnel.etherIp(segment);
    case Layer.serviceHeader:
      return tunnel.serviceHeader(segment);
    case Layer.backboneTag:
      return tag.backboneTag(segment);
    case Layer.vnTag:
      return tag.vnTag(segment);
    case Layer.bridgeTag:
      return tag.bridgeTag(segment);
    case Layer.redundancyTag:
      return tag.redundancyTag(segment);
    case Layer.ciscoMetadata:
      return tag.ciscoMetadata(segment);
    case Layer.aristaTimestamp:
      return tag.aristaTimestamp(segment);
    case Layer.pktap:
      return pseudo.pktap(segment);
    case Layer.nflog:
      return pseudo.nflog(segment);
    case Layer.pflog:
      return pseudo.pflog(segment);
    case Layer.encapsulated:
      return pseudo.encapsulated(segment);
    case Layer.ipnet:
      return pseudo.ipnet(segment);
    case Layer.wifi:
      return wifi(segment);
    case Layer.radiotap:
      return radiotap(segment);
    default:
      throw new Error(`no parser for layer ${layer}`);
  }
}
