import { groupBy, groupByFields, maxOf, type NonEmpty, sumOf, unique } from '../../base/collections.ts';
import { NOT_ENOUGH_REPLICAS } from '../../protocol/schema/effective-error.ts';
import { elapsed, inOrder, isAfter, isBefore } from '../../request/instants.ts';
import { PROPAGATION_MILLIS } from '../../request/timings.ts';
import { type Model, memoized } from '../model/model.ts';
import { THROTTLED } from '../model/requests/errors.ts';
import type { StoredFailure } from '../model/requests/stored-failure.ts';
import { type Broker, brokerAt, brokerWithId, mayBeOneCluster } from './brokers/brokers.ts';
import { type Group, groupAt } from './groups/groups.ts';
import type { AnyResource } from './resources.ts';
import { type Topic, topicAt } from './topics/topics.ts';

/** One episode of an error: the same error code, repeated to one client by one API for one resource of one cluster. */
export interface Failure extends Readonly<Omit<StoredFailure, 'recordError' | 'recordSuccess'>> {
  /** The broker that first returned the error. */
  readonly broker: Broker;
  /** Null if the error was for something else than a topic. */
  readonly topic: Topic | null;
  /** The group that the response names, else the group of the request. */
  readonly group: Group | null;
  /** The error was for a topic id whose name isn't in the capture. */
  readonly isForUnnamedTopic: boolean;
}

/** The errors and throttles of all APIs. */
export const failuresOf = memoized((model): readonly Failure[] => model.errors.all().map((failure) => resolvedFailure(model, failure)));

export const failuresByClient = memoized((model) => groupBy(failuresOf(model), ({ request }) => request.client));

/** The part of an episode that the user's filter selects, such as 5 of its 100 errors. `episode` is the whole, unfiltered episode. */
export interface FailurePart extends Failure {
  readonly episode: Failure;
}

/**
 * The failures that match the user's filter, each with the whole episode in which it began. `matchingErrors` is a store that has recorded
 * only the matching exchanges. Without a filter, it is `model.errors`.
 */
export function failurePartsOf(model: Model, matchingErrors: Model['errors']): FailurePart[] {
  const isUnfiltered = matchingErrors === model.errors;
  if (isUnfiltered) return failuresOf(model).map(markAsWholeEpisode);

  const keyOf = ({ request, effectiveCode, resource }: Failure) =>
    `${request.client.serial} ${request.apiKey} ${effectiveCode} ${resource?.name}`;
  const episodes = groupBy(failuresOf(model), keyOf);

  return matchingErrors.all().map((stored) => {
    const part = resolvedFailure(model, stored);
    const containsStartOfPart = ({ first, last }: Failure) => !isBefore(part.first, first) && !isAfter(part.first, last);
    const episode = episodes.get(keyOf(part))?.find(containsStartOfPart);
    return { ...part, episode: episode ?? part };
  });
}

/**
 * Without a filter, the part is the whole episode, so its `episode` refers to itself. The object is changed in place, because a copy of
 * each would add 10 MB for 20,000 refused clients.
 */
function markAsWholeEpisode(episode: Failure): FailurePart {
  return Object.assign(episode, { episode });
}

/**
 * Adds the broker, topic and group to a stored failure. The members are copied one by one to save memory. With `...failure`, V8 would turn
 * the object into a dictionary of 1.6 kB as soon as {@link markAsWholeEpisode} adds a member.
 */
export function resolvedFailure(model: Model, failure: StoredFailure): Failure {
  const { request, resource, details } = failure;
  const topic = resource?.typeName === 'TOPIC' ? topicAt(model, resource.name, request.server) : null;
  const groupId = resource?.typeName === 'GROUP' ? resource.name : details.group;

  return {
    request,
    resource,
    details,
    code: failure.code,
    effectiveCode: failure.effectiveCode,
    count: failure.count,
    responsesAsFirstFailure: failure.responsesAsFirstFailure,
    records: failure.records,
    isResent: failure.isResent,
    smallestBatchBytes: failure.smallestBatchBytes,
    largestBatchBytes: failure.largestBatchBytes,
    hasCompressedBatch: failure.hasCompressedBatch,
    longestThrottleMillis: failure.longestThrottleMillis,
    throttleTimes: failure.throttleTimes,
    longestRunMillis: failure.longestRunMillis,
    mostErrorsInRun: failure.mostErrorsInRun,
    longestRunStart: failure.longestRunStart,
    recoveredAt: failure.recoveredAt,
    comparableSuccess: failure.comparableSuccess,
    longestRelapseMillis: failure.longestRelapseMillis,
    pauses: failure.pauses,
    consecutiveCount: failure.consecutiveCount,
    latestRunStart: failure.latestRunStart,
    lastRequest: failure.lastRequest,
    otherServers: failure.otherServers,
    first: failure.first,
    last: failure.last,
    broker: brokerAt(model, request.server),
    topic,
    group: groupId === null ? null : groupAt(model, groupId, request.server),
    // The response gave an id, and `topicAt` found no name to replace it with.
    isForUnnamedTopic: resource?.isId === true && topic?.name === resource.name,
  };
}

/** The first version of Produce whose response has error messages (KIP-467). */
const PRODUCE_WITH_MESSAGES = 8;

/**
 * Whether a NOT_ENOUGH_REPLICAS may stand for an error of the transaction coordinator. A leader also returns this code if it can't verify a
 * transaction with the coordinator (KIP-890). Only the error message tells the two cases apart, and old versions have none.
 */
export function mayBeCoordinatorError({ code, details: { transactionalId, apiVersion } }: Failure): boolean {
  return code === NOT_ENOUGH_REPLICAS && transactionalId !== null && apiVersion !== null && apiVersion < PRODUCE_WITH_MESSAGES;
}

/** The resource that the response names, else the group of the request. */
export function resourceOfFailure({ resource, topic, group }: Failure): AnyResource | null {
  if (topic !== null) return topic;
  if (resource !== null && resource.typeName !== 'GROUP') return resource;
  return group;
}

/** The brokers that returned these errors. */
export function brokersThatReturned(model: Model, failures: readonly Failure[]): Broker[] {
  const servers = failures.flatMap(({ request, otherServers }) => [request.server, ...(otherServers ?? [])]);
  return unique(servers, (server) => brokerAt(model, server));
}

/** The brokers for whose partitions Metadata gave LISTENER_NOT_FOUND. */
export function brokersWithoutListener(model: Model, failures: readonly Failure[]): Broker[] {
  const brokers = failures.flatMap(({ details, request }) => details.unlistedNodeIds.map((id) => brokerWithId(model, id, request.server)));
  return [...new Set(brokers)];
}

/** The episodes of each error: those with the same client, API, error code and resource, in order of time. */
export function groupEpisodesByError<Episode extends Failure>(failures: readonly Episode[]): NonEmpty<Episode>[] {
  return groupByFields(inOrder([...failures]), ({ request, effectiveCode, resource, broker }) => [
    request.client.serial,
    request.apiKey,
    effectiveCode,
    resource?.name,
    broker.clusterId,
  ]);
}

/**
 * The number of responses behind some failures. A response that failed for several resources counts once. If the list has only some of a
 * response's failures, the result can be too low, but never too high.
 */
export function countResponses(failures: readonly Failure[]): number {
  // Throttles are stored as failures with the code THROTTLED, and are counted separately from errors.
  const byClientAndApi = groupByFields(failures, ({ request, code }) => [request.client.serial, request.apiKey, code === THROTTLED]);
  return sumOf(byClientAndApi, minResponseCount);
}

/** The larger of two lower bounds for the number of responses, given failures of one client and API. */
function minResponseCount(failures: readonly Failure[]): number {
  // Each repetition of one error for one resource is another response.
  const byErrorAndResource = groupByFields(failures, ({ effectiveCode, resource }) => [effectiveCode, resource]);
  const mostRepetitions = maxOf(byErrorAndResource, (episodes) => sumOf(episodes, ({ count }) => count));

  // Each response is credited only to the first failure in it, so this sum counts no response twice.
  const creditedResponses = sumOf(failures, (failure) => failure.responsesAsFirstFailure);
  return Math.max(mostRepetitions, creditedResponses);
}

const clientAndError = ({ request, code }: Failure) => `${request.client.serial} ${code}`;

const failuresOfNamedTopics = memoized((model) =>
  groupBy(
    failuresOf(model).filter(({ topic, isForUnnamedTopic }) => topic !== null && !isForUnnamedTopic),
    clientAndError,
  ),
);

/**
 * Given an error for a topic id whose name is unknown, returns the same errors that the client got for named topics at about the same time.
 * They suggest the missing name. For example, a consumer of a deleted topic fetches it by id, and commits its offsets by name.
 */
export function sameErrorsOfNamedTopics(model: Model, failure: Failure): Failure[] {
  const sameErrors = failuresOfNamedTopics(model).get(clientAndError(failure)) ?? [];
  return sameErrors.filter(({ first, request }) => {
    const beganTogether = Math.abs(elapsed(first, failure.first)) < PROPAGATION_MILLIS;
    return beganTogether && mayBeOneCluster(model, request.server, failure.request.server);
  });
}
