import { lossesOf, type RecordLoss } from '../../../entities/replication/losses.ts';
import type { Scope } from '../../../scope/scope.ts';

/** The lost batches whose Produce requests match the filter and its time window. Filters by topic are left to the caller. */
export function lossesIn(scope: Scope): RecordLoss[] {
  return lossesOf(scope.model).filter(({ request }) => scope.selectsRequest(request));
}
