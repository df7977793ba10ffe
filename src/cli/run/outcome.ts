import { sumOf } from '../../base/collections.ts';
import type { SummaryRecord } from '../../contract/records.ts';
import type { DiagnosticCode } from '../../diagnostics.ts';
import type { DiagnosticLog } from '../../dissection/diagnostic-log.ts';
import { ExitCode } from '../exit-code.ts';
import type { Inputs } from './inputs.ts';
import type { BufferedDiagnostics } from './reporter.ts';

/** What remains of a pass when it has ended. It must not refer to the pass's model, whose memory the next pass needs. */
export interface PassResult extends BufferedDiagnostics {
  readonly record: SummaryRecord;
  readonly inputs: Pick<Inputs, 'keyLogs' | 'keyLogBeside'>;
  /** Null if an exception ended the pass, as when the user quits the pager. */
  readonly exitCode: ExitCode | null;
  readonly printsAtEnd: boolean;
  readonly showsSummary: boolean;
  /** The names of the APIs whose exchanges are counted; null if all are. */
  readonly countedApis: readonly string[] | null;
  /** An analysis reads many APIs, but counts only the exchanges of DescribeConfigs. */
  readonly isAnalysis: boolean;
}

/** Something that the user can be told. `not-kafka` also covers the TLS connections that were not decrypted. */
export type Subject = DiagnosticCode | 'capture-filter-advice';

/** One of the last lines on stderr. It is printed even with `--quiet`. */
export interface Conclusion {
  readonly text: string;
  /** The condition of `--fail-on` that the text is about. */
  readonly condition?: string;
  readonly exitCode?: ExitCode;
}

/** What happened in a run, and what the user was already told. The closing text and the exit code follow from it. */
export class Outcome {
  /** Without the passes that only read the same captures again. */
  readonly passes: PassResult[] = [];
  readonly reported = new Set<Subject>();
  readonly conclusions: Conclusion[] = [];
  hasPrintedNote = false;
  /** The exit code of the signal that interrupted the run. */
  signalCode: ExitCode | null = null;
  /** Says how far the captures were read, if a signal ended the reading early. */
  interruption: string | null = null;

  get records(): SummaryRecord[] {
    return this.passes.map(({ record }) => record);
  }

  /** The number of exchanges that were left out as the copies of a proxy or NAT. */
  get skippedCopies(): number {
    return sumOf(this.records, ({ duplicatesSkipped = 0 }) => duplicatesSkipped);
  }

  /** By precedence: a signal, an unreadable capture, the command's conclusion, `--strict`. Only the first failed pass counts. */
  get exitCode(): ExitCode {
    if (this.signalCode !== null) return this.signalCode;

    const passCode = this.passes.find(({ exitCode }) => exitCode !== ExitCode.ok)?.exitCode ?? ExitCode.ok;
    if (passCode === ExitCode.unreadable) return passCode;
    return this.conclusions.findLast(({ exitCode }) => exitCode !== undefined)?.exitCode ?? passCode;
  }

  /** Marks what the output or a note has covered, so that the closing text need not repeat it. */
  markReported(subjects: readonly Subject[]): void {
    for (const subject of subjects) this.reported.add(subject);
  }

  conclude(conclusion: Conclusion): void {
    this.conclusions.push(conclusion);
  }
}

export function passExitCode(log: DiagnosticLog, { strict }: { readonly strict?: boolean | undefined }): ExitCode {
  if (log.hasErrors) return ExitCode.unreadable;
  return strict && log.hasLosses ? ExitCode.lossy : ExitCode.ok;
}
