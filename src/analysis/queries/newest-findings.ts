import type { FindingRow } from '../../contract/rows.ts';
import { PacketNames } from '../../request/instants.ts';
import { secondsAt } from '../model/series.ts';
import type { Scope } from '../scope/scope.ts';
import { findingsIn, foldedFindings, type RenderedFinding } from './findings.ts';

/** The findings, including config changes, sorted by their start: the newest first, after any failed check. */
export function newestFindingRows(scope: Scope): FindingRow[] {
  const timeOf = ({ row, linked }: RenderedFinding) => (row.code === 'check-failed' ? Number.MAX_VALUE : secondsAt(linked.finding.first));
  const packets = new PacketNames(['-']);
  const found = foldedFindings(findingsIn(scope, packets), scope, packets);
  return found.sort((one, other) => timeOf(other) - timeOf(one)).map(({ row }) => row);
}
