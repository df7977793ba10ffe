import { SummedBuffer } from '../../base/wire/summed-buffer.ts';
import type { Diagnostic } from '../../diagnostics.ts';
import type { ExtractNote } from './extract-note.ts';

/**
 * Where a packet stands and when it was captured. Reused objects carry it along the hot path: whoever keeps it copies it
 * (see {@link copyPosition}).
 */
export interface PacketPosition {
  /** Index of the capture among the captures given, from 0. */
  capture: number;
  /** Packet number in its capture from 1, as Wireshark counts `frame.number`. */
  number: number;
  /** Whole seconds since 1970-01-01T00:00:00Z; NaN where the capture has no time for the packet. */
  seconds: number;
  /** Nanoseconds into that second, 0 to 999,999,999. */
  nanos: number;
  /** The interface's resolution is finer than a microsecond. */
  fine: boolean;
}

/** When a packet was captured, without its resolution. */
export type PacketTime = Readonly<Pick<PacketPosition, 'seconds' | 'nanos'>>;

/** One captured packet. A reader reuses one object; `bytes` is borrowed until the reader's next call. */
export interface Packet extends PacketPosition {
  /** The captured bytes are `bytes[start, end)`. */
  bytes: Uint8Array;
  /** Around `bytes`. */
  buffer: SummedBuffer;
  start: number;
  end: number;
  /** Length on the wire; may be more than was captured, and in broken files less. */
  originalLength: number;
  /** LINKTYPE_ number of the packet's interface, without FCS bits. */
  linkType: number;
  /** Bytes of frame check sequence at the end of the packet on the wire, 0 where not known. */
  fcsBytes: number;
  /** Offset of the packet's record or block in its file (in the decompressed bytes of a compressed one). */
  fileOffset: number;
  /** What an extract left out of the packet or of its connection before it; null in other captures. */
  extract: ExtractNote | null;
  /** Another interface or file covers the same time: it may hold what this one lost, at the times of another clock. */
  hasOtherTap: boolean;
  /** From 0. Files that cover the same time have different numbers; rotated files share one. */
  tap: number;
}

/** A packet with nothing in it, for a reader to fill. */
export function emptyPacket(): Packet {
  const buffer = new SummedBuffer(new Uint8Array());
  return {
    ...noPosition(),
    bytes: buffer.bytes,
    buffer,
    start: 0,
    end: 0,
    originalLength: 0,
    linkType: 0,
    fcsBytes: 0,
    fileOffset: 0,
    extract: null,
    hasOtherTap: false,
    tap: 0,
  };
}

/**
 * A position of no packet yet, to be assigned. Its time isn't NaN, since V8 would keep the seconds of all positions in memory of their own for
 * that: `npm run bench -- --only small`.
 */
export function noPosition(): PacketPosition {
  return { capture: 0, number: 0, seconds: 0, nanos: 0, fine: false };
}

/** What {@link PacketReader.next} found. */
export const Step = {
  /** `packet` holds the next packet. */
  packet: 0,
  /** More bytes are needed: await `fill()`, then call `next()` again. */
  starved: 1,
  /** No more packets. */
  ended: 2,
} as const;
export type Step = (typeof Step)[keyof typeof Step];

/** Reads packets one by one. `next` is synchronous, so that the only await of the pipeline is one a read. */
export interface PacketReader {
  readonly packet: Packet;
  next(): Step;
  fill(): Promise<void>;
  close(): Promise<void>;
}

/** An owned copy of where and when. */
export function copyPosition(from: PacketPosition): PacketPosition {
  return { capture: from.capture, number: from.number, seconds: from.seconds, nanos: from.nanos, fine: from.fine };
}

/** Makes `to` say what `from` says, without allocation. */
export function assignPosition(to: PacketPosition, from: PacketPosition): void {
  to.capture = from.capture;
  to.number = from.number;
  to.seconds = from.seconds;
  to.nanos = from.nanos;
  to.fine = from.fine;
}

/** How a diagnostic names a packet. */
export function packetNamed({ capture, number, seconds, nanos, fine }: PacketPosition): Pick<Diagnostic, 'capture' | 'packet' | 'time'> {
  return { capture, packet: number, ...(Number.isNaN(seconds) ? {} : { time: { seconds, nanos, fine } }) };
}

/** Whether both are of the same packet. */
export function isSamePacket(a: PacketPosition, b: PacketPosition): boolean {
  return a.number === b.number && a.capture === b.capture;
}

/** `later` minus `earlier` in nanoseconds, exact to the nanosecond for spans under 104 days; NaN where a time is missing. */
export function nanosBetween(earlier: PacketTime, later: PacketTime): number {
  return (later.seconds - earlier.seconds) * 1e9 + (later.nanos - earlier.nanos);
}

/** Whether a packet was captured after another: by number in one capture, else by time. */
export function isLater(a: PacketPosition, b: PacketPosition): boolean {
  return a.capture === b.capture ? a.number > b.number : nanosBetween(b, a) > 0;
}
