// A source is a run of packets in order, with one clock: a file, a member of an archive, an interface of a pcapng file, or a part of a joined
// file. `dissection/sources/` finds them, and describes each capture with the types below.

import type { Packet, PacketTime } from './packet.ts';

export interface CaptureLayout {
  /** What is subtracted from the times of a capture that isn't split. */
  readonly shiftNanos: number;
  /** Null if the capture is read in its own order, as one source. */
  readonly split: Split | null;
}

export interface Split {
  readonly sources: readonly Source[];
  /** The run to which a packet of the capture belongs. */
  runOf(packet: Packet): Run;
}

export interface Source {
  /** See `sourceOf` in `packet.ts`. */
  readonly number: number;
  /** What is subtracted from its times. */
  readonly shiftNanos: number;
  /** They are merged by time. There are several if one capture point's files were joined in the wrong order, and without their headers, or if its clock was set back. */
  readonly runs: readonly Run[];
}

/** Packets of a capture that are read in the order of their numbers. Those of other runs may lie between them. */
export interface Run {
  /** The time of its first packet; NaN if it has none. */
  readonly start: PacketTime;
  /** The number of its last packet. Infinity for the run that ends the capture, since a file may grow. */
  readonly lastNumber: number;
  /** What is subtracted from its times, besides the shift of its source, because the clock was set back later. */
  readonly shiftNanos: number;
}
