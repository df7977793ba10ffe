import { maxOf } from '../../../base/collections.ts';
import { PacketNames } from '../../../request/instants.ts';
import { isOngoing, type LabelledFindingRow } from '../../../wording/finding-lines.ts';
import type { LinkedFinding } from '../../findings/link.ts';
import { secondsAt } from '../../model/statistics/series.ts';
import type { Scope } from '../../scope/scope.ts';
import { labelledRow, type RenderedFinding } from '../shared/findings/finding-rows.ts';
import { findingsIn, foldedFindings } from '../shared/findings/findings.ts';

/** With only one capture, rows refer to a packet by its number alone, so this name is never shown. */
const SINGLE_CAPTURE = ['-'];

/** The findings for the live view of `traffic`: reports of a rule that failed, ongoing findings, and then the rest by when last seen. */
export function newestFindingRows(scope: Scope): LabelledFindingRow[] {
  const packets = new PacketNames(SINGLE_CAPTURE);
  const found = foldedFindings(findingsIn(scope, packets), scope, packets);
  return found.sort(compareUrgency).map(labelledRow);
}

function compareUrgency(one: RenderedFinding, other: RenderedFinding): number {
  // Ongoing findings keep their order of harm, so that they don't change places at each redraw.
  if (isOngoing(one.endState) && isOngoing(other.endState)) return 0;
  return rankOf(one) - rankOf(other) || lastSeenAt(other.linked) - lastSeenAt(one.linked);
}

function rankOf({ row, endState }: RenderedFinding): number {
  if (row.code === 'check-failed') return 0;
  return isOngoing(endState) ? 1 : 2;
}

/** In seconds since 1970. A finding is seen for as long as any of its symptoms is. */
function lastSeenAt({ finding, symptoms }: LinkedFinding): number {
  return Math.max(secondsAt(finding.last ?? finding.first), maxOf(symptoms, lastSeenAt));
}
