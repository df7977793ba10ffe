// A source is a series of packets that are in order and have one clock: a file, a member of an archive, an interface of a pcapng file, or one
// of several concatenated files. `dissection/sources/` finds them, and says with the types below how to read each capture.

import type { Packet, PacketTime } from './packet.ts';

export interface ReadPlan {
  /** What is subtracted from the times of a capture that isn't split. */
  readonly shiftNanos: number;
  /** Null if the capture is read in its own order, as one source. */
  readonly split: Split | null;
}

export interface Split {
  readonly sources: readonly Source[];
  /** The run to which a packet of the capture belongs. */
  runOf(packet: Packet): PacketRun;
}

export interface Source {
  /** See `sourceOf` in `packet.ts`. */
  readonly number: number;
  /** What is subtracted from its times. */
  readonly shiftNanos: number;
  /**
   * They are merged by time. There are several if the clock was set back, or if one capture point's files were concatenated in the wrong
   * order and without their headers.
   */
  readonly runs: readonly PacketRun[];
}

/** Packets of a capture that are read in the order of their numbers. Those of other runs may lie between them. */
export interface PacketRun {
  /** The time of its first packet; NaN if it has none. */
  readonly start: PacketTime;
  /** The number of its last packet. Infinity for the run that ends the capture, since a file may grow. */
  readonly lastNumber: number;
  /** What is subtracted from its times, besides the shift of its source, because the clock was set back later. */
  readonly shiftNanos: number;
}
