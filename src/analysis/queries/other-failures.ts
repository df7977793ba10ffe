// What failed in a capture, but is in no finding: errors that are not routine, and failed connection attempts. These are plain facts, and
// name no cause.

import { getOrCreate, groupByFields, type NonEmpty, unique } from '../../base/collections.ts';
import type { FailureRow } from '../../contract/rows.ts';
import { isoEndTime, isoTime } from '../../contract/time.ts';
import { apiNames, FETCH } from '../../protocol/schema/api-keys.ts';
import { codeName, TOPIC } from '../../protocol/schema/enums.ts';
import { errorCodesOf, errorNames } from '../../protocol/schema/error-codes.ts';
import { errorFacts } from '../../protocol/schema/error-table.ts';
import { elapsed, inOrder, isAfter, type PacketNames, type Span, spanOf } from '../../request/instants.ts';
import type { RequestInfo } from '../../request/request-info.ts';
import type { Server } from '../../request/server.ts';
import { RECOVERY_MILLIS } from '../../request/timings.ts';
import { literal, type Message, message, messageText, withMessages } from '../../wording/message.ts';
import { connectionCount } from '../entities/connection-counts.ts';
import type { CapturedConnection } from '../entities/connections.ts';
import { brokersThatReturned, countResponses, type Failure, failurePartsOf, resourceOfFailure } from '../entities/failures.ts';
import type { Topic } from '../entities/topics.ts';
import { sentence } from '../findings/render.ts';
import type { Finding, Sentences } from '../findings/rule.ts';
import { attemptsSentence, brokerHostSentence, closingStageText } from '../findings/wording/attempts.ts';
import { hintOf } from '../findings/wording/hints.ts';
import { outcomeSentence } from '../findings/wording/recoveries.ts';
import { describeResources } from '../findings/wording/resources.ts';
import { mayHost, outageAt, outageConnections, outages } from '../inference/brokers/outages.ts';
import { failedConnections } from '../inference/connections/failed-attempts.ts';
import { outageBehindFailure, reportedFailures, routineFailures } from '../inference/requests/triage.ts';
import { THROTTLED } from '../model/errors.ts';
import type { Model } from '../model/model.ts';
import type { Scope } from '../scope/scope.ts';
import * as say from '../wording/say.ts';
import { linkedFindings, type RenderedFinding } from './findings.ts';

/** A broker gives these to the clients of a partition whose leader has changed. */
const leaderErrors = errorCodesOf('NOT_LEADER_OR_FOLLOWER', 'FENCED_LEADER_EPOCH', 'UNKNOWN_LEADER_EPOCH', 'LEADER_NOT_AVAILABLE');
/** Brokers learn of a change to a partition at slightly different times, and meanwhile give these to each other. */
const staleMetadataErrors = new Set([...leaderErrors, ...errorCodesOf('UNKNOWN_TOPIC_OR_PARTITION', 'UNKNOWN_TOPIC_ID')]);
/** A coordinator moves with the leader of its partition of these topics. */
const coordinatorTopics = new Set(['__consumer_offsets', '__transaction_state']);
const coordinatorErrors = errorCodesOf('NOT_COORDINATOR', 'COORDINATOR_LOAD_IN_PROGRESS');
const sessionErrors = errorCodesOf('FETCH_SESSION_ID_NOT_FOUND');
/** If more client ids than this got the same error, they share an entry. Brokers always share one. */
const MAX_SEPARATE_CLIENTS = 2;
/** If an entry has more clients or resources than this, it names them in a brief form instead of listing them. */
const MAX_NAMED = 4;

/** Errors with one API and code, or connection attempts with one destination and outcome. */
export interface OtherFailure extends Span {
  readonly error: { readonly apiKey: number; readonly code: number } | null;
  readonly outcome: CapturedConnection['outcome'] | null;
  readonly server: Server;
  readonly count: number;
  text(): Sentences;
}

/** Tests whether something else in the output covers an error: it already accounts for the error, which is then not listed again. */
type IsAccountedFor = (failure: Failure) => boolean;

/** The failures that match the filter and that none of `found` reports, the most frequent first. */
export function otherFailures(scope: Scope, found: readonly RenderedFinding[]): OtherFailure[] {
  return [...otherErrors(scope, found), ...otherAttempts(scope)].sort((one, other) => other.count - one.count);
}

function otherErrors(scope: Scope, found: readonly RenderedFinding[]): OtherFailure[] {
  const { model, filteredCounts } = scope;
  const tests = [errorCoverage(found), leaderChangeCoverage(model, found), restartCoverage(model)];
  const hasMatchingTopic = ({ topic }: Failure) => topic === null || scope.selectsResource({ type: TOPIC, name: topic.name });
  const isExplained = (episode: Failure) =>
    outageBehindFailure(model, episode) !== undefined || tests.some((isAccountedFor) => isAccountedFor(episode));

  // An episode is a series of responses with one error, and a part is those of its responses that match the filter. An entry counts only
  // the part, but the whole episode decides whether the error is routine or already explained.
  const unexplainedFailures = failurePartsOf(model, filteredCounts.requests.errors)
    .filter(({ code, episode }) => code !== THROTTLED && !reportedFailures(model).has(episode) && !routineFailures(model).has(episode))
    .filter((part) => hasMatchingTopic(part) && !isExplained(part.episode));

  // `effectiveCode` differs from `code` where Kafka sends one error in place of another.
  return groupByFields(inOrder(unexplainedFailures), ({ request, effectiveCode, broker }) => [
    broker.clusterId,
    request.apiKey,
    effectiveCode,
  ])
    .flatMap(splitIfFewClients)
    .map((failures) => errorEntry(scope, failures));
}

function splitIfFewClients(failures: NonEmpty<Failure>): NonEmpty<Failure>[] {
  const byClient = groupByFields(failures, ({ request: { client } }) => (client.nodeId === null ? { clientId: client.id } : 'brokers'));
  return byClient.length > MAX_SEPARATE_CLIENTS ? [failures] : byClient;
}

function errorEntry(scope: Scope, failures: NonEmpty<Failure>): OtherFailure {
  const [{ request, code }] = failures;
  return {
    ...spanOf(failures),
    error: { apiKey: request.apiKey, code },
    outcome: null,
    server: request.server,
    count: countResponses(failures),
    text: () => [errorSentence(scope, failures), meaningSentence(scope, failures), outcomeSentence(scope.model, failures, scope.span.end)],
  };
}

/**
 * Covers an error that a finding lists among its `subjects`, the objects that it reports. Also covers an error that occurred during a
 * finding which names both its code and its client or group.
 */
function errorCoverage(found: readonly RenderedFinding[]): IsAccountedFor {
  const findings = found.map(({ linked }) => linked.finding).filter(({ about }) => about.errors?.length);
  const subjects = new Set(findings.flatMap((finding) => finding.subjects ?? []));
  const findingsByCode = indexFindings(findings, ({ about }) => about.errors);

  return (failure) => {
    if (subjects.has(failure)) return true;

    const candidates = findingsByCode.get(failure.code) ?? [];
    return candidates.some((finding) => isDuring(finding, failure) && namesSender(finding, failure));
  };
}

function namesSender({ about: { clients = [], groups = [] } }: Finding, { request: { client }, group }: Failure): boolean {
  return clients.some(({ id, host }) => id === client.id && host === client.host) || groups.some((each) => each === group);
}

/** Covers an error that only told a client of a new leader or coordinator, after an event that a finding reports. */
export function leaderChangeCoverage(model: Model, found: readonly RenderedFinding[]): IsAccountedFor {
  const leaderChanges = found.filter(({ linked }) => linked.rule.code === 'leader-changed').map(({ linked }) => linked.finding);
  const changesByTopic = indexFindings(leaderChanges, ({ about }) => about.topics);
  const movedCoordinatorTopics = [...changesByTopic.keys()].filter(({ name }) => coordinatorTopics.has(name));
  const isDuringLeaderChange = (failure: Failure, topic: Topic) => changesByTopic.get(topic)?.some((change) => isDuring(change, failure));

  return (failure) => {
    const { effectiveCode: code, topic, broker, request, first } = failure;
    if (coordinatorErrors.has(code))
      return movedCoordinatorTopics.some((each) => each.clusterId === broker.clusterId && isDuringLeaderChange(failure, each));

    if (!leaderErrors.has(code) || topic === null) return false;
    if (isDuringLeaderChange(failure, topic)) return true;
    // The leader also changes during the outage of a broker that may have a replica of the topic.
    return outageAt(model, request.server, first, (outage) => mayHost(outage, topic)) !== undefined;
  };
}

/** Covers an error that only told a client that a broker had restarted, which ends all its fetch sessions (KIP-227). */
function restartCoverage(model: Model): IsAccountedFor {
  const stops = outages(model).filter(({ kind }) => kind !== 'unresponsive');
  const stopsBefore = ({ server, answeredAt }: RequestInfo) =>
    stops.filter(({ servers, first }) => servers.includes(server) && isAfter(answeredAt, first));

  return ({ code, count, request, lastRequest }) => {
    if (!sessionErrors.has(code)) return false;

    const stopsBeforeFirst = stopsBefore(request);
    const stopsBeforeLast = stopsBefore(lastRequest);
    if (stopsBeforeFirst.length === 0 || stopsBeforeLast.length === 0) return false;

    // A client opens a new session after this error, so each restart explains only one. Three errors after one restart are not covered.
    return count <= new Set([...stopsBeforeFirst, ...stopsBeforeLast]).size;
  };
}

/** Lists each finding under each of its keys. */
function indexFindings<Key>(findings: readonly Finding[], keysOf: (finding: Finding) => readonly Key[] | undefined): Map<Key, Finding[]> {
  const index = new Map<Key, Finding[]>();
  for (const finding of findings) {
    for (const key of keysOf(finding) ?? []) getOrCreate(index, key, () => []).push(finding);
  }
  return index;
}

/** Whether a span overlaps a finding, give or take the time that clients need to recover. An unknown time counts as an overlap. */
export function isDuring({ first, last, until }: Finding, span: Span): boolean {
  // A finding has `until` if its effects outlast its last event. `elapsed(a, b)` is b minus a, and NaN if either time is unknown.
  const findingEnd = until === undefined ? last : until;
  const isLongBefore = elapsed(span.last, first) > RECOVERY_MILLIS;
  const isLongAfter = elapsed(findingEnd, span.first) > RECOVERY_MILLIS;
  return !isLongBefore && !isLongAfter;
}

function errorSentence({ model }: Scope, failures: NonEmpty<Failure>): Message {
  const [{ request, code }] = failures;
  const resources = describeResources(failures.flatMap((each) => resourceOfFailure(each) ?? []));
  // The sentence reads "for <topics> in <groups>". If an error has no topic, its group is already among `resources`.
  const groups = describeResources(failures.filter(({ topic }) => topic !== null).flatMap(({ group }) => group ?? []));
  const clients = unique(failures, (each) => each.request.client);

  const namesOf = ({ count, brief, listed }: typeof resources) => (count > MAX_NAMED ? brief : listed);
  const requestText = say.joined(
    ' ',
    message`${say.api(request.apiKey)} from ${clients.length > MAX_NAMED ? say.clientsInBrief(clients) : say.clients(clients)}`,
    resources.count > 0 && message`for ${namesOf(resources)}`,
    groups.count > 0 && message`in ${namesOf(groups)}`,
  );
  return message`${requestText} failed ${say.times(countResponses(failures))} with ${say.error(code)} at ${say.brokers(brokersThatReturned(model, failures))}`;
}

function meaningSentence({ model }: Scope, failures: NonEmpty<Failure>): Message {
  const [failure] = failures;
  const isBriefAtFollower = ({ request, code, longestMillis }: Failure) =>
    request.apiKey === FETCH && request.client.nodeId !== null && staleMetadataErrors.has(code) && longestMillis < RECOVERY_MILLIS;
  if (failures.every(isBriefAtFollower)) return literal('a follower gets this briefly when a partition is created, moved or deleted');

  return hintOf(model, failure, failure.last)?.sentence ?? literal(errorFacts(failure.request.apiKey, failure.code).meaning);
}

function otherAttempts(scope: Scope): OtherFailure[] {
  const { model, filter } = scope;
  // A connection without a request has no client id, topic or API that a filter could match.
  if (filter !== null && !filter.isNetworkOnly) return [];

  // The findings are not filtered here. A connection can outlast the finding that reports it, so a time window may contain only the
  // connection, which would then look unexplained.
  const findings = linkedFindings(model).map(({ finding }) => finding);
  const findingsByServer = indexFindings(findings, ({ about }) => about.servers);
  const isInFinding = (connection: CapturedConnection) =>
    findingsByServer
      .get(connection.server)
      ?.some((finding) => finding.about.hosts?.includes(connection.host) && isDuring(finding, connection));

  const unexplainedAttempts = [...failedConnections(model)]
    .filter((connection) => scope.selectsNetworkEvent({ ...connection, server: connection.server.address }))
    .filter((connection) => !isPartOfOutage(model, connection) && !isInFinding(connection));

  return groupByFields(unexplainedAttempts, (each) => [`${each.server}`, each.outcome, closingStageText(each)]).map((attempts) => ({
    ...spanOf(attempts.map(({ first }) => first)),
    error: null,
    outcome: attempts[0].outcome,
    server: attempts[0].server,
    count: connectionCount(attempts),
    text: () => [attemptsSentence(model, attempts), brokerHostSentence(model, attempts)],
  }));
}

function isPartOfOutage(model: Model, connection: CapturedConnection): boolean {
  if (outageConnections(model).has(connection)) return true;

  const { server, first } = connection;
  return outageAt(model, server, first, ({ servers }) => servers.includes(server)) !== undefined;
}

export function failureText({ text }: OtherFailure): Message {
  return say.joined(' ', ...text().map((words) => words && sentence(words)));
}

export function failureRow(failure: OtherFailure, packets: PacketNames): FailureRow {
  const { error, outcome, server, count, first, last } = failure;
  const text = failureText(failure);
  const row: FailureRow = {
    type: 'failure',
    apiName: error && codeName(apiNames, error.apiKey),
    errorName: error && codeName(errorNames, error.code),
    outcome,
    server: server.address,
    count,
    firstTime: isoTime(first),
    lastTime: isoEndTime(first, last),
    ...packets.ref(first),
    text: messageText(text),
  };
  return withMessages(row, { text });
}
