import type { ByteSource } from '../../base/platform/byte-source.ts';
import { ConcatenatedReader } from './concatenated-reader.ts';
import { emptyPacket, Step } from './packet.ts';
import { SlidingWindow } from './sliding-window.ts';
import { TerminalSource } from './terminal-source.ts';

const LF = 0x0a;
const CR = 0x0d;
/** In compressed data, one LF in 256 follows a CR by chance. This many LFs, all after a CR, are not chance. */
const LEAST_LFS = 4;
/** The block type of a pcapng section header, 0a 0d 0d 0a, after a terminal has inserted its CRs. */
const SECTION_HEADER: readonly number[] = [CR, LF, CR, CR, CR, LF];

/** Whether a pcapng capture that went through a terminal begins at `offset`. Its first six bytes are enough to tell. */
export function isTerminalSectionHeader(bytes: Uint8Array, offset: number): boolean {
  return SECTION_HEADER.every((byte, index) => bytes[offset + index] === byte);
}

/** Whether the compressed file at the window's start went through a terminal. Looks only at the bytes already in the window. */
export function compressedHasTerminalLineEnds({ bytes, start, end }: SlidingWindow): boolean {
  let lines = 0;
  for (let at = bytes.indexOf(LF, start); at >= 0 && at < end; at = bytes.indexOf(LF, at + 1)) {
    if (bytes[at - 1] !== CR) return false;
    lines++;
  }
  return lines >= LEAST_LFS;
}

/**
 * Whether the capture at the window's start went through a terminal: every LF follows a CR, and more packets can be read without those CRs.
 * Looks only at the bytes already in the window. For a normal capture the test fails at the first LF or two.
 */
export async function hasTerminalLineEnds(window: SlidingWindow): Promise<boolean> {
  const bytes = window.bytes.subarray(window.start, window.end);
  if (isTerminalSectionHeader(bytes, 0)) return true;
  const first = bytes.indexOf(LF);
  for (let at = first; at >= 0; at = bytes.indexOf(LF, at + 1)) {
    if (bytes[at - 1] !== CR) return false;
  }
  if (first < 0) return false;
  const undone = new TerminalSource(new SlidingWindow(new MemorySource(bytes), bytes.length));
  return (await goodPackets(undone, bytes.length)) > (await goodPackets(new MemorySource(bytes), bytes.length));
}

/** Counts the readable packets, minus one for each diagnostic: what looks like a packet after damage may not be one. */
async function goodPackets(source: ByteSource, length: number): Promise<number> {
  let count = 0;
  const sinks = { diagnostics: { report: () => void count-- } };
  const reader = await ConcatenatedReader.open(new SlidingWindow(source, length), emptyPacket(), sinks).catch(() => null);
  if (reader === null) return Number.NEGATIVE_INFINITY;
  for (let step = reader.next(); step !== Step.ended; step = reader.next()) {
    if (step === Step.packet) count++;
    else await reader.fill();
  }
  return count;
}

class MemorySource implements ByteSource {
  inputBytesRead = 0;
  readonly inputBytes: number;
  readonly #bytes: Uint8Array;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
    this.inputBytes = bytes.length;
  }

  async read(target: Uint8Array, start: number, end: number): Promise<number> {
    const piece = this.#bytes.subarray(this.inputBytesRead, this.inputBytesRead + end - start);
    target.set(piece, start);
    this.inputBytesRead += piece.length;
    return piece.length;
  }

  async close(): Promise<void> {}
}
