import { type CaptureProblem, type Diagnostic, type DiagnosticCode, diagnosticCodes } from '../diagnostics.ts';
import { captureName } from './capture-name.ts';
import type { DiagnosticRecord } from './records.ts';
import { isoTime } from './time.ts';

/** The optional members that are copied from a diagnostic to its record, in output order. */
const POSITION_MEMBERS = ['fileOffset', 'stream', 'side', 'streamOffset', 'path', 'bytes', 'count'] as const;

/** The default `problem` of a code, for diagnostics that don't give one. */
const problemOfCode: Readonly<Partial<Record<DiagnosticCode, CaptureProblem>>> = {
  'capture-unreadable': 'unreadable',
  'capture-truncated': 'cut-off',
};

/** The record of a diagnostic; `captures` are the names of the captures, by index. */
export function diagnosticRecord(diagnostic: Diagnostic, captures: readonly string[]): DiagnosticRecord {
  const { code, message, capture } = diagnostic;
  const record: Record<string, string | number> = { type: 'diagnostic', severity: diagnosticCodes[code].severity, code, message };
  const problem = diagnostic.problem ?? problemOfCode[code];
  if (problem !== undefined) record['problem'] = problem;
  if (capture !== undefined) record['capture'] = captureName(captures, capture);
  if (diagnostic.packet !== undefined) record['packet'] = diagnostic.packet;
  const time = diagnostic.time === undefined ? null : isoTime(diagnostic.time);
  if (time !== null) record['time'] = time;
  for (const member of POSITION_MEMBERS) {
    const value = diagnostic[member];
    if (value !== undefined) record[member] = value;
  }
  return record as unknown as DiagnosticRecord;
}
