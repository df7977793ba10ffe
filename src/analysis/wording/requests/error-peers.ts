import type { NonEmpty } from '../../../base/collections.ts';
import { errorCodesOf, memberFencingErrors, producerFencingErrors } from '../../../protocol/schema/error-codes.ts';
import { errorFacts } from '../../../protocol/schema/error-table.ts';
import { message } from '../../../wording/message.ts';
import type { Failure } from '../../entities/failures.ts';
import type { Group } from '../../entities/groups/groups.ts';
import { membersOf } from '../../entities/groups/memberships.ts';
import { attemptOf, comparedWithPeer, comparedWithSuccessfulClient, lastSuccessfulApiVersion } from '../../findings/peers.ts';
import type { Sentences } from '../../findings/rule.ts';
import type { ClientAttempt } from '../../findings/similar-peer.ts';
import { dataPathApis } from '../../inference/requests/error-verdicts.ts';
import { type Member, NO_GENERATION } from '../../model/groups/members.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../names/say.ts';
import { membershipErrors } from './error-findings.ts';
import type { ErrorSummary } from './error-summary.ts';
import { attemptsLikeFirst } from './failed-attempts.ts';
import { comparedLogins } from './login-peers.ts';
import { comparedInTopic, isForReadingOrWriting } from './topic-peers.ts';

// Decides which successful clients (peers) can be compared with the clients that got errors:
//
//   the request failed for             a peer
//   ---------------------------------  ---------------------------------------------------------------
//   a login                            logged in as that user; without a user, at that listener
//   reading or writing a topic         read or wrote that topic without an error
//   a group                            is a member of that group, and that API succeeded for it
//   its version, or no named resource  sent that API to that listener successfully
//
// A `ClientAttempt` has the traits in which a client and its peer may differ, such as software and principal.

/** Retriable errors that are specific to the client. Other retriable errors describe the cluster or a partition, whichever client asks. */
const clientSpecificRetriable = errorCodesOf('CORRUPT_MESSAGE');
const resourceIndependentErrors = errorCodesOf('UNSUPPORTED_VERSION', 'CLUSTER_AUTHORIZATION_FAILED');

/** Compares the clients of a finding about errors with a peer. Empty if the errors ended, or have a known cause. */
export function peerSentences(model: Model, summary: ErrorSummary): Sentences {
  const { errors, failure, clients, hasRecovered, isResent } = summary;
  const hasKnownCause = errors.some(({ cause }) => cause !== undefined);
  if (hasRecovered || isResent || hasKnownCause) return [];
  if (errors[0].family === 'login') return comparedLogins(model, summary);

  const { topic, group } = failure;
  const { apiKey } = failure.request;
  if (!summary.codes.every((code) => dependsOnClient(apiKey, code))) return [];

  const failedAttempts = attemptsLikeFirst(model, summary, (other) => isSameTask(other, failure));
  if (topic !== null && isForReadingOrWriting(apiKey)) return comparedInTopic(model, failedAttempts, topic, apiKey, summary);
  if (group !== null && topic === null) return comparedInGroup(model, failedAttempts, group, summary);
  return isIndependentOfContent(failure) ? comparedWithSuccessfulClient(model, failedAttempts, apiKey, clients) : [];
}

/** False for an error that describes the state of the cluster or of a group. */
function dependsOnClient(apiKey: number, code: number): boolean {
  if (membershipErrors.has(code) || producerFencingErrors.has(code) || memberFencingErrors.has(code)) return false;
  const isNonRetriable = errorFacts(apiKey, code).kind === 'failure';
  return isNonRetriable || clientSpecificRetriable.has(code);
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

function comparedInGroup(
  model: Model,
  failedAttempts: NonEmpty<ClientAttempt>,
  group: Group,
  { failure, clients }: ErrorSummary,
): Sentences {
  const { apiKey } = failure.request;
  const failingClients = new Set(clients);
  const toPeer = ({ request: firstRequest, lastRequest, generation }: Member) => {
    const hasJoined = generation !== NO_GENERATION;
    if (!hasJoined || failingClients.has(lastRequest.client)) return null;

    const successfulVersion = lastSuccessfulApiVersion(model, lastRequest, apiKey);
    if (successfulVersion === null) return null;
    return { ...attemptOf(model, lastRequest), span: { first: firstRequest.sentAt, last: lastRequest.answeredAt }, api: successfulVersion };
  };
  const describeSuccess = () => message`succeeded with ${say.api(apiKey)} as a member of ${say.group(group)}`;
  return comparedWithPeer(failedAttempts, membersOf(model, group), toPeer, describeSuccess);
}
