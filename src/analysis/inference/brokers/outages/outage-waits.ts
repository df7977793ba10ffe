import { groupBy } from '../../../../base/collections.ts';
import { FETCH } from '../../../../protocol/schema/api-keys.ts';
import { SILENCE_MILLIS } from '../../../model/brokers/servers.ts';
import { type Model, memoized } from '../../../model/model.ts';
import type { ResponseWait } from '../waits.ts';
import { coveredWaits } from './freezes.ts';
import type { Outage } from './outage.ts';
import { isProvenByCapture, outageDelaying } from './outage-delays.ts';
import { outagesByTime } from './outages.ts';

// A wait is a request whose response was late or missing.

/** The proven waits, grouped by the outage that explains them or, if there is none, by their server. */
export const waitsByCause = memoized((model) => {
  const provenWaits = coveredWaits(model).filter((wait) => isProvenByCapture(model, wait) || isProvenByOutage(model, wait));
  return groupBy(provenWaits, (wait) => outageOf(model, wait) ?? wait.request.server);
});

/** Whether an outage shows that the client really waited, even if the capture may have missed packets. */
function isProvenByOutage(model: Model, wait: ResponseWait): boolean {
  const outage = outageOf(model, wait);
  if (outage === undefined) return false;

  // Any outage explains a late response, but only an unresponsive broker explains a missing one.
  return wait.outcome === 'late' || outage.kind === 'unresponsive';
}

function outageOf(model: Model, wait: ResponseWait) {
  return outageDelaying(model, outagesByTime(model), wait);
}

/** Whether the only long wait in a controlled shutdown was a Fetch without a response. Its client fetches from the new leader instead. */
export function cutOffOnlyOneFetch(model: Model, outage: Outage): boolean {
  const waits = waitsByCause(model).get(outage) ?? [];
  const longWaits = waits.filter(({ overdueMillis }) => overdueMillis >= SILENCE_MILLIS);
  const isUnansweredFetch = ({ request, outcome }: ResponseWait) => request.apiKey === FETCH && outcome !== 'late';
  return outage.kind === 'shutdown' && longWaits.length === 1 && longWaits.every(isUnansweredFetch);
}
