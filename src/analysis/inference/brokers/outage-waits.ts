import { groupBy } from '../../../base/collections.ts';
import { FETCH } from '../../../protocol/schema/api-keys.ts';
import { type Model, memoized } from '../../model/model.ts';
import { SILENCE_MILLIS } from '../../model/servers.ts';
import { coveredWaits } from './freezes.ts';
import type { Outage } from './outage.ts';
import { isProvenByCapture, outageDelaying } from './outage-delays.ts';
import { outagesByTime } from './outages.ts';
import type { ResponseWait } from './waits.ts';

// A wait is a request whose response was late or missing.

/**
 * The waits, grouped by the outage that explains them or, if there is none, by their server. A wait that may only be due to packets missing
 * from the capture is left out, unless an outage confirms it.
 */
export const waitsByCause = memoized((model) => {
  const outageOf = (wait: ResponseWait) => outageDelaying(model, outagesByTime(model), wait);
  const isConfirmedByOutage = (wait: ResponseWait) => {
    const outage = outageOf(wait);
    if (outage === undefined) return false;
    // Any outage confirms a late response, but only a freeze confirms a missing one.
    return wait.outcome === 'late' || outage.kind === 'unresponsive';
  };

  const provenWaits = coveredWaits(model).filter((wait) => isProvenByCapture(model, wait) || isConfirmedByOutage(wait));
  return groupBy(provenWaits, (wait) => outageOf(wait) ?? wait.request.server);
});

/** Whether the only long wait in a controlled shutdown was a Fetch without a response. Its client fetches from the new leader instead. */
export function cutOffOnlyOneFetch(model: Model, outage: Outage): boolean {
  const [wait, ...others] = (waitsByCause(model).get(outage) ?? []).filter(({ overdueMillis }) => overdueMillis >= SILENCE_MILLIS);
  return outage.kind === 'shutdown' && others.length === 0 && wait?.request.apiKey === FETCH && wait.outcome !== 'late';
}
