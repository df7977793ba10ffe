import { groupBy, groupByFields } from '../../../base/collections.ts';
import { type ConfigChange, mayHaveEffect } from '../../../configs/facts.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { TOPIC } from '../../../protocol/schema/enums.ts';
import { isAuthorizationError } from '../../../protocol/schema/error-codes.ts';
import { compareTimes, elapsed, inOrder, isAfter, spanOf } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import type { Server } from '../../../request/server.ts';
import { PROPAGATION_MILLIS } from '../../../request/timings.ts';
import { mayBeOneCluster } from '../../entities/brokers.ts';
import { type Failure, failuresOf, sameErrorsByName } from '../../entities/failures.ts';
import type { AdminOperation } from '../../entities/operations.ts';
import { topicOfConfig } from '../../entities/resources.ts';
import { PAUSE_MILLIS, THROTTLED } from '../../model/errors.ts';
import { type Model, memoized } from '../../model/model.ts';
import { needsAnyTopic } from './acl-decisions.ts';
import { canBreakRequests, configCauses, ONSET_MILLIS, operationCauses, unknownTopicErrors } from './change-effects.ts';
import { flowsBefore } from './earlier-use.ts';
import { adjacentOperations } from './operations.ts';
import { loweredQuota, sentFarLessThan } from './quota-decisions.ts';

/** At most this many of the latest changes are examined for one failure. */
const MAX_SUSPECTS = 1000;

/** A change that can make requests fail. Until it is blamed for a failure, it is called a suspect. */
export interface CausingChange {
  readonly change: ConfigChange | AdminOperation;
  /** Null where its request isn't in the capture. */
  readonly request: RequestInfo | null;
  /** A server of the cluster that was changed. */
  readonly server: Server;
  readonly at: PacketPosition;
  /** The next change to the same config, ACL, quota, password or topic. */
  next?: CausingChange | undefined;
  /** Whether, according to Kafka's source code, the state after this change produces this error for this resource and principal. */
  causes(failure: Failure): boolean;
}

/**
 * Maps each failure to the change that caused it: the latest change that was in effect and can produce that error. A change is not blamed
 * if the same error had already occurred before it.
 */
export const causingChanges = memoized((model) => {
  const changeByFailure = new Map<Failure, CausingChange>();
  if (allSuspects(model).length === 0) return changeByFailure;

  const failures = inOrder([...failuresOf(model)]);
  for (const similarFailures of groupByFields(failures, symptomOf)) {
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
function symptomOf({ code, effectiveCode, broker, topic, request, details }: Failure): unknown[] {
  const isPerClient = code === THROTTLED || details.login !== null || isAuthorizationError(code);
  const sender = isPerClient ? [request.client.serial, request.apiKey, details.login] : null;
  return [effectiveCode, broker.clusterId, topic, sender];
}

/**
 * The changes that may explain a series of similar failures, with the best candidate last. A change that is not certain to apply counts
 * only if it is the only such change right before the first failure.
 */
function candidatesFor(model: Model, firstFailure: Failure): CausingChange[] {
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

  const earlierTraffic = flowsBefore(model, firstFailure.request, suspect.at);
  return earlierTraffic.some(({ topic }) => firstFailure.resource === null || topic === firstFailure.topic);
}

/** The changes that ended failures caused by a config change whose old value is unknown. They may have restored that value. */
export const fixingChanges = memoized((model) => {
  const fixes = new Set<CausingChange['change']>();
  for (const [causingChange, entries] of groupBy(causingChanges(model), ([, causingChange]) => causingChange)) {
    // If the old value is known, `isUndo` already says whether it was restored.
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

  const isDuringFailure = isAfter(at, failure.first) && elapsed(at, failure.recovered) > 0;
  const isNearLastError = Math.abs(elapsed(at, failure.last)) < PAUSE_MILLIS;
  if (!isDuringFailure || !isNearLastError) return false;

  const reversedChange = { ...change, from: change.to, to: change.from };
  return configCauses(model, reversedChange, failure);
}

/** The changes that caused failures. */
export const blamedChanges = memoized((model) => new Set([...causingChanges(model).values()].map(({ change }) => change)));

function wasInEffect(model: Model, { server, at, next }: CausingChange, failure: Failure): boolean {
  const wasSuperseded = next !== undefined && elapsed(next.at, failure.first) > PROPAGATION_MILLIS;
  return isAfter(failure.first, at) && !wasSuperseded && mayBeOneCluster(model, server, failure.request.server);
}

/** The change after which the failures stopped, if there is one. */
export function fixOf({ next }: CausingChange, failures: readonly Failure[]): CausingChange | undefined {
  if (next === undefined) return undefined;

  const haveErrorsStopped = elapsed(next.at, spanOf(failures).last) < PROPAGATION_MILLIS;
  return haveErrorsStopped && !failures.some((failure) => next.causes(failure)) ? next : undefined;
}

/** All changes that can make requests fail, in order of time. */
const allSuspects = memoized((model): CausingChange[] => {
  const suspects = [...configSuspects(model), ...operationSuspects(model)];

  const suspectByChange = new Map(suspects.map((suspect) => [suspect.change, suspect]));
  for (const suspect of suspects) {
    const nextChange = isConfigChange(suspect.change) ? suspect.change.next : adjacentOperations(model).get(suspect.change)?.next;
    if (nextChange) suspect.next = suspectByChange.get(nextChange);
  }
  return suspects.sort((one, other) => compareTimes(one.at, other.at));
});

function configSuspects(model: Model): CausingChange[] {
  return model.configs
    .changes()
    .filter((change) => canBreakRequests(change) && change.inherited.length === 0 && change.op !== 'CREATE' && mayHaveEffect(change))
    .map((change) => ({
      change,
      request: change.by,
      server: change.server,
      at: change.by ? change.at : change.notBefore,
      causes: (failure) => configCauses(model, change, failure),
    }));
}

function operationSuspects(model: Model): CausingChange[] {
  return Array.from(adjacentOperations(model).keys(), (change) => ({
    change,
    request: change.request,
    server: change.request.server,
    at: change.request.sentAt,
    causes: (failure) => operationCauses(model, change, failure),
  }));
}

const aclSuspects = memoized((model) =>
  allSuspects(model)
    .filter(({ change }) => 'acl' in change)
    .slice(-MAX_SUSPECTS),
);

const suspectsByTopic = memoized((model) => groupBy(allSuspects(model), ({ change }) => topicOfChange(change)));

/** The changes that are not limited to one topic, followed by those to the topic of a failure. */
function suspectsForTopicOf(model: Model, { topic }: Failure): CausingChange[] {
  const topicNames = topic === null ? [null] : [null, topic.name];
  return topicNames.flatMap((name) => suspectsByTopic(model).get(name)?.slice(-MAX_SUSPECTS) ?? []);
}

/** Changes to topics whose ids are unknown. A request that has only a topic id may refer to any of them. */
const suspectsWithUnknownIds = memoized((model) => {
  const suspects = [...suspectsByTopic(model)].flatMap(([name, suspectsOfTopic]) => {
    if (name === null) return [];
    return suspectsOfTopic.filter(({ server }) => topicOfConfig(model, { resource: { type: TOPIC, name }, server }).id === null);
  });
  return suspects.slice(-MAX_SUSPECTS);
});

/** Null if the change is not limited to one topic. */
function topicOfChange(change: ConfigChange | AdminOperation): string | null {
  if (isConfigChange(change)) return change.resource.type === TOPIC ? change.resource.name : null;
  if ('acl' in change) {
    const { typeName, isPrefixed, name } = change.acl;
    return typeName === 'TOPIC' && !isPrefixed && name !== '*' ? name : null;
  }
  return 'topic' in change ? change.topic.name : null;
}

export function isConfigChange(change: ConfigChange | AdminOperation): change is ConfigChange {
  return 'resource' in change;
}
