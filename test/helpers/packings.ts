// The ways in which people pack several capture files.

import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { gzipSync, zstdCompressSync } from 'node:zlib';
import type { ExecutionContext } from 'ava';
import { MAX_PIPE_MEMORY_BYTES } from '../../src/limits.ts';
import { tarArchive, zipArchive } from './archives.ts';
import { type CapturedPacket, pcapFile } from './packets.ts';
import { PcapngWriter } from './pcapng.ts';
import { scratchFile, scratchFolder } from './scratch.ts';

const PCAP_HEADER_BYTES = 24;

/** The packets of each file, in the order of the files' names. */
export type Files = readonly (readonly CapturedPacket[])[];

export const microsOf = ({ seconds = 0, nanos = 0 }: CapturedPacket) => seconds * 1e6 + Math.floor(nanos / 1000);

/** Adds about this many bytes of other packets after the last one. */
export function padded(packets: readonly CapturedPacket[], bytes: number): CapturedPacket[] {
  const filler = { ...packets.at(-1), bytes: new Uint8Array(60_000).fill(0xee) };
  return [...packets, ...Array.from({ length: bytes / 60_000 }, () => filler)];
}

/** Pads a pcap file of the lab, so that in a pipe it is dissected as it comes. */
export function beyondPipeMemory(capture: Uint8Array): Buffer {
  const padding = pcapFile(padded([{ bytes: new Uint8Array(60).fill(0xee), seconds: 1_700_000_060 }], MAX_PIPE_MEMORY_BYTES + 1e5));
  return Buffer.concat([capture, padding.subarray(PCAP_HEADER_BYTES)]);
}

/** Like `mergecap -I none`: an interface for each file, and all packets sorted by time. */
export function mergedPcapng(files: Files, linkType = 1): Buffer {
  const writer = new PcapngWriter();
  const packets = files.flatMap((file, index) => file.map((packet) => ({ packet, index })));
  const blocks = packets
    .sort((one, other) => microsOf(one.packet) - microsOf(other.packet))
    .map(({ packet, index }) => {
      const { bytes, originalLength: original = bytes.length } = packet;
      return writer.enhanced([...bytes], { interface: index, time: BigInt(microsOf(packet)), original });
    });
  return Buffer.concat([writer.section(), ...files.map(() => writer.interface(linkType)), ...blocks]);
}

/** The packings of files that are too large for the timestamp scan, and whose parts can't be found before they are dissected. */
export function opaquePackings(files: Files, linkType = 1) {
  const concatenated = Buffer.concat(files.map((packets) => pcapFile(packets, { linkType })));
  return {
    'cat | gzip': gzipSync(concatenated, { level: 1 }),
    'cat | zstd': zstdCompressSync(concatenated),
    'mergecap -a | gzip': gzipSync(pcapFile(files.flat(), { linkType }), { level: 1 }),
  };
}

/** Each function gives inputs for the library. A pipe is new at each call. */
export function packings(t: ExecutionContext, files: Files, linkType = 1) {
  const members = files.map((packets, index) => ({
    name: `${String(index).padStart(2, '0')}.pcap`,
    bytes: pcapFile(packets, { linkType }),
  }));
  const folder = join(scratchFolder(t), 'captures');
  mkdirSync(folder);
  for (const { name, bytes } of members) writeFileSync(join(folder, name), bytes);

  const concatenated = Buffer.concat(members.map(({ bytes }) => bytes));
  const file = (name: string, bytes: Uint8Array) => {
    const path = scratchFile(t, name, bytes);
    return () => [path];
  };
  return {
    folder,
    inputs: {
      'separate files': () => members.map(({ name }) => join(folder, name)),
      'tar.gz': file('all.tar.gz', gzipSync(tarArchive(members), { level: 1 })),
      zip: file('all.zip', zipArchive(members)),
      cat: file('cat.pcap', concatenated),
      'mergecap -a': file('appended.pcap', pcapFile(files.flat(), { linkType })),
      'mergecap -I none': file('merged.pcapng', mergedPcapng(files, linkType)),
      'cat in a pipe': () => [Readable.from([concatenated])],
      'tar in a pipe': () => [Readable.from([tarArchive(members)])],
    },
  };
}
