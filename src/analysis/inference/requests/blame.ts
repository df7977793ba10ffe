import { groupBy, groupByFields, type NonEmpty } from '../../../base/collections.ts';
import { type ConfigChange, mayHaveEffect } from '../../../configs/facts.ts';
import { isPseudonym } from '../../../contract/pseudonym.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { topicKeyOf } from '../../../protocol/schema/config-keys.ts';
import { BROKER, DYNAMIC_TOPIC_CONFIG, TOPIC } from '../../../protocol/schema/enums.ts';
import { errorCodesOf, isAuthorizationError } from '../../../protocol/schema/error-codes.ts';
import { compareTimes, elapsed, inOrder, isAfter, spanOf } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import type { Server } from '../../../request/server.ts';
import { PROPAGATION_MILLIS } from '../../../request/timings.ts';
import { mayBeOneCluster } from '../../entities/brokers.ts';
import { type Failure, failuresOf, sameErrorsByName } from '../../entities/failures.ts';
import type { Operation } from '../../entities/operations.ts';
import { topicOfConfig } from '../../entities/resources.ts';
import { PAUSE_MILLIS, THROTTLED } from '../../model/errors.ts';
import { type Model, memoized } from '../../model/model.ts';
import { aclEffect, needsAnyTopic } from './acl-decisions.ts';
import { flowsBefore } from './earlier-use.ts';
import { adjacentOperations } from './operations.ts';
import { loweredQuota, sentFarLessThan } from './quota-decisions.ts';

/** Errors must begin within this time after a change to count as immediate. A quota is measured over 11 s (`quota.window.num`). */
const ONSET_MILLIS = 15_000;
/** Fewer errors after the deletion of a topic may be those of a client that was about to stop anyway. */
const MIN_UNKNOWN_TOPIC_ERRORS = 3;
/** At most this many of the latest changes are examined for one failure. */
const MAX_SUSPECTS = 1000;

/** A change that can make requests fail. */
export interface CausingChange {
  readonly change: ConfigChange | Operation;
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

type Mechanism = readonly [errors: ReadonlySet<number>, breaks: (from: string | null, to: string, failure: Failure) => boolean];

/** Whether a lowered size limit explains a refused batch. It doesn't if the batch exceeded the old limit as well. */
const limitExcludesBatch: Mechanism[1] = (from, to, { smallestBatchBytes: bytes }) =>
  (from === null || (Number(to) < Number(from) && bytes <= Number(from))) && (bytes === 0 || bytes > Number(to));
export const minIsrErrors = errorCodesOf('NOT_ENOUGH_REPLICAS', 'NOT_ENOUGH_REPLICAS_AFTER_APPEND');
const timestampLimit: Mechanism = [errorCodesOf('INVALID_TIMESTAMP'), (from, to) => from === null || Number(to) < Number(from)];

/** For each topic config, the errors that it can cause and the condition for that (`UnifiedLog`, `LogValidator`, `Partition`). */
const mechanisms = new Map<string, Mechanism>([
  ['max.message.bytes', [errorCodesOf('MESSAGE_TOO_LARGE'), limitExcludesBatch]],
  ['segment.bytes', [errorCodesOf('RECORD_LIST_TOO_LARGE'), limitExcludesBatch]],
  ['min.insync.replicas', [minIsrErrors, (from, to) => Number(to) > Number(from ?? 1)]],
  [
    'cleanup.policy',
    [
      errorCodesOf('INVALID_RECORD'),
      (from, to, { details }) => !from?.includes('compact') && to.includes('compact') && /key/i.test(details.message ?? 'key'),
    ],
  ],
  ...['before', 'after', 'difference'].map((word) => [`message.timestamp.${word}.max.ms`, timestampLimit] as const),
]);

const loginErrors = errorCodesOf('SASL_AUTHENTICATION_FAILED');
export const unknownTopicErrors = errorCodesOf('UNKNOWN_TOPIC_OR_PARTITION', 'UNKNOWN_TOPIC_ID', 'INCONSISTENT_TOPIC_ID');

/**
 * Maps each failure to the change that caused it: the latest change that was in effect and can produce that error. A change is not blamed
 * if the same error had already occurred before it.
 */
export const causingChanges = memoized((model) => {
  const found = new Map<Failure, CausingChange>();
  if (suspectsByTopic(model).size === 0) return found;
  const symptomOf = (failure: Failure) => {
    const { code, request, details } = failure;
    const isPerClient = code === THROTTLED || details.login !== null || isAuthorizationError(code);
    const sender = isPerClient && [request.client.serial, request.apiKey, details.login];
    return [failure.effectiveCode, failure.broker.clusterId, failure.topic, sender];
  };
  const failures = inOrder([...failuresOf(model)]);
  for (const alike of groupByFields(failures, symptomOf)) {
    const candidates = candidatesFor(model, alike);
    for (const failure of alike) {
      const causingChange = candidates.findLast((each) => each.causes(failure) && wasInEffect(model, each, failure));
      if (causingChange !== undefined) found.set(failure, causingChange);
      // An error that no change explains has another cause, which explains the later errors too. Unknown-topic errors are the exception,
      // since they also occur before a topic is created.
      else if (!unknownTopicErrors.has(failure.code)) break;
    }
  }
  for (const failure of found.size === 0 ? [] : failures.filter((each) => each.isForUnnamedTopic && !found.has(each))) {
    const [causingChange] = sameErrorsByName(model, failure).flatMap((other) => found.get(other) ?? []);
    if (causingChange !== undefined && wasInEffect(model, causingChange, failure)) found.set(failure, causingChange);
  }
  return found;
});

const allSuspects = memoized(suspectsOf);
const aclSuspects = memoized((model) =>
  allSuspects(model)
    .filter(({ change }) => 'acl' in change)
    .slice(-MAX_SUSPECTS),
);

/** The candidate changes by topic name. The key is null for changes that are not limited to one topic. */
const suspectsByTopic = memoized((model) => groupBy(allSuspects(model), ({ change }) => topicOfChange(change)));

/** Changes to topics whose ids are unknown. A request that has only a topic id may refer to any of them. */
const suspectsWithUnknownIds = memoized((model) =>
  [...suspectsByTopic(model)]
    .flatMap(([name, suspects]) =>
      name === null ? [] : suspects.filter(({ server }) => topicOfConfig(model, { resource: { type: TOPIC, name }, server }).id === null),
    )
    .slice(-MAX_SUSPECTS),
);

/**
 * The changes that may explain a series of similar failures, with the best candidate last. A change that is not certain to apply counts
 * only if it is the only such change right before the first failure.
 */
function candidatesFor(model: Model, [onset]: NonEmpty<Failure>): CausingChange[] {
  const topics = new Set([null, onset.topic?.name ?? null]);
  const suspects = needsAnyTopic(onset)
    ? aclSuspects(model)
    : [...topics].flatMap((topic) => suspectsByTopic(model).get(topic)?.slice(-MAX_SUSPECTS) ?? []);
  const isCertain = (each: CausingChange) => doubtAbout(model, each, onset) === null;
  const likely = suspects
    .concat(onset.isForUnnamedTopic ? suspectsWithUnknownIds(model) : [])
    .filter((each) => !isCertain(each) && errorsBeganAfter(model, each, onset));
  return [...(likely.length === 1 ? likely : []), ...suspects.filter(isCertain)];
}

/** Why the capture can't prove that a change applies to a failure; null if it can. */
export function doubtAbout(model: Model, { change }: CausingChange, failure: Failure) {
  if (topicOfChange(change) !== null && failure.isForUnnamedTopic) return 'the requests have only a topic id';
  if (!('entity' in change)) return null;
  const isOfUser = change.entity.some(({ type, name }) => type === 'user' && name !== null);
  if (isOfUser && failure.request.principal === null) return 'the login is not in the capture';
  const quota = loweredQuota(model, change, failure);
  return quota !== null && sentFarLessThan(model, quota, failure) ? 'the captured producers sent far less than this quota' : null;
}

/** Whether a client that had been working began to fail right after a change, with the error that the change produces. */
function errorsBeganAfter(model: Model, causingChange: CausingChange, onset: Failure): boolean {
  const { request, resource, first } = onset;
  if (!(elapsed(causingChange.at, first) < ONSET_MILLIS) || !wasInEffect(model, causingChange, onset) || !causingChange.causes(onset))
    return false;
  return flowsBefore(model, request, causingChange.at).some(({ topic }) => resource === null || topic === onset.topic);
}

/** The changes that ended failures caused by a config change whose old value is unknown. They may have restored that value. */
export const fixingChanges = memoized((model) => {
  const fixes = new Set<CausingChange['change']>();
  for (const [causingChange, entries] of groupBy(causingChanges(model), ([, causingChange]) => causingChange)) {
    // If the old value is known, `isUndo` already says whether it was restored.
    if (!('from' in causingChange.change) || causingChange.change.from.value !== null) continue;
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
  const found = new Map<Failure, ConfigChange>();
  if (suspectsByTopic(model).size === 0) return found;
  for (const failure of failuresOf(model).filter((each) => each.topic !== null && !causingChanges(model).has(each))) {
    const suspects = [null, failure.topic?.name ?? null].flatMap((topic) => suspectsByTopic(model).get(topic)?.slice(-MAX_SUSPECTS) ?? []);
    const remedy = suspects.find((each) => wasEndedBy(model, failure, each))?.change;
    if (remedy !== undefined && 'resource' in remedy) found.set(failure, remedy);
  }
  return found;
});

function wasEndedBy(model: Model, failure: Failure, { change, request, server, at }: CausingChange): boolean {
  const { first, last, recovered } = failure;
  if (!('resource' in change) || request === null || !mayBeOneCluster(model, server, failure.request.server)) return false;
  const isAtEnd = isAfter(at, first) && elapsed(at, recovered) > 0 && Math.abs(elapsed(at, last)) < PAUSE_MILLIS;
  return isAtEnd && configCauses(model, { ...change, from: change.to, to: change.from }, failure);
}

/** The changes that caused failures. */
export const blamedChanges = memoized((model) => new Set([...causingChanges(model).values()].map(({ change }) => change)));

function wasInEffect(model: Model, { server, at, next }: CausingChange, failure: Failure): boolean {
  if (!isAfter(failure.first, at) || elapsed(next?.at ?? null, failure.first) > PROPAGATION_MILLIS) return false;
  return mayBeOneCluster(model, server, failure.request.server);
}

/** The change after which the failures stopped, if there is one. */
export function fixOf({ next }: CausingChange, failures: readonly Failure[]): CausingChange | undefined {
  const { last } = spanOf(failures);
  return next !== undefined && elapsed(next.at, last) < PROPAGATION_MILLIS && !failures.some((each) => next.causes(each))
    ? next
    : undefined;
}

function topicOfChange(change: CausingChange['change']): string | null {
  if ('resource' in change) return change.resource.type === TOPIC ? change.resource.name : null;
  if ('acl' in change) return change.acl.typeName === 'TOPIC' && !change.acl.isPrefixed && change.acl.name !== '*' ? change.acl.name : null;
  return 'topic' in change ? change.topic.name : null;
}

function suspectsOf(model: Model): CausingChange[] {
  const all = new Map<CausingChange['change'] | null | undefined, CausingChange>();
  for (const change of model.configs.changes()) {
    if (!mechanisms.has(topicKeyIn(change)) || change.inherited.length > 0 || change.op === 'CREATE' || !mayHaveEffect(change)) continue;
    all.set(change, {
      change,
      request: change.by,
      server: change.server,
      at: change.by ? change.at : change.notBefore,
      causes: (failure) => configCauses(model, change, failure),
    });
  }
  for (const change of adjacentOperations(model).keys())
    all.set(change, {
      change,
      request: change.request,
      server: change.request.server,
      at: change.request.sentAt,
      causes: (failure) => operationCauses(model, change, failure),
    });
  for (const each of all.values())
    each.next = all.get('resource' in each.change ? each.change.next : adjacentOperations(model).get(each.change)?.next);
  return [...all.values()].sort((one, other) => compareTimes(one.at, other.at));
}

/** The topic config that a change sets, or gives a default to; empty if there is none. */
function topicKeyIn({ resource, key }: ConfigChange): string {
  return resource.type === BROKER ? (topicKeyOf(key) ?? '') : key;
}

function configCauses(model: Model, change: ConfigChange, failure: Failure): boolean {
  const { resource, from, to } = change;
  const key = topicKeyIn(change);
  const [errors, breaks] = mechanisms.get(key) as Mechanism;
  if (!errors.has(failure.effectiveCode) || to.value === null) return false;
  // A redacted extract has pseudonyms instead of values, which can't be compared. There the errors must begin right after the change.
  const isPrompt = !change.isUndo && elapsed(change.at, failure.first) < ONSET_MILLIS;
  if (!(isPseudonym(to.value, 'value') ? isPrompt : breaks(from.value, to.value, failure))) return false;
  if (resource.type !== BROKER) return resource.type === TOPIC;
  // A topic's own value overrides the broker's.
  const topic = { type: TOPIC, name: failure.topic?.name ?? '' };
  const { nodeId } = failure.broker;
  const isItsBroker = resource.name === '' || nodeId === null || resource.name === String(nodeId);
  return isItsBroker && model.configs.valueAt(topic, key, failure.first, failure.request.server)?.source !== DYNAMIC_TOPIC_CONFIG;
}

function operationCauses(model: Model, operation: Operation, failure: Failure): boolean {
  const { code, request, details } = failure;
  if ('acl' in operation) return aclEffect(model, operation, failure) !== null;
  if ('user' in operation)
    return loginErrors.has(code) && details.login?.user === operation.user && details.login.mechanism === operation.mechanism;
  if (operation.kind === 'quota') return loweredQuota(model, operation, failure) !== null;
  // Ignore the client that deleted the topic, which checks that it is gone, and followers, which fetch until they learn of the deletion.
  const isUninvolvedClient = request.client !== operation.request.client && request.client.nodeId === null;
  return (
    operation.kind === 'topic-deleted' && unknownTopicErrors.has(code) && failure.count >= MIN_UNKNOWN_TOPIC_ERRORS && isUninvolvedClient
  );
}
