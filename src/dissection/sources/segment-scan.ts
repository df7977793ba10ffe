// The segment scan reads the TCP headers of all captures, and collects the facts from which their sources are found: the series of packets
// that are in order and have one clock. It decides nothing.
//
// It cuts a capture into packet ranges, at each file header and wherever the time goes back. Say packets 1 to 500 have the times 60 s to
// 90 s, and packets 501 to 900 the times 0 s to 60 s. These are two ranges. They may be swapped files, the captures of two hosts, or one
// capture whose clock was set back. To tell which, the scan records whether connections go on from one range into the other, and which
// segments both have. The interfaces of a pcapng file may have different clocks, so segments are compared for each interface of a range.

import { countWhile } from '../../base/collections.ts';
import { type Diagnostic, ignoreDiagnostics } from '../../diagnostics.ts';
import { CaptureError } from '../../errors.ts';
import { MAX_PACKET_RANGES } from '../../limits.ts';
import type { Input } from '../../pipeline/capture/input.ts';
import { type OpenOptions, openCapture } from '../../pipeline/capture/open-capture.ts';
import { sharedBuffers } from '../../pipeline/capture/open-captures.ts';
import { epochMillis, type Packet, type PacketTime, Step } from '../../pipeline/capture/packet.ts';
import { PacketDecoder } from '../../pipeline/net/packet-decoder.ts';
import { MIN_MISPLACED_MILLIS, senderHash } from '../../pipeline/net/packet-order.ts';
import type { Segment } from '../../pipeline/net/segment.ts';
import { PacketTimeSpan } from '../time/time-span.ts';
import { HostPairs } from './host-pairs.ts';
import { type Comparison, SharedSegments } from './shared-segments.ts';
import { TimeSteps } from './timestamp-facts.ts';

/** {@link Senders} has a table of 2 ** SENDER_BITS entries. */
const SENDER_BITS = 12;

/** Packets of a file, from a file header or a step back in time to the next one. */
export interface PacketRange {
  readonly id: number;
  /** Identifies the file that holds the range, among the concatenated files and archive members of the capture. */
  readonly part: Packet['part'];
  readonly firstNumber: number;
  /** The range before it in the same capture, or in the same member of an archive. */
  readonly previous: PacketRange | null;
  /** A connection goes on with exactly the sequence number that it had reached in the previous range. */
  continuesPrevious: boolean;
  /**
   * For each other range, how many senders (directions of connections) continue in this range at the sequence number that they had reached
   * in the other range, but with an earlier timestamp. That is evidence of a clock that was set back.
   */
  readonly reversedSenders: Map<PacketRange, number>;
  readonly hostPairs: HostPairs;
  readonly span: PacketTimeSpan;
  /** By the number of the interface. */
  readonly interfaceRanges: Map<number, InterfaceRange>;
}

/** The packets that one interface has in a packet range. In a pcap file, that is all of them. */
export interface InterfaceRange {
  readonly id: number;
  readonly range: PacketRange;
  readonly interfaceId: number;
  readonly firstNumber: number;
  lastNumber: number;
  /** The time of its first packet. */
  readonly start: PacketTime;
  readonly span: PacketTimeSpan;
}

export interface SegmentScan {
  readonly captures: readonly ScannedCapture[];
  readonly comparisons: readonly Comparison<InterfaceRange>[];
}

/** A file that isn't an archive: a capture itself, or a member of one. */
interface StoredFile {
  readonly steps: TimeSteps;
  latest: PacketRange | null;
}

/** The packets of a file from one file header to the next. Concatenated files have several such parts. */
interface FilePart {
  readonly file: StoredFile;
  readonly ranges: PacketRange[];
}

export class ScannedCapture {
  /** In the order of their first packets. */
  readonly interfaceRanges: InterfaceRange[] = [];
  /** TCP shows that some packets belong before earlier ones (`packet-order.ts`). */
  isUnsorted = false;
  /** The capture has more than {@link MAX_PACKET_RANGES} interface ranges. All further packets are added to the last range. */
  isTooFragmented = false;
  readonly #files = new Map<string, StoredFile>();
  /**
   * `Packet.part` is an array, and each reading of the capture creates its own arrays. So parts are looked up by the array's elements,
   * joined into a string. `#parts` caches the result for each array, to avoid building that string for each packet.
   */
  readonly #partsByName = new Map<string, FilePart>();
  readonly #parts = new WeakMap<Packet['part'], FilePart>();

  /** Adds a packet, and returns its interface range. `newId` gives numbers that no other capture uses. */
  add(packet: Packet, newId: () => number): InterfaceRange {
    const interfaceRange = this.isTooFragmented ? (this.interfaceRanges.at(-1) as InterfaceRange) : this.#findOrBeginRange(packet, newId);
    interfaceRange.lastNumber = packet.number;
    interfaceRange.span.add(packet);
    interfaceRange.range.span.add(packet);
    this.isTooFragmented = this.interfaceRanges.length > MAX_PACKET_RANGES;
    return interfaceRange;
  }

  /** Finds the interface range of a packet that a later pass reads; undefined if the file has changed since the scan. */
  interfaceRangeOf({ part, number, interfaceId }: Packet): InterfaceRange | undefined {
    const { ranges } = this.#partOf(part);
    const begunCount = countWhile(ranges, ({ firstNumber }) => firstNumber <= number);
    return ranges[begunCount - 1]?.interfaceRanges.get(interfaceId);
  }

  #findOrBeginRange(packet: Packet, newId: () => number): InterfaceRange {
    const { part, number, interfaceId, seconds, nanos } = packet;
    const { file, ranges } = this.#partOf(part);
    let range = ranges.at(-1);
    const goesBack = file.steps.goesBackAt(packet);
    if (range === undefined || goesBack) {
      const facts = { continuesPrevious: false, reversedSenders: new Map(), hostPairs: new HostPairs(), span: new PacketTimeSpan() };
      range = { id: newId(), part, firstNumber: number, previous: file.latest, interfaceRanges: new Map(), ...facts };
      ranges.push(range);
      file.latest = range;
    }

    const known = range.interfaceRanges.get(interfaceId);
    if (known !== undefined) return known;

    const span = new PacketTimeSpan();
    const interfaceRange = { id: newId(), range, interfaceId, firstNumber: number, lastNumber: number, start: { seconds, nanos }, span };
    range.interfaceRanges.set(interfaceId, interfaceRange);
    this.interfaceRanges.push(interfaceRange);
    return interfaceRange;
  }

  #partOf(part: Packet['part']): FilePart {
    const cached = this.#parts.get(part);
    if (cached !== undefined) return cached;

    const file = this.#files.getOrInsertComputed(part.slice(0, -1).join(), () => ({ steps: new TimeSteps(), latest: null }));
    const found = this.#partsByName.getOrInsertComputed(part.join(), () => ({ file, ranges: [] }));
    this.#parts.set(part, found);
    return found;
  }
}

/** Makes the segment scan. The captures are read one after the other, as if they were concatenated. */
export async function scanSegments(inputs: readonly Input[], isStopped: () => boolean): Promise<SegmentScan> {
  const captures = inputs.map(() => new ScannedCapture());
  const shared = new SharedSegments<InterfaceRange>();
  const senders = new Senders();
  // The interface range of the packet that is being decoded.
  let interfaceRange: InterfaceRange;
  let ids = 0;
  const newId = () => ids++;

  const segment = (found: Segment) => {
    // Bare ACKs and keep-alive probes (at most 1 byte) repeat their sequence numbers, so they can't be told apart.
    if (found.payloadLength <= 1) return;

    senders.add(found, interfaceRange.range);
    if (Number.isNaN(found.packet.seconds)) return;

    interfaceRange.range.hostPairs.add(found);
    shared.add(found, interfaceRange);
  };
  const report = ({ code, capture }: Diagnostic) => {
    if (code === 'capture-unsorted') (captures[capture as number] as ScannedCapture).isUnsorted = true;
  };
  const decoder = new PacketDecoder({ segment }, { report });

  for (const [capture, input] of inputs.entries()) {
    const scanned = captures[capture] as ScannedCapture;
    const options = { capture, diagnostics: ignoreDiagnostics, ...sharedBuffers(inputs.length) };
    await readPackets(input, options, isStopped, (packet) => {
      interfaceRange = scanned.add(packet, newId);
      decoder.packet(packet);
    });
  }
  return { captures, comparisons: shared.comparisons };
}

/**
 * Calls `onPacket` for each packet. A capture that can't be opened is skipped silently, since the pass that dissects it reports the error.
 */
async function readPackets(input: Input, options: OpenOptions, isStopped: () => boolean, onPacket: (packet: Packet) => void) {
  const reader = await openCapture(input, options).catch((error: unknown) => {
    if (!(error instanceof CaptureError)) throw error;
  });
  if (reader === undefined) return;

  try {
    for (let step = reader.next(); step !== Step.ended; step = reader.next()) {
      if (step === Step.packet) onPacket(reader.packet);
      else if (isStopped()) break;
      else await reader.fill();
    }
  } finally {
    await reader.close();
  }
}

/**
 * Follows senders (one direction of a connection each) from one range into another. A sender replaces any other with the same slot in the
 * table, which keeps the memory fixed. Losing some senders does no harm, since a step in time affects all connections.
 */
class Senders {
  readonly #hashes = new Int32Array(1 << SENDER_BITS);
  readonly #nextSeqs = new Int32Array(1 << SENDER_BITS);
  readonly #millis = new Float64Array(1 << SENDER_BITS);
  readonly #ranges = new Array<PacketRange | undefined>(1 << SENDER_BITS);

  add(segment: Segment, range: PacketRange): void {
    const { seq, payloadLength, packet } = segment;
    // The members of an archive are read side by side, and may have the same senders.
    const member = packet.part.at(-2) ?? 0;
    const hash = senderHash(segment) ^ (member << (32 - SENDER_BITS));
    const slot = hash >>> (32 - SENDER_BITS);
    const millis = epochMillis(packet);

    const before = this.#ranges[slot];
    const isNextSegment = this.#hashes[slot] === hash && this.#nextSeqs[slot] === seq;
    if (isNextSegment && before !== undefined && before !== range) {
      const isReversed = (this.#millis[slot] as number) - millis >= MIN_MISPLACED_MILLIS;
      if (isReversed) range.reversedSenders.set(before, (range.reversedSenders.get(before) ?? 0) + 1);
      if (before === range.previous) range.continuesPrevious = true;
    }

    this.#hashes[slot] = hash;
    this.#nextSeqs[slot] = seq + payloadLength;
    this.#millis[slot] = millis;
    this.#ranges[slot] = range;
  }
}
