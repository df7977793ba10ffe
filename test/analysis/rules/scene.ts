import { PacketNames } from '../../../src/analysis/instants.ts';
import { findingsIn as foundIn } from '../../../src/analysis/queries/findings.ts';
import { captureInputs } from '../../../src/base/platform/given-capture.ts';
import type { FindingCode } from '../../../src/contract/findings.ts';
import type { FindingRow } from '../../../src/contract/rows.ts';
import { summary } from '../../../src/index.ts';
import { answerRows } from '../../../src/library/answer.ts';
import { summaryAnswer } from '../../../src/library/summary.ts';
import { captureOf, type ScriptedConnection } from '../lab.ts';

/** Connections of the lab, the bytes of a capture, or its path. */
export type Capture = readonly ScriptedConnection[] | Uint8Array | string;
export type Captures = Capture | { readonly files: readonly Uint8Array[] };

/** A capture that triggers a rule, and one that is nearly the same and doesn't. A rule may have several scenes. */
export interface Scene<Input = Capture> {
  readonly code: FindingCode;
  readonly about: string;
  readonly trigger: Input;
  /** `severity: title | text` of the first finding with that code. */
  readonly script: string | RegExp;
  /** The codes of all other findings of the trigger. */
  readonly also?: readonly FindingCode[];
  readonly nearMiss: Input;
}

export function inputOf(capture: Captures): readonly (string | Uint8Array)[] {
  if (typeof capture === 'string' || capture instanceof Uint8Array) return [capture];
  return 'files' in capture ? capture.files : [captureOf(...capture)];
}

export async function findingsIn(capture: Captures): Promise<FindingRow[]> {
  const rows = await summary(inputOf(capture));
  return rows.filter((row) => row.type === 'finding');
}

/** The findings as the rules made them, beside their rows. */
export async function analysed(capture: Captures) {
  const answer = summaryAnswer(['-'], {});
  await answerRows(captureInputs(inputOf(capture)), {}, answer);
  return foundIn(answer.scope, new PacketNames(['-']));
}
