import { type PacketPosition, Step } from './packet.ts';
import type { CaptureReader } from './record-reader.ts';

/** One of several captures that are merged. */
export class MergedCapture {
  /** Index among the captures given, or among the files of its archive. */
  readonly capture: number;
  /** Null while the capture isn't open, which one that has packets only later needn't be. */
  reader: CaptureReader | null = null;
  /** The reader's packet is the one that is next. */
  ready = false;
  /** See {@link CaptureReader.goesBack}. */
  goesBack = false;
  /** See `Packet.tap`; null before its first packet. */
  tap: number | null = null;
  /** Time of the packet that is next, where known, else of the one before it; before all others while there was none. */
  seconds = Number.NEGATIVE_INFINITY;
  nanos = 0;

  constructor(capture: number) {
    this.capture = capture;
  }

  /** Reads up to the first packet, for its time. Returns whether there is one. */
  async begin(reader: CaptureReader): Promise<boolean> {
    this.goesBack = reader.goesBack ?? false;
    let step = reader.next();
    for (; step === Step.starved; step = reader.next()) await reader.fill();
    if (step === Step.packet) this.setTime(reader.packet);
    return step === Step.packet;
  }

  setTime(position: PacketPosition): void {
    if (Number.isNaN(position.seconds)) return;
    this.seconds = position.seconds;
    this.nanos = position.nanos;
  }

  /** Its next packet comes after the other's: by time, and at the same time by the order in which the captures were named. */
  isAfter(other: MergedCapture): boolean {
    if (this.seconds !== other.seconds) return this.seconds > other.seconds;
    if (this.nanos !== other.nanos) return this.nanos > other.nanos;
    return this.capture > other.capture;
  }
}
