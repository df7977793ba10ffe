import { groupBy, groupByFields, maxOf, type NonEmpty, sumOf, unique } from '../../base/collections.ts';
import { NOT_ENOUGH_REPLICAS } from '../../protocol/schema/effective-error.ts';
import { elapsed, inOrder, isAfter } from '../../request/instants.ts';
import { PROPAGATION_MILLIS } from '../../request/timings.ts';
import { type StoredFailure, THROTTLED } from '../model/errors.ts';
import { type Model, memoized } from '../model/model.ts';
import { type Broker, brokerAt, brokerWithId, mayBeOneCluster } from './brokers.ts';
import { type Group, groupAt } from './groups.ts';
import type { AnyResource } from './resources.ts';
import { type Topic, topicAt } from './topics.ts';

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

/** The part of an episode that a filter selects. */
export interface FailurePart extends Failure {
  readonly episode: Failure;
}

/** The failures in `errors`, each with the whole episode that it began in. `errors` is the model's own store, or one for a filter's matches. */
export function failurePartsOf(model: Model, errors: Model['errors']): FailurePart[] {
  if (errors === model.errors) return failuresOf(model).map(asOwnPart);

  const keyOf = ({ request, effectiveCode, resource }: Failure) =>
    `${request.client.serial} ${request.apiKey} ${effectiveCode} ${resource?.name}`;
  const episodes = groupBy(failuresOf(model), keyOf);

  return errors.all().map((stored) => {
    const part = resolvedFailure(model, stored);
    const episode = episodes.get(keyOf(part))?.find(({ first, last }) => !isAfter(first, part.first) && !isAfter(part.first, last));
    return { ...part, episode: episode ?? part };
  });
}

/** Without a filter, an episode is its own part. A copy of each would add 10 MB for 20,000 refused clients. */
function asOwnPart(episode: Failure): FailurePart {
  return Object.assign(episode, { episode });
}

/**
 * Adds the broker, topic and group to a stored failure. The members are copied one by one: after a spread of this many, V8 stores the
 * object as a dictionary of 1.6 kB once {@link asOwnPart} adds another.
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
    firstInResponses: failure.firstInResponses,
    records: failure.records,
    isResent: failure.isResent,
    smallestBatchBytes: failure.smallestBatchBytes,
    largestBatchBytes: failure.largestBatchBytes,
    longestThrottleMillis: failure.longestThrottleMillis,
    longestMillis: failure.longestMillis,
    longestCount: failure.longestCount,
    longestSince: failure.longestSince,
    recovered: failure.recovered,
    comparableSuccess: failure.comparableSuccess,
    longestRelapseMillis: failure.longestRelapseMillis,
    runCount: failure.runCount,
    lastRequest: failure.lastRequest,
    otherServers: failure.otherServers,
    first: failure.first,
    last: failure.last,
    broker: brokerAt(model, request.server),
    topic,
    group: groupId === null ? null : groupAt(model, groupId, request.server),
    isForUnnamedTopic: resource?.isId === true && topic?.name === resource.name,
  };
}

/** The first version of Produce whose response has error messages (KIP-467). */
const PRODUCE_WITH_MESSAGES = 8;

/** Whether a NOT_ENOUGH_REPLICAS may stand for an error of the transaction coordinator, in a response that has no message to tell. */
export function mayBeCoordinatorError({ code, details: { transactionalId, apiVersion } }: Failure): boolean {
  return code === NOT_ENOUGH_REPLICAS && transactionalId !== null && apiVersion !== null && apiVersion < PRODUCE_WITH_MESSAGES;
}

/** The resource that the response names, else the group of the request. */
export function resourceOfFailure({ resource, topic, group }: Failure): AnyResource | null {
  if (topic !== null) return topic;
  return resource === null || resource.typeName === 'GROUP' ? group : resource;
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
  const byClientAndApi = groupByFields(failures, ({ request, code }) => [request.client.serial, request.apiKey, code === THROTTLED]);
  return sumOf(byClientAndApi, minResponseCount);
}

/** The larger of two lower bounds for the number of responses, given failures of one client and API. */
function minResponseCount(failures: readonly Failure[]): number {
  // Each repetition of one error for one resource is another response.
  const byErrorAndResource = groupByFields(failures, ({ effectiveCode, resource }) => [effectiveCode, resource]);
  const mostRepetitions = maxOf(byErrorAndResource, (episodes) => sumOf(episodes, ({ count }) => count));

  // Each response has only one first error.
  const firstErrors = sumOf(failures, ({ firstInResponses }) => firstInResponses);
  return Math.max(mostRepetitions, firstErrors);
}

const clientAndError = ({ request, code }: Failure) => `${request.client.serial} ${code}`;

const failuresWithNames = memoized((model) =>
  groupBy(
    failuresOf(model).filter(({ topic, isForUnnamedTopic }) => topic !== null && !isForUnnamedTopic),
    clientAndError,
  ),
);

/**
 * Guesses which topic an error for a bare topic id was for, by the same errors that the client got for a name at the same moment.
 * A consumer of a deleted topic fetches it by id, for example, and commits its offsets by name.
 */
export function sameErrorsByName(model: Model, failure: Failure): Failure[] {
  return (failuresWithNames(model).get(clientAndError(failure)) ?? []).filter(
    ({ first, request }) =>
      Math.abs(elapsed(first, failure.first)) < PROPAGATION_MILLIS && mayBeOneCluster(model, request.server, failure.request.server),
  );
}
