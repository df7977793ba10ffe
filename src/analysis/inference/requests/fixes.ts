import { groupBy } from '../../../base/collections.ts';
import type { ConfigChange } from '../../../configs/levels/change.ts';
import { isAuthorizationError } from '../../../protocol/schema/error-codes.ts';
import { elapsed, isAfter, isKnownBefore, spanOf } from '../../../request/instants.ts';
import { PROPAGATION_MILLIS } from '../../../request/timings.ts';
import { mayBeOneCluster } from '../../entities/brokers/brokers.ts';
import { type Failure, failuresOf } from '../../entities/failures.ts';
import { type Model, memoized } from '../../model/model.ts';
import { EPISODE_GAP_MILLIS } from '../../model/requests/errors.ts';
import { showsHigherMinIsr } from '../configs/min-isr-bounds.ts';
import { causingChanges } from './blame.ts';
import { configCauses } from './change-effects.ts';
import { allSuspects, isConfigChange, type SuspectChange, suspectsForTopicOf } from './suspects.ts';

// Finds the changes that ended failures. A `Failure` is one episode of an error, and a suspect is any change that can make requests fail.

/** The next change to the same target as a causing change, if that next change ended the failures. */
export function fixOf({ next }: SuspectChange, failures: readonly Failure[]): SuspectChange | undefined {
  if (next === undefined) return undefined;

  const lastErrorAt = spanOf(failures).last;
  const haveErrorsStopped = elapsed(next.at, lastErrorAt) < PROPAGATION_MILLIS;
  if (!haveErrorsStopped) return undefined;

  // Only a success shows that a refusal after an ACL change was due to a broker that had yet to apply it.
  const isStillRefused = ({ code, recoveredAt, lastRequest }: Failure) =>
    isAuthorizationError(code) && recoveredAt === null && isAfter(lastRequest.sentAt, next.at);
  if (failures.some(isStillRefused)) return undefined;

  const wouldStillFail = failures.some((failure) => next.causes(failure));
  return wouldStillFail ? undefined : next;
}

/** The changes that ended failures caused by a config change whose old value is unknown. They may have restored that value. */
export const fixingChanges = memoized((model) => {
  const causeByFailure = causingChanges(model);
  const failuresByCause = groupBy(causeByFailure.keys(), (failure) => causeByFailure.get(failure));

  const fixes = new Set<SuspectChange['change']>();
  for (const [cause, failures] of failuresByCause) {
    if (cause === undefined || !replacesUnknownValue(cause)) continue;

    const fix = fixOf(cause, failures);
    if (fix !== undefined) fixes.add(fix.change);
  }
  return fixes;
});

/** A known old value needs no guess: `ConfigChange.isUndo` says whether a later change restored it. */
function replacesUnknownValue({ change }: SuspectChange): boolean {
  return 'from' in change && change.from.value === null;
}

/**
 * Maps each failure that no captured change caused to the config change that ended it: the old value produces the error, and the request
 * first succeeded with the new one.
 */
export const fixesOfUnblamedFailures = memoized((model) => {
  const fixByFailure = new Map<Failure, ConfigChange>();
  if (allSuspects(model).length === 0) return fixByFailure;

  for (const failure of failuresOf(model).filter((each) => each.topic !== null && !causingChanges(model).has(each))) {
    const fix = suspectsForTopicOf(model, failure).find((suspect) => wasEndedBy(model, failure, suspect))?.change;
    if (fix !== undefined && isConfigChange(fix)) fixByFailure.set(failure, fix);
  }
  return fixByFailure;
});

function wasEndedBy(model: Model, failure: Failure, { change, request, server, at }: SuspectChange): boolean {
  if (!isConfigChange(change) || request === null || !mayBeOneCluster(model, server, failure.request.server)) return false;

  const isDuringFailure = isAfter(at, failure.first) && isKnownBefore(at, failure.recoveredAt);
  const isNearLastError = Math.abs(elapsed(at, failure.last)) < EPISODE_GAP_MILLIS;
  if (!isDuringFailure || !isNearLastError) return false;

  if (showsHigherMinIsr(model, change, failure)) return true;

  // The change removed the cause of the error if the opposite change would produce that error.
  const reversedChange = { ...change, from: change.to, to: change.from };
  return configCauses(model, reversedChange, failure);
}
