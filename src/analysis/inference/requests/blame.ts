import { groupBy, groupByFields } from '../../../base/collections.ts';
import type { ConfigChange } from '../../../configs/facts.ts';
import { isAuthorizationError } from '../../../protocol/schema/error-codes.ts';
import { elapsed, inOrder, isAfter, isKnownBefore, spanOf } from '../../../request/instants.ts';
import { PROPAGATION_MILLIS } from '../../../request/timings.ts';
import { mayBeOneCluster } from '../../entities/brokers.ts';
import { type Failure, failuresOf, sameErrorsByName } from '../../entities/failures.ts';
import { EPISODE_GAP_MILLIS, THROTTLED } from '../../model/errors.ts';
import { type Model, memoized } from '../../model/model.ts';
import { needsAnyTopic } from './acl-decisions.ts';
import { configCauses, ONSET_MILLIS, unknownTopicErrors } from './change-effects.ts';
import { flowsBefore } from './earlier-use.ts';
import { loweredQuota, sentFarLessThan } from './quota-decisions.ts';
import {
  aclSuspects,
  allSuspects,
  type CausingChange,
  isConfigChange,
  suspectsForTopicOf,
  suspectsWithUnknownIds,
  topicOfChange,
} from './suspects.ts';

// Decides which change of a config, ACL, quota, password or topic caused a failure, and which change ended it. A suspect is any change that
// can make requests fail. A `Failure` is one episode of an error: the same error code, repeated to one client by one API for one resource.

/**
 * Maps each failure to the change that caused it: the latest change that was in effect and can produce that error. A change is not blamed
 * if the same error had already occurred before the change.
 */
export const causingChanges = memoized((model) => {
  const changeByFailure = new Map<Failure, CausingChange>();
  if (allSuspects(model).length === 0) return changeByFailure;

  const failures = inOrder([...failuresOf(model)]);
  for (const similarFailures of groupByFields(failures, sameErrorKey)) {
    const candidates = candidatesFor(model, similarFailures[0]);
    for (const failure of similarFailures) {
      const cause = candidates.findLast((candidate) => candidate.causes(failure) && wasInEffect(model, candidate, failure));
      if (cause !== undefined) {
        changeByFailure.set(failure, cause);
      } else if (!unknownTopicErrors.has(failure.code)) {
        // An error that no change explains has another cause, which explains the later errors too. Unknown-topic errors are the exception,
        // since they also occur before a topic is created.
        break;
      }
    }
  }
  if (changeByFailure.size === 0) return changeByFailure;

  // A failure that has only a topic id inherits the cause of the same errors that have the topic's name.
  for (const failure of failures.filter((each) => each.isForUnnamedTopic && !changeByFailure.has(each))) {
    const [cause] = sameErrorsByName(model, failure).flatMap((other) => changeByFailure.get(other) ?? []);
    if (cause !== undefined && wasInEffect(model, cause, failure)) changeByFailure.set(failure, cause);
  }
  return changeByFailure;
});

/** What failures share if they are "the same error". Quotas, logins and ACLs differ from client to client. */
function sameErrorKey({ code, effectiveCode, broker, topic, request, details }: Failure): unknown[] {
  const isPerClient = code === THROTTLED || details.login !== null || isAuthorizationError(code);
  const sender = isPerClient ? [request.client.serial, request.apiKey, details.login] : null;
  return [effectiveCode, broker.clusterId, topic, sender];
}

/**
 * The changes that may explain a series of similar failures, with the best candidate last. Changes that certainly concern the failing
 * client and topic are always candidates. A doubtful change (see {@link doubtAbout}) is a candidate only if the errors began right after
 * it, and right after no other doubtful change.
 */
function candidatesFor(model: Model, firstFailure: Failure): CausingChange[] {
  // WRITE on any topic permits InitProducerId, so an ACL change on any topic may explain its refusal.
  const suspects = needsAnyTopic(firstFailure) ? aclSuspects(model) : suspectsForTopicOf(model, firstFailure);
  const isCertain = (suspect: CausingChange) => doubtAbout(model, suspect, firstFailure) === null;
  const certainSuspects = suspects.filter(isCertain);

  const possibleSuspects = firstFailure.isForUnnamedTopic ? [...suspects, ...suspectsWithUnknownIds(model)] : suspects;
  const likelySuspects = possibleSuspects.filter((suspect) => !isCertain(suspect) && errorsBeganAfter(model, suspect, firstFailure));
  return likelySuspects.length === 1 ? [...likelySuspects, ...certainSuspects] : certainSuspects;
}

/** Why the capture can't prove that a change applies to a failure; null if it can. */
export function doubtAbout(model: Model, { change }: CausingChange, failure: Failure) {
  if (topicOfChange(change) !== null && failure.isForUnnamedTopic) return 'the requests have only a topic id';

  const isQuotaChange = 'entity' in change;
  if (!isQuotaChange) return null;

  const isOfUser = change.entity.some(({ type, name }) => type === 'user' && name !== null);
  if (isOfUser && failure.request.principal === null) return 'the login is not in the capture';

  const quota = loweredQuota(model, change, failure);
  return quota !== null && sentFarLessThan(model, quota, failure) ? 'the captured producers sent far less than this quota' : null;
}

/** Whether a client that had been working began to fail right after a change, with the error that the change produces. */
function errorsBeganAfter(model: Model, suspect: CausingChange, firstFailure: Failure): boolean {
  const isImmediate = elapsed(suspect.at, firstFailure.first) < ONSET_MILLIS;
  if (!isImmediate || !wasInEffect(model, suspect, firstFailure) || !suspect.causes(firstFailure)) return false;

  // The client must have produced or fetched before the change: in the failing topic, or in any topic if the error names no resource.
  const earlierTraffic = flowsBefore(model, firstFailure.request, suspect.at);
  return earlierTraffic.some(({ topic }) => firstFailure.resource === null || topic === firstFailure.topic);
}

/** The changes that ended failures caused by a config change whose old value is unknown. They may have restored that value. */
export const fixingChanges = memoized((model) => {
  const fixes = new Set<CausingChange['change']>();
  for (const [causingChange, entries] of groupBy(causingChanges(model), ([, causingChange]) => causingChange)) {
    // If the old value is known, no guess is needed: `ConfigChange.isUndo` says whether a later change restored it.
    const isOldValueUnknown = 'from' in causingChange.change && causingChange.change.from.value === null;
    if (!isOldValueUnknown) continue;

    const failures = entries.map(([failure]) => failure);
    const fix = fixOf(causingChange, failures);
    if (fix !== undefined) fixes.add(fix.change);
  }
  return fixes;
});

/**
 * Maps each failure that no captured change caused to the config change that ended it: the old value produces the error, and the request
 * first succeeded with the new one.
 */
export const remedies = memoized((model) => {
  const remedyByFailure = new Map<Failure, ConfigChange>();
  if (allSuspects(model).length === 0) return remedyByFailure;

  for (const failure of failuresOf(model).filter((each) => each.topic !== null && !causingChanges(model).has(each))) {
    const remedy = suspectsForTopicOf(model, failure).find((suspect) => wasEndedBy(model, failure, suspect))?.change;
    if (remedy !== undefined && isConfigChange(remedy)) remedyByFailure.set(failure, remedy);
  }
  return remedyByFailure;
});

function wasEndedBy(model: Model, failure: Failure, { change, request, server, at }: CausingChange): boolean {
  if (!isConfigChange(change) || request === null || !mayBeOneCluster(model, server, failure.request.server)) return false;

  // `recovered` is the first success after the errors. If there was none, `elapsed` is NaN and the comparison is false.
  const isDuringFailure = isAfter(at, failure.first) && isKnownBefore(at, failure.recovered);
  const isNearLastError = Math.abs(elapsed(at, failure.last)) < EPISODE_GAP_MILLIS;
  if (!isDuringFailure || !isNearLastError) return false;

  // The change removed the cause of the error if the opposite change would produce that error.
  const reversedChange = { ...change, from: change.to, to: change.from };
  return configCauses(model, reversedChange, failure);
}

/** The changes that caused failures. */
export const blamedChanges = memoized((model) => new Set([...causingChanges(model).values()].map(({ change }) => change)));

/** Whether a change held when a failure began. A broker may apply the old state for up to PROPAGATION_MILLIS after the next change. */
function wasInEffect(model: Model, { server, at, next }: CausingChange, failure: Failure): boolean {
  const wasSuperseded = next !== undefined && elapsed(next.at, failure.first) > PROPAGATION_MILLIS;
  return isAfter(failure.first, at) && !wasSuperseded && mayBeOneCluster(model, server, failure.request.server);
}

/** The next change to the same target as a causing change, if that next change ended the failures. */
export function fixOf({ next }: CausingChange, failures: readonly Failure[]): CausingChange | undefined {
  if (next === undefined) return undefined;

  const haveErrorsStopped = elapsed(next.at, spanOf(failures).last) < PROPAGATION_MILLIS;
  return haveErrorsStopped && !failures.some((failure) => next.causes(failure)) ? next : undefined;
}
