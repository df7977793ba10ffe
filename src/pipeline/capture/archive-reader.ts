import { type ByteSource, SourceError } from '../../base/platform/byte-source.ts';
import type { Diagnostic, DiagnosticCode, DiagnosticSink } from '../../diagnostics.ts';
import { CaptureError } from '../../errors.ts';
import { quoted } from './debris.ts';
import { withoutAdvice } from './foreign-format.ts';
import { KeyLogFound } from './packed-key-log.ts';
import { type Packet, Step } from './packet.ts';
import type { CaptureReader } from './record-reader.ts';

/** One file of an archive. Its bytes are there until the next one is asked for. */
export interface ArchivedFile {
  readonly name: string;
  readonly source: ByteSource;
  /** Why its bytes can't be read, and what helps; null where they can. */
  readonly problem: string | null;
}

/** An archive that passes by once, as through a pipe. */
export interface Archive {
  /** Where its bytes come from. */
  readonly input: ByteSource;
  /** In its order. Throws a {@link SourceError} where the archive is damaged. */
  readonly files: AsyncIterator<ArchivedFile>;
}

/** Gives the reader of an archive's file with that index, or throws a {@link CaptureError} where it is no capture. */
type FileOpener = (source: ByteSource, index: number) => Promise<CaptureReader>;

/** Files that aren't read for one reason. */
interface Refused {
  /** About the first, whose name stands in quotes. */
  readonly diagnostic: Diagnostic;
  readonly file: string;
  isTold: boolean;
  more: number;
}

/** What differs in the reasons of files of one kind: their beginnings, and numbers. */
const PARTICULARS = /"[^"]*"|[\da-f]*\d[\da-f]*/g;

/** Folders, and what macOS puts beside files and into folders. */
const UNTOLD = /(^|\/)(\._[^/]*|\.DS_Store)?$/;

/** Reads the captures in an archive, one after the other in its order. Packets are numbered through. */
export class ArchiveReader implements CaptureReader {
  readonly packet: Packet;
  readonly goesBack = true;
  readonly #archive: Archive;
  readonly #openFile: FileOpener;
  /** Files met so far, captures or not. */
  #files = 0;
  readonly #diagnostics: DiagnosticSink;
  #reader: CaptureReader | null = null;
  /** The capture at work has given all its packets. */
  #isOver = false;
  /** Of the captures before it. */
  #bytesBefore = 0;
  /** What isn't read, by the reason: a bundle for support has thousands of logs. */
  readonly #refused = new Map<string, Refused>();

  /** The readers of `openFile` fill `packet`. */
  constructor(archive: Archive, packet: Packet, diagnostics: DiagnosticSink, openFile: FileOpener) {
    this.#archive = archive;
    this.packet = packet;
    this.#diagnostics = diagnostics;
    this.#openFile = openFile;
  }

  /** Goes to the first capture. Throws a {@link CaptureError} where the archive, called `name`, holds none. */
  async open(name: string): Promise<this> {
    await this.#openNext();
    const [first] = this.#refused.values();
    if (this.#reader === null)
      throw new CaptureError(
        name,
        `no file in this archive is a capture that can be read${first === undefined ? '' : `; ${first.diagnostic.message}`}`,
      );
    this.#tellRefused();
    return this;
  }

  next(): Step {
    if (this.#reader === null) return Step.ended;
    const step = this.#reader.next();
    this.#isOver = step === Step.ended;
    return this.#isOver ? Step.starved : step;
  }

  async fill(): Promise<void> {
    if (!this.#isOver) {
      await this.#reader?.fill();
      return;
    }
    await this.skipCapture();
  }

  /** Goes on to the next capture; false where none is left. */
  async skipCapture(): Promise<boolean> {
    await this.#openNext();
    this.#tellRefused();
    return this.#reader !== null;
  }

  async close(): Promise<void> {
    await this.#archive.input.close();
    await this.#reader?.close();
  }

  get bytesRead(): number {
    return this.#bytesBefore + (this.#reader?.bytesRead ?? 0);
  }

  get inputBytesRead(): number {
    return this.#archive.input.inputBytesRead;
  }

  get inputBytes(): number | undefined {
    return this.#archive.input.inputBytes;
  }

  /** Opens the next file that is a capture, if one is left. */
  async #openNext(): Promise<void> {
    await this.#reader?.close();
    this.#bytesBefore = this.bytesRead;
    this.#reader = null;
    this.#isOver = false;
    const { files } = this.#archive;
    try {
      for (let next = await files.next(); this.#reader === null && !next.done; ) {
        this.#reader = await this.#tryFile(next.value);
        if (this.#reader === null) next = await files.next();
      }
    } catch (error) {
      if (!(error instanceof SourceError)) throw error;
      this.#refused.set(error.message, { diagnostic: this.#diagnostic(error.code, error.message), file: '', isTold: false, more: 0 });
    }
  }

  async #tryFile({ name, source, problem }: ArchivedFile): Promise<CaptureReader | null> {
    const index = this.#files++;
    if (UNTOLD.test(name)) return null;
    // What can't be looked into may be a capture.
    if (problem !== null) return this.#refuse(name, problem, 'capture-unreadable');
    const opened = await this.#openFile(source, index).catch(captureError);
    if (!(opened instanceof CaptureError)) return opened;
    if (opened instanceof KeyLogFound) return this.#refuse(name, opened.reason, 'key-log-found');
    if (opened.problem === 'empty') return null;
    return this.#refuse(name, withoutAdvice(opened.reason), opened.cause instanceof SourceError ? opened.cause.code : 'record-suspicious');
  }

  #refuse(name: string, reason: string, code: DiagnosticCode): null {
    const file = quoted(Buffer.from(name));
    const kind = reason.replaceAll(PARTICULARS, '');
    const known = this.#refused.get(kind);
    if (known !== undefined) known.more++;
    else
      this.#refused.set(kind, {
        diagnostic: this.#diagnostic(code, `${file} in it ${fateOf(code)}: ${reason}`),
        file,
        isTold: false,
        more: 0,
      });
    return null;
  }

  #diagnostic(code: DiagnosticCode, message: string): Diagnostic {
    return { code, message, capture: this.packet.capture };
  }

  /** Not before there is a capture: else one of them is all that is said. */
  #tellRefused(): void {
    for (const refused of this.#refused.values()) {
      const { diagnostic, file, isTold, more } = refused;
      if (!isTold) this.#diagnostics.report(diagnostic);
      refused.isTold = true;
      if (this.#reader === null && more > 0)
        this.#diagnostics.report({ ...diagnostic, message: `one more like ${file} ${fateOf(diagnostic.code)}`, count: more });
    }
  }
}

function fateOf(code: DiagnosticCode): string {
  return code === 'key-log-found' ? 'is used to decrypt TLS' : "isn't read";
}

function captureError(error: unknown): CaptureError {
  if (error instanceof CaptureError) return error;
  throw error;
}
