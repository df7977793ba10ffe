import { groupBy } from '../../../../base/collections.ts';
import { elapsed, spanOf } from '../../../../request/instants.ts';
import { RECOVERY_MILLIS } from '../../../../request/timings.ts';
import type { CapturedConnection } from '../../../entities/connections/connections.ts';
import { memoized } from '../../../model/model.ts';
import { isNotAccepted } from '../connection-outcomes.ts';
import type { Outage } from './outage.ts';
import { outages } from './outages.ts';
import type { Stop } from './stops.ts';

/**
 * Maps connection attempts to an outage if they kept failing at a listener that never reopened, although its broker was running again, for
 * example at a new address.
 */
export const attemptsAfterReturn = memoized((model) => {
  const outageByAttempt = new Map<CapturedConnection, Outage>();
  for (const outage of outages(model)) {
    const permanentStops = outage.stops.filter(({ recoveredAt }) => recoveredAt === null);
    for (const attempt of permanentStops.flatMap((stop) => persistentAttempts(outage, stop))) outageByAttempt.set(attempt, outage);
  }
  return outageByAttempt;
});

/** A host's attempts count only if they went on for longer than a broker needs to open its listeners, and a client to notice a change. */
function persistentAttempts(outage: Outage, stop: Stop): CapturedConnection[] {
  const beganAfterReturn = (attempt: CapturedConnection) => elapsed(outage.recoveredAt, attempt.first) >= 0;
  const lateAttempts = stop.failedAttempts.filter(isNotAccepted).filter(beganAfterReturn);
  return [...groupBy(lateAttempts, ({ host }) => host).values()].flatMap((attemptsOfHost) => {
    const { first, last } = spanOf(attemptsOfHost);
    return elapsed(first, last) > RECOVERY_MILLIS ? attemptsOfHost : [];
  });
}

/** The connections that outages closed or refused. */
export const outageConnections = memoized((model) => {
  const connections = outages(model)
    .flatMap(({ stops }) => stops)
    .flatMap(({ closedConnections, backlog, failedAttempts }) => [...closedConnections, ...backlog, ...failedAttempts]);
  return new Set(connections.filter((connection) => !attemptsAfterReturn(model).has(connection)));
});
