import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { decompress } from 'fzstd';
import { foldInternetSum, internetSum } from '../../../src/base/wire/checksum.ts';

const FILE_HEADER_BYTES = 24;
const RECORD_HEADER_BYTES = 16;
/** Offsets within a pcap record that holds an Ethernet frame with an IPv4 header without options. */
const IP_HEADER = 30;
const IP_CHECKSUM = 40;
const SOURCE_ADDRESS = 42;
const DESTINATION_ADDRESS = 46;
const TCP_HEADER = 50;
const DESTINATION_PORT = 52;
const TCP_CHECKSUM = 66;
const TCP = 6;
/** 10.0.0.1 */
const FIRST_CLIENT = 0x0a000001;

/**
 * Recordings of real traffic: `wire` has medium-sized batches at MTU 1500, `busy` has large batches in every compression codec, and
 * `chatty` has tiny requests.
 */
export type Recording = 'wire' | 'busy' | 'chatty';

function readRecording(name: Recording): Buffer {
  return Buffer.from(decompress(readFileSync(`test/bench/recordings/${name}.pcap.zst`)));
}

/** Returns the destination port of the first packet. Every recording starts with a SYN to the broker. */
export function brokerPort(name: Recording): number {
  return readRecording(name).readUInt16BE(FILE_HEADER_BYTES + DESTINATION_PORT);
}

/** Repeats a recording until the file has about `bytes` bytes or more. Each copy has later timestamps and a different client address. */
export function repeatRecording(name: Recording, path: string, bytes: number): void {
  const recording = readRecording(name);
  const port = brokerPort(name);
  const packets: Buffer[] = [];
  for (let at = FILE_HEADER_BYTES; at < recording.length; at += RECORD_HEADER_BYTES + recording.readUInt32LE(at + 8)) {
    packets.push(recording.subarray(at));
  }
  const seconds = (packets.at(-1) as Buffer).readUInt32LE() - recording.readUInt32LE(FILE_HEADER_BYTES) + 1;
  writeFileSync(path, recording.subarray(0, FILE_HEADER_BYTES));
  for (let copy = 0; copy * recording.length < bytes; copy++) {
    for (const packet of packets) {
      packet.writeUInt32LE(packet.readUInt32LE() + seconds);
      packet.writeUInt32BE(FIRST_CLIENT + copy, packet.readUInt16BE(DESTINATION_PORT) === port ? SOURCE_ADDRESS : DESTINATION_ADDRESS);
      if (name === 'wire') setChecksums(packet);
    }
    appendFileSync(path, recording.subarray(FILE_HEADER_BYTES));
  }
}

/** Loopback captures lack valid checksums. Setting them, as on a real network, makes the benchmark include the time to verify them. */
function setChecksums(packet: Buffer): void {
  const end = RECORD_HEADER_BYTES + packet.readUInt32LE(8);
  packet.writeUInt16BE(0, IP_CHECKSUM);
  packet.writeUInt16BE(0xffff - internetSum(packet, IP_HEADER, TCP_HEADER), IP_CHECKSUM);
  packet.writeUInt16BE(0, TCP_CHECKSUM);
  // The pseudo-header is the two addresses, the protocol and the length (RFC 9293, section 3.1).
  packet.writeUInt16BE(0xffff - foldInternetSum(internetSum(packet, SOURCE_ADDRESS, end) + TCP + end - TCP_HEADER), TCP_CHECKSUM);
}
