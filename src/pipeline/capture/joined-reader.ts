import { SourceError } from '../../base/platform/byte-source.ts';
import type { DiagnosticSink } from '../../diagnostics.ts';
import { parseClassicHeader } from './classic-header.ts';
import { ClassicReader } from './classic-reader.ts';
import { FILE_HEADER_BYTES, formatOfMagic } from './file-header.ts';
import { type Packet, packetNamed, Step } from './packet.ts';
import { PcapngReader, type SecretsSink } from './pcapng-reader.ts';
import type { CaptureReader, RecordReader } from './record-reader.ts';
import type { SlidingWindow } from './sliding-window.ts';
import { SNIFF_BYTES } from './sniff.ts';

/** Where what a capture holds beside its packets goes. */
export interface CaptureSinks {
  readonly diagnostics: DiagnosticSink;
  readonly secrets?: SecretsSink;
}

/**
 * Reads a file that holds a capture, or several of either format one after the other, as `cat`, `zcat` and `unzip -p` put them together.
 * Packets are numbered through.
 */
export class JoinedReader implements CaptureReader {
  readonly packet: Packet;
  readonly #window: SlidingWindow;
  readonly #sinks: CaptureSinks;
  #reader: RecordReader;
  /** When the capture before ended, in seconds; null where there was none, and once the next one's beginning was compared with it. */
  #endBefore: number | null;

  private constructor(window: SlidingWindow, sinks: CaptureSinks, reader: RecordReader) {
    this.packet = reader.packet;
    this.#endBefore = endOf(reader.packet);
    this.#window = window;
    this.#sinks = sinks;
    this.#reader = reader;
  }

  /** The window stands at the first file header; `packet` is filled anew for each record, and numbered on. Rejects with a {@link SourceError} where that can't be read. */
  static async open(window: SlidingWindow, packet: Packet, sinks: CaptureSinks): Promise<JoinedReader> {
    return new JoinedReader(window, sinks, await readerOf(window, packet, sinks));
  }

  next(): Step {
    const step = this.#reader.next();
    if (this.#endBefore !== null && step === Step.packet) this.#compareWith(this.#endBefore);
    return step;
  }

  async fill(): Promise<void> {
    if (!this.#reader.joined) {
      await this.#reader.fill();
      return;
    }
    this.#endBefore = endOf(this.packet);
    this.#reader = await readerOf(this.#window, this.packet, this.#sinks);
  }

  /** Captures that were joined, or archived, in another order than that of time: a connection in several of them has its end before its beginning. */
  #compareWith(endBefore: number): void {
    this.#endBefore = null;
    if (!(this.packet.seconds < endBefore - 1)) return;
    this.#sinks.diagnostics.report({
      code: 'record-suspicious',
      message:
        'the capture that begins here is older than the one before it: exchanges that span both may be lost; give them as separate files, or their archive by name instead of a pipe, and they are merged by time',
      ...packetNamed(this.packet),
      fileOffset: this.packet.fileOffset,
    });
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

/** A reader for the format whose file header stands at the window's start. */
async function readerOf(window: SlidingWindow, packet: Packet, sinks: CaptureSinks): Promise<RecordReader> {
  packet.extract = null;
  packet.hasOtherTap = false;
  await window.require(SNIFF_BYTES);
  if (formatOfMagic(window.buffer.view, window.start) === 'pcapng')
    return new PcapngReader(window, packet, sinks.diagnostics, sinks.secrets);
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

/** Of a capture by its last packet; null where it has none. */
function endOf(last: Packet): number | null {
  return last.number === 0 ? null : last.seconds;
}
