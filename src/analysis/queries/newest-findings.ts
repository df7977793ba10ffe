import type { FindingRow } from '../../contract/rows.ts';
import { PacketNames } from '../../request/instants.ts';
import type { Scope } from '../scope/scope.ts';
import { findingsIn, foldedFindings } from './findings.ts';

/** The findings, including config changes, sorted by their start: the newest first, after any failed check. */
export function newestFindingRows(scope: Scope): FindingRow[] {
  const timeOf = ({ code, firstTime }: FindingRow) => (code === 'check-failed' ? Number.MAX_VALUE : Date.parse(firstTime ?? '') || 0);
  const packets = new PacketNames(['-']);
  const rows = foldedFindings(findingsIn(scope, packets), scope, packets).map(({ row }) => row);
  return rows.sort((one, other) => timeOf(other) - timeOf(one));
}
