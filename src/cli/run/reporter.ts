import { captureName } from '../../contract/capture-name.ts';
import { type Diagnostic, type DiagnosticCode, type DiagnosticSink, diagnosticCodes } from '../../diagnostics.ts';
import { DIAGNOSTICS_SHOWN_PER_CODE } from '../../limits.ts';
import { safeText } from '../../output/safe-text.ts';

/** Diagnostics about the inputs themselves. They are printed at once, so that the user doesn't learn of them only after a long run. */
const URGENT: ReadonlySet<DiagnosticCode> = new Set(['capture-unreadable', 'key-log-unreadable', 'key-log-found']);
/** `summary` has rows for these. */
const IN_SUMMARY: ReadonlySet<DiagnosticCode> = new Set([
  'capture-unsorted',
  'not-kafka',
  'requests-not-captured',
  'responses-not-captured',
  'sensitive-value-exposed',
  'api-versions-fallback',
]);

/** These messages give their count themselves. */
const COUNT_IN_MESSAGE: ReadonlySet<DiagnosticCode> = new Set(['connection-evicted', 'answer-limited', 'packets-dropped']);

export function isUrgent({ code }: Diagnostic): boolean {
  return URGENT.has(code);
}

/** Settings of a {@link Reporter}. */
export interface ReporterOptions {
  /** Names of the captures as given, by index. */
  readonly captures: readonly string[];
  /** Print errors only. */
  readonly quiet: boolean;
  /** Print every diagnostic, as it occurs. */
  readonly verbose: boolean;
  /** The input may never end: print the first diagnostic of each kind as it occurs. */
  readonly isLive?: boolean;
  /** Leave out what the tables of `summary` already show. */
  readonly showsSummary?: boolean;
  /** Receives whole lines, including line feeds, in which terminal control characters are escaped. */
  readonly write: (text: string, isUrgent?: boolean) => void;
}

/** A group of diagnostics whose messages differ only in numbers and quoted names. */
interface Kind {
  /** The text of the first diagnostic; null if it has already been printed. */
  readonly line: string | null;
  repeats: number;
}

/** The diagnostics of a pass that wait for the end of the output. */
export interface BufferedDiagnostics {
  /** The lines for stderr: one per kind, with the first position and a count of the rest. Empty for a code if all have been printed. */
  readonly diagnostics: ReadonlyMap<DiagnosticCode, string>;
  /** The numbers of the diagnostics that only `--verbose` prints. */
  readonly notices: ReadonlyMap<DiagnosticCode, number>;
}

/** Prints the diagnostics of a pass that can't wait, and buffers the others. */
export class Reporter implements DiagnosticSink {
  readonly #options: ReporterOptions;
  readonly #kinds = new Map<DiagnosticCode, Map<string, Kind>>();
  readonly #notices = new Map<DiagnosticCode, number>();

  constructor(options: ReporterOptions) {
    this.#options = options;
  }

  report(diagnostic: Diagnostic): void {
    const { quiet, verbose, showsSummary } = this.#options;
    const { code } = diagnostic;
    const { severity } = diagnosticCodes[code];
    if (quiet && severity !== 'error') return;
    if (verbose || URGENT.has(code)) this.#print(code, this.#lineOf(diagnostic));
    else if (isRoutine(diagnostic) || (showsSummary && IN_SUMMARY.has(code))) return;
    else if (severity === 'info' || code === 'sensitive-value-exposed') this.#notices.set(code, (this.#notices.get(code) ?? 0) + 1);
    else this.#collect(diagnostic);
  }

  get buffered(): BufferedDiagnostics {
    const diagnostics = new Map(Array.from(this.#kinds, ([code, kinds]) => [code, kindsText(code, kinds.values())]));
    return { diagnostics, notices: this.#notices };
  }

  #collect(diagnostic: Diagnostic): void {
    const { code, message, capture, stream, count = 1 } = diagnostic;
    const kinds = this.#kinds.get(code) ?? new Map<string, Kind>();
    this.#kinds.set(code, kinds);
    // Group file-level diagnostics per capture, so that each damaged file is named. Group those about connections across all captures.
    const pattern = `${stream === undefined ? capture : ''} ${message.replaceAll(/"[^"]*"|\d+/g, '')}`;
    const key = kinds.has(pattern) || kinds.size < DIAGNOSTICS_SHOWN_PER_CODE - 1 ? pattern : '';
    const known = kinds.get(key);
    if (known !== undefined) known.repeats += count;
    // Capture programs count their drops when they end, so the closing text follows at once.
    else if (this.#options.isLive && code !== 'packets-dropped') {
      this.#print(code, this.#lineOf(diagnostic));
      kinds.set(key, { line: null, repeats: 0 });
    } else kinds.set(key, { line: this.#lineOf(diagnostic), repeats: 0 });
  }

  #lineOf(diagnostic: Diagnostic): string {
    const where = position(diagnostic, this.#options.captures);
    return `${where === '' ? '' : `${where}: `}${diagnostic.code}: ${[diagnostic.message, ...details(diagnostic)].join(', ')}`;
  }

  #print(code: DiagnosticCode, text: string): void {
    this.#options.write(diagnosticText(code, text), URGENT.has(code));
  }
}

function kindsText(code: DiagnosticCode, kinds: Iterable<Kind>): string {
  let text = '';
  let unprinted = 0;
  for (const { line, repeats } of kinds) {
    if (line === null) unprinted += repeats;
    else text += diagnosticText(code, repeats === 0 ? line : `${line}; and ${repeats} more (--verbose prints each)`);
  }
  return unprinted === 0 ? text : text + diagnosticText(code, `${code}: ${unprinted} more (--verbose prints each)`);
}

function diagnosticText(code: DiagnosticCode, line: string): string {
  return noteText([`${diagnosticCodes[code].severity}: ${line}`]);
}

/** Nearly every capture has requests and responses that its start, its end or a closed connection cut off. */
function isRoutine({ unreadReason }: Diagnostic): boolean {
  return unreadReason === 'capture-edge' || unreadReason === 'connection-closed';
}

export const NOTE_PREFIX = 'kafka-dissect: ';

/** Formats lines as one block for stderr, with the program name in front. */
export function noteText(lines: readonly string[]): string {
  return lines.length === 0 ? '' : `${NOTE_PREFIX}${lines.map(safeText).join('\n')}\n`;
}

/** Indents the lines after the first, which give its details. */
export function withIndentedDetails(lines: readonly string[]): string[] {
  return lines.map((line, at) => (at === 0 ? line : `  ${line}`));
}

function position(diagnostic: Diagnostic, captures: readonly string[]): string {
  const parts: string[] = [];
  if (diagnostic.capture !== undefined) parts.push(captureName(captures, diagnostic.capture));
  if (diagnostic.packet !== undefined) parts.push(`packet ${diagnostic.packet}`);
  else if (diagnostic.fileOffset !== undefined) parts.push(`offset ${diagnostic.fileOffset}`);
  return parts.join(' ');
}

function details(diagnostic: Diagnostic): string[] {
  const { connection, stream, streamOffset, path, count = 1 } = diagnostic;
  if (COUNT_IN_MESSAGE.has(diagnostic.code)) return [];
  const parts: string[] = [];
  if (count > 1) parts.push(`${count} times`);
  if (connection !== undefined) parts.push(connection);
  else if (stream !== undefined) parts.push(`stream ${stream}`);
  if (streamOffset !== undefined) parts.push(`stream offset ${streamOffset}`);
  if (path !== undefined && path !== '') parts.push(path);
  return parts;
}
