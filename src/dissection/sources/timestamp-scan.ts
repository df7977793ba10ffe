// The timestamp scan looks at a capture before it is dissected, for signs of concatenated files or several clocks, such as a time that goes
// back. Only a capture with such a sign needs the slower segment scan, which reads all TCP headers.
//
// This scan must cost an ordinary file next to nothing, so it reads only record headers: all of a small capture, and a sample of a large
// one. Of a file of 1 GiB, that is the first packets, one packet in every 32 MiB, and the last packets. A large compressed file allows no
// such jumps, so only its beginning is seen.

import { ignoreDiagnostics } from '../../diagnostics.ts';
import { CaptureError } from '../../errors.ts';
import {
  MAX_KEPT_ARCHIVE_BYTES,
  MAX_SEARCHED_RECORD_BYTES,
  MAX_TIMESTAMP_SCAN_BYTES,
  MERGED_READ_BYTES,
  READ_BYTES,
} from '../../limits.ts';
import type { Input } from '../../pipeline/capture/input.ts';
import { ArchiveFound, openCapture } from '../../pipeline/capture/open-capture.ts';
import { Step } from '../../pipeline/capture/packet.ts';
import type { CaptureReader } from '../../pipeline/capture/record-reader.ts';
import { TimestampFacts } from './timestamp-facts.ts';

/** A misplaced file is found if it is longer than the distance between two samples. Rotated files are rarely smaller than this. */
const MAX_SAMPLE_DISTANCE_BYTES = 32 << 20;
const MIN_SAMPLE_DISTANCE_BYTES = 1 << 19;
const USUAL_SAMPLES = 16;
/** Compression rarely shrinks a capture by more than this factor. */
const MAX_USUAL_COMPRESSION_RATIO = 16;
/**
 * The last sample includes all packets in this many bytes at the end of the file. If tcpdump's ring of rotated files (`-W`) has wrapped
 * around, the time may go back there, however small the files are.
 */
const LAST_SAMPLE_BYTES = MAX_SEARCHED_RECORD_BYTES;

interface ScanOptions {
  readonly inputCount: number;
  /** Read on however large the capture is, until its end or the first sign of several sources. */
  readonly isThorough: boolean;
  readonly isStopped: () => boolean;
}

/** Scans the timestamps of one input. The input must be one that can be opened again, since the scan consumes it. */
export async function scanTimestamps(input: Input, { inputCount, isThorough, isStopped }: ScanOptions): Promise<TimestampFacts> {
  const facts = new TimestampFacts();
  const maxBytes = MAX_TIMESTAMP_SCAN_BYTES / inputCount;
  const fileBytes = input.bytes ?? 0;
  const mayBeTooLarge = !isThorough && fileBytes * MAX_USUAL_COMPRESSION_RATIO > maxBytes;
  let reader: CaptureReader;
  try {
    reader = await openCapture(input, {
      capture: 0,
      diagnostics: ignoreDiagnostics,
      // With small reads, little is wasted on a file that turns out to be too large.
      readBytes: mayBeTooLarge ? MERGED_READ_BYTES : READ_BYTES,
      maxKeptBytes: MAX_KEPT_ARCHIVE_BYTES / inputCount,
      maxKeptCaptureBytes: maxBytes,
      // Opening a compressed archive decompresses all of it.
      refusesArchives: !isThorough && fileBytes > maxBytes,
    });
  } catch (error) {
    if (!(error instanceof CaptureError)) throw error;

    // `ArchiveFound` is an archive that was too large to open here, and that may hold several files. Every other `CaptureError` means that
    // the input can't be read as a capture, so it has no packets left to scan.
    if (error instanceof ArchiveFound) facts.hasSeveralParts = true;
    else facts.coverage = 'all';
    return facts;
  }

  try {
    const isSmall = () => reader.packet.number === 0 || expectedBytes(reader) <= maxBytes;
    const goesOn = () => !isStopped() && (isSmall() || (isThorough && !facts.isIrregular));
    if (await readWhile(reader, facts, goesOn)) {
      facts.coverage = 'all';
      return facts;
    }

    const { hasOtherTap, part } = reader.packet;
    // `part` has an index for each archive that encloses the packet's file, followed by one for the file itself.
    const isInArchive = part.length > 1;
    if (hasOtherTap || isInArchive) facts.hasSeveralParts = true;
    await readSamples(reader, facts, isStopped);
    return facts;
  } finally {
    await reader.close();
  }
}

/** Reads packets until the capture ends or `goesOn` returns false. Returns whether the end was reached. */
async function readWhile(reader: CaptureReader, facts: TimestampFacts, goesOn: () => boolean): Promise<boolean> {
  while (readBuffered(reader, facts) === Step.starved) {
    if (!goesOn()) return false;
    await reader.fill();
  }
  return true;
}

function readBuffered(reader: CaptureReader, facts: TimestampFacts): Step {
  let step = reader.next();
  for (; step === Step.packet; step = reader.next()) facts.add(reader.packet);
  return step;
}

/**
 * Estimates the size after decompression from the ratio so far. An archive reports its progress too late to give a ratio, so only the bytes
 * read so far count.
 */
function expectedBytes({ packet, bytesRead, inputBytesRead, inputBytes = inputBytesRead }: CaptureReader): number {
  const isInArchive = packet.part.length > 1;
  return isInArchive ? bytesRead : bytesRead * Math.max(1, inputBytes / inputBytesRead);
}

/** Reads one packet at each of evenly spaced offsets, and then the end of the file. Does nothing if the reader can't seek. */
async function readSamples(reader: CaptureReader, facts: TimestampFacts, isStopped: () => boolean): Promise<void> {
  const { skipTo, inputBytes } = reader;
  if (skipTo === undefined || inputBytes === undefined) return;

  const lastOffset = inputBytes - LAST_SAMPLE_BYTES;
  const distance = Math.min(MAX_SAMPLE_DISTANCE_BYTES, Math.max(MIN_SAMPLE_DISTANCE_BYTES, inputBytes / USUAL_SAMPLES));
  const count = Math.ceil(lastOffset / distance);
  for (let sample = 1; sample <= count && !facts.isIrregular && !isStopped(); sample++) {
    const isFound = await skipTo(Math.floor((sample * lastOffset) / count));
    // `skipTo` finds only packets like those read so far: of the same file format, and in a classic pcap with a timestamp at most some
    // months away. If it finds none, a different capture may have been appended, which only a segment scan can tell.
    if (!isFound) facts.isIrregular = true;
    else if (reader.next() === Step.packet) facts.add(reader.packet);
  }
  if (await readWhile(reader, facts, () => !facts.isIrregular && !isStopped())) facts.coverage = 'sample';
}
