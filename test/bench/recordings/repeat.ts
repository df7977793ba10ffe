import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { decompress } from 'fzstd';

const FILE_HEADER_BYTES = 24;
const RECORD_HEADER_BYTES = 16;
/** Offsets in a pcap record of Ethernet and IPv4 without options. */
const SOURCE_ADDRESS = 42;
const DESTINATION_ADDRESS = 46;
const DESTINATION_PORT = 52;
/** 10.0.0.1 */
const FIRST_CLIENT = 0x0a000001;

/** Busy has large batches in every codec, chatty tiny requests. */
export type Recording = 'busy' | 'chatty';

function readRecording(name: Recording): Buffer {
  return Buffer.from(decompress(readFileSync(`test/bench/recordings/${name}.pcap.zst`)));
}

/** A recording starts with a SYN to the broker. */
export function brokerPort(name: Recording): number {
  return readRecording(name).readUInt16BE(FILE_HEADER_BYTES + DESTINATION_PORT);
}

/** Writes at least `bytes` of copies of a recording, each later than the last and from another client address. */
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
    }
    appendFileSync(path, recording.subarray(FILE_HEADER_BYTES));
  }
}
