import { type ByteSource, SourceError, type SourceWarning } from '../../base/platform/byte-source.ts';
import { type CaptureInput, inputName, isFile, openSource } from '../../base/platform/open-source.ts';
import { SummedBuffer } from '../../base/wire/summed-buffer.ts';
import type { DiagnosticSink } from '../../diagnostics.ts';
import { CaptureError } from '../../errors.ts';
import { MAX_NESTED_FORMATS, MERGED_READ_BYTES, READ_BYTES } from '../../limits.ts';
import { quoted } from './debris.ts';
import type { CaptureFormat } from './file-header.ts';
import { DESCRIBED_BYTES, describeForeign } from './foreign-format.ts';
import { isKeyLog } from './foreign-text.ts';
import { JoinedReader } from './joined-reader.ts';
import { findCapture } from './leading-text.ts';
import { KeyLogFound, readKeyLog } from './packed-key-log.ts';
import { emptyPacket, type Packet } from './packet.ts';
import type { SecretsSink } from './pcapng-reader.ts';
import type { CaptureReader } from './record-reader.ts';
import { SlidingWindow, windowBuffer } from './sliding-window.ts';
import { type ReadFormat, SNIFF_BYTES, sniff } from './sniff.ts';
import { isPackedPrinted, isPrinted } from './terminal.ts';
import { TerminalSource } from './terminal-source.ts';

/** A small file may still grow, or be compressed. */
const MIN_READ_BYTES = 4096;

/** Which of several captures this is, and where what is found in it goes. */
export interface OpenOptions {
  readonly capture: number;
  readonly diagnostics: DiagnosticSink;
  /** Bytes read at once; {@link READ_BYTES} by default. */
  readonly readBytes?: number;
  /** Called with the source before its first bytes are awaited: a pipe may never give any, and who gives up closes it. */
  readonly onSource?: (source: ByteSource) => void;
  /** Where secrets go that the capture holds. */
  readonly secrets?: SecretsSink;
}

/**
 * Opens a capture: pcap or pcapng, plain or compressed, told by its content and never by its name. Throws a {@link CaptureError} where it can't
 * be opened or isn't one; damage further on goes to the diagnostics while reading.
 */
export async function openCapture(input: CaptureInput, options: OpenOptions): Promise<CaptureReader> {
  const source = await openSource(input);
  options.onSource?.(source);
  return readCapture(source, inputName(input), options, (await isFile(input)) ? () => openSource(input) : null);
}

/** Like {@link openCapture}, with bytes from anywhere. Closes the source where it throws. */
export async function readCapture(
  source: ByteSource,
  name: string,
  options: OpenOptions,
  reopen: Reopen | null = null,
): Promise<CaptureReader> {
  try {
    const packet = { ...emptyPacket(), capture: options.capture };
    return await recognize(windowOn(source, options), { ...options, name, packet, outer: [], reopen });
  } catch (error) {
    await source.close();
    throw error;
  }
}

/** A small file among several gets a buffer of its own size, outside of WebAssembly memory: a folder may have thousands open at once. */
function windowOn(source: ByteSource, { readBytes }: OpenOptions): SlidingWindow {
  const { inputBytes = Number.POSITIVE_INFINITY } = source;
  if (readBytes === undefined || inputBytes >= readBytes) return new SlidingWindow(source, readBytes ?? READ_BYTES);
  const smallReadBytes = Math.min(readBytes, Math.max(MIN_READ_BYTES, inputBytes));
  return new SlidingWindow(source, smallReadBytes, new SummedBuffer(new Uint8Array(2 * smallReadBytes)));
}

/** Gives the same bytes again, from their beginning. */
type Reopen = () => Promise<ByteSource>;

const ignore = () => {};

/** What goes along while a file is unpacked. */
interface Opening extends OpenOptions {
  readonly name: string;
  /** The one that all its captures fill. */
  readonly packet: Packet;
  /** The formats around the bytes at hand, from the outermost on. */
  readonly outer: readonly ReadFormat[];
  /** For the bytes at hand; null where they pass by once, as through a pipe. */
  readonly reopen: Reopen | null;
  /** The open captures of the archives around the bytes at hand. */
  readonly reading?: Set<CaptureReader>;
}

async function recognize(window: SlidingWindow, opening: Opening): Promise<CaptureReader> {
  await window.require(SNIFF_BYTES);
  const format = sniff(window.buffer.view, window.start, window.end);
  if (format === 'zip') return unpack(format, window, opening);
  if (format === 'gzip' || format === 'zstd')
    return isPackedPrinted(window)
      ? unpack(format, undoTerminal(window, opening), { ...opening, reopen: through(opening.reopen, (input) => new TerminalSource(input)) })
      : unpack(format, window, opening);
  if (format === null) {
    const before = await findCapture(window);
    if (before === null && (await (await import('./tar-archive.ts')).isTar(window))) return unpack('tar', window, opening);
    if (before === null) throw await notCapture(window, opening);
    passText(window, before, opening);
  }
  const read = (await isPrinted(window)) ? undoTerminal(window, opening) : window;
  return JoinedReader.open(read, opening.packet, opening).catch((error: unknown) => {
    throw error instanceof SourceError ? new CaptureError(opening.name, error.message, { cause: error, problem: error.problem }) : error;
  });
}

/** Says what the file is instead of a capture. A key log in an archive is read. */
async function notCapture(window: SlidingWindow, opening: Opening): Promise<CaptureError> {
  const { name, outer, secrets } = opening;
  await window.require(DESCRIBED_BYTES);
  // A stream that stops at once says more about itself than about what is missing.
  const { failure } = window;
  if (failure !== null) return new CaptureError(name, failure.message, { cause: failure, problem: failure.problem });
  const start = window.bytes.subarray(window.start, Math.min(window.end, window.start + DESCRIBED_BYTES));
  const isArchived = outer.includes('zip') || outer.includes('tar');
  if (secrets && isArchived && isKeyLog(start) && (await import('../../base/platform/ciphers.ts')).canDecrypt) {
    await readKeyLog(window, secrets);
    return window.failure === null ? new KeyLogFound(name) : notCapture(window, opening);
  }
  const around = outer.at(-1);
  const isCompressed = around === 'gzip' || around === 'zstd';
  return new CaptureError(name, `${isCompressed ? `inside of ${around}: ` : ''}${describeForeign(start)}`, {
    problem: start.length === 0 ? 'empty' : start.length < SNIFF_BYTES ? 'cut-off' : 'unreadable',
  });
}

/** Moves the window to a capture that begins behind text. */
function passText(window: SlidingWindow, bytes: number, { capture, diagnostics }: Opening): void {
  const text = quoted(window.bytes.subarray(window.start, window.start + bytes));
  diagnostics.report({ code: 'record-suspicious', message: `the capture begins at byte ${bytes + 1}, behind ${text}`, capture, bytes });
  window.start += bytes;
}

function undoTerminal(window: SlidingWindow, { capture, diagnostics }: Opening): SlidingWindow {
  const message =
    'a terminal put a CR before each LF, which is undone; leave out the -t of docker, kubectl or ssh, that gives it a terminal';
  diagnostics.report({ code: 'record-suspicious', message, capture });
  return new SlidingWindow(new TerminalSource(window), window.readBytes);
}

/** Reads what is inside. */
async function unpack(format: Exclude<ReadFormat, CaptureFormat>, window: SlidingWindow, opening: Opening): Promise<CaptureReader> {
  const { name, outer, capture, diagnostics } = opening;
  if (outer.length === MAX_NESTED_FORMATS)
    throw new CaptureError(name, `this is ${[format, ...outer.toReversed()].join(' inside of ')}; unpack it first`);
  const warn: SourceWarning = (code, message, bytes) => diagnostics.report({ code, message, capture, bytes });
  const inner = { ...opening, outer: [...outer, format] };
  if (format === 'zip' || format === 'tar') return openArchive(format, window, inner, warn);
  const Source = format === 'gzip' ? (await import('./gzip-source.ts')).GzipSource : (await import('./zstd-source.ts')).ZstdSource;
  const reopen = through(opening.reopen, (input) => new Source(input, ignore));
  return recognize(new SlidingWindow(new Source(window, warn), window.readBytes), { ...inner, reopen });
}

/** Reopens what a filter, such as a decompressor, makes of some bytes. */
function through(reopen: Reopen | null, filter: (input: SlidingWindow) => ByteSource): Reopen | null {
  return reopen && (async () => filter(await reopenedWindow(reopen)));
}

async function reopenedWindow(reopen: Reopen): Promise<SlidingWindow> {
  const window = new SlidingWindow(await reopen(), MERGED_READ_BYTES);
  await window.require(SNIFF_BYTES);
  return window;
}

/** The captures of an archive: merged by time where it can be reopened, else in its own order. */
async function openArchive(format: 'zip' | 'tar', window: SlidingWindow, opening: Opening, warn: SourceWarning): Promise<CaptureReader> {
  const { name, capture, diagnostics, packet, reopen, reading = new Set() } = opening;
  const filesIn = format === 'zip' ? (await import('./zip-archive.ts')).zippedFiles : (await import('./tar-archive.ts')).tarredFiles;
  const archiveIn = (input: SlidingWindow, warning: SourceWarning) => ({ input: input.source, files: filesIn(input, warning) });
  if (reopen === null) {
    // A key log may follow its capture.
    opening.secrets?.mayCome(capture);
    const { readBytes } = window;
    // Its files are read one after the other.
    const buffer = windowBuffer(readBytes);
    const { ArchiveReader } = await import('./archive-reader.ts');
    const open = (source: ByteSource) => recognize(new SlidingWindow(source, readBytes, buffer), opening);
    return new ArchiveReader(archiveIn(window, warn), packet, diagnostics, open).open(name);
  }
  const { mergeArchive } = await import('./merged-archive.ts');
  const merged = await mergeArchive(archiveIn(window, ignore), {
    ...{ name, capture, diagnostics, reading },
    reopen: async (warning) => archiveIn(await reopenedWindow(reopen), warning),
    read: (input, again, context) => recognize(input, { ...opening, packet: { ...emptyPacket(), capture }, reopen: again, ...context }),
  });
  return merged ?? openArchive(format, await reopenedWindow(reopen), { ...opening, reopen: null }, warn);
}
