// The ways in which people pack several capture files.

import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { gzipSync } from 'node:zlib';
import type { ExecutionContext } from 'ava';
import { tarArchive, zipArchive } from './archives.ts';
import { type CapturedPacket, pcapFile } from './packets.ts';
import { PcapngWriter } from './pcapng.ts';
import { scratchFile, scratchFolder } from './scratch.ts';

/** The packets of each file, in the order of the files' names. */
export type Files = readonly (readonly CapturedPacket[])[];

export const microsOf = ({ seconds = 0, nanos = 0 }: CapturedPacket) => seconds * 1e6 + Math.floor(nanos / 1000);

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

/** Each function gives inputs for the library. A pipe is new at each call. */
export function packings(t: ExecutionContext, files: Files, linkType = 1) {
  const members = files.map((packets, index) => ({
    name: `${String(index).padStart(2, '0')}.pcap`,
    bytes: pcapFile(packets, { linkType }),
  }));
  const folder = join(scratchFolder(t), 'captures');
  mkdirSync(folder);
  for (const { name, bytes } of members) writeFileSync(join(folder, name), bytes);

  const joined = Buffer.concat(members.map(({ bytes }) => bytes));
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
      cat: file('cat.pcap', joined),
      'mergecap -a': file('appended.pcap', pcapFile(files.flat(), { linkType })),
      'mergecap -I none': file('merged.pcapng', mergedPcapng(files, linkType)),
      'cat in a pipe': () => [Readable.from([joined])],
      'tar in a pipe': () => [Readable.from([tarArchive(members)])],
    },
  };
}
