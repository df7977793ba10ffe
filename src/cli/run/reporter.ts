import { captureName } from '../../contract/capture-name.ts';
import { type Diagnostic, type DiagnosticCode, type DiagnosticSink, diagnosticCodes } from '../../diagnostics.ts';
import { DIAGNOSTICS_SHOWN_PER_CODE } from '../../limits.ts';
import { safeText } from '../../output/safe-text.ts';
import type { ClosingNote } from './closing-note.ts';

/** What the inputs turned out to be, which nobody should learn of only after a long run. */
const URGENT: ReadonlySet<DiagnosticCode> = new Set(['capture-unreadable', 'key-log-unreadable', 'key-log-found']);
/** `summary` has rows for these. */
const IN_SUMMARY: ReadonlySet<DiagnosticCode> = new Set(['not-kafka', 'sensitive-value-exposed', 'api-versions-fallback']);

/** Warnings whose message says how to correct the command, so that a terminal shows them in full. */
const ACTIONABLE: ReadonlySet<DiagnosticCode> = new Set(['topic-id-unnamed', 'key-log-damaged']);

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
  /** Takes whole lines, line feeds included. Nothing that a terminal could act on is in them. */
  readonly write: (text: string) => void;
}

/** Diagnostics whose messages differ only in numbers and quoted names. */
interface Kind {
  /** The line of the first; null if it is printed already. */
  readonly line: string | null;
  repeats: number;
}

/** Prints diagnostics on stderr, after the output: one line for each kind, with the position of the first and the number of the others. */
export class Reporter implements DiagnosticSink {
  /** The closing summary; null where the pass didn't come so far. */
  closingLines: readonly string[] | null = null;
  /** The warnings say why nothing was found, so that a terminal shows them in full. */
  explainsResult = false;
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
    else if (diagnostic.atEdge || (showsSummary && IN_SUMMARY.has(code))) return;
    else if (severity === 'info' || code === 'sensitive-value-exposed') this.#notices.set(code, (this.#notices.get(code) ?? 0) + 1);
    else this.#collect(diagnostic);
  }

  /** Prints the diagnostics that were held back. */
  flush(): void {
    for (const [code, kinds] of this.#kinds) {
      let unprinted = 0;
      for (const { line, repeats } of kinds.values()) {
        if (line === null) unprinted += repeats;
        else this.#print(code, repeats === 0 ? line : `${line}; and ${repeats} more (--verbose prints each)`);
      }
      if (unprinted > 0) this.#print(code, `${code}: ${unprinted} more (--verbose prints each)`);
    }
    this.#kinds.clear();
  }

  /** Prints the diagnostics that were held back, the count of hidden notices, and the closing summary. */
  close(): void {
    const { quiet, showsSummary, verbose, write } = this.#options;
    this.flush();
    if (quiet || this.closingLines === null) return;
    const counts = [...this.#notices].map(([code, count]) => `${code} ${count}`);
    if (counts.length > 0) write(noteText([`hidden notices: ${counts.join(', ')} (--verbose prints each)`]));
    if (verbose || !showsSummary) write(noteText(this.closingLines));
  }

  /** Instead of {@link close}, for a terminal: prints the errors, and leaves the warnings to the note. Returns the codes that it printed. */
  closeBriefly(note: ClosingNote): DiagnosticCode[] {
    for (const code of [...this.#kinds.keys(), ...this.#notices.keys()]) {
      const { severity, lost } = diagnosticCodes[code];
      if (severity === 'error' || ACTIONABLE.has(code) || this.explainsResult) continue;
      this.#kinds.delete(code);
      if (severity === 'warning' && !lost) note.addWarning(code);
    }
    const printed = [...this.#kinds.keys()];
    this.flush();
    return printed;
  }

  #collect(diagnostic: Diagnostic): void {
    const { code, message, capture, stream, count = 1 } = diagnostic;
    const kinds = this.#kinds.get(code) ?? new Map<string, Kind>();
    this.#kinds.set(code, kinds);
    // Each damaged file is named; a connection's trouble is the same in whichever file.
    const pattern = `${stream === undefined ? capture : ''} ${message.replaceAll(/"[^"]*"|\d+/g, '')}`;
    const key = kinds.has(pattern) || kinds.size < DIAGNOSTICS_SHOWN_PER_CODE - 1 ? pattern : '';
    const known = kinds.get(key);
    if (known !== undefined) known.repeats += count;
    else if (this.#options.isLive) {
      this.#print(code, this.#lineOf(diagnostic));
      kinds.set(key, { line: null, repeats: 0 });
    } else kinds.set(key, { line: this.#lineOf(diagnostic), repeats: 0 });
  }

  #lineOf(diagnostic: Diagnostic): string {
    const where = position(diagnostic, this.#options.captures);
    return `${where === '' ? '' : `${where}: `}${diagnostic.code}: ${[diagnostic.message, ...details(diagnostic)].join(', ')}`;
  }

  #print(code: DiagnosticCode, text: string): void {
    this.#options.write(`kafka-dissect: ${diagnosticCodes[code].severity}: ${safeText(text)}\n`);
  }
}

/** Lines as one block for stderr. */
export function noteText(lines: readonly string[]): string {
  return lines.length === 0 ? '' : `kafka-dissect: ${lines.map(safeText).join('\n')}\n`;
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
  const parts: string[] = [];
  if (count > 1) parts.push(`${count} times`);
  if (connection !== undefined) parts.push(connection);
  else if (stream !== undefined) parts.push(`stream ${stream}`);
  if (streamOffset !== undefined) parts.push(`stream offset ${streamOffset}`);
  if (path !== undefined && path !== '') parts.push(path);
  return parts;
}
