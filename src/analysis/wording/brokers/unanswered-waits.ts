// A "wait" is a client's wait for one slow or missing response.

import { isNonEmpty, maxOf, type NonEmpty } from '../../../base/collections.ts';
import { FETCH } from '../../../protocol/schema/api-keys.ts';
import { isAfter } from '../../../request/instants.ts';
import { Server } from '../../../request/server.ts';
import { RECOVERY_MILLIS, TIMEOUT_MILLIS } from '../../../request/timings.ts';
import type { LinkSubject } from '../../findings/rule.ts';
import type { Outage } from '../../inference/brokers/outages/outage.ts';
import { cutOffOnlyOneFetch, waitsByCause } from '../../inference/brokers/outages/outage-waits.ts';
import { outageAt } from '../../inference/brokers/outages/outages.ts';
import { shutdownBehind } from '../../inference/brokers/slow-episodes.ts';
import { type ResponseWait, waitsByFault } from '../../inference/brokers/waits.ts';
import type { PathFault } from '../../inference/network/path-faults.ts';
import type { Model } from '../../model/model.ts';
import { instantAt, secondsOf } from '../../model/statistics/series.ts';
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
    const isHarmlessShutdown = isOutage(cause) && cutOffOnlyOneFetch(model, cause);
    const links = cause instanceof Server ? linksAtServer(model, waits, waitsOfCause) : { explainedBy: [cause] };
    yield {
      cause,
      server: waits[0].request.server,
      words,
      fields: { ...fields, ...links, harm: isHarmlessShutdown ? null : fields.harm, action: waitAdvice(model, waits) },
    };
  }
}

function isOutage(cause: Outage | PathFault | Server): cause is Outage {
  return 'stops' in cause;
}

/** The possible causes of waits that are attributed to neither an outage nor a network fault. */
function linksAtServer(model: Model, waits: NonEmpty<ResponseWait>, allWaitsAtServer: readonly ResponseWait[]) {
  const shutdown = shutdownBehind(model, waits, allWaitsAtServer);
  if (shutdown !== null) return { explainedBy: [shutdown] };

  // The cause may be any finding that has one of these subjects, and began by the end of the waits.
  const lastEndSeconds = maxOf(waits, ({ request, overdueMillis }) => secondsOf(request.sentAt) + overdueMillis / 1000);
  return { subjects: subjectsOf(model, waits[0]), beganBy: instantAt(lastEndSeconds) };
}

function subjectsOf(model: Model, { request: { server, sentAt }, broker }: ResponseWait): LinkSubject[] {
  const affectsServer = (outage: Outage) => outage.servers.includes(server);
  const recentOutage = outageAt(model, server, sentAt, affectsServer, RECOVERY_MILLIS);
  const wasSentAfterRecovery = recentOutage?.recoveredAt && isAfter(sentAt, recentOutage.recoveredAt);
  // After a recovery, omit the server: that subject would link the wait to the outage that was already over.
  return wasSentAfterRecovery ? [broker] : [server, broker];
}
