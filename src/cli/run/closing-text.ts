import { unwrapped } from '../../base/text/no-break.ts';
import { countText, pluralize } from '../../base/text/quantities.ts';
import { suggestedPath } from '../../contract/capture-name.ts';
import type { SummaryRecord } from '../../contract/records.ts';
import { hasUnreadableCapture, isOneWay, undecryptedConnections } from '../../contract/unread.ts';
import { type DiagnosticCode, diagnosticCodes } from '../../diagnostics.ts';
import { summaryLines } from '../../output/closing-lines.ts';
import { commandText } from '../../output/shell.ts';
import { wrapCommand, wrapText } from '../../output/wrap.ts';
import { droppedPacketsAdvice } from '../../wording/dropped-packets.ts';
import { copiesNote } from '../../wording/duplicates.ts';
import { withoutResponseCounts } from '../../wording/reasons.ts';
import { oneWayAdvice, recordUnreadTexts, undecryptedLines } from '../../wording/unread.ts';
import { ExitCode } from '../exit-code.ts';
import type { Outcome, PassResult } from './outcome.ts';
import { NOTE_PREFIX, noteText } from './reporter.ts';

export interface ClosingSettings {
  readonly ending: 'finished' | 'stdout-closed' | 'failed';
  /** Without `--quiet` and `--verbose`, a terminal gets the brief text, and a pipe or file the full one. */
  readonly detail: 'quiet' | 'brief' | 'full' | 'verbose';
  /** Null if stderr is not a terminal. A terminal of unknown size has 0 columns. */
  readonly terminal: { readonly columns: number } | null;
  readonly isRedacted: boolean;
  /** The command line that also shows the exchanges that were skipped as duplicates. */
  readonly duplicatesCommand: string;
}

/** Warnings that say how to correct the command or its input. They are printed in full even on a terminal. */
const ACTIONABLE: ReadonlySet<DiagnosticCode> = new Set([
  'topic-id-unnamed',
  'topic-name-inferred',
  'key-log-damaged',
  'capture-unsorted',
  'version-newer',
]);

/** Words for the codes that would otherwise seem to be about the whole capture. */
const WARNING_WORDS: Partial<Record<DiagnosticCode, string>> = {
  'not-kafka': 'some connections could not be read as Kafka',
  'version-unsupported': "some requests have a version that this tool can't decode",
  'exchanges-translated': 'some exchanges are there twice, because of a proxy or NAT',
  'sensitive-value-exposed': 'a secret was sent in plain text',
};

/** What stderr says after the output. A run that ended early still reports its losses, but gives no totals and little advice. */
export function closingText(outcome: Outcome, settings: ClosingSettings): string {
  const { ending, detail, terminal } = settings;
  const columns = terminal?.columns || Number.POSITIVE_INFINITY;
  const interruption = outcome.interruption === null ? '' : interruptionNote(outcome.interruption, terminal);
  const conclusions = ending === 'failed' ? '' : conclusionsText(outcome, columns);
  if (detail === 'quiet') return outcome.passes.map(diagnosticsText).join('') + interruption + conclusions;

  const duplicates = outcome.skippedCopies > 0 ? duplicatesText(outcome.skippedCopies, settings.duplicatesCommand, columns) : '';
  const report = detail === 'brief' ? briefText(outcome, settings, columns) : fullText(outcome, settings);
  const advice = ending === 'finished' ? captureFilterAdvice(outcome, columns) + keyLogAdvice(outcome, settings) : '';
  return duplicates + report + dropsAdvice(outcome, columns) + advice + interruption + conclusions;
}

export function interruptionNote(text: string, terminal: ClosingSettings['terminal']): string {
  return noteText(wrapped([`warning: ${text}`], terminal?.columns || Number.POSITIVE_INFINITY));
}

/** The undecrypted connections, and then the diagnostics and totals of each pass. */
function fullText({ passes, records, reported }: Outcome, settings: ClosingSettings): string {
  if (settings.ending !== 'finished') return passes.map(diagnosticsText).join('');

  const undecrypted = reported.has('not-kafka') ? [] : undecryptedLines(records.findLast(hasUndecrypted)?.unread ?? []);
  return noteText(undecrypted) + passes.map((pass) => diagnosticsText(pass) + fullTotalsText(pass, settings)).join('');
}

function diagnosticsText({ diagnostics }: PassResult): string {
  return [...diagnostics.values()].join('');
}

function fullTotalsText(
  { record, exitCode, notices, showsSummary, countedApis, isAnalysis }: PassResult,
  { detail }: ClosingSettings,
): string {
  if (record.packets === 0 && exitCode === ExitCode.unreadable) return '';

  const counts = [...notices].map(([code, count]) => `${code} ${count}`);
  const noticesText = counts.length === 0 ? '' : noteText([`hidden notices: ${counts.join(', ')} (--verbose prints each)`]);
  if (showsSummary && detail !== 'verbose') return noticesText;
  return noticesText + noteText(summaryLines(record, { countedApis, isAnalysis }));
}

/** Errors, then losses. A run with neither gets one status line, unless it already has a note or a conclusion. */
function briefText(outcome: Outcome, { ending }: ClosingSettings, columns: number): string {
  const shown = outcome.passes.flatMap((pass) => [...pass.diagnostics].filter(([code]) => isShownInFull(code, pass)));
  const shownText = shown.map(([, text]) => text).join('');
  const reported = new Set([...outcome.reported, ...shown.map(([code]) => code)]);
  if (outcome.skippedCopies > 0) reported.add('exchanges-translated');
  const isUnreported = (code: DiagnosticCode) => !reported.has(code) && diagnosticCodes[code].severity !== 'error';

  const losses = outcome.records.flatMap(({ unread }) => recordUnreadTexts(unread.filter(({ diagnostic }) => isUnreported(diagnostic))));
  const lossLines = losses.flatMap((loss) => wrapText(loss, columns - 2)).map(indented);
  if (losses.length > 0) return shownText + noteText(['warning: the output may be incomplete (details: --verbose)', ...lossLines]);

  const hasOtherLines = shown.length > 0 || outcome.hasPrintedNote || outcome.conclusions.length > 0;
  if (hasOtherLines || ending !== 'finished') return shownText;
  return statusText(outcome.passes.at(-1), outcome.passes.flatMap(warningsWithoutLoss).filter(isUnreported));
}

function isShownInFull(code: DiagnosticCode, pass: PassResult): boolean {
  if (diagnosticCodes[code].severity === 'error' || ACTIONABLE.has(code)) return true;

  // If no Kafka traffic was read, the warnings explain why. TLS without a key log, or a missing direction, needs no such explanation.
  return pass.exitCode !== null && pass.record.connections.kafka === 0 && !pass.record.unread.some(isOneWay) && !needsKeyLog(pass);
}

function warningsWithoutLoss(pass: PassResult): DiagnosticCode[] {
  const codes = [...pass.diagnostics.keys(), ...pass.notices.keys()].filter((code) => !isShownInFull(code, pass));
  return codes.filter((code) => diagnosticCodes[code].severity === 'warning' && !diagnosticCodes[code].lost);
}

function statusText(lastPass: PassResult | undefined, warnings: readonly DiagnosticCode[]): string {
  const hasTotals = lastPass?.printsAtEnd === false && !hasUnreadableCapture(lastPass.record.unread);
  const parts = hasTotals ? [briefTotals(lastPass.record)] : [];

  const phrases = Array.from(new Set(warnings), (code) => WARNING_WORDS[code] ?? `some packets have the warning ${code}`);
  if (phrases.length > 0) parts.push(`warning: ${phrases.join('; ')} (see --verbose)`);
  return parts.length === 0 ? '' : noteText([parts.join('; ')]);
}

/** `12 exchanges (1 unanswered) in 65 packets`, or with filters `3 of 12 exchanges in 65 packets`. */
function briefTotals(record: SummaryRecord): string {
  const { filteredOut = 0, packets } = record;
  const { complete, partial, unanswered } = record.exchanges;
  const printed = complete + partial + unanswered;
  const exchanges = `${filteredOut === 0 ? '' : `${countText(printed)} of `}${pluralize(printed + filteredOut, 'exchange')}`;
  const unusual = [[partial, 'partial'] as const, ...withoutResponseCounts(record)].flatMap(([count, words]) =>
    count === 0 ? [] : `${countText(count)} ${words}`,
  );
  return `${exchanges}${unusual.length === 0 ? '' : ` (${unusual.join(', ')})`} in ${pluralize(packets, 'packet')}`;
}

function duplicatesText(count: number, command: string, columns: number): string {
  return noteText([...wrapped([copiesNote(count)], columns), ...wrapCommand(command, columns - 2).map(indented)]);
}

function captureFilterAdvice({ passes, reported }: Outcome, columns: number): string {
  const pass = passes.findLast(({ showsSummary, record }) => !showsSummary && record.unread.some(isOneWay));
  if (pass === undefined || reported.has('capture-filter-advice')) return '';

  const sentences = oneWayAdvice(pass.record).map((sentence) => `${sentence}.`);
  return noteText(wrapped(sentences, columns));
}

function dropsAdvice({ passes, reported }: Outcome, columns: number): string {
  if (reported.has('packets-dropped')) return '';

  const unread = passes.flatMap(({ showsSummary, record }) => (showsSummary ? [] : record.unread));
  const sentences = droppedPacketsAdvice(unread).map((sentence) => `${sentence}.`);
  return noteText(wrapped(sentences, columns));
}

function keyLogAdvice({ passes }: Outcome, { isRedacted }: ClosingSettings): string {
  const keyLog = passes.findLast(needsKeyLog)?.inputs.keyLogBeside;
  if (keyLog === undefined) return '';

  const option = unwrapped(commandText(['--keylog', suggestedPath(keyLog, isRedacted)]));
  return noteText([`there is a key log in the same folder; to use it, add ${option}`]);
}

function conclusionsText({ conclusions }: Outcome, columns: number): string {
  const notes = conclusions.map(({ text, condition }) => (condition ? wrapped([`--fail-on ${condition}: ${text}`], columns) : [text]));
  return notes.map(noteText).join('');
}

function needsKeyLog({ record, inputs }: PassResult): boolean {
  return hasUndecrypted(record) && inputs.keyLogs.length === 0;
}

function hasUndecrypted({ unread }: SummaryRecord): boolean {
  return undecryptedConnections(unread).length > 0;
}

export function wrapped(sentences: readonly string[], columns: number): string[] {
  const lines = sentences.flatMap((sentence) => wrapText(sentence, columns - NOTE_PREFIX.length));
  return lines.map((line, at) => (at === 0 ? line : indented(line)));
}

function indented(line: string): string {
  return `  ${line}`;
}
