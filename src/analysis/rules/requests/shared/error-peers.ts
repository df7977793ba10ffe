import { groupBy, type NonEmpty } from '../../../../base/collections.ts';
import { apiKeysOf, PRODUCE } from '../../../../protocol/schema/api-keys.ts';
import { errorCodesOf } from '../../../../protocol/schema/error-codes.ts';
import { errorFacts } from '../../../../protocol/schema/error-table.ts';
import { message } from '../../../../wording/message.ts';
import { isOneCluster } from '../../../entities/brokers.ts';
import type { Failure } from '../../../entities/failures.ts';
import type { Group } from '../../../entities/groups.ts';
import { membersOf } from '../../../entities/memberships.ts';
import { type Flow, flowsOf, type Topic } from '../../../entities/topics.ts';
import {
  attemptOf,
  type ClientAttempt,
  comparedWithPeer,
  comparedWithSuccessfulClient,
  lastSuccessfulApiVersion,
} from '../../../findings/peers.ts';
import type { Sentences } from '../../../findings/rule.ts';
import { dataPathApis } from '../../../inference/requests/error-verdicts.ts';
import type { AcceptedLogin } from '../../../model/logins.ts';
import { type Member, NO_GENERATION } from '../../../model/members.ts';
import { type Model, memoized } from '../../../model/model.ts';
import * as say from '../../../wording/say.ts';
import { type ErrorSummary, membershipErrors } from './error-findings.ts';

// Decides which successful clients (peers) can be compared with the clients that got errors:
//
//   the request failed for             a peer
//   ---------------------------------  ---------------------------------------------------------------
//   a login                            logged in as that user; without a user, at that listener
//   reading or writing a topic         read or wrote that topic without an error
//   a group                            is a member of that group, and that API succeeded for it
//   its version, or no named resource  sent that API to that listener successfully
//
// A `ClientAttempt` has the traits in which a client and its peer may differ, such as software and principal. `comparedWithPeer` takes the
// failed attempts, the candidates, a function that turns a candidate into a peer or rejects it with null, and the words for the peer's
// success.

/** Both consumers and producers use these APIs. */
const topicLookups = apiKeysOf('Metadata', 'DescribeTopicPartitions');
const readApis = apiKeysOf('Fetch', 'ShareFetch', 'ListOffsets');
/** Retriable errors that are specific to the client. Other retriable errors describe the cluster or a partition, whichever client asks. */
const clientSpecificRetriable = errorCodesOf('CORRUPT_MESSAGE');
const resourceIndependentErrors = errorCodesOf('UNSUPPORTED_VERSION', 'CLUSTER_AUTHORIZATION_FAILED');

/** Compares the clients of a finding about errors with a peer. Empty if the errors ended, or have a known cause. */
export function peerSentences(model: Model, summary: ErrorSummary): Sentences {
  const { errors, failure, clients, hasRecovered, isResent } = summary;
  if (hasRecovered || isResent || errors.some(({ cause }) => cause !== undefined)) return [];
  if (errors[0].family === 'login') return comparedLogins(model, summary);

  const { topic, group } = failure;
  const { apiKey } = failure.request;
  if (!summary.codes.every((code) => dependsOnClient(apiKey, code))) return [];

  const failedAttempts = attemptsLikeFirst(model, summary, (other) => isSameTask(other, failure));
  const readsOrWrites = apiKey === PRODUCE || readApis.has(apiKey) || topicLookups.has(apiKey);
  if (topic !== null && readsOrWrites) return comparedInTopic(model, failedAttempts, topic, apiKey, summary);
  if (group !== null && topic === null) return comparedInGroup(model, failedAttempts, group, summary);
  return isIndependentOfContent(failure) ? comparedWithSuccessfulClient(model, failedAttempts, apiKey, clients) : [];
}

/** False for an error that describes the state of the cluster or of a group. */
function dependsOnClient(apiKey: number, code: number): boolean {
  if (membershipErrors.has(code)) return false;
  return errorFacts(apiKey, code).kind === 'failure' || clientSpecificRetriable.has(code);
}

function isSameTask(one: Failure, other: Failure): boolean {
  return (
    one.request.apiKey === other.request.apiKey && one.resource?.name === other.resource?.name && one.details.group === other.details.group
  );
}

/**
 * Whether the error is unrelated to what the request contained, so that any client that succeeded with the same API is a peer. That is
 * rarely true of an admin request: it usually fails because of its content, such as an ACL, and another client's request had other content.
 */
function isIndependentOfContent({ request, code, resource, details }: Failure): boolean {
  if (resourceIndependentErrors.has(code)) return true;
  return dataPathApis.has(request.apiKey) && resource === null && details.transactionalId === null;
}

/** The attempts of the first failure, and of the later ones that are similar to it. */
function attemptsLikeFirst(
  model: Model,
  { failure, failures }: ErrorSummary,
  isSimilar: (other: Failure) => boolean,
): NonEmpty<ClientAttempt> {
  const similarFailures = failures.slice(1).filter(isSimilar);
  return [failedAttempt(model, failure), ...similarFailures.map((other) => failedAttempt(model, other))];
}

function failedAttempt(model: Model, { request, details: { apiVersion, software, login }, first, last }: Failure): ClientAttempt {
  const clientTraits = attemptOf(model, request);
  const attempt = { ...clientTraits, span: { first, last }, software: software ?? clientTraits.software ?? null };
  // A client whose login failed has no principal.
  if (login !== null) return { ...attempt, principal: null, mechanism: login.mechanism };
  return { ...attempt, api: apiVersion === null ? null : { key: request.apiKey, version: apiVersion } };
}

const loginsByUser = memoized(({ logins }) => groupBy(logins.all(), ({ user }) => user));
const loginsByServer = memoized(({ logins }) => groupBy(logins.all(), ({ request }) => request.server));

function comparedLogins(model: Model, summary: ErrorSummary): Sentences {
  const userOf = ({ details }: Failure) => details.login?.user ?? null;
  const { server } = summary.failure.request;
  const user = userOf(summary.failure);
  const failedAttempts = attemptsLikeFirst(model, summary, (other) => userOf(other) === user);

  const failingProcesses = new Set(failedAttempts.map(processKey));
  const toPeer = ({ request, software, mechanism, last }: AcceptedLogin) => {
    const peer = { ...attemptOf(model, request), span: { first: request.sentAt, last }, software, mechanism };
    return isOneCluster(model, request.server, server) && !failingProcesses.has(processKey(peer)) ? peer : null;
  };

  if (user === null)
    return comparedWithPeer(failedAttempts, loginsByServer(model).get(server), toPeer, () => message`logged in at the same listener`);
  return comparedWithPeer(failedAttempts, loginsByUser(model).get(user), toPeer, () => message`logged in as the same user`);
}

/** Processes on one host may share a client id, so their software and mechanism help to tell them apart. */
function processKey({ client, software, mechanism }: ClientAttempt): string {
  return JSON.stringify([client?.serial, software, mechanism]);
}

/** The flows that carried records without an error, by role and topic. A flow is one client's writes to, or reads from, one topic. */
const errorFreeFlows = memoized((model) => {
  // With acks=0 nothing shows that the records were accepted.
  const errorFree = flowsOf(model).filter(({ records, errors, acks }) => records > 0 && !errors?.size && acks !== 0);
  const byTopic = (role: Flow['role']) =>
    groupBy(
      errorFree.filter((flow) => flow.role === role),
      ({ topic }) => topic,
    );
  return { producer: byTopic('producer'), consumer: byTopic('consumer') };
});

function comparedInTopic(
  model: Model,
  failedAttempts: NonEmpty<ClientAttempt>,
  topic: Topic,
  apiKey: number,
  { clients }: ErrorSummary,
): Sentences {
  const { producer: writesByTopic, consumer: readsByTopic } = errorFreeFlows(model);
  // A lookup doesn't show whether its client wants to write or to read. It is compared with a producer if there is one.
  const isWrite = apiKey === PRODUCE || (topicLookups.has(apiKey) && writesByTopic.has(topic));
  const candidates = isWrite ? writesByTopic.get(topic) : readsByTopic.get(topic);

  const failingClients = new Set(clients);
  const toPeer = ({ request, first, principal }: Flow) => {
    if (failingClients.has(request.client)) return null;
    // A flow's record count includes records that got no response, so also require a successful Produce.
    if (isWrite && lastSuccessfulApiVersion(model, request, PRODUCE) === null) return null;
    return {
      ...attemptOf(model, request),
      principal,
      span: { first, last: request.answeredAt },
      api: lastSuccessfulApiVersion(model, request, apiKey),
    };
  };

  const success = message`${isWrite ? 'wrote to' : 'read from'} ${say.topic(topic)}`;
  return comparedWithPeer(failedAttempts, candidates, toPeer, () => success);
}

function comparedInGroup(
  model: Model,
  failedAttempts: NonEmpty<ClientAttempt>,
  group: Group,
  { failure, clients }: ErrorSummary,
): Sentences {
  const { apiKey } = failure.request;
  const failingClients = new Set(clients);
  const toPeer = ({ firstRequest, lastRequest, generation }: Member) => {
    const api = lastSuccessfulApiVersion(model, lastRequest, apiKey);
    const hasJoined = generation !== NO_GENERATION;
    if (api === null || !hasJoined || failingClients.has(lastRequest.client)) return null;
    return { ...attemptOf(model, lastRequest), span: { first: firstRequest.sentAt, last: lastRequest.answeredAt }, api };
  };

  return comparedWithPeer(
    failedAttempts,
    membersOf(model, group),
    toPeer,
    () => message`succeeded with ${say.api(apiKey)} as a member of ${say.group(group)}`,
  );
}
