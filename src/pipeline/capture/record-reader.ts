import type { DiagnosticCode, DiagnosticSink } from '../../diagnostics.ts';
import { Debris } from './debris.ts';
import { type CaptureFormat, FILE_HEADER_BYTES, fileHeaderAt } from './file-header.ts';
import { type Packet, type PacketReader, Step } from './packet.ts';
import type { SlidingWindow } from './sliding-window.ts';

/** A reader of one or more captures that says how far it is. */
export interface CaptureReader extends PacketReader {
  /** Bytes of the captures read so far, decompressed. */
  readonly bytesRead: number;
  /** Bytes taken so far from the files or streams themselves, for a progress bar. */
  readonly inputBytesRead: number;
  /** Their whole size; undefined where there is no telling. */
  readonly inputBytes: number | undefined;
  /** Packets may follow that are older by any time: an archive holds captures of the same time one after the other. */
  readonly goesBack?: boolean;
}

/** What {@link RecordReader.chainAt} found; a positive number is how many bytes from there it needs to tell. */
export const Chain = { found: 0, none: -1 } as const;

/** What {@link RecordReader.walk} returns where it met damage, after saying so with `corrupt` or `incomplete`. */
export const DAMAGED = 3;

/** Times outside of the years 1970 to 9999 are taken for nonsense. */
const MAX_SECONDS = 253_402_300_799;

/** Most zeros that a record begins with: those of a time, or of a block's type. */
const ZEROS_OF_A_RECORD = 3;

/**
 * What the readers of pcap and pcapng have in common: the window, the end of the file, and the search for the next good record after damage.
 * A format's reader brings `walk`, which takes good records, and `chainAt`, which tells a chain of good records from noise.
 */
export abstract class RecordReader implements CaptureReader {
  readonly packet: Packet;
  /** Where the next record should begin stands the file header of another capture, which is for another reader. */
  joined = false;
  /** The file header that is a record of its own in this format, not the beginning of another capture. */
  protected readonly ownHeader: CaptureFormat | null = null;
  protected readonly window: SlidingWindow;
  /** What was passed over in search of a good record; null while none is searched. */
  #debris: Debris | null = null;
  readonly #diagnostics: DiagnosticSink;
  /** The damaged record: what is wrong with it, where it begins, and the code to report if nothing good follows. */
  #damage = '';
  #damageOffset = 0;
  #damageCode: DiagnosticCode = 'capture-corrupt';

  /** `packet` is filled anew for each record, and numbered on. */
  constructor(window: SlidingWindow, packet: Packet, diagnostics: DiagnosticSink) {
    this.window = window;
    this.packet = packet;
    this.#diagnostics = diagnostics;
    this.#showWindow();
  }

  next(): Step {
    for (;;) {
      if (this.#debris !== null) {
        const found = this.#search(this.#debris);
        if (found !== Step.packet) return found;
      }
      const step = this.walk();
      if (step !== DAMAGED) return step;
    }
  }

  /** As {@link PacketReader.next}, but where a record is damaged it says so and returns {@link DAMAGED}. */
  protected abstract walk(): Step | typeof DAMAGED;

  /**
   * Whether plausible records begin at `bytes[offset]`: {@link Chain.found}, {@link Chain.none}, or how many bytes from `offset` on it takes to
   * tell, where the window ends before that and the file may not.
   */
  protected abstract chainAt(offset: number): number;

  async fill(): Promise<void> {
    await this.window.fill();
    this.#showWindow();
  }

  async close(): Promise<void> {
    await this.window.source.close();
  }

  get bytesRead(): number {
    return this.window.bytesRead;
  }

  get inputBytesRead(): number {
    return this.window.source.inputBytesRead;
  }

  get inputBytes(): number | undefined {
    return this.window.source.inputBytes;
  }

  /** For `walk`: comes back with more bytes at the window's start; where the file ends before there are `neededBytes`, it is damaged. `what` names the thing that is cut. */
  protected incomplete(neededBytes: number, what: string): Step | typeof DAMAGED {
    const window = this.window;
    if (!window.ended || this.atFileHeader()) return Step.starved;
    if (window.start === window.end) return this.#end();
    // A length field that lies looks like a file cut short. If good records follow, it was a lie.
    const available = window.end - window.start;
    return this.#beginSearch('capture-truncated', `the capture ends inside a ${what}: ${available} of ${neededBytes} bytes are there`);
  }

  /** For `walk`: the record at the window's start can't be right. */
  protected corrupt(damage: string): Step | typeof DAMAGED {
    return this.atFileHeader() ? Step.starved : this.#beginSearch('capture-corrupt', damage);
  }

  /** Whether a file header stands at the window's start, as where captures were put together by `cat`, or may stand there: `fill` tells. */
  protected atFileHeader(): boolean {
    const { buffer, start, end, ended } = this.window;
    const format = fileHeaderAt(buffer.view, start, end);
    if (format === 'cut') return !ended;
    this.joined = format !== null && format !== this.ownHeader;
    return this.joined;
  }

  /** Sets the time that the packet was captured; nonsense leaves it unknown and is reported. */
  protected setTime(seconds: number, nanos: number): void {
    const packet = this.packet;
    if (seconds >= 0 && seconds <= MAX_SECONDS) {
      packet.seconds = seconds;
      packet.nanos = nanos;
    } else {
      packet.seconds = Number.NaN;
      packet.nanos = 0;
      this.report('record-suspicious', `a time of ${seconds} seconds since 1970 is taken as unknown`, packet.fileOffset);
    }
  }

  /** Reports a packet with more captured bytes than it had on the wire. */
  protected reportLengths(capturedLength: number): void {
    const { originalLength, fileOffset } = this.packet;
    const message = `${capturedLength} bytes captured of a packet of ${originalLength}; all the captured ones are used`;
    this.report('record-suspicious', message, fileOffset);
  }

  /** Reports a diagnostic about the packet of the current number. */
  protected report(code: DiagnosticCode, message: string, fileOffset: number, bytes?: number, count?: number): void {
    const { capture, number } = this.packet;
    this.#diagnostics.report({
      code,
      message,
      capture,
      ...(number === 0 ? {} : { packet: number }),
      fileOffset,
      ...(bytes === undefined ? {} : { bytes }),
      ...(count === undefined ? {} : { count }),
    });
  }

  /** The window's bytes may have moved. */
  #showWindow(): void {
    this.packet.bytes = this.window.bytes;
    this.packet.buffer = this.window.buffer;
  }

  #beginSearch(code: DiagnosticCode, damage: string): typeof DAMAGED {
    const { window } = this;
    this.#debris = new Debris();
    this.#debris.pass(window.bytes[window.start] as number);
    this.#damage = damage;
    this.#damageCode = code;
    this.#damageOffset = window.offsetOf(window.start);
    window.start++;
    return DAMAGED;
  }

  /** Passes over bytes until a chain of good records begins, or another capture: then {@link Step.packet}. */
  #search(debris: Debris): Step {
    const { window } = this;
    while (window.start < window.end) {
      const zeros = countZeros(window.bytes, window.start, window.end) - ZEROS_OF_A_RECORD;
      if (zeros > 0) {
        debris.passZeros(zeros);
        window.start += zeros;
      }
      const chain = this.#goodAt(window.start);
      if (chain === Chain.found) {
        this.#debris = null;
        this.#reportSkipped(debris);
        return this.joined ? Step.starved : Step.packet;
      }
      if (chain !== Chain.none) return Step.starved;
      debris.pass(window.bytes[window.start] as number);
      window.start++;
    }
    if (!window.ended) return Step.starved;
    this.#debris = null;
    this.#reportLostRest(debris);
    return this.#end();
  }

  /** What {@link chainAt} says, or that another capture begins there. */
  #goodAt(offset: number): number {
    if (!this.atFileHeader()) return this.chainAt(offset);
    return this.joined ? Chain.found : FILE_HEADER_BYTES;
  }

  #reportSkipped(debris: Debris): void {
    if (this.#reportForeign(debris)) return;
    this.packet.number++;
    this.report('capture-corrupt', `${this.#damage}; skipped to the next plausible record`, this.#damageOffset, debris.length);
  }

  /** Nothing good follows the damaged record. What stopped the source, if anything did, is the better reason for a record that is cut. */
  #reportLostRest(debris: Debris): void {
    if (this.#reportForeign(debris)) return;
    const { failure } = this.window;
    this.packet.number++;
    if (this.#damageCode === 'capture-corrupt') {
      this.report('capture-corrupt', `${this.#damage}; no good record follows, the rest is lost`, this.#damageOffset, debris.length);
      return;
    }
    this.report(failure?.code ?? 'capture-truncated', failure?.message ?? this.#damage, this.#damageOffset, debris.length);
    this.window.failure = null;
  }

  /** Reports what was never a record; a damaged one counts, so that the numbers go on as they would have if it were the only one. */
  #reportForeign(debris: Debris): boolean {
    if (debris.isText) {
      this.report('record-suspicious', `text after the packet is ignored: ${debris.beginning}`, this.#damageOffset, debris.length);
      return true;
    }
    if (debris.isZeros) {
      const message = 'only zeros follow the packet, as after a crash: what was captured then was never written';
      this.report('capture-truncated', message, this.#damageOffset, debris.length);
    }
    return debris.isZeros;
  }

  #end(): Step {
    const failure = this.window.failure;
    if (failure !== null) {
      this.window.failure = null;
      this.packet.number++;
      this.report(failure.code, failure.message, this.window.offsetOf(this.window.end));
    }
    return Step.ended;
  }
}

/** How many zeros `bytes[start, end)` begins with. */
export function countZeros(bytes: Uint8Array, start: number, end: number): number {
  let at = start;
  while (at < end && bytes[at] === 0) at++;
  return at - start;
}
