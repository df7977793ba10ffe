import { summary } from '../../../src/index.ts';
import type { FindingCode } from '../../../src/printed/findings.ts';
import type { FindingRow } from '../../../src/printed/rows.ts';
import { captureOf, type Talk } from '../lab.ts';

/** Connections of the lab, the bytes of a capture, or its path. */
export type Capture = readonly Talk[] | Uint8Array | string;

/** A capture that triggers a rule, and one that is nearly the same and doesn't. A rule may have several scenes. */
export interface Scene {
  readonly code: FindingCode;
  readonly about: string;
  readonly trigger: Capture;
  /** `severity: text` of the first finding with that code. */
  readonly says: string | RegExp;
  readonly nearMiss: Capture;
}

export async function findingsIn(capture: Capture): Promise<FindingRow[]> {
  const rows = await summary(typeof capture === 'string' || capture instanceof Uint8Array ? capture : captureOf(...capture));
  return rows.filter((row) => row.type === 'finding');
}
