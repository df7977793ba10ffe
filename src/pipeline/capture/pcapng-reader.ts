import type { DiagnosticSink } from '../../diagnostics.ts';
import { MAX_INTERFACES, MAX_RECORD_BYTES, MAX_SEARCHED_RECORD_BYTES } from '../../limits.ts';
import { EXTRACT_MARK, NOTHING_LEFT_OUT, parseExtractComment } from './extract-note.ts';
import { type Packet, Step } from './packet.ts';
import { type PcapngInterface, parseInterface } from './pcapng-interface.ts';
import { commentsIn, droppedPackets, PACKET_DROPS, STATISTICS_DROPS } from './pcapng-option.ts';
import { UnitSplitter } from './pcapng-time.ts';
import { Chain, type DAMAGED, RecordReader } from './record-reader.ts';
import type { SlidingWindow } from './sliding-window.ts';

/** Block types that mean something here (draft-ietf-opsawg-pcapng, section 11.1); all others are skipped. */
const Block = {
  interface: 1,
  obsoletePacket: 2,
  simplePacket: 3,
  statistics: 5,
  enhancedPacket: 6,
  journal: 9,
  secrets: 10,
  custom: 0x0bad,
  /** Not to be copied into other files. */
  ownCustom: 0x40000bad,
  sectionHeader: 0x0a0d0d0a,
} as const;
/** Types 1 to 10 are registered: what a search takes for a block, beside custom ones. */
const LAST_REGISTERED_TYPE = 10;

const BYTE_ORDER_MAGIC = 0x1a2b3c4d;
const SECTION_HEADER_BYTES = 28;
const SECTION_OPTIONS_OFFSET = 24;
const INTERFACE_BYTES = 20;
const STATISTICS_OPTIONS_OFFSET = 20;
const MIN_BLOCK_BYTES = 12;
/** A simple packet block's bytes before and after its data; then those of an enhanced or obsolete one. */
const SIMPLE_DATA_OFFSET = 12;
const PACKET_DATA_OFFSET = 28;
const TRAILER_BYTES = 4;
const KNOWN_MAJOR_VERSION = 1;
/** Blocks in a row, with their lengths at both ends, that noise won't give. */
const CHAIN_BLOCKS = 2;

/** "TLSK": a key log (draft-ietf-opsawg-pcapng, section 4.7). */
const TLS_KEY_LOG = 0x544c534b;
const SECRETS_DATA_OFFSET = 16;

/** Takes the secrets that captures bring. */
export interface SecretsSink {
  /** The capture with this index may hold secrets, before or after the packets that need them. */
  mayCome(capture: number): void;
  /** Bytes of a TLS key log, borrowed until the call returns. */
  keyLog(bytes: Uint8Array): void;
  /** Takes in what it was given, so that a long key log need not be kept. Only between packets. */
  settle?(): Promise<void>;
}

/** Reads the blocks of a pcapng capture: sections of either byte order, each with interfaces of its own. The window stands at the first section header. */
export class PcapngReader extends RecordReader {
  protected override readonly ownHeader = 'pcapng';
  #littleEndian = true;
  /** The section's version is known. */
  #known = false;
  /** The section is an extract: comments of its packets say what was left out. */
  #isExtract = false;
  /** By number; undefined where a description can't be used. */
  #interfaces: (PcapngInterface | undefined)[] = [];
  /** Packets that each interface is known to have dropped: its statistics count those again that blocks of packets told of. */
  #dropped = new Map<number, number>();
  readonly #time = new UnitSplitter();
  readonly #secrets: SecretsSink | null;

  constructor(window: SlidingWindow, packet: Packet, diagnostics: DiagnosticSink, secrets: SecretsSink | null = null) {
    super(window, packet, diagnostics);
    this.#secrets = secrets;
    secrets?.mayCome(packet.capture);
  }

  protected override walk(): Step | typeof DAMAGED {
    const window = this.window;
    for (;;) {
      const { view } = window.buffer;
      const offset = window.start;
      const available = window.end - offset;
      if (available < MIN_BLOCK_BYTES) return this.incomplete(MIN_BLOCK_BYTES, 'block header');
      const little = this.#byteOrderAt(offset, this.#littleEndian);
      if (little === null) return this.corrupt('a section header without a byte-order magic');
      const type = view.getUint32(offset, little);
      const length = view.getUint32(offset + 4, little);
      if (length < MIN_BLOCK_BYTES || length % 4 !== 0 || length > MAX_RECORD_BYTES) {
        return this.corrupt(`a block length of ${length} bytes is invalid`);
      }
      if (available < length) return this.incomplete(length, 'block');
      const trailer = view.getUint32(offset + length - TRAILER_BYTES, little);
      if (trailer !== length) return this.corrupt(`a block of ${length} bytes says at its end that it has ${trailer}`);
      this.#littleEndian = little;
      window.start = offset + length;
      if (this.#block(type, offset, length)) return Step.packet;
    }
  }

  protected override chainAt(offset: number): number {
    const window = this.window;
    let at = offset;
    let little = this.#littleEndian;
    for (let block = 0; block < CHAIN_BLOCKS; block++) {
      if (at + MIN_BLOCK_BYTES > window.end) {
        if (!window.ended) return at + MIN_BLOCK_BYTES - offset;
        return block > 0 && at === window.end ? Chain.found : Chain.none;
      }
      const order = this.#byteOrderAt(at, little);
      if (order === null) return Chain.none;
      little = order;
      if (!isRegistered(window.buffer.view.getUint32(at, little))) return Chain.none;
      const length = window.buffer.view.getUint32(at + 4, little);
      if (length < MIN_BLOCK_BYTES || length % 4 !== 0 || length > MAX_SEARCHED_RECORD_BYTES) return Chain.none;
      if (at + length > window.end) {
        if (!window.ended) return at + length - offset;
        return block > 0 ? Chain.found : Chain.none;
      }
      if (window.buffer.view.getUint32(at + length - TRAILER_BYTES, little) !== length) return Chain.none;
      at += length;
    }
    return Chain.found;
  }

  /** Whether the block at `offset` is little-endian: the `current` order, or for a section header its own; null where that isn't one. */
  #byteOrderAt(offset: number, current: boolean): boolean | null {
    const { view } = this.window.buffer;
    if (view.getUint32(offset, true) !== Block.sectionHeader) return current;
    if (view.getUint32(offset + 8, true) === BYTE_ORDER_MAGIC) return true;
    return view.getUint32(offset + 8, false) === BYTE_ORDER_MAGIC ? false : null;
  }

  /** Takes a whole block; true if it gives a packet. */
  #block(type: number, offset: number, length: number): boolean {
    if (type === Block.sectionHeader) {
      this.#beginSection(offset, length);
      return false;
    }
    if (!this.#known) return false;
    switch (type) {
      case Block.enhancedPacket:
        return this.#packet(offset, length, 4);
      case Block.simplePacket:
        return this.#simplePacket(offset, length);
      case Block.obsoletePacket:
        return this.#packet(offset, length, 2);
      case Block.interface:
        this.#interface(offset, length);
        return false;
      case Block.statistics:
        this.#statistics(offset, length);
        return false;
      case Block.secrets:
        this.#keyLog(offset, length);
        return false;
      case Block.journal:
      case Block.custom:
      case Block.ownCustom:
        // Wireshark gives them numbers among those of packets (pcapng_read in its wiretap/pcapng.c).
        this.packet.number++;
        return false;
      default:
        return false;
    }
  }

  #beginSection(offset: number, length: number): void {
    const fileOffset = this.window.offsetOf(offset);
    this.#interfaces = [];
    this.#dropped = new Map();
    this.#known = false;
    this.packet.extract = null;
    if (length < SECTION_HEADER_BYTES) {
      this.report('capture-corrupt', 'a section header that is too short; its section is skipped', fileOffset, length);
      return;
    }
    const major = this.window.buffer.view.getUint16(offset + 12, this.#littleEndian);
    const minor = this.window.buffer.view.getUint16(offset + 14, this.#littleEndian);
    this.#known = major === KNOWN_MAJOR_VERSION;
    this.#isExtract = this.#comments(offset + SECTION_OPTIONS_OFFSET, offset + length).some((comment) => comment.startsWith(EXTRACT_MARK));
    if (!this.#known) {
      this.report(
        'capture-unreadable',
        `a section of pcapng version ${major}.${minor}, of which only 1 is known; it is skipped`,
        fileOffset,
      );
    }
  }

  #interface(offset: number, length: number): void {
    const fileOffset = this.window.offsetOf(offset);
    if (length < INTERFACE_BYTES) {
      this.report('capture-corrupt', 'an interface description that is too short; it is skipped', fileOffset, length);
      this.#interfaces.push(undefined);
      return;
    }
    if (this.#interfaces.length < MAX_INTERFACES) {
      this.#interfaces.push(parseInterface(this.window.buffer.view, offset, offset + length, this.#littleEndian));
    }
  }

  /** Interface statistics count from the beginning of the capture on, and may come again. */
  #statistics(offset: number, length: number): void {
    if (length < STATISTICS_OPTIONS_OFFSET + TRAILER_BYTES) return;
    const { view } = this.window.buffer;
    const number = view.getUint32(offset + 8, this.#littleEndian);
    const options = offset + STATISTICS_OPTIONS_OFFSET;
    const dropped = droppedPackets(view, options, offset + length - TRAILER_BYTES, this.#littleEndian, STATISTICS_DROPS);
    const more = dropped - (this.#dropped.get(number) ?? 0);
    if (more <= 0 || number >= this.#interfaces.length) return;
    this.#dropped.set(number, dropped);
    const message = `${more} packets were dropped while capturing, as the statistics of interface ${number} say`;
    this.report('packets-dropped', message, this.window.offsetOf(offset), undefined, more);
  }

  #keyLog(offset: number, length: number): void {
    const { buffer, bytes } = this.window;
    if (length < SECRETS_DATA_OFFSET + TRAILER_BYTES || buffer.view.getUint32(offset + 8, this.#littleEndian) !== TLS_KEY_LOG) return;
    const from = offset + SECRETS_DATA_OFFSET;
    const size = buffer.view.getUint32(offset + 12, this.#littleEndian);
    this.#secrets?.keyLog(bytes.subarray(from, Math.min(from + size, offset + length - TRAILER_BYTES)));
  }

  /** An enhanced or an obsolete packet block: they differ in how long the interface's number is. */
  #packet(offset: number, length: number, interfaceBytes: 2 | 4): boolean {
    const { view } = this.window.buffer;
    const little = this.#littleEndian;
    if (length < PACKET_DATA_OFFSET + TRAILER_BYTES) return this.#unusable(offset, length, 'a packet block that is too short');
    const capturedLength = view.getUint32(offset + 20, little);
    if (capturedLength > length - PACKET_DATA_OFFSET - TRAILER_BYTES) {
      return this.#unusable(offset, length, `a captured length of ${capturedLength} bytes in a block of ${length}`);
    }
    const number = interfaceBytes === 4 ? view.getUint32(offset + 8, little) : view.getUint16(offset + 8, little);
    const described = this.#interfaces[number];
    if (described === undefined) return this.#unknownInterface(offset, number, capturedLength);
    this.#give(offset, PACKET_DATA_OFFSET, capturedLength, view.getUint32(offset + 24, little), described);
    const time = this.#time;
    time.split(view.getUint32(offset + 12, little), view.getUint32(offset + 16, little), described.unitsPerSecond);
    this.setTime(time.seconds + described.offsetSeconds, time.nanos);
    const options = offset + PACKET_DATA_OFFSET + ((capturedLength + 3) & ~3);
    if (options < offset + length - TRAILER_BYTES) this.#droppedBefore(options, offset + length - TRAILER_BYTES, number);
    if (this.#isExtract) this.#noteExtract(options, offset + length);
    return true;
  }

  /** Says what the options of a packet's block tell of packets dropped before it. */
  #droppedBefore(options: number, end: number, number: number): void {
    const dropped = droppedPackets(this.window.buffer.view, options, end, this.#littleEndian, PACKET_DROPS);
    if (dropped === 0) return;
    this.#dropped.set(number, (this.#dropped.get(number) ?? 0) + dropped);
    this.report(
      'packets-dropped',
      `${dropped} packets were dropped just before this one, as its block says`,
      this.packet.fileOffset,
      undefined,
      dropped,
    );
  }

  /** Takes the note among the options of a packet's block. */
  #noteExtract(options: number, end: number): void {
    this.packet.extract = null;
    for (const comment of this.#comments(options, end)) this.packet.extract ??= parseExtractComment(comment);
    this.packet.extract ??= NOTHING_LEFT_OUT;
  }

  #comments(options: number, end: number): string[] {
    const { bytes, buffer } = this.window;
    return commentsIn(bytes, buffer.view, options, end - TRAILER_BYTES, this.#littleEndian);
  }

  /** A simple packet block: of the first interface, without a time, its captured length left to be worked out. */
  #simplePacket(offset: number, length: number): boolean {
    if (length < SIMPLE_DATA_OFFSET + TRAILER_BYTES) return this.#unusable(offset, length, 'a packet block that is too short');
    const originalLength = this.window.buffer.view.getUint32(offset + 8, this.#littleEndian);
    const described = this.#interfaces[0];
    const available = length - SIMPLE_DATA_OFFSET - TRAILER_BYTES;
    if (described === undefined) return this.#unknownInterface(offset, 0, Math.min(originalLength, available));
    const snaplen = described.snaplen === 0 ? available : described.snaplen;
    this.#give(offset, SIMPLE_DATA_OFFSET, Math.min(originalLength, snaplen, available), originalLength, described);
    this.packet.seconds = Number.NaN;
    this.packet.nanos = 0;
    return true;
  }

  #give(offset: number, dataOffset: number, capturedLength: number, originalLength: number, described: PcapngInterface): void {
    const packet = this.packet;
    packet.number++;
    packet.start = offset + dataOffset;
    packet.end = offset + dataOffset + capturedLength;
    packet.originalLength = originalLength;
    packet.linkType = described.linkType;
    // An extract has one interface for all that are alike.
    packet.hasOtherTap = this.#interfaces.length > 1 || this.#isExtract;
    packet.fcsBytes = described.fcsBytes;
    packet.fine = described.unitsPerSecond > 1_000_000;
    packet.fileOffset = this.window.offsetOf(offset);
    if (capturedLength > originalLength) this.reportLengths(capturedLength);
  }

  /** Counts and reports a packet that can't be used; its block's own lengths are good, so nothing else is lost. */
  #unusable(offset: number, length: number, what: string): false {
    this.packet.number++;
    this.report('capture-corrupt', `${what} is invalid; the block is skipped`, this.window.offsetOf(offset), length);
    return false;
  }

  #unknownInterface(offset: number, number: number, capturedLength: number): false {
    this.packet.number++;
    this.report(
      'interface-unknown',
      `a packet of interface ${number}, which no block describes`,
      this.window.offsetOf(offset),
      capturedLength,
    );
    return false;
  }
}

function isRegistered(type: number): boolean {
  return (type >= 1 && type <= LAST_REGISTERED_TYPE) || type === Block.sectionHeader || type === Block.custom || type === Block.ownCustom;
}
