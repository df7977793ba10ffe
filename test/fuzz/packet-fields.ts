import { bigEndian, internetChecksum } from '../helpers/packets.ts';

/** The size of the link-layer header for each link type that the mutations support. */
const LINK_BYTES: ReadonlyMap<number, number> = new Map([
  [0, 4],
  [1, 14],
  [101, 0],
  [113, 16],
  [276, 20],
]);

/** The offsets of the headers and the payload in a plain IPv4 or IPv6 packet that carries TCP. */
export interface PacketFields {
  readonly ip: number;
  readonly tcp: number;
  readonly payload: number;
  readonly end: number;
}

/** Returns the offsets, or null if the packet is not a plain TCP packet. */
export function packetFields(bytes: Uint8Array, linkType: number): PacketFields | null {
  const ip = LINK_BYTES.get(linkType);
  if (ip === undefined || bytes.length < ip + 40) return null;
  const version = (bytes[ip] as number) >> 4;
  if (version !== 4 && version !== 6) return null;
  const tcp = version === 4 ? ip + 4 * ((bytes[ip] as number) & 15) : ip + 40;
  const protocol = bytes[version === 4 ? ip + 9 : ip + 6];
  const length = version === 4 ? word(bytes, ip + 2) : 40 + word(bytes, ip + 4);
  const end = Math.min(bytes.length, ip + length);
  if (protocol !== 6 || tcp + 20 > end) return null;
  const payload = Math.min(end, tcp + 4 * ((bytes[tcp + 12] as number) >> 4));
  return payload < tcp + 20 ? null : { ip, tcp, payload, end };
}

/** Returns the TCP payload, or null if the packet is not TCP or has no payload. */
export function tcpPayload(bytes: Uint8Array, linkType: number): Uint8Array | null {
  const fields = packetFields(bytes, linkType);
  return fields === null || fields.payload === fields.end ? null : bytes.slice(fields.payload, fields.end);
}

/** Recomputes the TCP checksum, so that a mutated packet is not treated as corrupt. */
export function fixChecksum(bytes: Uint8Array, linkType: number): void {
  const fields = packetFields(bytes, linkType);
  if (fields === null) return;
  const { ip, tcp, end } = fields;
  bytes.fill(0, tcp + 16, tcp + 18);
  const addresses = (bytes[ip] as number) >> 4 === 4 ? bytes.subarray(ip + 12, ip + 20) : bytes.subarray(ip + 8, ip + 40);
  const sum = internetChecksum([...addresses, 0, 6, ...bigEndian(end - tcp, 4), ...bytes.subarray(tcp, end)]);
  bytes.set(bigEndian(sum, 2), tcp + 16);
}

/** Converts an Ethernet frame that carries IPv4 to another link type. Returns null if the link type is not supported. */
export function relink(frame: Uint8Array, linkType: number): Uint8Array | null {
  const datagram = frame.subarray(14);
  switch (linkType) {
    case 0:
      return Uint8Array.from([2, 0, 0, 0, ...datagram]);
    case 1:
      return frame;
    case 101:
      return datagram;
    case 113:
      return Uint8Array.from([0, 0, 0, 1, 0, 6, ...new Array(8).fill(0), 8, 0, ...datagram]);
    case 276:
      return Uint8Array.from([8, 0, ...new Array(6).fill(0), 0, 1, 0, 6, ...new Array(8).fill(0), ...datagram]);
    default:
      return null;
  }
}

function word(bytes: Uint8Array, at: number): number {
  return (bytes[at] as number) * 256 + (bytes[at + 1] as number);
}
