import type { FindingRow } from '../../../contract/rows.ts';
import { PacketNames } from '../../../request/instants.ts';
import { secondsAt } from '../../model/statistics/series.ts';
import type { Scope } from '../../scope/scope.ts';
import type { RenderedFinding } from '../shared/findings/finding-rows.ts';
import { findingsIn, foldedFindings } from '../shared/findings/findings.ts';

/** With only one capture, rows refer to a packet by its number alone, so this name is never shown. */
const SINGLE_CAPTURE = ['-'];

/** The findings for the live view of `traffic`. Reports of a rule that failed (`check-failed`) come first, then the rest, newest first. */
export function newestFindingRows(scope: Scope): FindingRow[] {
  const timeOf = ({ row, linked }: RenderedFinding) => (row.code === 'check-failed' ? Number.MAX_VALUE : secondsAt(linked.finding.first));
  const packets = new PacketNames(SINGLE_CAPTURE);
  const found = foldedFindings(findingsIn(scope, packets), scope, packets);
  return found.sort((one, other) => timeOf(other) - timeOf(one)).map(({ row }) => row);
}
