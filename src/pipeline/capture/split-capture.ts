// Reads the sources of one capture as if they were separate files. Each packet keeps the number and the offset that it has in the capture.
//
// A pass over the capture serves all runs that have joined it: while one asks for its next packet, those of the others are queued. That is
// enough for runs that lie close together. If the queues grow too long, the run with the longest leaves the pass, and begins another one
// when its turn comes.

import { viewOf } from '../../base/wire/bytes.ts';
import type { DiagnosticSink } from '../../diagnostics.ts';
import { MAX_QUEUED_SOURCE_BYTES } from '../../limits.ts';
import { MergedCapture } from './merged-capture.ts';
import { copyPacket, MergedReader } from './merged-reader.ts';
import { emptyPacket, nanosBetween, type Packet, type PacketTime, Step } from './packet.ts';
import type { CaptureReader } from './record-reader.ts';
import type { Run, Source, Split } from './source.ts';

/** The memory of a queued packet besides its bytes. */
const QUEUED_PACKET_BYTES = 512;

/** Opens the whole capture from its start. If that fails, reports the problem and returns null. */
type PassOpener = (diagnostics: DiagnosticSink) => Promise<CaptureReader | null>;

/** One reading of the whole capture. */
interface Pass {
  readonly reader: CaptureReader;
  /** The number of the latest packet that it has read. */
  number: number;
}

export class SplitCapture {
  readonly #split: Split;
  readonly #open: PassOpener;
  readonly #diagnostics: DiagnosticSink;
  readonly #readers = new Map<Run, RunReader>();
  readonly #passes = new Set<Pass>();
  /** How far the furthest pass has come. */
  readonly #furthest = { number: 0, bytesRead: 0, inputBytesRead: 0 };
  /** The sum over all queues. */
  queuedBytes = 0;

  constructor(split: Split, open: PassOpener, diagnostics: DiagnosticSink) {
    this.#split = split;
    this.#open = open;
    this.#diagnostics = diagnostics;
    for (const { number, runs } of split.sources) for (const run of runs) this.#readers.set(run, new RunReader(this, run, number));
  }

  open({ runs }: Source): CaptureReader {
    const merged = runs.map(({ start }, index) => MergedCapture.startingAt(start, index));
    return new MergedReader(merged, undefined, async ({ index }) => this.#readers.get(runs[index] as Run) ?? null);
  }

  async close(): Promise<void> {
    for (const reader of this.#readers.values()) reader.leavePass();
    await this.closeUnusedPasses();
  }

  /** Begins a pass, which all runs without one join. Returns false if the capture can't be opened. */
  async beginPass(): Promise<boolean> {
    await this.closeUnusedPasses();

    let pass: Pass | null = null;
    // Only the pass that comes to a place first reports what is wrong there.
    const isFirst = () => (pass?.number ?? 0) >= this.#furthest.number;
    const reader = await this.#open({ report: (diagnostic) => isFirst() && this.#diagnostics.report(diagnostic) });
    if (reader === null) return false;

    pass = { reader, number: 0 };
    this.#passes.add(pass);
    for (const each of this.#readers.values()) if (!each.isEnded) each.pass ??= pass;
    return true;
  }

  async closeUnusedPasses(): Promise<void> {
    const used = new Set(this.#readers.values().map(({ pass }) => pass));
    for (const pass of this.#passes.difference(used)) {
      this.#passes.delete(pass);
      await pass.reader.close();
    }
  }

  /** Reads on to the next packet of one run, which is then the current packet of the pass. */
  readFor(asking: RunReader, pass: Pass): Step {
    const { reader } = pass;
    let step = reader.next();
    for (; step === Step.packet; step = reader.next()) {
      const { packet } = reader;
      pass.number = packet.number;
      this.#furthest.number = Math.max(this.#furthest.number, packet.number);

      const owner = this.#readers.get(this.#split.runOf(packet));
      if (owner?.pass !== pass || packet.number <= owner.packet.number) continue;
      if (owner === asking) break;

      owner.enqueue(packet);
      if (this.queuedBytes > MAX_QUEUED_SOURCE_BYTES) this.#readerWithLongestQueue().leavePass();
    }

    this.#countProgress(asking, reader);
    return step;
  }

  #readerWithLongestQueue(): RunReader {
    return this.#readers.values().reduce((one, other) => (other.queuedBytes > one.queuedBytes ? other : one));
  }

  /** Each byte counts once, for the run that was the first to need it. */
  #countProgress(asking: RunReader, { bytesRead, inputBytesRead }: CaptureReader): void {
    const furthest = this.#furthest;
    asking.bytesRead += Math.max(0, bytesRead - furthest.bytesRead);
    asking.inputBytesRead += Math.max(0, inputBytesRead - furthest.inputBytesRead);
    furthest.bytesRead = Math.max(furthest.bytesRead, bytesRead);
    furthest.inputBytesRead = Math.max(furthest.inputBytesRead, inputBytesRead);
  }
}

/** The time of a source's first packet. */
export function startOf({ runs }: Source): PacketTime {
  return runs.map(({ start }) => start).reduce((one, other) => (nanosBetween(one, other) < 0 ? other : one));
}

class RunReader implements CaptureReader {
  readonly packet = emptyPacket();
  readonly inputBytes = undefined;
  bytesRead = 0;
  inputBytesRead = 0;
  pass: Pass | null = null;
  isEnded = false;
  queuedBytes = 0;
  readonly #capture: SplitCapture;
  readonly #run: Run;
  readonly #source: number;
  /** The queue: packets are pushed to `#arrived`, and popped from `#due`, which is in reverse order. */
  #arrived: Packet[] = [];
  #due: Packet[] = [];
  /** Holds the bytes of the current packet, since other runs may move the pass on before it is used. */
  #bytes = new Uint8Array();
  #view = viewOf(this.#bytes);

  constructor(capture: SplitCapture, run: Run, source: number) {
    this.#capture = capture;
    this.#run = run;
    this.#source = source;
  }

  next(): Step {
    if (this.isEnded || this.packet.number >= this.#run.lastNumber) return Step.ended;

    const queued = this.#dequeue();
    if (queued !== undefined) return this.#take(queued);
    if (this.pass === null) return Step.starved;

    const step = this.#capture.readFor(this, this.pass);
    return step === Step.packet ? this.#take(this.pass.reader.packet) : step;
  }

  async fill(): Promise<void> {
    if (this.pass !== null) await this.pass.reader.fill();
    else if (!(await this.#capture.beginPass())) this.isEnded = true;
  }

  async close(): Promise<void> {
    this.isEnded = true;
    this.leavePass();
    await this.#capture.closeUnusedPasses();
  }

  enqueue(packet: Packet): void {
    const bytes = packet.bytes.slice(packet.start, packet.end);
    this.#arrived.push({ ...packet, bytes, view: this.#view, start: 0, end: bytes.length });
    this.#countQueued(QUEUED_PACKET_BYTES + bytes.length);
  }

  leavePass(): void {
    this.pass = null;
    this.#arrived = [];
    this.#due = [];
    this.#countQueued(-this.queuedBytes);
  }

  #dequeue(): Packet | undefined {
    if (this.#due.length === 0 && this.#arrived.length > 0) this.#due = this.#arrived.splice(0).reverse();

    const packet = this.#due.pop();
    if (packet !== undefined) this.#countQueued(-QUEUED_PACKET_BYTES - packet.end);
    return packet;
  }

  #countQueued(bytes: number): void {
    this.queuedBytes += bytes;
    this.#capture.queuedBytes += bytes;
  }

  #take(from: Packet): Step {
    const length = from.end - from.start;
    if (length > this.#bytes.length) {
      this.#bytes = new Uint8Array(2 * length);
      this.#view = viewOf(this.#bytes);
    }
    this.#bytes.set(from.bytes.subarray(from.start, from.end));

    const { packet } = this;
    copyPacket(from, packet);
    packet.bytes = this.#bytes;
    packet.view = this.#view;
    packet.start = 0;
    packet.end = length;
    packet.hasOtherTap = from.hasOtherTap;
    packet.source = this.#source;
    return Step.packet;
  }
}
