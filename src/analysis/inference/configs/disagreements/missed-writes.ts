// A client that asks the brokers in turn may get only one response from each. Their runs then don't overlap, but a captured write tells
// which value every broker should have had.

import type { ConfigChange } from '../../../../configs/levels/change.ts';
import { hasPropagated, orderOf } from '../../../../configs/levels/change.ts';
import { MAX_LAG_MILLIS } from '../../../../configs/messages/facts.ts';
import { hasValue } from '../../../../configs/messages/server-runs.ts';
import { isOneBroker } from '../../../../configs/semantics/values.ts';
import { DYNAMIC_BROKER_CONFIG } from '../../../../protocol/schema/enums.ts';
import { countUntil, elapsed, isAfter } from '../../../../request/instants.ts';
import { PROPAGATION_MILLIS } from '../../../../request/timings.ts';
import type { BrokerRun } from './broker-runs.ts';

/** A write that a broker had not applied minutes later, although another broker had. */
export interface MissedWrite {
  readonly change: ConfigChange;
  /** No other broker reported the written value again afterwards, so a request outside the capture may have undone the write. */
  readonly mayBeUndone: boolean;
}

/** `changes` are those of the config that had an effect. Null unless `stale` lacks the result of a write that `current` has. */
export function missedWriteOf(changes: readonly ConfigChange[], stale: BrokerRun, current: BrokerRun): MissedWrite | null {
  const change = changes[countUntil(changes, stale.last, orderOf) - 1];
  if (change === undefined || !isWrittenForAllBrokers(change) || !hasValue(stale, change.from.value)) return null;
  // A broker's own value hides a new default, however up to date the broker is.
  if (stale.brokerId === current.brokerId || (change.to.isSet === false && stale.entry.source === DYNAMIC_BROKER_CONFIG)) return null;
  if (!hasValue(current, change.to.value) || !isAfter(current.last, change.at)) return null;
  if (!(elapsed(change.at, stale.last) > MAX_LAG_MILLIS)) return null;

  const staleSince = stale.observations.find(({ at }) => hasPropagated(change, at))?.at ?? stale.last;
  const precedesNextChange = (at: ConfigChange['at']) => change.next === null || isAfter(change.next.at, at);
  const isConfirmed = current.observations.some(({ at }) => isAfter(at, staleSince) && precedesNextChange(at));
  if (isConfirmed) return { change, mayBeUndone: false };

  const staysStale = change.next === null && stale.isLastRun && elapsed(staleSince, stale.last) >= PROPAGATION_MILLIS;
  return staysStale ? { change, mayBeUndone: true } : null;
}

function isWrittenForAllBrokers({ madeBy, writesToDefault }: ConfigChange): boolean {
  const write = madeBy ?? writesToDefault.at(-1)?.write;
  return write !== undefined && !isOneBroker(write.resource);
}
