import { unwrapped } from '../../base/text/no-break.ts';
import { suggestedPath } from '../../contract/capture-name.ts';
import type { SummaryRecord } from '../../contract/records.ts';
import { undecryptedConnections } from '../../contract/unread.ts';
import { type Diagnostic, type DiagnosticCode, diagnosticCodes } from '../../diagnostics.ts';
import type { SearchProgress, Totals } from '../../dissection/interfaces.ts';
import { type Pass, Reading } from '../../library/reading.ts';
import { MAX_FRAME_BYTES } from '../../limits.ts';
import { summaryLines } from '../../output/closing-lines.ts';
import { commandText } from '../../output/shell.ts';
import { wrapCommand, wrapText } from '../../output/wrap.ts';
import type { Redactor } from '../../redact/redactor.ts';
import { DUPLICATES_NOTE, SHOW_DUPLICATES } from '../../wording/duplicates.ts';
import { oneWayAdvice, undecryptedLines } from '../../wording/unread.ts';
import type { Arguments, Parsed } from '../arguments/command.ts';
import { filterOptionsOf } from '../arguments/filter-options.ts';
import type { captureOptions, dissectOptions } from '../arguments/options.ts';
import { ExitCode } from '../exit-code.ts';
import { reportFailedChecks, reportFailure } from '../failure.ts';
import { StdoutWriter } from '../io/stdout-writer.ts';
import type { Streams } from '../io/streams.ts';
import { OutputError } from '../io/write-all.ts';
import { ClosingNote } from './closing-note.ts';
import { Inputs } from './inputs.ts';
import type { InterfaceCapture } from './interface-capture.ts';
import { ProgressLine } from './progress.ts';
import { NOTE_PREFIX, noteText, Reporter } from './reporter.ts';
import { SearchStatus } from './search-status.ts';
import { FLUSH_WAIT_MILLIS, StopSignals } from './stop-signals.ts';
import { suggestedCommand } from './suggested-command.ts';

type RunArguments = Arguments<typeof captureOptions> &
  Pick<Parsed<typeof dissectOptions>, 'showSecrets' | 'api' | 'count' | 'local'> & {
    readonly failOn?: readonly string[] | undefined;
  };

/** Shows intermediate results on the terminal while packets are read. */
export interface LiveDisplay {
  start(recordNow: () => SummaryRecord): void;
  /** Restores the terminal. Safe to call more than once. */
  stop(): void;
}

export interface RunPass extends Pass {
  readonly display?: LiveDisplay;
  /** Nothing is printed until the captures end. Defaults to true for a pass that has an observer. */
  readonly printsAtEnd?: boolean;
  /** The output is the tables of `summary`, which stderr need not repeat. */
  readonly showsSummary?: boolean;
  /** Another pass reports the diagnostics of these captures. */
  readonly isRepeat?: boolean;
  /** What rules have thrown by the end of the run, by their codes. */
  readonly failedChecks?: ReadonlyMap<string, unknown>;
}

/** One execution of a command on its inputs. Adds signals, progress, stderr and the exit code to the library's {@link Reading}. */
export class Run {
  readonly streams: Streams;
  readonly inputs: Inputs;
  /** Set with `--redact`. Diagnostics are redacted automatically, but each command must redact its own output. */
  readonly redactor: Redactor | null;
  /** Writes to stdout. Flushed before each wait for input, and at the end. */
  readonly writer: StdoutWriter;
  /** The closing record of each pass that has ended, without repeats. */
  readonly records: SummaryRecord[] = [];
  readonly #parsed: RunArguments;
  /** One per pass. They buffer their diagnostics until the output is complete. */
  readonly #reporters: Reporter[] = [];
  /** Set only if stderr is a terminal, and neither `--verbose` nor `--quiet` is given. */
  readonly #closingNote: ClosingNote | null;
  #failedChecks: ReadonlyMap<string, unknown> = new Map();
  #hasNotes = false;
  #conclusion = '';
  /** A key log beside a capture whose TLS connections were not decrypted. */
  #keyLogHint: string | undefined;
  /** What to do about TLS connections that were not decrypted, until that has been said. */
  #keyAdvice: string[] = [];
  /** What to do about connections that were captured in one direction only, until that has been said. */
  #filterAdvice: string[] = [];
  #current: { readonly reading: Reading; readonly names: readonly string[]; stop(): void } | null = null;
  #progress: ProgressLine | null = null;
  #searchStatus: SearchStatus | null = null;
  #exitCode: ExitCode = ExitCode.ok;
  #signalCode: ExitCode | null = null;

  /** Resolves the inputs, calls `work` to read and print, writes the diagnostics to stderr, and returns the exit code. */
  static async of(parsed: RunArguments, streams: Streams, work: (run: Run) => Promise<void>): Promise<ExitCode> {
    const run = new Run(parsed, streams, await Inputs.resolve(parsed, streams), await redactorOf(parsed.redact));
    if (!parsed.noPager && !run.inputs.isLive) streams.allowPager();
    const { notes } = run.inputs;
    for (const note of run.#closingNote !== null && notes.length > 1 ? [notes.join('; ')] : notes) run.note([note]);
    try {
      await work(run);
      run.writer.flush();
    } catch (error) {
      return run.#fail(error);
    }
    run.#noteDuplicates();
    if (run.#closingNote === null) {
      run.note(run.#keyAdvice);
      for (const reporter of run.#reporters) reporter.close();
    } else run.#closeBriefly(run.#closingNote);
    run.note(run.#wrapped(run.takeFilterAdvice()));
    if (run.#keyLogHint !== undefined) {
      const keyLog = suggestedPath(run.#keyLogHint, run.redactor !== null);
      run.note([`there is a key log in the same folder; to use it, add ${unwrapped(commandText(['--keylog', keyLog]))}`]);
    }
    return run.#finish();
  }

  private constructor(parsed: RunArguments, streams: Streams, inputs: Inputs, redactor: Redactor | null) {
    this.#parsed = parsed;
    this.streams = streams;
    this.inputs = inputs;
    this.redactor = redactor;
    this.writer = new StdoutWriter((bytes) => {
      this.#searchStatus?.clear();
      streams.stdout(bytes);
    });
    this.#closingNote = streams.errorTerminal === null || parsed.verbose || parsed.quiet ? null : new ClosingNote();
  }

  get isQuiet(): boolean {
    return this.#parsed.quiet ?? false;
  }

  get isInterrupted(): boolean {
    return this.#signalCode !== null;
  }

  /** The exit code won't be 0. */
  get hasFailed(): boolean {
    return this.isInterrupted || this.#exitCode !== ExitCode.ok;
  }

  get hasSkippedDuplicates(): boolean {
    return this.records.some(({ duplicatesSkipped }) => duplicatesSkipped !== undefined);
  }

  /** The totals of the latest pass. */
  get totals(): Totals | undefined {
    return this.#current?.reading.totals;
  }

  /** What the latest pass did not read. */
  get unread(): SummaryRecord['unread'] {
    return this.#current?.reading.record.unread ?? [];
  }

  /** Reads the inputs, or some of them, to their end or until a signal or {@link stop}. */
  async read(pass: RunPass, inputs = this.inputs): Promise<SummaryRecord> {
    const { quiet = false, verbose = false, showSecrets = false, maxFrame: maxFrameBytes = MAX_FRAME_BYTES } = this.#parsed;
    const { display, observer, printsAtEnd = observer !== undefined, showsSummary = false } = pass;
    const { names, keyLogs } = inputs;
    this.#failedChecks = pass.failedChecks ?? this.#failedChecks;

    // The reporter outlives the pass, and a closure made here would keep the pass's model alive.
    const write = pass.isRepeat ? discard : this.#writeStderr.bind(this);
    const isLive = inputs.isLive && !printsAtEnd;
    const reporter = new Reporter({ captures: names, quiet, verbose, isLive, showsSummary, write });
    if (!pass.isRepeat) this.#reporters.push(reporter);

    const report = (diagnostic: Diagnostic) => {
      pass.diagnostics?.report(diagnostic);
      reporter.report(diagnostic);
      if (diagnosticCodes[diagnostic.code].severity === 'error') this.#closingNote?.markReported([diagnostic.code]);
    };
    const onWait = () => {
      this.writer.flush();
      return pass.onWait?.() ?? this.streams.drained();
    };
    const onSecretSearch = (progress: SearchProgress) => {
      this.writer.flush();
      this.#searchStatus?.update(progress);
    };

    const live = await startCapture(this.#parsed);
    const wired = { ...pass, onWait, onSecretSearch, diagnostics: { report }, redactor: this.redactor, countsAll: false };
    const selection = { filter: filterOptionsOf(this.#parsed), apis: this.#parsed.api, count: this.#parsed.count };
    const reading = new Reading(live ? [live.input] : names, { keyLogs, showSecrets, maxFrameBytes, ...selection }, wired);

    const stop = () => {
      display?.stop();
      live?.stop();
      reading.stop();
    };
    // Ctrl-C also reaches the writer of a pipe, and tcpdump writes its buffered packets only then.
    let flushTimer: NodeJS.Timeout | undefined;
    const stopAfterFlush = () => {
      display?.stop();
      live?.stop();
      flushTimer = setTimeout(() => {
        if (live === null) this.note([`stopped reading ${inputs.live} before its end; without -U, tcpdump may still hold packets back`]);
        stop();
      }, FLUSH_WAIT_MILLIS);
    };
    this.#current = { reading, names, stop };

    const showsStatus = !quiet && !display;
    this.#progress = showsStatus ? ProgressLine.of(inputs, this.streams, printsAtEnd, () => reading.totals) : null;
    this.#searchStatus = showsStatus ? new SearchStatus(this.streams, this.#progress) : null;
    if (live && showsStatus && this.#progress === null) this.#announceCapture(printsAtEnd);
    display?.start(() => reading.record);

    await this.interruptible(inputs.isLive ? stopAfterFlush : stop, async () => {
      await reading.run().finally(() => {
        clearTimeout(flushTimer);
        this.#searchStatus?.clear();
        this.#progress?.stop();
        stop();
      });
      await live?.report(reading.log);
    }).finally(() => {
      // Also after a failure, such as the user quitting the pager: losses may affect the output already shown.
      if (pass.isRepeat) return;
      this.records.push(reading.record);
      this.#closingNote?.addPass(reading.record, !printsAtEnd);
    });

    const { record, log } = reading;
    if (pass.isRepeat) return record;

    // If no capture could be opened, print only the errors and no closing summary.
    if (record.packets > 0 || !log.hasErrors) reporter.closingLines = this.#closingLines(record, pass);
    this.#prepareAdvice(record, pass, inputs, reporter);

    if (log.hasErrors) this.#exitCode ||= ExitCode.unreadable;
    if (log.hasLosses && this.#parsed.strict) this.#exitCode ||= ExitCode.lossy;
    return record;
  }

  #closingLines(record: SummaryRecord, { observer, apis }: RunPass): string[] {
    // An analysis reads many APIs, but counts the exchanges of one.
    const countedApi = observer !== undefined && apis === undefined ? 'DescribeConfigs' : undefined;
    return summaryLines(record, { countedApi, isTerminal: this.streams.errorTerminal !== null });
  }

  /** Stores what the end of the run says about connections that could not be read. */
  #prepareAdvice(record: SummaryRecord, { showsSummary }: RunPass, inputs: Inputs, reporter: Reporter): void {
    const filterAdvice = oneWayAdvice(record);
    const hasOneWay = filterAdvice.length > 0;
    if (hasOneWay && !showsSummary) this.#filterAdvice = filterAdvice;

    const hasUndecrypted = undecryptedConnections(record.unread).length > 0;
    const needsKeyLog = hasUndecrypted && inputs.keyLogs.length === 0;
    if (hasUndecrypted) this.#keyAdvice = undecryptedLines(record.unread);
    if (needsKeyLog) this.#keyLogHint = inputs.keyLogBeside;

    // If no Kafka traffic was read, the warnings explain why. TLS without a key log, or a missing direction, needs no such explanation.
    reporter.explainsResult = record.connections.kafka === 0 && !hasOneWay && !needsKeyLog;
  }

  /** Ends the pass that is being read, as if its captures ended here. */
  stop(): void {
    this.#current?.stop();
  }

  /** During `work` the first SIGINT or SIGTERM calls `stop`; at other times it kills the process. */
  async interruptible<T>(stop: () => void, work: () => Promise<T>): Promise<T> {
    const signals = new StopSignals(stop);
    try {
      return await work();
    } finally {
      signals.dispose();
      // Only a signal ends the capture of an interface, so its code would always hide that of `--fail-on`.
      const isNormalEnd = this.inputs.isInterface && this.#parsed.failOn !== undefined;
      if (!isNormalEnd) this.#signalCode = signals.exitCode ?? this.#signalCode;
    }
  }

  /** Prints lines on stderr now, unless `--quiet`. */
  note(lines: readonly string[]): void {
    if (this.isQuiet || lines.length === 0) return;
    this.#hasNotes = true;
    this.#writeStderr(noteText(lines));
  }

  /** Marks diagnostics that the output or a note has already covered, so that the closing note on a terminal omits them. */
  markReported(codes: readonly DiagnosticCode[]): void {
    if (codes.includes('not-kafka')) this.#keyAdvice = [];
    this.#closingNote?.markReported(codes);
  }

  /** Like {@link markReported}, for what stdout has said. A terminal is still told if stdout goes elsewhere. */
  markPrinted(codes: readonly DiagnosticCode[]): void {
    if (this.streams.terminal !== null || this.streams.errorTerminal === null) this.markReported(codes);
  }

  /** The sentences about a capture with only one direction of some connections. Empty if they don't apply, or were already taken. */
  takeFilterAdvice(): string[] {
    return this.#filterAdvice.splice(0).map((sentence) => `${sentence}.`);
  }

  /** Says that duplicates were left out. Unlike a {@link note}, it doesn't replace the status line. */
  #noteDuplicates(): void {
    if (this.isQuiet || !this.hasSkippedDuplicates) return;
    this.markReported(['exchanges-translated']);
    const command = wrapCommand(suggestedCommand(SHOW_DUPLICATES, this.inputs, this.redactor !== null), this.#stderrColumns - 2);
    this.streams.stderr(noteText([...this.#wrapped([DUPLICATES_NOTE]), ...command.map((line) => `  ${line}`)]));
  }

  get #stderrColumns(): number {
    return this.streams.errorTerminal?.columns || Number.POSITIVE_INFINITY;
  }

  /** The lines of a note, wrapped if stderr is a terminal. */
  #wrapped(sentences: readonly string[]): string[] {
    const lines = sentences.flatMap((sentence) => wrapText(sentence, this.#stderrColumns - NOTE_PREFIX.length));
    return lines.map((line, at) => (at === 0 ? line : `  ${line}`));
  }

  /** Sets the last line on stderr, and the exit code if that line is an error. */
  conclude(line: string, exitCode = this.#exitCode): void {
    this.#conclusion = noteText([line]);
    this.#exitCode = exitCode;
  }

  /** Records that a condition of `--fail-on` holds, if there are `reasons`. Call this before printing, which a closed pipe may end. */
  failOn(condition: string, reasons: readonly string[]): void {
    if (reasons.length === 0) return;
    this.noteOnCondition(condition, [...new Set(reasons)].join('. '));
    if (this.#exitCode !== ExitCode.unreadable) this.#exitCode = ExitCode.conditionHolds;
  }

  /** Adds a line about a condition of `--fail-on` to the end of stderr, even with `--quiet`. */
  noteOnCondition(condition: string, text: string): void {
    this.#conclusion += noteText(this.#wrapped([`--fail-on ${condition}: ${text}`]));
  }

  /** Prints the last lines on stderr, and returns the exit code. */
  #finish(): ExitCode {
    this.streams.stderr(this.#conclusion);
    if (this.#failedChecks.size > 0) return reportFailedChecks(this.#failedChecks, this.streams, this.redactor !== null);
    return this.#signalCode ?? this.#exitCode;
  }

  #announceCapture(printsAtEnd: boolean): void {
    const { live } = this.inputs;
    if (printsAtEnd) this.#writeStderr(noteText([`reading ${live}; Ctrl-C shows the result`]));
    else if (this.streams.errorTerminal !== null) this.#writeStderr(noteText([`listening on ${live}; press Ctrl-C to stop`]));
  }

  /** Prints errors, then losses. A run with neither gets one status line, unless it already has a note or a conclusion. */
  #closeBriefly(note: ClosingNote, isComplete = true): void {
    const printed = this.#reporters.flatMap((reporter) => reporter.closeBriefly(note));
    note.markReported(printed);
    const losses = note.lossLines(this.streams.errorTerminal?.columns || undefined);
    const isStatusWanted = isComplete && printed.length + losses.length === 0 && !this.#hasNotes && this.#conclusion === '';
    const status = isStatusWanted ? note.statusLine() : null;
    this.streams.stderr(noteText(status === null ? losses : [status]));
  }

  /** Reports an error, after flushing the output and the diagnostics collected so far. */
  #fail(error: unknown): ExitCode {
    try {
      this.writer.flush();
    } catch {
      // Report the original error, not this one.
    }
    this.#noteDuplicates();
    if (this.#closingNote === null) for (const reporter of this.#reporters) reporter.flush();
    else this.#closeBriefly(this.#closingNote, false);
    const at = this.#current?.reading.position;
    const code = reportFailure(error, this.streams, at && `${this.#current?.names[at.capture]} packet ${at.number}`);
    if (!(error instanceof OutputError && error.readerGone)) return code;
    return this.#parsed.failOn === undefined ? (this.#signalCode ?? code) : this.#finish();
  }

  /** Writes to stderr. Flushes stdout first, to keep the order on a terminal that shows both streams. */
  #writeStderr(text: string, isUrgent = false): void {
    this.writer.flush();
    this.#searchStatus?.clear();
    this.#progress?.clear();
    this.streams.stderr(text, isUrgent);
  }
}

async function startCapture({ interface: device, filter }: RunArguments): Promise<InterfaceCapture | null> {
  return device === undefined ? null : (await import('./interface-capture.ts')).InterfaceCapture.start(device, filter);
}

/** `key` is empty if `--redact` was given without a value. */
async function redactorOf(key: string | undefined): Promise<Redactor | null> {
  if (key === undefined) return null;
  const [{ Redactor }, { Pseudonyms }] = await Promise.all([import('../../redact/redactor.ts'), import('../../redact/pseudonyms.ts')]);
  return new Redactor(new Pseudonyms(key));
}

function discard(): void {}
