import type { DiagnosticSink } from '../../diagnostics.ts';
import type { Packet } from '../capture/packet.ts';
import { PayloadIdKind } from './layer.ts';
import type { ParsedSegment } from './parsed-segment.ts';

/** The diagnostic names this many kinds of traffic, the most frequent ones. */
const NAMED_KINDS = 3;
/** At most this many kinds are counted separately: a port scan would create one per port. */
const MAX_KINDS = 1_000;

/** Protocols that may hide Kafka connections (tunnels, encryption), and background traffic that most captures have. */
const NAMES: Readonly<Record<string, string>> = {
  'EtherType 0x0806': 'ARP',
  'EtherType 0x8863': 'PPPoE discovery',
  'EtherType 0x888e': '802.1X',
  'EtherType 0x88cc': 'LLDP',
  'EtherType 0x88e5': 'MACsec, encrypted',
  'IP protocol 1': 'ICMP',
  'IP protocol 2': 'IGMP',
  'IP protocol 50': 'IPsec ESP, encrypted',
  'IP protocol 58': 'ICMPv6',
  'IP protocol 89': 'OSPF',
  'IP protocol 112': 'VRRP',
  'IP protocol 115': 'L2TP',
  'IP protocol 132': 'SCTP',
  'UDP port 53': 'DNS',
  'UDP port 443': 'QUIC, encrypted',
  'UDP port 500': 'IKE of IPsec',
  'UDP port 1194': 'OpenVPN, encrypted',
  'UDP port 1701': 'L2TP',
  'UDP port 4500': 'IPsec, encrypted',
  'UDP port 6783': 'Weave, encrypted',
};

interface Kind {
  readonly first: Packet['number'];
  packets: number;
}

/** Reports what the packets are if the captures have no TCP segment at all. If they have one, other traffic is not reported. */
export class OtherTraffic {
  readonly #diagnostics: DiagnosticSink;
  readonly #kinds = new Map<string, Kind>();
  #packets = 0;
  #first = { capture: 0, packet: 0 };

  constructor(diagnostics: DiagnosticSink) {
    this.#diagnostics = diagnostics;
  }

  /** Counts a packet that carries no TCP. */
  count(segment: ParsedSegment): void {
    const { capture, number } = segment.packet;
    if (this.#packets++ === 0) this.#first = { capture, packet: number };
    const name = nameOf(segment);
    const kind = this.#kinds.get(name);
    if (kind !== undefined) kind.packets++;
    else if (this.#kinds.size < MAX_KINDS) this.#kinds.set(name, { first: number, packets: 1 });
  }

  /** Reports all that was counted. */
  end(): void {
    if (this.#packets === 0) return;
    const kinds = [...this.#kinds].sort(([, a], [, b]) => b.packets - a.packets);
    const named = kinds.slice(0, NAMED_KINDS).map(([name, { packets }]) => `${packets} of ${name}`);
    const others = kinds.length > NAMED_KINDS ? ', and others' : '';
    const message = `no packet carries TCP, which Kafka needs: ${named.join(', ')}${others}; capture where the traffic isn't tunnelled, such as on the broker itself`;
    this.#diagnostics.report({ code: 'tcp-absent', message, ...this.#first, count: this.#packets });
  }
}

function nameOf({ carried, carriedNumber, bytes, start, end }: ParsedSegment): string {
  if (carried === PayloadIdKind.unknown) return 'an unknown kind';
  if (carried === PayloadIdKind.udpPort && isWireGuard(bytes, start + 8, end)) return `WireGuard, encrypted (UDP port ${carriedNumber})`;
  const number = carried === PayloadIdKind.etherType ? `0x${carriedNumber.toString(16).padStart(4, '0')}` : carriedNumber;
  const kind = `${['', 'EtherType', 'IP protocol', 'UDP port'][carried]} ${number}`;
  const name = NAMES[kind];
  return name === undefined ? kind : `${name} (${kind})`;
}

/**
 * WireGuard has no fixed port. Its messages have a type from 1 to 4, three zero bytes, and a length that depends on the type
 * (wireguard.com/papers/wireguard.pdf, section 5.4).
 */
function isWireGuard(bytes: Uint8Array, start: number, end: number): boolean {
  const type = bytes[start] as number;
  if (end - start < 4 || bytes[start + 1] !== 0 || bytes[start + 2] !== 0 || bytes[start + 3] !== 0) return false;
  if (type === 4) return (end - start) % 16 === 0;
  return end - start === [0, 148, 92, 64][type];
}
