import type { DiagnosticSink } from '../diagnostics.ts';
import { MAX_FRAGMENT_BYTES } from '../limits.ts';
import { extractComment } from '../pipeline/capture/extract-note.ts';
import { openCaptures } from '../pipeline/capture/open-captures.ts';
import { isSamePacket, type Packet, type PacketPosition, Step } from '../pipeline/capture/packet.ts';
import { PacketDecoder } from '../pipeline/net/packet-decoder.ts';
import type { Segment } from '../pipeline/net/segment.ts';
import type { ExtractedPackets } from './extracted-packets.ts';
import type { PcapngWriter } from './pcapng-writer.ts';

/** Carries on quietly: the first reading said what there was to say. */
const silent: DiagnosticSink = { report() {} };

/** Reads files once more and writes the packets chosen, as they were captured, in the order of time. Returns how many there are. */
export async function writeExtract(
  captures: readonly string[],
  chosen: ExtractedPackets,
  writer: PcapngWriter,
  signal?: AbortSignal,
): Promise<number> {
  const fragments = new KeptFragments();
  let count = 0;
  const write = (packet: Packet, comment: string | null) => {
    writer.packet(packet, comment === null ? [] : [comment]);
    count++;
  };
  const segment = (found: Segment) => {
    const taken = chosen.take(found);
    if (taken === null) return;
    for (const packet of fragments.take(found.fragments, found.packet)) write(packet, null);
    write(found.packet, taken.note && extractComment(taken.note));
  };
  const packets = new PacketDecoder({ segment }, silent);
  const reader = await openCaptures(captures, silent);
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

/** Copies of the packets whose datagrams aren't complete: whether they are wanted shows when the last fragment comes. */
class KeptFragments {
  #kept: Packet[] = [];
  #bytes = 0;

  keep(packet: Packet): void {
    const bytes = packet.bytes.slice(packet.start, packet.end);
    this.#kept.push({ ...packet, bytes, start: 0, end: bytes.length });
    this.#bytes += bytes.length;
    // The datagrams begun first are given up at the same limit.
    while (this.#bytes > MAX_FRAGMENT_BYTES) this.#bytes -= this.#kept.shift()?.end ?? 0;
  }

  /** Those at these positions, but for the last packet itself, which is at hand. */
  take(positions: readonly PacketPosition[], last: PacketPosition): Packet[] {
    if (positions.length === 0) return [];
    return this.#kept.filter((packet) => !isSamePacket(packet, last) && positions.some((position) => isSamePacket(position, packet)));
  }
}
