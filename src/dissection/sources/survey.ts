// An extra pass over the TCP headers of the captures. It collects facts, and decides nothing.

import { type Diagnostic, ignoreDiagnostics } from '../../diagnostics.ts';
import { MAX_STRETCHES } from '../../limits.ts';
import type { Input } from '../../pipeline/capture/input.ts';
import { openCaptures } from '../../pipeline/capture/open-captures.ts';
import { type Packet, type PacketTime, Step } from '../../pipeline/capture/packet.ts';
import { PacketDecoder } from '../../pipeline/net/packet-decoder.ts';
import { senderHash } from '../../pipeline/net/packet-order.ts';
import type { Segment } from '../../pipeline/net/segment.ts';
import { PacketTimeSpan } from '../time/time-span.ts';
import { TimeSteps } from './preview.ts';
import { type Comparison, SharedSegments } from './shared-segments.ts';

/** The latest sender for each hash of this many bits is followed. */
const SENDER_BITS = 12;

/** Packets of a file, from a file header or a step back in time to the next one. */
export interface Stretch {
  readonly id: number;
  /** See `Packet.part`. */
  readonly part: Packet['part'];
  readonly firstNumber: number;
  /** The stretch before it in the same capture, or in the same member of an archive. */
  readonly previous: Stretch | null;
  /** A connection goes on exactly where it was in the previous stretch. */
  continuesPrevious: boolean;
  /** By the number of the interface. */
  readonly tracks: Map<number, Track>;
}

/** The packets that one interface has in a stretch. */
export interface Track {
  readonly id: number;
  readonly stretch: Stretch;
  readonly interfaceId: number;
  readonly firstNumber: number;
  lastNumber: number;
  /** The time of its first packet. */
  readonly start: PacketTime;
  readonly span: PacketTimeSpan;
}

export interface Survey {
  readonly captures: readonly SurveyedCapture[];
  readonly comparisons: readonly Comparison<Track>[];
}

/** A file that isn't an archive: a capture itself, or a member of one. */
interface StoredFile {
  readonly steps: TimeSteps;
  latest: Stretch | null;
}

export class SurveyedCapture {
  /** In the order of their first packets. */
  readonly tracks: Track[] = [];
  /** TCP shows that some packets belong before earlier ones (`packet-order.ts`). */
  isUnsorted = false;
  /** It has more than {@link MAX_STRETCHES}. The further packets count as those of the last track. */
  isTooFragmented = false;
  readonly #files = new Map<string, StoredFile>();
  /** The stretches of each part. Each pass has its own arrays for the parts, so the second map is only a cache of the first. */
  readonly #partsByName = new Map<string, { file: StoredFile; stretches: Stretch[] }>();
  readonly #parts = new WeakMap<Packet['part'], { file: StoredFile; stretches: Stretch[] }>();

  /** Adds a packet, and returns its track. `newId` gives numbers that no other capture uses. */
  add(packet: Packet, newId: () => number): Track {
    const track = this.isTooFragmented ? (this.tracks.at(-1) as Track) : this.#trackFor(packet, newId);
    track.lastNumber = packet.number;
    track.span.add(packet);
    this.isTooFragmented = this.tracks.length > MAX_STRETCHES;
    return track;
  }

  /** The track of a packet in a later pass; undefined if the file has changed. */
  trackOf({ part, number, interfaceId }: Packet): Track | undefined {
    const { stretches } = this.#partOf(part);
    return stretches.findLast(({ firstNumber }) => firstNumber <= number)?.tracks.get(interfaceId);
  }

  #trackFor(packet: Packet, newId: () => number): Track {
    const { part, number, interfaceId, seconds, nanos } = packet;
    const { file, stretches } = this.#partOf(part);
    let stretch = stretches.at(-1);
    const goesBack = file.steps.goesBackAt(packet);
    if (stretch === undefined || goesBack) {
      stretch = { id: newId(), part, firstNumber: number, previous: file.latest, continuesPrevious: false, tracks: new Map() };
      stretches.push(stretch);
      file.latest = stretch;
    }

    const known = stretch.tracks.get(interfaceId);
    if (known !== undefined) return known;

    const span = new PacketTimeSpan();
    const track = { id: newId(), stretch, interfaceId, firstNumber: number, lastNumber: number, start: { seconds, nanos }, span };
    stretch.tracks.set(interfaceId, track);
    this.tracks.push(track);
    return track;
  }

  #partOf(part: Packet['part']) {
    const cached = this.#parts.get(part);
    if (cached !== undefined) return cached;

    const file = this.#files.getOrInsertComputed(part.slice(0, -1).join(), () => ({ steps: new TimeSteps(), latest: null }));
    const found = this.#partsByName.getOrInsertComputed(part.join(), () => ({ file, stretches: [] }));
    this.#parts.set(part, found);
    return found;
  }
}

export async function survey(inputs: readonly Input[], isStopped: () => boolean): Promise<Survey> {
  const captures = inputs.map(() => new SurveyedCapture());
  const shared = new SharedSegments<Track>();
  const senders = new Senders();
  let track: Track;
  let ids = 0;
  const newId = () => ids++;

  const segment = (found: Segment) => {
    senders.add(found, track.stretch);
    if (!Number.isNaN(found.packet.seconds)) shared.add(found, track);
  };
  const report = ({ code, capture }: Diagnostic) => {
    if (code === 'capture-unsorted') (captures[capture as number] as SurveyedCapture).isUnsorted = true;
  };
  const decoder = new PacketDecoder({ segment }, { report });

  const reader = await openCaptures(inputs, ignoreDiagnostics);
  const { packet } = reader;
  try {
    for (let step = reader.next(); step !== Step.ended; step = reader.next()) {
      if (step === Step.packet) {
        track = (captures[packet.capture] as SurveyedCapture).add(packet, newId);
        decoder.packet(packet);
      } else if (isStopped()) break;
      else await reader.fill();
    }
  } finally {
    await reader.close();
  }
  return { captures, comparisons: shared.comparisons };
}

/** Follows a sample of the senders from one stretch into the next. */
class Senders {
  readonly #hashes = new Int32Array(1 << SENDER_BITS);
  readonly #nextSeqs = new Int32Array(1 << SENDER_BITS);
  readonly #stretchIds = new Int32Array(1 << SENDER_BITS).fill(-1);

  add(segment: Segment, stretch: Stretch): void {
    const { seq, payloadLength, packet } = segment;
    if (payloadLength <= 1) return;

    // Captures from several hosts have the same senders.
    const hash = senderHash(segment) ^ (packet.capture << (32 - SENDER_BITS));
    const slot = hash >>> (32 - SENDER_BITS);
    const followsPrevious = this.#hashes[slot] === hash && this.#stretchIds[slot] === stretch.previous?.id;
    if (followsPrevious && this.#nextSeqs[slot] === seq) stretch.continuesPrevious = true;

    this.#hashes[slot] = hash;
    this.#nextSeqs[slot] = seq + payloadLength;
    this.#stretchIds[slot] = stretch.id;
  }
}
