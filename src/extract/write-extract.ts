// Writes an extract: a pcapng file with only the packets of selected exchanges. A first pass over the captures selects the exchanges, and
// this file makes the second pass that copies their packets.
//
// - `extracted-packets.ts` decides which packets to copy, using the byte ranges in `extracted-direction.ts`.
// - `redacted-packets.ts` synthesizes packets with pseudonyms instead of copying them.
// - `pcapng-writer.ts` writes the file. The comments that mark omitted bytes are defined in `pipeline/capture/extract-note.ts`.

import { ignoreDiagnostics } from '../diagnostics.ts';
import { MAX_FRAGMENT_BYTES } from '../limits.ts';
import { type ExtractNote, extractComment } from '../pipeline/capture/extract-note.ts';
import { isSamePacket, type Packet, type PacketPosition, Step } from '../pipeline/capture/packet.ts';
import type { CaptureReader } from '../pipeline/capture/record-reader.ts';
import { PacketDecoder } from '../pipeline/net/packet-decoder.ts';
import type { Segment } from '../pipeline/net/segment.ts';
import type { ExtractedPackets } from './extracted-packets.ts';
import type { PcapngWriter } from './pcapng-writer.ts';

/** A pcapng option holds at most 65,535 bytes (draft-ietf-opsawg-pcapng, section 3.5), and a part takes at most 60 bytes of a comment. */
const PARTS_PER_COMMENT = 1000;

/** Writes the selected packets of a second reading of the captures unchanged, and closes the reader. Returns how many it wrote. */
export async function writeExtract(
  reader: CaptureReader,
  chosen: ExtractedPackets,
  writer: PcapngWriter,
  signal?: AbortSignal,
): Promise<number> {
  const fragments = new FragmentBuffer();
  let count = 0;
  const write = (packet: Packet, note: ExtractNote | null) => {
    writer.packet(packet, note === null ? [] : commentsOf(note));
    count++;
  };
  const segment = (found: Segment) => {
    const taken = chosen.select(found);
    if (taken === null) return;
    for (const packet of fragments.take(found.fragments, found.packet)) write(packet, null);
    write(found.packet, taken.note);
  };
  const packets = new PacketDecoder({ segment }, ignoreDiagnostics);
  try {
    for (;;) {
      const step = reader.next();
      if (step === Step.ended || signal?.aborted) return count;
      if (step === Step.starved) await reader.fill();
      else if (packets.packet(reader.packet)) fragments.keep(reader.packet);
    }
  } finally {
    await reader.close();
  }
}

function commentsOf(note: ExtractNote): string[] {
  const comments: string[] = [];
  for (let first = 0; first < note.parts.length; first += PARTS_PER_COMMENT)
    comments.push(extractComment({ ...note, parts: note.parts.slice(first, first + PARTS_PER_COMMENT) }));
  return comments;
}

/** Copies of packets with IP fragments. Whether they are needed is only known when their datagram is complete. */
class FragmentBuffer {
  #packets: Packet[] = [];
  #bytes = 0;

  keep(packet: Packet): void {
    const bytes = packet.bytes.slice(packet.start, packet.end);
    this.#packets.push({ ...packet, bytes, start: 0, end: bytes.length });
    this.#bytes += bytes.length;
    // Evict the oldest, at the same limit as IP reassembly.
    while (this.#bytes > MAX_FRAGMENT_BYTES) this.#bytes -= this.#packets.shift()?.end ?? 0;
  }

  /** The stored packets at these positions, except `last`, which the caller writes itself. */
  take(positions: readonly PacketPosition[], last: PacketPosition): Packet[] {
    if (positions.length === 0) return [];
    return this.#packets.filter((packet) => !isSamePacket(packet, last) && positions.some((position) => isSamePacket(position, packet)));
  }
}
