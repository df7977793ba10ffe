import type { Diagnostic } from '../../src/diagnostics.ts';
import type { Packet } from '../../src/pipeline/capture/packet.ts';
import { hostPort } from '../../src/pipeline/net/address.ts';
import { PacketDecoder } from '../../src/pipeline/net/packet-decoder.ts';
import { type Checksum, Checksum as ChecksumStates, type Segment } from '../../src/pipeline/net/segment.ts';
import { packetOf } from './packets.ts';

/** The fields of a TCP segment that tests compare. */
export interface KeptSegment {
  packet: number;
  source: string;
  destination: string;
  seq: number;
  ack: number;
  flags: number;
  window: number;
  payload: string;
  payloadLength: number;
  checksum: keyof typeof ChecksumStates;
}

/** Like {@link runPackets}, but omits the `tcp-absent` diagnostic, which reports that the whole capture contains no TCP. */
export function decodePackets(packets: readonly (Uint8Array | Packet)[]): { segments: KeptSegment[]; diagnostics: Diagnostic[] } {
  const { segments, diagnostics } = runPackets(packets);
  return { segments, diagnostics: diagnostics.filter(({ code }) => code !== 'tcp-absent') };
}

/**
 * Runs packets through the packet decoder and collects the TCP segments and diagnostics. A packet given as raw bytes is numbered by its
 * position in the list, starting at 1.
 */
export function runPackets(packets: readonly (Uint8Array | Packet)[]): { segments: KeptSegment[]; diagnostics: Diagnostic[] } {
  const segments: KeptSegment[] = [];
  const diagnostics: Diagnostic[] = [];
  const decoder = new PacketDecoder(
    { segment: (segment) => segments.push(keep(segment)) },
    { report: (diagnostic) => diagnostics.push(diagnostic) },
  );
  packets.forEach((packet, index) => {
    decoder.packet(packet instanceof Uint8Array ? packetOf(packet, { number: index + 1 }) : packet);
  });
  decoder.end();
  return { segments, diagnostics };
}

function keep(segment: Segment): KeptSegment {
  const { ipVersion, source0, source1, source2, source3, destination0, destination1, destination2, destination3 } = segment;
  return {
    packet: segment.packet.number,
    source: hostPort(ipVersion, source0, source1, source2, source3, segment.sourcePort),
    destination: hostPort(ipVersion, destination0, destination1, destination2, destination3, segment.destinationPort),
    seq: segment.seq >>> 0,
    ack: segment.ack >>> 0,
    flags: segment.flags,
    window: segment.window,
    payload: Buffer.from(segment.bytes.subarray(segment.start, segment.end)).toString('latin1'),
    payloadLength: segment.payloadLength,
    checksum: checksumName(segment.checksum()),
  };
}

function checksumName(checksum: Checksum): keyof typeof ChecksumStates {
  const names = Object.keys(ChecksumStates) as (keyof typeof ChecksumStates)[];
  return names.find((name) => ChecksumStates[name] === checksum) ?? 'unknown';
}
