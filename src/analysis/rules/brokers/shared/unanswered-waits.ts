// A "wait" is a client's wait for one slow or missing response.

import { isNonEmpty, maxOf, type NonEmpty } from '../../../../base/collections.ts';
import { FETCH } from '../../../../protocol/schema/api-keys.ts';
import { isAfter } from '../../../../request/instants.ts';
import { Server } from '../../../../request/server.ts';
import { RECOVERY_MILLIS, TIMEOUT_MILLIS } from '../../../../request/timings.ts';
import type { LinkSubject } from '../../../findings/rule.ts';
import { cutOffOnlyOneFetch, waitsByCause } from '../../../inference/brokers/outage-waits.ts';
import { outageAt } from '../../../inference/brokers/outages.ts';
import { shutdownBehind } from '../../../inference/brokers/slow-episodes.ts';
import { type ResponseWait, waitsByFault } from '../../../inference/brokers/waits.ts';
import type { Model } from '../../../model/model.ts';
import { instantAt, secondsOf } from '../../../model/series.ts';
import { describeWaits, waitAdvice } from './wait-finding.ts';

/**
 * Describes the waits that got no response within TIMEOUT_MILLIS, grouped by cause: an outage, a network fault, or else their server.
 * `overdue`: the client was still waiting at the end. `given-up`: it closed the connection.
 */
export function* unansweredWaits(model: Model, outcome: 'overdue' | 'given-up') {
  for (const [cause, waitsOfCause] of [...waitsByCause(model), ...waitsByFault(model)]) {
    const waits = waitsOfCause.filter((wait) => wait.overdueMillis >= TIMEOUT_MILLIS && wait.outcome === outcome);
    if (!isNonEmpty(waits)) continue;
    // A Fetch that is still pending at the end proves nothing by itself: the capture of its server may simply have ended.
    if (outcome === 'overdue' && waits.every(({ request }) => request.apiKey === FETCH)) continue;

    const { words, fields } = describeWaits(model, waits);
    const isOutage = 'stops' in cause;
    const harm = isOutage && cutOffOnlyOneFetch(model, cause) ? null : fields.harm;
    const links = cause instanceof Server ? linksAtServer(model, waits, waitsOfCause) : { explainedBy: [cause] };
    yield { cause, server: waits[0].request.server, words, fields: { ...fields, ...links, harm, action: waitAdvice(model, waits) } };
  }
}

/** The possible causes of waits that are attributed to neither an outage nor a network fault. */
function linksAtServer(model: Model, waits: NonEmpty<ResponseWait>, allWaitsAtServer: readonly ResponseWait[]) {
  const shutdown = shutdownBehind(model, waits, allWaitsAtServer);
  if (shutdown !== null) return { explainedBy: [shutdown] };

  // The cause may be any finding that has one of these subjects, and began by the end of the waits.
  const endOfWaits = instantAt(maxOf(waits, ({ request, overdueMillis }) => secondsOf(request.sentAt) + overdueMillis / 1000));
  return { subjects: subjectsOf(model, waits[0]), beganBy: endOfWaits };
}

function subjectsOf(model: Model, { request: { server, sentAt }, broker }: ResponseWait): LinkSubject[] {
  const recentOutage = outageAt(model, server, sentAt, ({ servers }) => servers.includes(server), RECOVERY_MILLIS);
  const recoveredAt = recentOutage?.recoveredAt;
  const wasSentAfterRecovery = recoveredAt && isAfter(sentAt, recoveredAt);
  // An outage's finding has its servers as subjects, but not its broker. So without the server, an outage that was over isn't blamed.
  return wasSentAfterRecovery ? [broker] : [server, broker];
}
