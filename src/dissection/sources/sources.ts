// Finds the sources of the captures, so that the same packets give the same answer however they were packed. A source is a run of packets in
// order, with one clock (`pipeline/capture/source.ts`). `openCaptures` merges all sources alike.
//
// 1. `preview.ts` takes a cheap look at the timestamps of each capture. `pipe-preview.ts` does that for a pipe, and keeps its bytes unless it
//    is live. An ordinary file needs no more, and is read as it is.
// 2. `survey.ts` reads the TCP headers of all captures, cuts them into stretches, and finds the segments that two stretches share.
// 3. `order.ts` decides which stretches are one source, and `clocks.ts` aligns the clocks of the sources.
// 4. `layouts.ts` says how each capture is to be read.

import { type CaptureInput, isStream } from '../../base/platform/open-source.ts';
import { type DiagnosticSink, ignoreDiagnostics } from '../../diagnostics.ts';
import { type Input, inputOf } from '../../pipeline/capture/input.ts';
import { type MergeOptions, openCaptures } from '../../pipeline/capture/open-captures.ts';
import type { CaptureReader } from '../../pipeline/capture/record-reader.ts';
import type { CaptureLayout } from '../../pipeline/capture/source.ts';
import type { ClockAlignment } from './clocks.ts';
import type { PipePreview } from './pipe-preview.ts';
import { previewFile, type Signs } from './preview.ts';

interface FindOptions {
  readonly alignsClocks: boolean;
  /** See `DissectOptions.printsAtEnd`. */
  readonly printsAtEnd: boolean;
}

/** The sources of a set of captures. They can be opened several times, unless a capture is live. */
export class Sources {
  #inputs: readonly (CaptureInput | Input)[];
  #layouts: readonly CaptureLayout[] = [];
  readonly #captures: readonly CaptureInput[];
  readonly #pipes: PipePreview[] = [];
  #isHurried = false;
  #isStopped = false;

  constructor(captures: readonly CaptureInput[]) {
    this.#captures = captures;
    this.#inputs = captures;
  }

  /** How many bytes the pipes have delivered during {@link find}. */
  get pipedBytes(): number {
    return this.#pipes.reduce((sum, { bytes }) => sum + bytes, 0);
  }

  /** The result is null unless clocks were compared. Problems with the captures are left for the main pass to report. */
  async find({ alignsClocks, printsAtEnd }: FindOptions): Promise<ClockAlignment | null> {
    const captures = this.#captures;
    // Opening the captures reports this mistake.
    if (captures.indexOf('-') !== captures.lastIndexOf('-')) return null;

    const opened = await Promise.all(captures.map((capture) => this.#inputOf(capture, printsAtEnd)));
    const inputs = opened.map(({ input }) => input);
    this.#inputs = inputs;
    if (!(await this.#needsSurvey(opened, alignsClocks))) return null;

    const [{ survey }, { layOut }] = await Promise.all([import('./survey.ts'), import('./layouts.ts')]);
    const { layouts, alignment } = layOut(await survey(inputs, () => this.#isStopped), alignsClocks);
    this.#layouts = layouts;
    return alignment;
  }

  open(diagnostics: DiagnosticSink, options: MergeOptions = {}): Promise<CaptureReader> {
    return openCaptures(this.#inputs, diagnostics, { ...options, layouts: this.#layouts });
  }

  /** Stops waiting for the end of the pipes, as if they were live. */
  hurry(): void {
    this.#isHurried = true;
    for (const pipe of this.#pipes) pipe.giveUp();
  }

  /** Ends {@link find} early. The sources must not be opened afterwards. */
  stop(): void {
    this.#isStopped = true;
    this.hurry();
  }

  async close(): Promise<void> {
    for (const pipe of this.#pipes) await pipe.close();
  }

  async #inputOf(capture: CaptureInput, isPatient: boolean): Promise<Opened> {
    const input = await inputOf(capture);
    if (input.canReopen || !(await isStream(capture))) return { input, isLive: false, signs: null };

    const pipe = new (await import('./pipe-preview.ts')).PipePreview(input);
    this.#pipes.push(pipe);
    if (this.#isHurried) pipe.giveUp();
    const kept = await pipe.read(isPatient);
    return { input: kept, isLive: !kept.canReopen, signs: pipe.signs };
  }

  async #needsSurvey(opened: readonly Opened[], alignsClocks: boolean): Promise<boolean> {
    if (this.#isStopped || opened.some(({ isLive }) => isLive)) return false;
    if (alignsClocks && opened.length > 1) return true;

    const options = { inputCount: opened.length, isStopped: () => this.#isStopped };
    for (const { input, signs } of opened) {
      const { goesBack, hasSeveralParts } = signs ?? (await previewFile(input, options));
      if (goesBack || (alignsClocks && hasSeveralParts)) return true;
    }
    return false;
  }
}

interface Opened {
  readonly input: Input;
  /** It can be read only once. */
  readonly isLive: boolean;
  /** Null for a file, which hasn't been looked at yet. */
  readonly signs: Signs | null;
}

/** Opens files again for a pass over their packets, which come in the same order as for the main command. It reports nothing. */
export async function openSources(files: readonly string[], signal?: AbortSignal): Promise<CaptureReader> {
  const sources = new Sources(files);
  signal?.addEventListener('abort', () => sources.stop());
  await sources.find({ alignsClocks: false, printsAtEnd: true });
  return signal?.aborted ? openCaptures([], ignoreDiagnostics) : sources.open(ignoreDiagnostics);
}
