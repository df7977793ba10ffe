// Finds the sources of the captures, so that the same packets give the same answer however they were packed. A source is a run of packets in
// order, with one clock (`pipeline/capture/source.ts`). `openCaptures` merges all sources alike.
//
// 1. `preview.ts` takes a cheap look at the timestamps of each capture. `pipe-preview.ts` does that for a pipe, and keeps its bytes unless it
//    is live. An ordinary file needs no more, and is read as it is.
// 2. `survey.ts` reads the TCP headers of all captures, cuts them into stretches, and finds the segments that two stretches share.
// 3. `order.ts` decides which stretches are one source, and `clocks.ts` aligns the clocks of the sources.
// 4. `layouts.ts` says how each capture is to be read.
//
// The preview sees only a part of a large file, since reading it twice would slow down every ordinary one. The main pass then watches for the
// same signs, and makes the survey when it sees one. If the survey finds other sources, the pass is abandoned (`surveys.ts`), and the captures
// are read again. `provisional.ts` keeps the second pass from repeating what the first has shown.

import { sumOf } from '../../base/collections.ts';
import { type CaptureInput, isStream } from '../../base/platform/open-source.ts';
import { type DiagnosticSink, ignoreDiagnostics } from '../../diagnostics.ts';
import { MAX_MEMBER_SEARCH_BYTES } from '../../limits.ts';
import { type Input, inputOf } from '../../pipeline/capture/input.ts';
import { type MergeOptions, openCaptures } from '../../pipeline/capture/open-captures.ts';
import type { Packet } from '../../pipeline/capture/packet.ts';
import type { CaptureReader } from '../../pipeline/capture/record-reader.ts';
import type { CaptureLayout } from '../../pipeline/capture/source.ts';
import type { ClockAlignment } from './clocks.ts';
import type { Layouts } from './layouts.ts';
import type { PipePreview } from './pipe-preview.ts';
import { previewFile, Signs } from './preview.ts';
import type { Survey } from './survey.ts';
import { Surveys } from './surveys.ts';

interface FindOptions {
  readonly alignsClocks: boolean;
  /** See `DissectOptions.printsAtEnd`. */
  readonly printsAtEnd: boolean;
  /** The caller calls {@link Sources.watch}, and can read the captures again. Otherwise all their timestamps are read first. */
  readonly watches?: boolean;
}

/** The sources of a set of captures. They can be opened several times, unless a capture is live. */
export class Sources {
  #inputs: readonly Input[] | null = null;
  #layouts: readonly CaptureLayout[] = [];
  readonly #captures: readonly CaptureInput[];
  readonly #surveys: Surveys;
  #alignsClocks = false;
  /** What the main pass has seen of each capture; null once the sources are certain. */
  #watched: readonly Signs[] | null = null;
  readonly #pipes: PipePreview[] = [];
  #isHurried = false;
  #isStopped = false;

  constructor(captures: readonly CaptureInput[], surveys = new Surveys()) {
    this.#captures = captures;
    this.#surveys = surveys;
  }

  /** False if {@link find} has seen only a part of the packets, until {@link check} is called. */
  get areCertain(): boolean {
    return this.#watched === null;
  }

  /** How many bytes the pipes have delivered during {@link find}. */
  get pipedBytes(): number {
    return sumOf(this.#pipes, ({ bytes }) => bytes);
  }

  /** The result is null unless clocks were compared. Problems with the captures are left for the main pass to report. */
  async find({ alignsClocks, printsAtEnd, watches = false }: FindOptions): Promise<ClockAlignment | null> {
    const captures = this.#captures;
    // Opening the captures reports this mistake.
    if (captures.indexOf('-') !== captures.lastIndexOf('-')) return null;

    const opened = await Promise.all(captures.map((capture) => this.#inputOf(capture, printsAtEnd)));
    this.#inputs = opened.map(({ input }) => input);
    this.#alignsClocks = alignsClocks;
    if (this.#isStopped || opened.some(({ isLive }) => isLive)) return null;

    const known = this.#surveys.of(captures);
    // A pipe is kept for one pass only.
    const mayReadAgain = watches && this.#pipes.length === 0;
    if (known === null && !(await this.#needsSurvey(opened, mayReadAgain, printsAtEnd))) return null;

    const { layouts, alignment } = await layOut(known ?? (await this.#survey()), alignsClocks);
    this.#layouts = layouts;
    return alignment;
  }

  /** Call this for each packet of the main pass. If it returns true, call {@link check} before the packet is used. */
  watch(packet: Packet): boolean {
    if (this.#watched === null) return false;

    const signs = this.#watched[packet.capture] as Signs;
    signs.add(packet);
    return signs.callForSurvey(this.#alignsClocks);
  }

  /** Reads the captures to their end, beside the main pass. Returns whether they have other sources than that pass has assumed. */
  async check(): Promise<boolean> {
    const watched = this.#watched;
    if (watched === null) return false;

    this.#watched = null;
    let needsSurvey = watched.some((signs) => signs.callForSurvey(this.#alignsClocks));
    for (const input of this.#inputs ?? []) needsSurvey ||= (await this.#preview(input, true)).callForSurvey(this.#alignsClocks);
    if (!needsSurvey) return false;

    const { layouts, alignment } = await layOut(await this.#survey(), this.#alignsClocks);
    return !this.#isStopped && (alignment !== null || layouts.some(({ split }) => split !== null));
  }

  open(diagnostics: DiagnosticSink, options: MergeOptions = {}): Promise<CaptureReader> {
    return openCaptures(this.#inputs ?? this.#captures, diagnostics, { ...options, layouts: this.#layouts });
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

  async #needsSurvey(opened: readonly Opened[], mayReadAgain: boolean, printsAtEnd: boolean): Promise<boolean> {
    if (this.#alignsClocks && opened.length > 1) return true;

    let isComplete = true;
    for (const { input, signs: ofPipe } of opened) {
      let signs = ofPipe ?? (await this.#preview(input, !mayReadAgain));
      // Exchanges that were printed can't be put in order later, so a join is worth a search.
      const isSearched = !printsAtEnd && !signs.isComplete && !signs.goesBack;
      if (isSearched && (await this.#hasJoinedMember(input))) signs = await this.#preview(input, true);

      if (signs.callForSurvey(this.#alignsClocks)) return true;
      isComplete &&= signs.isComplete;
    }

    if (!isComplete) this.#watched = opened.map(() => new Signs());
    return false;
  }

  #preview(input: Input, isThorough: boolean): Promise<Signs> {
    return previewFile(input, { inputCount: this.#captures.length, isThorough, isStopped: () => this.#isStopped });
  }

  async #hasJoinedMember(input: Input): Promise<boolean> {
    const { hasJoinedMember } = await import('../../pipeline/capture/compression/joined-members.ts');
    return hasJoinedMember(input, MAX_MEMBER_SEARCH_BYTES / this.#captures.length, () => this.#isStopped);
  }

  async #survey(): Promise<Survey> {
    const { survey } = await import('./survey.ts');
    const found = await survey(this.#inputs ?? [], () => this.#isStopped);
    if (!this.#isStopped) this.#surveys.add(this.#captures, found);
    return found;
  }
}

async function layOut(survey: Survey, alignsClocks: boolean): Promise<Layouts> {
  return (await import('./layouts.ts')).layOut(survey, alignsClocks);
}

interface Opened {
  readonly input: Input;
  /** It can be read only once. */
  readonly isLive: boolean;
  /** Null for a file, which hasn't been looked at yet. */
  readonly signs: Signs | null;
}

/** Opens files again for a pass over their packets, which come in the same order as in the earlier passes. It reports nothing. */
export async function openSources(files: readonly string[], surveys = new Surveys()): Promise<CaptureReader> {
  const survey = surveys.of(files);
  const layouts = survey === null ? [] : (await layOut(survey, false)).layouts;
  return openCaptures(files, ignoreDiagnostics, { layouts });
}
