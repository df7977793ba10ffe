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
import { type Attempt, attemptOf, comparedWithPeer, comparedWithServed, servedApi } from '../../../findings/peers.ts';
import type { Sentences } from '../../../findings/rule.ts';
import { dataPathApis } from '../../../inference/requests/triage.ts';
import type { AcceptedLogin } from '../../../model/logins.ts';
import type { Member } from '../../../model/members.ts';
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

/** Both consumers and producers use these APIs. */
const topicLookups = apiKeysOf('Metadata', 'DescribeTopicPartitions');
const readApis = apiKeysOf('Fetch', 'ShareFetch', 'ListOffsets');
/** Retriable errors that are specific to the client. Other retriable errors describe the cluster or a partition, whichever client asks. */
const clientSpecificRetriable = errorCodesOf('CORRUPT_MESSAGE');
const resourceIndependentErrors = errorCodesOf('UNSUPPORTED_VERSION', 'CLUSTER_AUTHORIZATION_FAILED');

/** Compares the clients of a finding about errors with a peer. Empty if the errors ended, or have a known cause. */
export function peerSentences(model: Model, summary: ErrorSummary): Sentences {
  const { errors, failure, codes, hasRecovered, isResent } = summary;
  const { request, code, resource, details, topic, group } = failure;
  if (hasRecovered || isResent || errors.some(({ cause }) => cause !== undefined)) return [];
  if (errors[0].family === 'login') return comparedLogins(model, summary);
  const isClusterState = (each: number) => errorFacts(request.apiKey, each).kind !== 'failure' && !clientSpecificRetriable.has(each);
  if (codes.some((each) => isClusterState(each) || membershipErrors.has(each))) return [];
  const isSameTask = ({ failure: other }: (typeof errors)[number]) =>
    other.request.apiKey === request.apiKey && other.resource?.name === resource?.name && other.details.group === details.group;
  const failed = errors.filter(isSameTask).map((each) => failedAttempt(model, each.failure)) as NonEmpty<Attempt>;
  if (topic !== null && (request.apiKey === PRODUCE || readApis.has(request.apiKey) || topicLookups.has(request.apiKey)))
    return comparedInTopic(model, failed, topic, request.apiKey, summary);
  if (group !== null && topic === null) return comparedInGroup(model, failed, group, summary);
  // An admin request fails because of its content, such as a quota entity or an ACL, and a peer's request had other content.
  const isUnspecific = dataPathApis.has(request.apiKey) && resource === null && details.transactionalId === null;
  return isUnspecific || resourceIndependentErrors.has(code) ? comparedWithServed(model, failed, request.apiKey, summary.clients) : [];
}

function failedAttempt(model: Model, { request, details: { apiVersion, software, login }, first, last }: Failure): Attempt {
  const known = attemptOf(model, request);
  const attempt = { ...known, span: { first, last }, software: software ?? known.software ?? null };
  if (login !== null) return { ...attempt, principal: null, mechanism: login.mechanism };
  return { ...attempt, api: apiVersion === null ? null : { key: request.apiKey, version: apiVersion } };
}

const loginsByUser = memoized(({ logins }) => groupBy(logins.all(), ({ user }) => user));
const loginsByServer = memoized(({ logins }) => groupBy(logins.all(), ({ request }) => request.server));

function comparedLogins(model: Model, { errors, failure }: ErrorSummary): Sentences {
  const { server } = failure.request;
  const user = failure.details.login?.user ?? null;
  const own = errors.filter((each) => (each.failure.details.login?.user ?? null) === user);
  const failed = own.map((each) => failedAttempt(model, each.failure)) as NonEmpty<Attempt>;
  // Processes on one host may share a client id.
  const keyOf = ({ client, software, mechanism }: Attempt) => JSON.stringify([client?.serial, software, mechanism]);
  const failing = new Set(failed.map(keyOf));
  const toPeer = ({ request, software, mechanism, last }: AcceptedLogin) => {
    const peer = { ...attemptOf(model, request), span: { first: request.sentAt, last }, software, mechanism };
    return isOneCluster(model, request.server, server) && !failing.has(keyOf(peer)) ? peer : null;
  };
  if (user === null)
    return comparedWithPeer(failed, loginsByServer(model).get(server), toPeer, () => message`logged in at the same listener`);
  return comparedWithPeer(failed, loginsByUser(model).get(user), toPeer, () => message`logged in as the same user`);
}

/** The flows of records without an error, by topic. */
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

function comparedInTopic(model: Model, failed: NonEmpty<Attempt>, topic: Topic, apiKey: number, { clients }: ErrorSummary): Sentences {
  const failing = new Set(clients);
  const { producer, consumer } = errorFreeFlows(model);
  const isWrite = apiKey === PRODUCE || (topicLookups.has(apiKey) && producer.has(topic));
  const toPeer = ({ request, first, principal }: Flow) => {
    // A flow's record count includes records that got no response, so also require a successful Produce.
    if (failing.has(request.client) || (isWrite && servedApi(model, request, PRODUCE) === null)) return null;
    return { ...attemptOf(model, request), principal, span: { first, last: request.answeredAt }, api: servedApi(model, request, apiKey) };
  };
  const success = message`${isWrite ? 'wrote to' : 'read from'} ${say.topic(topic)}`;
  return comparedWithPeer(failed, (isWrite ? producer : consumer).get(topic), toPeer, () => success);
}

function comparedInGroup(model: Model, failed: NonEmpty<Attempt>, group: Group, { failure, clients }: ErrorSummary): Sentences {
  const { apiKey } = failure.request;
  const failing = new Set(clients);
  const toPeer = ({ request, lastRequest, generation }: Member) => {
    const api = servedApi(model, lastRequest, apiKey);
    if (api === null || generation === 0 || failing.has(lastRequest.client)) return null;
    return { ...attemptOf(model, lastRequest), span: { first: request.sentAt, last: lastRequest.answeredAt }, api };
  };
  return comparedWithPeer(
    failed,
    membersOf(model, group),
    toPeer,
    () => message`succeeded with ${say.api(apiKey)} as a member of ${say.group(group)}`,
  );
}
