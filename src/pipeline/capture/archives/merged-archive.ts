import type { ByteSource, SourceWarning } from '../../../base/platform/byte-source.ts';
import type { Diagnostic, DiagnosticSink } from '../../../diagnostics.ts';
import { CaptureError } from '../../../errors.ts';
import { MAX_MERGED_ARCHIVE_CAPTURES, MAX_OPEN_ARCHIVE_CAPTURES, MERGED_READ_BYTES } from '../../../limits.ts';
import { MergedCapture } from '../merged-capture.ts';
import { type CaptureOpener, MergedReader } from '../merged-reader.ts';
import { emptyPacket, Step } from '../packet.ts';
import type { CaptureReader } from '../record-reader.ts';
import { SlidingWindow, windowBuffer } from '../sliding-window.ts';
import { ArchivePasses } from './archive-passes.ts';
import { type Archive, ArchiveReader } from './archive-reader.ts';

/** An archive that can be reopened and read again from its start. */
export interface ArchiveFile {
  readonly name: string;
  readonly capture: number;
  readonly diagnostics: DiagnosticSink;
  /** The captures that are open now, including those of enclosing and nested archives. */
  readonly reading: Set<CaptureReader>;
  reopen(warn: SourceWarning): Promise<Archive>;
  /** Returns a reader for the archive's file with that index, or throws a {@link CaptureError}. `reopen` opens the same file again. */
  read(
    index: number,
    window: SlidingWindow,
    reopen: () => Promise<ByteSource>,
    context: Pick<ArchiveFile, 'diagnostics' | 'reading'>,
  ): Promise<CaptureReader>;
}

const ignore = () => {};

/**
 * Reads the captures of an archive merged by time, as if they were separate files. Returns null if there are more than
 * {@link MAX_MERGED_ARCHIVE_CAPTURES}, and throws a {@link CaptureError} if there is none.
 *
 * `listing` is a first pass over the archive, which finds the time of each capture's first packet. After that, each open capture has its
 * own pass over the archive (`archive-passes.ts`), so nothing is unpacked to disk. If a compressed archive is small enough, those passes
 * read it from memory (`kept-bytes.ts`). If an archive can't be read twice, `ArchiveReader` reads its captures in archive order.
 */
export async function mergeArchive(listing: Archive, file: ArchiveFile): Promise<CaptureReader | null> {
  const { capture, diagnostics } = file;
  const passes = new ArchivePasses(file.reopen);
  const reopener = (index: number) => () => passes.open(index, ignore);
  const captures: MergedCapture[] = [];
  const listed: Diagnostic[] = [];
  const listingBuffer = windowBuffer(MERGED_READ_BYTES);
  const lister = new ArchiveReader(
    listing,
    { ...emptyPacket(), capture },
    { report: (each) => listed.push(each) },
    async (source, index) => {
      const window = new SlidingWindow(source, MERGED_READ_BYTES, listingBuffer);
      const reader = await file.read(index, window, reopener(index), { diagnostics: { report: ignore }, reading: new Set() });
      const one = new MergedCapture(index);
      // A capture that ends before its first packet is sorted last, so that it doesn't shift the packet numbers of the others.
      if (!(await one.begin(reader))) one.seconds = Number.POSITIVE_INFINITY;
      captures.push(one);
      return reader;
    },
  );
  await lister.open(file.name);
  while (captures.length <= MAX_MERGED_ARCHIVE_CAPTURES && (await lister.skipCapture()));
  await lister.close();
  if (captures.length > MAX_MERGED_ARCHIVE_CAPTURES) {
    await passes.close();
    return null;
  }

  // Damage inside a capture is reported later with its packet number, when the capture is read. Any other damage is reported on close.
  let damage = listed.filter(({ code }) => code === 'capture-truncated' || code === 'capture-corrupt');
  for (const diagnostic of listed) if (!damage.includes(diagnostic)) diagnostics.report(diagnostic);
  const sink: DiagnosticSink = {
    report(diagnostic) {
      damage = damage.filter(({ message }) => message !== diagnostic.message);
      diagnostics.report(diagnostic);
    },
  };
  const open: CaptureOpener = async ({ index }) => {
    try {
      const source = await passes.open(index, (code, message, bytes) => sink.report({ code, message, capture, bytes }));
      const reader = await file.read(index, new SlidingWindow(source, MERGED_READ_BYTES), reopener(index), {
        diagnostics: sink,
        reading: file.reading,
      });
      file.reading.add(reader);
      return reader;
    } catch (error) {
      if (!(error instanceof CaptureError)) throw error;
      sink.report({ code: 'capture-unreadable', message: error.reason, capture });
      return null;
    }
  };
  return new MergedArchive(file, captures, listing.input.inputBytes, open, async () => {
    for (const diagnostic of damage.splice(0)) diagnostics.report(diagnostic);
    await passes.close();
  });
}

/** Presents an archive as one capture, whose packets are numbered in merged order. */
class MergedArchive extends MergedReader {
  readonly #file: ArchiveFile;
  #hasReportedOverlap = false;
  #number = 0;
  #isEnded = false;

  constructor(
    file: ArchiveFile,
    captures: readonly MergedCapture[],
    inputBytes: number | undefined,
    open: CaptureOpener,
    onClose: () => Promise<void>,
  ) {
    super(captures, inputBytes, open, onClose);
    this.#file = file;
  }

  override next(): Step {
    // An enclosing archive may have changed the packet number since the last call.
    this.#number = this.packet.number;
    const step = super.next();
    this.packet.number = this.#number + Number(step === Step.packet);
    this.#isEnded = step === Step.ended;
    return step;
  }

  /** A damaged record gets its packet number at once. A good packet gets its number only when it is returned in merged order. */
  protected override nextOf(reader: CaptureReader): Step {
    reader.packet.number = this.#number;
    const step = reader.next();
    if (step === Step.ended) this.#file.reading.delete(reader);
    this.#number = reader.packet.number - Number(step === Step.packet);
    return step;
  }

  protected override mayOpenAnother(): boolean {
    const { reading, diagnostics, capture } = this.#file;
    if (reading.size < MAX_OPEN_ARCHIVE_CAPTURES) return true;
    const message = `more than ${MAX_OPEN_ARCHIVE_CAPTURES} of its captures overlap in time, so some are read out of order; unpack the archive first`;
    if (!this.#hasReportedOverlap) diagnostics.report({ code: 'record-suspicious', message, capture });
    this.#hasReportedOverlap = true;
    return false;
  }

  /** An estimate, since the passes read ahead. */
  override get inputBytesRead(): number {
    const { inputBytes = super.inputBytesRead } = this;
    return this.#isEnded ? inputBytes : Math.min(inputBytes, super.inputBytesRead);
  }
}
