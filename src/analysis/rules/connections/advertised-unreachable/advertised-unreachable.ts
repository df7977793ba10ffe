// A `Bootstrap` is a client's Metadata request to its bootstrap server, with the broker addresses that the response advertised. It is
// "unfinished" while the client has sent nothing but ApiVersions, Metadata and the like, and "stuck" if the client's requests show that it
// doesn't reach the brokers. A "lookup" is a failed DNS query for an advertised name.

import { groupBy, groupByFields } from '../../../../base/collections.ts';
import { FIND_COORDINATOR } from '../../../../protocol/schema/api-keys.ts';
import { RESTART_BROKERS } from '../../../../protocol/schema/error-table.ts';
import { failuresByClient } from '../../../entities/failures.ts';
import type { Rule } from '../../../findings/rule.ts';
import { endedLookupFailures, failedLookups, lookupOf } from '../../../inference/connections/failed-lookups.ts';
import type { Bootstrap } from '../../../model/connections/bootstraps.ts';
import type { Model } from '../../../model/model.ts';
import { isExplainedByRestart } from './restart-lookups.ts';
import { attemptsToReach, isStuckAtBootstrap } from './stuck-bootstraps.ts';
import { findingOfUnreached } from './unreached-brokers.ts';
import { findingOfUnresolved } from './unresolved-names.ts';

export const advertisedUnreachable: Rule = {
  code: 'advertised-unreachable',
  docs: {
    title: 'Unreachable advertised listener',
    what: 'A client got metadata from its bootstrap server, but did not reach the brokers at the addresses in it.',
    causes: [
      "The brokers advertise localhost, or a name that resolves only inside their own network, such as a container's name.",
      'The advertised port is not the one that is published or forwarded.',
      'A firewall blocks the advertised address.',
    ],
    routineWhen: 'The client only wanted metadata, or its other connections are not in the capture.',
    action:
      'Point the client at another listener, whose advertised address it can reach, or add such a listener. Change the present ' +
      `address in advertised.listeners only if no broker or other client relies on it. After a change, ${RESTART_BROKERS}.`,
  },
  *find(model) {
    const bootstrapsByLookup = groupBy(model.bootstraps.unfinished.values(), (bootstrap) => {
      const isStuck = isStuckAtBootstrap(model, bootstrap);
      return lookupOf(model, bootstrap, { isStuck });
    });

    // Advertised names that DNS did not resolve, with the clients that needed them.
    for (const lookups of groupByFields(failedLookups(model), ({ request }) => request.server)) {
      const bootstraps = lookups.flatMap((lookup) => bootstrapsByLookup.get(lookup) ?? []);
      yield findingOfUnresolved(model, lookups, bootstraps);
    }
    const endedFailures = endedLookupFailures(model).filter((lookup) => !isExplainedByRestart(model, lookup));
    for (const lookups of groupByFields(endedFailures, ({ request }) => request.server)) yield findingOfUnresolved(model, lookups, []);

    // Clients that did not reach the brokers for any other reason.
    const withoutFailedLookup = bootstrapsByLookup.get(null) ?? [];
    const stuckBootstraps = withoutFailedLookup.filter((each) => isStuckAtBootstrap(model, each) && !waitsForCoordinator(model, each));
    for (const bootstraps of groupByFields(stuckBootstraps, ({ request, advertised }) => [request.server, advertised])) {
      yield findingOfUnreached(model, bootstraps);
    }
  },
};

/** Whether FindCoordinator keeps failing for a client, so that it has had no reason to try an advertised address. */
function waitsForCoordinator(model: Model, bootstrap: Bootstrap): boolean {
  const { client } = bootstrap.request;
  const failures = failuresByClient(model).get(client) ?? [];
  const hasNoCoordinator = failures.some(({ request, recoveredAt }) => request.apiKey === FIND_COORDINATOR && recoveredAt === null);
  return hasNoCoordinator && attemptsToReach(model, bootstrap, [client.host]).length === 0;
}
