import { uint16 } from '../../base/wire/bytes.ts';
import { Layer, PayloadIdKind } from './layer.ts';
import { ParsedSegment } from './parsed-segment.ts';
import { isWifiData } from './wifi.ts';

const TCP = 6;

/**
 * `pktmon etl2pcap` gives every packet the link type Ethernet, also those of Wi-Fi adapters and of adapters without a link layer, such as
 * a VPN's. Only packets that yield nothing as Ethernet are examined, so real Ethernet frames with TCP are neither misread nor slowed down.
 */
export class MislabelledPackets {
  readonly #whole = new ParsedSegment();

  /** The real first layer of a packet that yielded nothing as Ethernet; {@link Layer.ignored} if no other layer fits. */
  layerOf(asEthernet: ParsedSegment): Layer {
    // An IP protocol or a UDP port was found, so the Ethernet and IP headers were valid.
    if (asEthernet.carried === PayloadIdKind.ipProtocol || asEthernet.carried === PayloadIdKind.udpPort) return Layer.ignored;
    this.#whole.load(asEthernet.packet);
    if (isWifiData(this.#whole)) return Layer.wifi;
    return isTcpInIp(this.#whole) ? Layer.ip : Layer.ignored;
  }
}

/** Whether the packet begins with an IP header that announces TCP and the packet's exact length. */
function isTcpInIp(packet: ParsedSegment): boolean {
  const { bytes, start, payloadLength } = packet;
  if (!packet.has(40)) return false;
  if (bytes[start] === 0x45) return bytes[start + 9] === TCP && uint16(bytes, start + 2) === payloadLength;
  // The source address is global (2000::/3), unique local or link-local (RFC 4291, RFC 4193).
  const prefix = bytes[start + 8] as number;
  const isUnicast = prefix >> 5 === 1 || (prefix >= 0xfc && prefix <= 0xfe);
  return (bytes[start] as number) >> 4 === 6 && bytes[start + 6] === TCP && isUnicast && uint16(bytes, start + 4) === payloadLength - 40;
}
