import { SourceError, type SourceWarning } from '../../base/platform/byte-source.ts';
import type { ArchivedFile } from './archive-reader.ts';
import { DeflateStream, InflatingSource } from './inflating-source.ts';
import type { SlidingWindow } from './sliding-window.ts';
import { StoredSource } from './stored-source.ts';

/** Signatures (PKWARE's APPNOTE.TXT, sections 4.3.7 to 4.3.16). */
const FILE_HEADER = 0x04034b50;
/**
 * Signatures that may follow the last file: the central directory, an extra data record before it, or the end record of an empty archive.
 */
const END_SIGNATURES: readonly number[] = [0x02014b50, 0x08064b50, 0x06054b50];
const HEADER_BYTES = 30;
const ENCRYPTED = 0x01;
/** A data descriptor with the checksum and sizes follows the content, since they weren't known when the header was written. */
const HAS_DESCRIPTOR = 0x08;
/** Possible lengths of a data descriptor: without and with its signature, first with 4-byte sizes, then with 8-byte sizes. */
const DESCRIPTOR_BYTES = [12, 16, 20, 24];
const STORED = 0;
const DEFLATED = 8;
/** A size with this value means that the real size is in the Zip64 extra field. */
const SIZE_IN_ZIP64 = 0xffffffff;
const ZIP64 = 1;

/** The files of a zip archive. Uses the local headers and not the central directory at the end, since the archive may come from a pipe. */
export async function* zippedFiles(input: SlidingWindow, warn: SourceWarning): AsyncGenerator<ArchivedFile, void> {
  for (;;) {
    const signature = await wordAt(input, 0);
    if (END_SIGNATURES.includes(signature)) return;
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
    await source.skipRest(end);
    if (source.hasFailed && input.ended) return;
    const expected = hasDescriptor ? await skipDescriptor(input) : checksum;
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
  return {
    name,
    flags,
    method,
    checksum,
    size: size === SIZE_IN_ZIP64 ? zip64Size(input.buffer.view, nameAt + nameBytes, input.start) : size,
  };
}

/** The compressed size from the extra fields `[start, end)`, where it follows the original size (section 4.5.3). Null if it is missing. */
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

/** Skips a data descriptor and returns its checksum; null if none is found. Its length is inferred from the signature that follows it. */
async function skipDescriptor(input: SlidingWindow): Promise<number | null> {
  for (const [index, bytes] of DESCRIPTOR_BYTES.entries()) {
    const next = await wordAt(input, bytes);
    if (next !== FILE_HEADER && !END_SIGNATURES.includes(next)) continue;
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

/** A file compressed with deflate, as nearly all are. */
class DeflatedSource extends InflatingSource {
  readonly #stream = new DeflateStream(this.enqueue);

  constructor(input: SlidingWindow, warn: SourceWarning) {
    super('zip', input, warn);
  }

  /** Warns if the file was read to its end and its checksum differs. */
  verify(checksum: number | null): void {
    if (this.#stream.ended && checksum !== null && this.#stream.checksum !== checksum) this.warnOfChecksum(this.#stream.lengthBytes);
  }

  /** The archive owns the input, and closes it. */
  override async close(): Promise<void> {}

  protected override async step(): Promise<void> {
    await this.inflate(this.#stream);
    this.ended = this.#stream.ended;
  }

  protected override release(): void {
    this.#stream.close();
  }
}
