import type { NonEmpty } from '../../../base/collections.ts';
import type { ConfigChange } from '../../../configs/levels/change.ts';
import { isSameValue } from '../../../protocol/schema/config-verdicts.ts';
import { memoized } from '../../model/model.ts';
import { alterations } from './alterations.ts';
import type { Changes } from './batches.ts';

/** Two clients that undo each other's change only once may have coordinated that. */
const MIN_CONFLICTING_CHANGES = 4;

/** Series of changes in which two clients take turns, and at least one of them restores its own value. */
export const conflictingWrites = memoized((model): Changes[] => {
  const conflicts: Changes[] = [];
  const visited = new Set<ConfigChange>();
  for (const first of alterations(model)) {
    if (first.madeBy === null || first.next === null || visited.has(first)) continue;

    const series = alternatingSeriesFrom(first);
    if (series.length < MIN_CONFLICTING_CHANGES) continue;

    for (const change of series) visited.add(change);
    if (restoresOwnValue(series)) conflicts.push(series);
  }
  return conflicts;
});

/** The changes of a config from `first` on, for as long as their senders go A, B, A, B. Recreating the topic ends the series. */
function alternatingSeriesFrom(first: ConfigChange): Changes {
  const series: NonEmpty<ConfigChange> = [first];
  for (let change = first.next; change !== null; change = change.next) {
    const sender = senderOf(change);
    if (sender === null || change.op === 'CREATE') break;

    const isSameSenderAgain = sender === senderOf(series.at(-1));
    const isThirdSender = series.length > 1 && sender !== senderOf(series.at(-2));
    if (isSameSenderAgain || isThirdSender) break;
    series.push(change);
  }
  return series;
}

function senderOf(change: ConfigChange | undefined): string | null {
  return change?.madeBy ? `${change.madeBy.client.serial} ${change.madeBy.principal}` : null;
}

/** Whether, in a later turn, a sender repeats its previous value or deletes the override. */
function restoresOwnValue(series: Changes): boolean {
  return series.some(({ to }, index) => {
    const ownPreviousChange = series[index - 2];
    if (ownPreviousChange === undefined) return false;

    const deletesOverride = to.isSet === false;
    return deletesOverride || isSameValue(ownPreviousChange.key, to.value, ownPreviousChange.to.value);
  });
}
