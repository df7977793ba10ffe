import { foldInternetSum, internetSum } from '../../src/base/wire/checksum.ts';

// Writes TCP segments as Ethernet packets without allocating, for captures of millions of packets.

/** One end of a connection: IPv4 address as an unsigned 32-bit number, and port. */
export interface Endpoint {
  readonly address: number;
  readonly port: number;
}

/** A TCP segment to be written; its payload is `bytes[start, end)`. */
export interface WrittenSegment {
  from: Endpoint;
  to: Endpoint;
  seq: number;
  ack: number;
  flags: number;
  bytes: Uint8Array;
  start: number;
  end: number;
  /** Further payload bytes that were sent, but are beyond the snapshot length. */
  cutBytes?: number;
}

const IP_OFFSET = 14;
const TCP_OFFSET = 34;
const TCP = 6;
/** The size of the Ethernet, IPv4 and TCP headers, without options. */
export const HEADER_BYTES = 54;
/** Two NOPs and the timestamps option (RFC 7323). */
export const TIMESTAMPS_BYTES = 12;

/**
 * Returns the packet's length. `id` is the IP identification, and `millis` the TCP timestamp, or null for no options. The checksums are 0,
 * as with checksum offloading.
 */
export function writePacket(buffer: Buffer, at: number, segment: WrittenSegment, id: number, millis: number | null): number {
  const { from, to, seq, ack, flags, bytes, start, end, cutBytes = 0 } = segment;
  const headerBytes = millis === null ? HEADER_BYTES : HEADER_BYTES + TIMESTAMPS_BYTES;
  const packetBytes = headerBytes + end - start;

  buffer.writeUIntBE(0x02_00_00_00_00_01, at, 6);
  buffer.writeUIntBE(0x02_00_00_00_00_02, at + 6, 6);
  buffer.writeUInt16BE(0x0800, at + 12);

  const ip = at + IP_OFFSET;
  buffer.writeUInt16BE(0x4500, ip);
  buffer.writeUInt16BE(packetBytes + cutBytes - IP_OFFSET, ip + 2);
  buffer.writeUInt16BE(id & 0xffff, ip + 4);
  buffer.writeUInt16BE(0x4000, ip + 6);
  buffer.writeUInt16BE((64 << 8) | TCP, ip + 8);
  buffer.writeUInt16BE(0, ip + 10);
  buffer.writeUInt32BE(from.address, ip + 12);
  buffer.writeUInt32BE(to.address, ip + 16);

  const tcp = at + TCP_OFFSET;
  buffer.writeUInt16BE(from.port, tcp);
  buffer.writeUInt16BE(to.port, tcp + 2);
  buffer.writeInt32BE(seq | 0, tcp + 4);
  buffer.writeInt32BE(ack | 0, tcp + 8);
  buffer.writeUInt16BE(((headerBytes - TCP_OFFSET) << 10) | flags, tcp + 12);
  buffer.writeUInt16BE(0xffff, tcp + 14);
  buffer.writeUInt32BE(0, tcp + 16);
  if (millis !== null) {
    buffer.writeUInt32BE(0x0101080a, tcp + 20);
    buffer.writeUInt32BE(Math.floor(millis), tcp + 24);
    buffer.writeUInt32BE(0, tcp + 28);
  }

  buffer.set(bytes.subarray(start, end), at + headerBytes);
  return packetBytes;
}

/** Fills in the IP and TCP checksums of a whole packet from `writePacket`. */
export function writeChecksums(buffer: Buffer, at: number, packetBytes: number): void {
  const ip = at + IP_OFFSET;
  const tcp = at + TCP_OFFSET;
  buffer.writeUInt16BE(~internetSum(buffer, ip, tcp) & 0xffff, ip + 10);

  // The sum begins at the addresses, which are the end of the IP header and the start of the pseudo-header (RFC 9293, section 3.1).
  const sum = foldInternetSum(TCP + packetBytes - TCP_OFFSET + internetSum(buffer, ip + 12, at + packetBytes));
  buffer.writeUInt16BE(~sum & 0xffff, tcp + 16);
}
