import { SourceError } from '../../base/platform/byte-source.ts';
import type { DiagnosticSink } from '../../diagnostics.ts';
import { parseClassicHeader } from './classic-header.ts';
import { ClassicReader } from './classic-reader.ts';
import { FILE_HEADER_BYTES, formatOfMagic } from './file-header.ts';
import { emptyPacket, type Packet, type Step } from './packet.ts';
import { PcapngReader, type SecretsSink } from './pcapng-reader.ts';
import type { Bookmark, CaptureReader, RecordReader } from './record-reader.ts';
import type { SlidingWindow } from './sliding-window.ts';
import { SNIFF_BYTES } from './sniff.ts';

/** Receivers for everything in a capture other than packets. */
export interface CaptureSinks {
  readonly diagnostics: DiagnosticSink;
  readonly secrets?: SecretsSink;
}

/**
 * Reads a file that holds one capture, or several concatenated ones of either format, as `cat`, `zcat` and `unzip -p` produce. Packet
 * numbers continue from one capture to the next.
 */
export class ConcatenatedReader implements CaptureReader {
  readonly packet: Packet;
  readonly #window: SlidingWindow;
  readonly #sinks: CaptureSinks;
  #reader: RecordReader;

  private constructor(window: SlidingWindow, sinks: CaptureSinks, reader: RecordReader) {
    this.packet = reader.packet;
    this.#window = window;
    this.#sinks = sinks;
    this.#reader = reader;
  }

  /**
   * The window must be positioned at the first file header. `packet` is overwritten for each record, and numbering continues from its
   * current number. Rejects with a {@link SourceError} if the header can't be read.
   */
  static async open(window: SlidingWindow, packet: Packet, sinks: CaptureSinks): Promise<ConcatenatedReader> {
    return new ConcatenatedReader(window, sinks, await readerOf(window, packet, sinks));
  }

  next(): Step {
    return this.#reader.next();
  }

  async fill(): Promise<void> {
    if (this.#reader.isAtNextCapture) this.#reader = await readerOf(this.#window, this.packet, this.#sinks);
    else await this.#reader.fill();
  }

  get skipTo(): CaptureReader['skipTo'] {
    return this.#window.source.seek && ((fileOffset) => this.#reader.skipTo(fileOffset));
  }

  bookmark(): Bookmark | null {
    const window = this.#window;
    if (window.source.seek === undefined) return null;

    const { bytes, view } = emptyPacket();
    return { fileOffset: window.offsetOf(window.start), packet: { ...this.packet, bytes, view }, createReader: this.#reader.snapshot() };
  }

  async resume({ fileOffset, packet, createReader }: Bookmark): Promise<void> {
    const window = this.#window;
    await window.skip(fileOffset - window.offsetOf(window.start));
    this.#reader = createReader(window, this.packet, this.#sinks.diagnostics);
    Object.assign(this.packet, packet, { bytes: window.bytes, view: window.view });
  }

  close(): Promise<void> {
    return this.#reader.close();
  }

  get bytesRead(): number {
    return this.#reader.bytesRead;
  }

  get inputBytesRead(): number {
    return this.#reader.inputBytesRead;
  }

  get inputBytes(): number | undefined {
    return this.#reader.inputBytes;
  }
}

/** Returns a reader for the format whose file header is at the window's start. */
async function readerOf(window: SlidingWindow, packet: Packet, sinks: CaptureSinks): Promise<RecordReader> {
  packet.extract = null;
  packet.hasOtherTap = false;
  await window.require(SNIFF_BYTES);
  if (formatOfMagic(window.view, window.start) === 'pcapng') return new PcapngReader(window, packet, sinks.diagnostics, sinks.secrets);
  if (!(await window.require(FILE_HEADER_BYTES))) {
    const available = window.end - window.start;
    const message = `the pcap file header is cut short: ${available} of ${FILE_HEADER_BYTES} bytes are there`;
    throw new SourceError('capture-unreadable', message, { problem: 'cut-off' });
  }
  const header = await parseClassicHeader(window.bytes.subarray(window.start, window.start + FILE_HEADER_BYTES));
  if (header?.majorVersion !== 2) throw unreadable("this version of pcap isn't known; versions 2.0 to 2.4 are read");
  window.start += FILE_HEADER_BYTES;
  return new ClassicReader(window, header, packet, sinks.diagnostics);
}

function unreadable(reason: string): SourceError {
  return new SourceError('capture-unreadable', reason);
}
