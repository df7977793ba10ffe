// What failed in a capture, but is in no finding: errors that are not routine, and failed connection attempts. These are plain facts, and
// name no cause.

import { groupBy, groupByFields, type NonEmpty, unique } from '../../base/collections.ts';
import type { FailureRow } from '../../contract/rows.ts';
import { isoEndTime, isoTime } from '../../contract/time.ts';
import { apiNames, FETCH } from '../../protocol/schema/api-keys.ts';
import { codeName, TOPIC } from '../../protocol/schema/enums.ts';
import { errorCodesOf, errorNames } from '../../protocol/schema/error-codes.ts';
import { errorFacts } from '../../protocol/schema/error-table.ts';
import { elapsed, inOrder, isAfter, type PacketNames, type Span, spanOf } from '../../request/instants.ts';
import type { Server } from '../../request/server.ts';
import { RECOVERY_MILLIS } from '../../request/timings.ts';
import { literal, type Message, message, messageText, withMessages } from '../../wording/message.ts';
import { connectionCount } from '../entities/connection-counts.ts';
import type { Connection } from '../entities/connections.ts';
import { brokersOf, countResponses, type Failure, failurePartsOf, resourceOfFailure } from '../entities/failures.ts';
import { sentence } from '../findings/render.ts';
import type { Finding, Sentences } from '../findings/rule.ts';
import { attemptsSentence, beginningOf, brokerHostSentence } from '../findings/wording/attempts.ts';
import { hintOf } from '../findings/wording/hints.ts';
import { outcomeSentence } from '../findings/wording/recoveries.ts';
import { resourcesOf } from '../findings/wording/resources.ts';
import { mayHost, outageAt, outageConnections, outages } from '../inference/brokers/outages.ts';
import { failedConnections } from '../inference/connections/failed-attempts.ts';
import { outageBehindFailure, reportedFailures, routineFailures } from '../inference/requests/triage.ts';
import { THROTTLED } from '../model/errors.ts';
import type { Model } from '../model/model.ts';
import type { Scope } from '../scope/scope.ts';
import * as say from '../wording/say.ts';
import { type Found, linkedFindings } from './findings.ts';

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
/** Of more clients or resources than this, an entry names only the first. */
const MAX_NAMED = 4;

/** Errors with one API and code, or connection attempts with one destination and outcome. */
export interface OtherFailure extends Span {
  readonly error: { readonly apiKey: number; readonly code: number } | null;
  readonly outcome: Connection['outcome'] | null;
  readonly server: Server;
  readonly count: number;
  text(): Sentences;
}

/** The failures that match the filter and that none of `found` reports, the most frequent first. */
export function otherFailures(scope: Scope, found: readonly Found[]): OtherFailure[] {
  return [...otherErrors(scope, found), ...otherAttempts(scope)].sort((one, other) => other.count - one.count);
}

function otherErrors(scope: Scope, found: readonly Found[]): OtherFailure[] {
  const { model, filteredCounts } = scope;
  const coverages = [errorCoverage(found), leaderChangeCoverage(model, found), restartCoverage(model)];
  const others = failurePartsOf(model, filteredCounts.requests.errors).filter(
    ({ episode, code, topic }) =>
      code !== THROTTLED &&
      !reportedFailures(model).has(episode) &&
      !routineFailures(model).has(episode) &&
      (topic === null || scope.hasResource({ type: TOPIC, name: topic.name })) &&
      outageBehindFailure(model, episode) === undefined &&
      !coverages.some((isCovered) => isCovered(episode)),
  );
  return groupByFields(inOrder(others), ({ request, effectiveCode, broker }) => [broker.clusterId, request.apiKey, effectiveCode])
    .flatMap((alike) => {
      const byClient = groupByFields(alike, ({ request: { client } }) => client.nodeId !== null || client.id);
      return byClient.length > MAX_SEPARATE_CLIENTS ? [alike] : byClient;
    })
    .map((alike) => {
      const [{ request, code }] = alike;
      return {
        ...spanOf(alike),
        error: { apiKey: request.apiKey, code },
        outcome: null,
        server: request.server,
        count: countResponses(alike),
        text: () => [errorSentence(scope, alike), meaningSentence(scope, alike), outcomeSentence(model, alike, scope.span.end)],
      };
    });
}

/** Returns a test of whether a finding is about an error, or is of that time and names its code, and its client or group. */
function errorCoverage(found: readonly Found[]): (failure: Failure) => boolean {
  const named = found.flatMap(({ linked: { finding } }) => (finding.about.errors ?? []).map((code) => ({ code, finding })));
  const byCode = groupBy(named, ({ code }) => code);
  const subjects = new Set(found.flatMap(({ linked: { finding } }) => (finding.about.errors?.length && finding.subjects) || []));
  return (failure) => {
    if (subjects.has(failure)) return true;
    const { code, group, request } = failure;
    const hasClient = ({ about: { clients = [], groups = [] } }: Finding) =>
      clients.some(({ id, host }) => id === request.client.id && host === request.client.host) || groups.some((each) => each === group);
    return (byCode.get(code) ?? []).some(({ finding }) => isDuring(finding, failure) && hasClient(finding));
  };
}

/** Returns a test of whether an error only told a client of a new leader or coordinator, after an event that a finding reports. */
export function leaderChangeCoverage(model: Model, found: readonly Found[]): (failure: Failure) => boolean {
  const changes = found.flatMap(({ linked: { rule, finding } }) =>
    rule.code === 'leader-changed' ? (finding.about.topics ?? []).map((topic) => ({ topic, finding })) : [],
  );
  const byTopic = groupBy(changes, ({ topic }) => topic);
  const ofCoordinators = changes.filter(({ topic }) => coordinatorTopics.has(topic.name));
  return (failure) => {
    const { effectiveCode: code, topic, broker, request, first } = failure;
    if (coordinatorErrors.has(code))
      return ofCoordinators.some((each) => each.topic.clusterId === broker.clusterId && isDuring(each.finding, failure));
    if (!leaderErrors.has(code) || topic === null) return false;
    return (
      (byTopic.get(topic) ?? []).some(({ finding }) => isDuring(finding, failure)) ||
      outageAt(model, request.server, first, (outage) => mayHost(outage, topic)) !== undefined
    );
  };
}

/** Returns a test of whether an error only told a client that a broker had restarted, which ends all its fetch sessions (KIP-227). */
function restartCoverage(model: Model): (failure: Failure) => boolean {
  const stops = outages(model).filter(({ kind }) => kind !== 'unresponsive');
  return ({ code, count, request, lastRequest }) => {
    if (!sessionErrors.has(code)) return false;
    const before = [request, lastRequest].map(({ server, answeredAt }) =>
      stops.filter(({ servers, first }) => servers.includes(server) && isAfter(answeredAt, first)),
    );
    return before.every((own) => own.length > 0) && count <= new Set(before.flat()).size;
  };
}

export function isDuring({ first, last, until = last }: Finding, span: Span): boolean {
  return !(elapsed(span.last, first) > RECOVERY_MILLIS || elapsed(until, span.first) > RECOVERY_MILLIS);
}

function errorSentence({ model }: Scope, alike: NonEmpty<Failure>): Message {
  const [{ request, code }] = alike;
  const resources = resourcesOf(alike.flatMap((each) => resourceOfFailure(each) ?? []));
  const groups = resourcesOf(alike.flatMap(({ topic, group }) => (topic && group) ?? []));
  const clients = unique(alike, (each) => each.request.client);
  const namesOf = ({ count, brief, listed }: typeof resources) => (count > MAX_NAMED ? brief : listed);
  const requestText = say.joined(
    ' ',
    message`${say.api(request.apiKey)} from ${clients.length > MAX_NAMED ? say.clientsInBrief(clients) : say.clients(clients)}`,
    resources.count > 0 && message`for ${namesOf(resources)}`,
    groups.count > 0 && message`in ${namesOf(groups)}`,
  );
  return message`${requestText} failed ${say.times(countResponses(alike))} with ${say.error(code)} at ${say.brokers(brokersOf(model, alike))}`;
}

function meaningSentence({ model }: Scope, alike: NonEmpty<Failure>): Message {
  const [failure] = alike;
  const isBriefAtFollower = ({ request, code, longestMillis }: Failure) =>
    request.apiKey === FETCH && request.client.nodeId !== null && staleMetadataErrors.has(code) && longestMillis < RECOVERY_MILLIS;
  if (alike.every(isBriefAtFollower)) return literal('a follower gets this briefly when a partition is created, moved or deleted');
  return hintOf(model, failure, failure.last)?.sentence ?? literal(errorFacts(failure.request.apiKey, failure.code).meaning);
}

function otherAttempts(scope: Scope): OtherFailure[] {
  const { model, filter } = scope;
  // A connection without a request has no client id, topic or API that a filter could match.
  if (filter !== null && !filter.isNetworkOnly) return [];
  // A connection can last longer than its finding, so a time range may leave out the finding but not the connection.
  const byServer = groupBy(
    linkedFindings(model).flatMap(({ finding }) => (finding.about.servers ?? []).map((server) => ({ server, finding }))),
    ({ server }) => server,
  );
  const isCovered = (each: Connection) =>
    outageConnections(model).has(each) ||
    outageAt(model, each.server, each.first, ({ servers }) => servers.includes(each.server)) !== undefined ||
    (byServer.get(each.server) ?? []).some(({ finding }) => finding.about.hosts?.includes(each.host) && isDuring(finding, each));
  const others = [...failedConnections(model)].filter(
    (each) => scope.hasOccurrence({ ...each, server: each.server.address }) && !isCovered(each),
  );
  return groupByFields(others, (each) => [`${each.server}`, each.outcome, beginningOf(each)]).map((alike) => ({
    ...spanOf(alike.map(({ first }) => first)),
    error: null,
    outcome: alike[0].outcome,
    server: alike[0].server,
    count: connectionCount(alike),
    text: () => [attemptsSentence(model, alike), brokerHostSentence(model, alike)],
  }));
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
