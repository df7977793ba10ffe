import { findingsIn as foundIn } from '../../../src/analysis/queries/shared/findings/findings.ts';
import { captureInputs } from '../../../src/base/platform/given-capture.ts';
import type { FindingCode } from '../../../src/contract/findings.ts';
import type { FindingRow } from '../../../src/contract/rows.ts';
import { answerRows } from '../../../src/library/answer.ts';
import { summaryAnswer } from '../../../src/library/summary.ts';
import { PacketNames } from '../../../src/request/instants.ts';
import { captureOf, type ScriptedConnection } from '../../helpers/lab.ts';
import { strictSummary } from '../../helpers/strict-summary.ts';

/** Scripted connections (see test/helpers/lab.ts), the bytes of a capture file, or the path of a capture file. */
export type Capture = readonly ScriptedConnection[] | Uint8Array | string;
export type Captures = Capture | { readonly files: readonly Uint8Array[] };

/** A test case for a finding rule: a capture that triggers the rule, and a similar one that must not. A rule may have several scenes. */
export interface Scene<Input = Capture> {
  readonly code: FindingCode;
  readonly about: string;
  readonly trigger: Input;
  /** The expected `severity: title | text` of the first finding with this code. */
  readonly expected: string | RegExp;
  /** The codes of all other findings that `trigger` is expected to produce. */
  readonly also?: readonly FindingCode[];
  readonly nearMiss: Input;
}

export function inputOf(capture: Captures): readonly (string | Uint8Array)[] {
  if (typeof capture === 'string' || capture instanceof Uint8Array) return [capture];
  return 'files' in capture ? capture.files : [captureOf(...capture)];
}

export async function findingsIn(capture: Captures): Promise<FindingRow[]> {
  const rows = await strictSummary(inputOf(capture));
  return rows.filter((row) => row.type === 'finding');
}

export async function modelOf(capture: Captures) {
  const answer = summaryAnswer(['-'], {});
  await answerRows(captureInputs(inputOf(capture)), {}, answer);
  for (const error of answer.failedChecks.values()) throw error;
  return answer.scope;
}

/** Analyses a capture and returns each finding in its internal form, together with its output row. */
export async function analysed(capture: Captures) {
  return foundIn(await modelOf(capture), new PacketNames(['-']));
}

export function markOf({ isOngoing, hasEnded }: FindingRow): 'ongoing' | 'ended' | 'unknown' {
  if (isOngoing) return 'ongoing';
  return hasEnded ? 'ended' : 'unknown';
}
