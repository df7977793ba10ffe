import { SourceError, type SourceWarning } from '../../base/platform/byte-source.ts';
import type { ArchivedFile } from './archive-reader.ts';
import { DeflateStream, InflatingSource } from './inflating-source.ts';
import type { SlidingWindow } from './sliding-window.ts';
import { StoredSource } from './stored-source.ts';

/** Signatures (PKWARE's APPNOTE.TXT, sections 4.3.7 to 4.3.16). */
const FILE_HEADER = 0x04034b50;
/** What may follow the last file: the directory, an extra record before it, or the end of an archive without files. */
const BEHIND_FILES: readonly number[] = [0x02014b50, 0x08064b50, 0x06054b50];
const HEADER_BYTES = 30;
const ENCRYPTED = 0x01;
/** Checksum and sizes stand behind the content too, since they weren't known before. */
const HAS_DESCRIPTOR = 0x08;
/** Without its signature and with it; with sizes of 4 bytes, then of 8. */
const DESCRIPTOR_BYTES = [12, 16, 20, 24];
const STORED = 0;
const DEFLATED = 8;
/** The size stands in the extra field of Zip64. */
const LARGE = 0xffffffff;
const ZIP64 = 1;

/** The files of a zip archive, by the headers in front of them and not by the directory at its end: it may come through a pipe. */
export async function* zippedFiles(input: SlidingWindow, warn: SourceWarning): AsyncGenerator<ArchivedFile, void> {
  for (;;) {
    const signature = await wordAt(input, 0);
    if (BEHIND_FILES.includes(signature)) return;
    if (signature !== FILE_HEADER) {
      const at = input.offsetOf(input.start);
      throw new SourceError('capture-corrupt', `at byte ${at} the zip archive has no valid header; what follows is lost`);
    }
    const { name, flags, method, checksum, size } = await readHeader(input);
    const hasDescriptor = (flags & HAS_DESCRIPTOR) !== 0;
    const isSized = size !== null && (size > 0 || !hasDescriptor);
    const end = isSized ? input.offsetOf(input.start) + size : null;
    const problem = problemOf((flags & ENCRYPTED) !== 0, method, isSized);
    const isInflated = problem === null && method === DEFLATED;
    const source = isInflated ? new DeflatedSource(input, warn) : new StoredSource('zip', input, warn, isSized ? size : 0);
    yield { name, source, problem };
    await source.leave(end);
    if (source.hasFailed && input.ended) return;
    const expected = hasDescriptor ? await passDescriptor(input) : checksum;
    if (source instanceof DeflatedSource) source.verify(expected);
  }
}

async function readHeader(input: SlidingWindow) {
  await require(input, HEADER_BYTES);
  const { view } = input.buffer;
  const at = input.start;
  const [flags, method] = [view.getUint16(at + 6, true), view.getUint16(at + 8, true)];
  const [checksum, size] = [view.getUint32(at + 14, true), view.getUint32(at + 18, true)];
  const [nameBytes, extraBytes] = [view.getUint16(at + 26, true), view.getUint16(at + 28, true)];
  await require(input, HEADER_BYTES + nameBytes + extraBytes);
  const nameAt = input.start + HEADER_BYTES;
  const name = Buffer.from(input.bytes.subarray(nameAt, nameAt + nameBytes)).toString();
  input.start = nameAt + nameBytes + extraBytes;
  return { name, flags, method, checksum, size: size === LARGE ? zip64Size(input.buffer.view, nameAt + nameBytes, input.start) : size };
}

/** The compressed size, which follows the original size (section 4.5.3), out of the extra fields `[start, end)`; null where they lack it. */
function zip64Size(view: DataView, start: number, end: number): number | null {
  for (let at = start; at + 20 <= end; at += 4 + view.getUint16(at + 2, true)) {
    if (view.getUint16(at, true) === ZIP64) return Number(view.getBigUint64(at + 12, true));
  }
  return null;
}

function problemOf(isEncrypted: boolean, method: number, isSized: boolean): string | null {
  const isUsual = method === STORED || method === DEFLATED;
  if (!isEncrypted && isUsual && (isSized || method === DEFLATED)) return null;
  const why = isEncrypted ? 'it is encrypted' : isUsual ? 'its header has no size' : `it is compressed by zip's method ${method}`;
  return `${why}; ${isUsual ? 'unzip -p' : '7z x -so'} FILE | kafka-dissect - reads it`;
}

/** Passes over a descriptor, whose length only what follows it tells, to the checksum in it; null where there is none. */
async function passDescriptor(input: SlidingWindow): Promise<number | null> {
  for (const [index, bytes] of DESCRIPTOR_BYTES.entries()) {
    const next = await wordAt(input, bytes);
    if (next !== FILE_HEADER && !BEHIND_FILES.includes(next)) continue;
    const checksum = await wordAt(input, index % 2 === 0 ? 0 : 4);
    input.start += bytes;
    return checksum;
  }
  return null;
}

async function wordAt(input: SlidingWindow, offset: number): Promise<number> {
  await require(input, offset + 4);
  return input.buffer.view.getUint32(input.start + offset, true);
}

async function require(input: SlidingWindow, bytes: number): Promise<void> {
  if (!(await input.require(bytes))) throw input.failure ?? new SourceError('capture-truncated', 'the zip archive is cut short');
}

/** A file as nearly all are compressed. */
class DeflatedSource extends InflatingSource {
  readonly #stream = new DeflateStream(this.give);

  constructor(input: SlidingWindow, warn: SourceWarning) {
    super('zip', input, warn);
  }

  /** Says so where the file was read to its end, and has another checksum. */
  verify(checksum: number | null): void {
    if (this.#stream.ended && checksum !== null && this.#stream.checksum !== checksum) this.warnOfChecksum(this.#stream.lengthBytes);
  }

  /** The input is the archive's. */
  override async close(): Promise<void> {}

  protected override async step(): Promise<void> {
    await this.inflate(this.#stream);
    this.ended = this.#stream.ended;
  }

  protected override release(): void {
    this.#stream.close();
  }
}
