import type { Segment } from '../../src/pipeline/net/segment.ts';
import { type Captures, inputOf } from '../analysis/rules/scene.ts';
import { readPackets, segmentsOf } from '../helpers/dissect-packets.ts';
import { internetChecksum, pcapFile, pseudoHeaderChecksum } from '../helpers/packets.ts';

// Takes captures apart into TCP segments, changes those, and makes a capture of them again.

const LINKTYPE_RAW = 101;
const HEADER_BYTES = 20;

/** Several files are merged by time. */
export async function segmentsIn(capture: Captures): Promise<Segment[]> {
  const files = await Promise.all(inputOf(capture).map(async (file) => segmentsOf(await readPackets(file))));
  return files.length === 1 ? files.flat() : files.flat().sort((one, other) => timeOf(one) - timeOf(other));
}

/** IPv4 only. */
export function captureFrom(segments: readonly Segment[]): Uint8Array {
  const packets = segments.map((segment) => {
    const { packet, payloadLength } = segment;
    const [ip, tcp] = [Buffer.from('4500000000004000400600000000000000000000', 'hex'), Buffer.alloc(HEADER_BYTES)];
    const originalLength = 2 * HEADER_BYTES + payloadLength;
    ip.writeUInt16BE(originalLength, 2);
    ip.writeInt32BE(segment.source3, 12);
    ip.writeInt32BE(segment.destination3, 16);
    ip.writeUInt16BE(internetChecksum(ip), 10);
    tcp.writeUInt16BE(segment.sourcePort, 0);
    tcp.writeUInt16BE(segment.destinationPort, 2);
    tcp.writeInt32BE(segment.seq, 4);
    tcp.writeInt32BE(segment.ack, 8);
    tcp.set([0x50, segment.flags], 12);
    tcp.writeUInt16BE(segment.window, 14);
    tcp.writeUInt16BE(pseudoHeaderChecksum([...ip.subarray(12, 16)], [...ip.subarray(16)], HEADER_BYTES + payloadLength), 16);
    return { bytes: Buffer.concat([ip, tcp, segment.bytes]), seconds: packet.seconds, nanos: packet.nanos, originalLength };
  });
  return pcapFile(packets, { linkType: LINKTYPE_RAW });
}

export const timeOf = ({ packet }: Segment) => packet.seconds + packet.nanos / 1e9;

/** The source and the destination, as `10.0.0.1:9092`. */
export function endpointsOf({ source3, sourcePort, destination3, destinationPort }: Segment): string[] {
  const address = (word: number) => [24, 16, 8, 0].map((shift) => (word >>> shift) & 0xff).join('.');
  return [`${address(source3)}:${sourcePort}`, `${address(destination3)}:${destinationPort}`];
}

function withPayload(segment: Segment, change: (latin1: string) => string): Segment {
  return { ...segment, bytes: Buffer.from(change(Buffer.from(segment.bytes).toString('latin1')), 'latin1') };
}

/** Replaces names by others of the same length wherever they are a whole Kafka string, as in headers and quotas. */
export function withNames(segments: readonly Segment[], names: ReadonlyMap<string, string>): Segment[] {
  const pairs = [...names].flatMap(([from, to]) =>
    [0, 1].map((compact) => [from, to].map((name) => String.fromCharCode(name.length + compact) + name)),
  );
  return segments.map((segment) =>
    withPayload(segment, (payload) => pairs.reduce((text, [from = '', to = '']) => text.replaceAll(from, () => to), payload)),
  );
}

/** Flips bits of all ports, also where a message advertises one behind its host: as an int32, or as a uint16 in the metadata log. */
export function withPorts(segments: readonly Segment[], mask: number): Segment[] {
  const used = new Set(segments.map(({ destinationPort }) => destinationPort));
  const advertised = /((?:\d\.\d+\.\d+\.\d+|localhost)(?:\0\0)?|[a-z\d.-]{4}\0\0)(..)/gs;
  const flip = (whole: string, host: string, bytes: string) => {
    const port = bytes.charCodeAt(0) * 256 + bytes.charCodeAt(1);
    return used.has(port) ? host + String.fromCharCode((port ^ mask) >> 8, (port ^ mask) & 0xff) : whole;
  };
  return segments.map((segment) => ({
    ...withPayload(segment, (payload) => payload.replace(advertised, flip)),
    sourcePort: segment.sourcePort ^ mask,
    destinationPort: segment.destinationPort ^ mask,
  }));
}

/** Adds segments, moved so that the first is at a time. */
export function withInserted(segments: readonly Segment[], added: readonly Segment[], time: number): Segment[] {
  const moved = added.map((segment) => {
    const at = time + timeOf(segment) - timeOf(added[0] ?? segment);
    return { ...segment, packet: { ...segment.packet, seconds: Math.floor(at), nanos: Math.floor((at % 1) * 1e9) } };
  });
  const index = segments.findLastIndex((segment) => timeOf(segment) <= time) + 1;
  return [...segments.slice(0, index), ...moved, ...segments.slice(index)];
}
