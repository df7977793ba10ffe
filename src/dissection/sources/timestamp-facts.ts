// Looks in timestamps and file headers for signs that captures have more than one source, that is, more than one series of packets that are
// in order and have one clock. A sign proves nothing, and only calls for the segment scan, which reads all TCP headers. So a false sign
// costs only time. This runs for every packet of a large file.

import { nanosBetween, type Packet, type PacketTime } from '../../pipeline/capture/packet.ts';
import { MIN_MISPLACED_MILLIS, MIN_STEP_MILLIS } from '../../pipeline/net/packet-order.ts';

/**
 * The largest gap between two files that count as rotated, in nanoseconds and as a fraction of the first file's duration. Another host's
 * file may also begin right after a file by chance, if that host's clock is ahead by the file's duration. The fraction makes that unlikely:
 * the gap may be 0.3 s after a file of 30 s, and 1 s after a file of 100 s or more.
 */
const MAX_ROTATION_GAP = { nanos: 1e9, share: 0.01 };

/** Finds the places at which the time of a file goes back by more than is routine. */
export class TimeSteps {
  #seconds = 0;
  #nanos = 0;
  #interfaceId = 0;

  get latest(): PacketTime {
    return { seconds: this.#seconds, nanos: this.#nanos };
  }

  /** Records a packet's time, and returns whether it is such a step back. Call it once for each packet. */
  goesBackAt({ seconds, nanos, interfaceId }: Packet): boolean {
    if (Number.isNaN(seconds)) return false;

    // Nearly all packets are decided by these comparisons of integers.
    const isEarlier = seconds < this.#seconds || (seconds === this.#seconds && nanos < this.#nanos);
    const goesBack = isEarlier && this.#isLongStep(seconds, nanos, interfaceId);
    this.#seconds = seconds;
    this.#nanos = nanos;
    this.#interfaceId = interfaceId;
    return goesBack;
  }

  /**
   * Within one interface, a step back is routine only up to a few milliseconds (less than `MIN_MISPLACED_MILLIS`). Between interfaces, a
   * far longer step back is routine (less than `MIN_STEP_MILLIS`), because dumpcap writes each interface's packets in batches.
   */
  #isLongStep(seconds: number, nanos: number, interfaceId: number): boolean {
    const millis = (this.#seconds - seconds) * 1000 + (this.#nanos - nanos) / 1e6;
    const isSameInterface = interfaceId === this.#interfaceId;
    return millis >= (isSameInterface ? MIN_MISPLACED_MILLIS : MIN_STEP_MILLIS);
  }
}

/** Collects the signs of several sources from the packets of one capture, or of several that are merged. */
export class TimestampFacts {
  /** The time goes back, or there is a second interface, or a file that is no rotation of the one before it. */
  isIrregular = false;
  /** There are packets of several files or interfaces. */
  hasSeveralParts = false;
  /** Which packets of the capture a timestamp scan has seen. A `sample` includes the capture's last packet. */
  coverage: 'beginning' | 'sample' | 'all' = 'beginning';
  /** The time of the first packet; null before it. */
  first: PacketTime | null = null;
  /** The time of the current file's first packet. */
  #partStart: PacketTime | null = null;
  #part: Packet['part'] | null = null;
  #interfaceId = 0;
  readonly #steps = new TimeSteps();

  /** With `scansRotatedFiles`, several files always need the scan, even if each begins where the one before it ends. */
  needsSegmentScan(scansRotatedFiles: boolean): boolean {
    return this.isIrregular || (scansRotatedFiles && this.hasSeveralParts);
  }

  add(packet: Packet): void {
    if (packet.part !== this.#part || packet.interfaceId !== this.#interfaceId) this.#beginPart(packet);
    if (this.#steps.goesBackAt(packet)) this.isIrregular = true;
  }

  /** Whether a file with this first packet begins where the packets so far end. */
  isRotatedTo(next: PacketTime): boolean {
    const { latest } = this.#steps;
    const length = nanosBetween(this.#partStart ?? latest, latest);
    return Math.abs(nanosBetween(latest, next)) <= Math.min(MAX_ROTATION_GAP.nanos, MAX_ROTATION_GAP.share * length);
  }

  #beginPart({ part, interfaceId, tap, seconds, nanos }: Packet): void {
    const start = { seconds, nanos };
    if (this.#part !== null) {
      // `tap` numbers the capture points from 0, and a file gets a new number if it overlaps another in time. So a number above 0
      // shows a second capture point, which rotation can't explain.
      const isRotation = part !== this.#part && tap === 0 && this.isRotatedTo(start);
      this.hasSeveralParts = true;
      this.isIrregular ||= !isRotation;
    }

    this.first ??= start;
    this.#partStart = start;
    this.#part = part;
    this.#interfaceId = interfaceId;
  }
}

/** Whether each capture begins where another one ends, as far as the scanned timestamps show. */
export function areRotated(captures: readonly TimestampFacts[]): boolean {
  const started = captures.flatMap((facts) => (facts.first === null ? [] : { facts, first: facts.first }));
  const sorted = started.sort((one, other) => nanosBetween(other.first, one.first));
  return sorted.every(({ first }, index) => {
    const before = sorted[index - 1]?.facts;
    const isEndKnown = before !== undefined && before.coverage !== 'beginning';
    return !isEndKnown || before.isRotatedTo(first);
  });
}
