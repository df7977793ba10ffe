import type { FindingRow } from '../../contract/rows.ts';
import { PacketNames } from '../../origin/instants.ts';
import type { Scope } from '../scope/scope.ts';
import { findingRows } from './findings.ts';

/** The findings, including config changes, sorted by their start: the newest first. */
export function newestFindingRows(scope: Scope): FindingRow[] {
  const timeOf = ({ firstTime }: FindingRow) => Date.parse(firstTime ?? '') || 0;
  return findingRows(scope, new PacketNames(['-']), true).sort((one, other) => timeOf(other) - timeOf(one));
}
