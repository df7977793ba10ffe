// A "run" is a period in which one broker kept reporting one value for a config key, from its first such response to its last.
// A "static" value comes from a broker's properties file or from Kafka's default.

import type { ResponseRun } from '../../../../configs/messages/runs.ts';
import { elapsed, isAfter, isBefore } from '../../../../request/instants.ts';
import type { Server } from '../../../../request/server.ts';
import { PROPAGATION_MILLIS } from '../../../../request/timings.ts';
import { type Model, memoized } from '../../../model/model.ts';
import { type BrokerRun, isFinalStaticValue } from './broker-runs.ts';

/** Whether two brokers had the values of these runs at the same time, and not just while a change was spreading. */
export function areConcurrent(model: Model, one: BrokerRun, other: BrokerRun): boolean {
  return overlapMillis(one, other) >= PROPAGATION_MILLIS || areConcurrentStaticValues(model, one, other);
}

/** The time from the later start to the earlier end, which is the shortest time from any start to any end. */
function overlapMillis(one: ResponseRun, other: ResponseRun): number {
  return Math.min(
    elapsed(one.first, one.last),
    elapsed(one.first, other.last),
    elapsed(other.first, one.last),
    elapsed(other.first, other.last),
  );
}

/** Static values don't spread from broker to broker, so they can disagree without a long overlap. */
function areConcurrentStaticValues(model: Model, one: BrokerRun, other: BrokerRun): boolean {
  if (!isFinalStaticValue(one) || !isFinalStaticValue(other)) return false;
  if (mayHaveSwitchedUnseen(one, other) || mayHaveSwitchedUnseen(other, one)) return false;
  if (beganDuring(other, one) || beganDuring(one, other)) return true;

  // The values were reported one after the other. On Apache Kafka only a restart changes a static value, so the earlier value presumably
  // still applies. That can't be assumed for Redpanda, which also reports defaults that change at run time as static.
  return [one, other].every(({ server }) => apacheKafkaServers(model).has(server));
}

/**
 * Whether the broker of `run` may have switched to the value of `other` unseen, as in a rolling restart. For example, broker 1 last reports
 * A at 10 s, and broker 2 changes from A to B at 20 s. Nobody asks broker 1 again, so it may have B by now too.
 */
function mayHaveSwitchedUnseen(run: BrokerRun, other: BrokerRun): boolean {
  const hasOtherBrokerChanged = !other.isOnlyValue;
  const isConfirmedAfterChange = isAfter(run.last, other.first);
  return hasOtherBrokerChanged && !isConfirmedAfterChange;
}

function beganDuring(run: ResponseRun, other: ResponseRun): boolean {
  return isAfter(run.first, other.first) && isBefore(run.first, other.last);
}

/** The servers that are taken to run Apache Kafka, because they list every config key when they are asked for all. */
const apacheKafkaServers = memoized(({ configs }) => {
  const servers = new Set<Server>();
  for (const { descriptions } of configs.resources()) {
    for (const { server, isComplete: listsEveryKey } of descriptions) {
      if (listsEveryKey) servers.add(server);
    }
  }
  return servers;
});
