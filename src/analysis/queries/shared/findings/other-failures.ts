// What failed in a capture, but is in no finding: errors that are not routine, and failed connection attempts. These are plain facts, and
// name no cause.

import { groupByFields, type NonEmpty } from '../../../../base/collections.ts';
import type { FailureRow } from '../../../../contract/rows.ts';
import { isoEndTime, isoTime } from '../../../../contract/time.ts';
import { apiNameOf, codeName, TOPIC } from '../../../../protocol/schema/enums.ts';
import { errorNames } from '../../../../protocol/schema/error-codes.ts';
import { inOrder, type PacketNames, type Span, spanOf } from '../../../../request/instants.ts';
import type { Server } from '../../../../request/server.ts';
import { type Message, messageText, withMessages } from '../../../../wording/message.ts';
import { connectionCount } from '../../../entities/connections/connection-counts.ts';
import type { CapturedConnection } from '../../../entities/connections/connections.ts';
import { countResponses, type Failure, failurePartsOf } from '../../../entities/failures.ts';
import type { Sentences } from '../../../findings/rule.ts';
import { sentence } from '../../../findings/sentences.ts';
import { failedConnections } from '../../../inference/connections/failed-attempts.ts';
import { routineFailures } from '../../../inference/requests/routine-failures.ts';
import { reportedFailures } from '../../../inference/requests/triage.ts';
import { THROTTLED } from '../../../model/requests/errors.ts';
import * as say from '../../../names/say.ts';
import type { Scope } from '../../../scope/scope.ts';
import { attemptsSentence, brokerHostSentence, closingStageText } from '../../../wording/connections/attempts.ts';
import { outcomeSentence } from '../../../wording/requests/recoveries.ts';
import { explainedAttemptTest, explainedErrorTest } from './explained-failures.ts';
import type { RenderedFinding } from './finding-rows.ts';
import { errorSentence, meaningSentence } from './other-failure-sentences.ts';

/** If more client ids than this got the same error, they share an entry. Brokers always share one. */
const MAX_SEPARATE_CLIENTS = 2;

/** Errors with one API and code, or connection attempts with one destination and outcome. */
export interface OtherFailure extends Span {
  readonly error: { readonly apiKey: number; readonly code: number } | null;
  readonly outcome: CapturedConnection['outcome'] | null;
  readonly server: Server;
  readonly count: number;
  text(): Sentences;
}

/** The failures that match the filter and that none of `renderedFindings` reports, the most frequent first. */
export function otherFailures(scope: Scope, renderedFindings: readonly RenderedFinding[]): OtherFailure[] {
  return [...otherErrors(scope, renderedFindings), ...otherAttempts(scope)].sort((one, other) => other.count - one.count);
}

function otherErrors(scope: Scope, renderedFindings: readonly RenderedFinding[]): OtherFailure[] {
  const { model, filteredCounts } = scope;
  const hasMatchingTopic = ({ topic }: Failure) => topic === null || scope.selectsResource({ type: TOPIC, name: topic.name });
  const isExplained = explainedErrorTest(model, renderedFindings);

  // An episode is a series of responses with one error, and a part is those of its responses that match the filter. An entry counts only
  // the part, but the whole episode decides whether the error is routine or already explained.
  const unexplainedFailures = failurePartsOf(model, filteredCounts.requests.errors)
    .filter((part) => part.code !== THROTTLED)
    .filter(({ episode }) => !reportedFailures(model).has(episode) && !routineFailures(model).has(episode))
    .filter(hasMatchingTopic)
    .filter(({ episode }) => !isExplained(episode));

  // `effectiveCode` differs from `code` where Kafka sends one error in place of another.
  const failuresPerError = groupByFields(inOrder(unexplainedFailures), ({ request, effectiveCode, broker }) => [
    broker.clusterId,
    request.apiKey,
    effectiveCode,
  ]);
  return failuresPerError.flatMap(splitIfFewClients).map((failures) => errorEntry(scope, failures));
}

function splitIfFewClients(failures: NonEmpty<Failure>): NonEmpty<Failure>[] {
  const byClient = groupByFields(failures, ({ request: { client } }) => {
    const isBroker = client.nodeId !== null;
    return isBroker ? ['broker'] : ['client', client.id];
  });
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

function otherAttempts(scope: Scope): OtherFailure[] {
  const { model, filter } = scope;
  // A connection without a request has no client id, topic or API that a filter could match.
  if (filter !== null && !filter.isNetworkOnly) return [];

  const isExplained = explainedAttemptTest(model);
  const unexplainedAttempts = [...failedConnections(model)]
    .filter((connection) => scope.selectsNetworkEvent({ ...connection, server: connection.server.address }))
    .filter((connection) => !isExplained(connection));

  const attemptGroups = groupByFields(unexplainedAttempts, (each) => [`${each.server}`, each.outcome, closingStageText(each)]);
  return attemptGroups.map((attempts) => ({
    ...spanOf(attempts.map(({ first }) => first)),
    error: null,
    outcome: attempts[0].outcome,
    server: attempts[0].server,
    count: connectionCount(attempts),
    text: () => [attemptsSentence(model, attempts), brokerHostSentence(model, attempts)],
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
    apiName: error && apiNameOf(error.apiKey),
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
