import { groupByFields, type NonEmpty } from '../../../base/collections.ts';
import { isAuthorizationError } from '../../../protocol/schema/error-codes.ts';
import { elapsed, inOrder, isAfter } from '../../../request/instants.ts';
import { PROPAGATION_MILLIS } from '../../../request/timings.ts';
import { mayBeOneCluster } from '../../entities/brokers/brokers.ts';
import { type Failure, failuresOf, sameErrorsOfNamedTopics } from '../../entities/failures.ts';
import { type Model, memoized } from '../../model/model.ts';
import { THROTTLED } from '../../model/requests/errors.ts';
import { needsAnyTopic } from '../access/acl-decisions.ts';
import { trafficBefore } from '../access/earlier-use.ts';
import { loweredQuota } from '../access/lowered-quotas.ts';
import { isFarBelowQuota } from '../access/quota-usage.ts';
import { ONSET_MILLIS, unknownTopicErrors } from './change-effects.ts';
import { aclSuspects, allSuspects, type SuspectChange, suspectsForTopicOf, suspectsWithUnknownIds, topicOfChange } from './suspects.ts';

// Decides which change of a config, ACL, quota, password or topic caused a failure. A suspect is any change that can make requests fail.
// A `Failure` is one episode of an error: the same error code, repeated to one client by one API for one resource.

/**
 * Maps each failure to the change that caused it: the best suspect that was in effect and can produce that error. A change is not blamed
 * if the same error had already occurred before the change.
 */
export const causingChanges = memoized((model) => {
  const changeByFailure = new Map<Failure, SuspectChange>();
  if (allSuspects(model).length === 0) return changeByFailure;

  const failures = inOrder([...failuresOf(model)]);
  for (const failuresWithSameError of groupByFields(failures, sameErrorKey)) {
    for (const [failure, cause] of causesOfSameError(model, failuresWithSameError)) changeByFailure.set(failure, cause);
  }
  if (changeByFailure.size === 0) return changeByFailure;

  // A consumer may fetch a topic by id, and commit by name. The failure with only the id then inherits the cause of the one with the name.
  for (const failure of failures) {
    if (!failure.isForUnnamedTopic || changeByFailure.has(failure)) continue;

    const namedFailures = sameErrorsOfNamedTopics(model, failure);
    const cause = namedFailures.map((named) => changeByFailure.get(named)).find(Boolean);
    if (cause !== undefined && wasInEffect(model, cause, failure)) changeByFailure.set(failure, cause);
  }
  return changeByFailure;
});

function causesOfSameError(model: Model, failuresByTime: NonEmpty<Failure>): Map<Failure, SuspectChange> {
  const suspects = suspectsBestFirst(model, failuresByTime[0]);
  const changeByFailure = new Map<Failure, SuspectChange>();
  for (const failure of failuresByTime) {
    const cause = suspects.find((suspect) => suspect.causes(failure) && wasInEffect(model, suspect, failure));
    if (cause !== undefined) {
      changeByFailure.set(failure, cause);
    } else if (!unknownTopicErrors.has(failure.code)) {
      // Whatever caused this failure may have caused the later ones too. An unknown topic is exempt: it may have been created since.
      break;
    }
  }
  return changeByFailure;
}

/** What failures share if they are "the same error". Quotas, logins and ACLs differ from client to client. */
function sameErrorKey({ code, effectiveCode, broker, topic, request, details }: Failure): unknown[] {
  const isPerClient = code === THROTTLED || details.login !== null || isAuthorizationError(code);
  const sender = isPerClient ? [request.client.serial, request.apiKey, details.login] : null;
  return [effectiveCode, broker.clusterId, topic, sender];
}

/** The suspects that certainly apply to the failing client and topic, followed by at most one for which that is in doubt. */
function suspectsBestFirst(model: Model, firstFailure: Failure): SuspectChange[] {
  // WRITE on any topic permits InitProducerId, so an ACL change on any topic may explain its refusal.
  const suspects = needsAnyTopic(firstFailure) ? aclSuspects(model) : suspectsForTopicOf(model, firstFailure);
  const isCertain = (suspect: SuspectChange) => doubtAbout(model, suspect, firstFailure) === null;
  // `suspects` has the general changes and then those to the topic, each oldest first. Reversed, the most specific and latest come first.
  const certainSuspects = suspects.filter(isCertain).reverse();

  const suspectsOfPossibleTopics = firstFailure.isForUnnamedTopic ? suspectsWithUnknownIds(model) : [];
  const doubtfulSuspects = [...suspects, ...suspectsOfPossibleTopics].filter((suspect) => !isCertain(suspect));
  // Only timing points to a doubtful suspect, so it must be the only one that came right before the errors.
  const rightBeforeErrors = doubtfulSuspects.filter((suspect) => errorsBeganRightAfter(model, suspect, firstFailure));
  return rightBeforeErrors.length === 1 ? [...certainSuspects, ...rightBeforeErrors] : certainSuspects;
}

/** Why the capture can't prove that a change applies to a failure; null if it can. */
export function doubtAbout(model: Model, { change }: SuspectChange, failure: Failure) {
  if (topicOfChange(change) !== null && failure.isForUnnamedTopic) return 'the requests have only a topic id';

  const isQuotaChange = 'entity' in change;
  if (!isQuotaChange) return null;

  const isForNamedUser = change.entity.some(({ type, name }) => type === 'user' && name !== null);
  if (isForNamedUser && failure.request.principal === null) return 'the login is not in the capture';

  const quota = loweredQuota(model, change, failure);
  if (quota === null || !isFarBelowQuota(model, quota, failure)) return null;
  return `the captured ${quota.key === 'producer_byte_rate' ? 'producers sent' : 'consumers fetched'} far less than this quota` as const;
}

/** Whether a client that had been working began to fail right after a change, with the error that the change produces. */
function errorsBeganRightAfter(model: Model, suspect: SuspectChange, firstFailure: Failure): boolean {
  const isImmediate = elapsed(suspect.at, firstFailure.first) < ONSET_MILLIS;
  if (!isImmediate || !wasInEffect(model, suspect, firstFailure) || !suspect.causes(firstFailure)) return false;

  // The client must have produced or fetched before the change: in the failing topic, or in any topic if the error names no resource.
  const earlierTraffic = trafficBefore(model, firstFailure.request, suspect.at);
  return earlierTraffic.some(({ topic }) => firstFailure.resource === null || topic === firstFailure.topic);
}

/** The changes that caused failures. */
export const blamedChanges = memoized((model) => new Set([...causingChanges(model).values()].map(({ change }) => change)));

/** Whether a change held when a failure began. A broker may apply the old state for up to PROPAGATION_MILLIS after the next change. */
function wasInEffect(model: Model, { server, at, next }: SuspectChange, failure: Failure): boolean {
  const wasSuperseded = next !== undefined && elapsed(next.at, failure.first) > PROPAGATION_MILLIS;
  return isAfter(failure.first, at) && !wasSuperseded && mayBeOneCluster(model, server, failure.request.server);
}
