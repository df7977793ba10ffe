import { isNonEmpty, maxOf, type NonEmpty, sumOf, unique } from '../../../../base/collections.ts';
import { spanOf } from '../../../../request/instants.ts';
import { literal, type Message, message, typed } from '../../../../wording/message.ts';
import { brokersThatReturned, countResponses, type Failure } from '../../../entities/failures.ts';
import type { Sentences } from '../../../findings/rule.ts';
import { missingAcl } from '../../../inference/access/acl-decisions.ts';
import type { Model } from '../../../model/model.ts';
import { THROTTLED } from '../../../model/requests/errors.ts';
import * as say from '../../../names/say.ts';
import { explainRefusal, refusalOf } from '../../../wording/access/acl-sentences.ts';
import { aclMessage, furtherAclSentence } from '../../../wording/access/needed-acls.ts';
import { batchSizeSentence } from '../../../wording/batch-sizes.ts';
import { errorConfigSentences } from '../../../wording/configs/config-values.ts';
import { hintOf } from '../../../wording/requests/hints/hints.ts';
import { outcomeSentence } from '../../../wording/requests/recoveries.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import { type Subjects, soleClient } from '../../shared/subjects.ts';
import { unusualRequestSentences } from './request-context.ts';

/** What a page says about some failures that have the same error code and API. */
export function errorSentences(facts: ScopeFacts, subjects: Subjects, failures: NonEmpty<Failure>): Sentences {
  const { model, end } = facts;
  const [first] = failures;
  // The model stores throttled responses as failures too, with THROTTLED in place of an error code.
  if (first.code === THROTTLED) return [throttleSentence(subjects, failures)];

  // A refusal is a request that was denied for lack of an ACL. A hint explains the error in this request. Either may name a cause.
  const refusal = refusalOf(model, first);
  const explanation = refusal && explainRefusal(model, refusal);
  const hint = hintOf(model, first, spanOf(failures).last);
  const probableCause = explanation?.probableCause || hint?.probableCause;
  const hasHint = Boolean(hint?.sentence);
  const batchSizes = batchSizeSentence(failures);

  return [
    errorHeadline(model, subjects, failures),
    refusedRecordsSentence(failures),
    brokerMessageSentence(failures),
    ...loginSentences(model, first),
    requestFieldsSentence(first, hasHint),
    ...missingAclSentences(model, first),
    ...(explanation?.sentences ?? []),
    hint?.sentence,
    probableCause && message`probably ${probableCause}`,
    batchSizes,
    ...errorConfigSentences(model, failures),
    // The comparison with other requests also states sizes, so it is left out where the batch sizes are already given.
    ...(batchSizes === null ? failedRequestSentences(facts, failures) : []),
    outcomeSentence(model, failures, end),
  ];
}

function throttleSentence(subjects: Subjects, failures: NonEmpty<Failure>): Message {
  const responseCount = countResponses(failures);
  const responses = message`${say.number(responseCount)} ${say.api(failures[0].request.apiKey)} ${say.plural(responseCount, 'response')}`;
  const longest = say.duration(maxOf(failures, ({ longestThrottleMillis }) => longestThrottleMillis));
  return message`${responses}${recipients(subjects, failures)} had a throttle time, of up to ${longest}`;
}

/** `MESSAGE_TOO_LARGE for Produce v13 of topic "a": 30 responses from broker 1 to client "b"`, without the page's own subject. */
function errorHeadline(model: Model, subjects: Subjects, failures: NonEmpty<Failure>): Message {
  const [{ code, request, details }] = failures;
  const resources = resourceNamesOf(subjects, failures);
  const requestText = say.joined(
    ' ',
    say.api(request.apiKey),
    details.apiVersion !== null && message`v${details.apiVersion}`,
    resources.length > 0 && message`of ${say.list(resources)}`,
  );

  const responses = say.pluralize(countResponses(failures), 'response');
  const senders = subjects.brokers.length > 0 ? [] : message` from ${say.brokers(brokersThatReturned(model, failures))}`;
  return message`${say.error(code)} for ${requestText}: ${responses}${senders}${recipients(subjects, failures)}`;
}

function resourceNamesOf(subjects: Subjects, failures: readonly Failure[]): Message[] {
  const topics = failures.flatMap(({ topic }) => topic ?? []);
  const otherResources = failures.flatMap(({ topic, resource }) =>
    !topic && resource ? [say.resource(resource.typeName, resource.name)] : [],
  );
  const isTopicPage = subjects.topics.length === 1;
  return topics.length === 0 || isTopicPage ? otherResources : [say.topics(topics), ...otherResources];
}

/** ` to client "a" (User:ann)`. On the page of that client it is `[]`, the empty message. */
function recipients(subjects: Subjects, failures: NonEmpty<Failure>): Message {
  if (soleClient(subjects) !== undefined) return [];
  const clients = unique(failures, ({ request }) => request.client);
  return message` to ${clients.length === 1 ? say.actor(failures[0].request) : say.clients(clients)}`;
}

/** "It" and "they" are the responses in the headline. Null if the count of records would only repeat the count of responses. */
function refusedRecordsSentence(failures: NonEmpty<Failure>): Message | null {
  const records = sumOf(failures, (failure) => failure.records);
  const responses = countResponses(failures);
  if (records === 0 || records === responses) return null;

  return responses === 1
    ? message`it refused ${say.pluralize(records, 'record')}`
    : message`they refused ${say.pluralize(records, 'record')}, including any retries`;
}

function brokerMessageSentence(failures: readonly Failure[]): Message | null {
  const texts = failures.flatMap(({ details }) => details.message ?? []);
  if (texts.length === 0) return null;

  const quotes = texts.map((text) => say.quoted(text.replace(/\.$/, '')));
  return message`the broker said ${say.list(quotes)}`;
}

function loginSentences(model: Model, { details: { login, hasOtherNonce } }: Failure): Sentences {
  if (!login?.mechanism) return [];

  const asUser = login.user === null ? '' : message` as user ${typed('user', login.user)}`;
  return [
    message`the login was by ${mechanismName(login.mechanism)}${asUser}`,
    hasOtherNonce && literal('the SCRAM nonce that the client sent back differs from the one that it got'),
    login.user !== null && successfulLoginSentence(model, login.user),
  ];
}

function successfulLoginSentence({ logins }: Model, user: string): Message | null {
  const login = [...logins.all()].find((each) => each.user === user);
  if (login === undefined) return null;

  const { request, software, mechanism } = login;
  const library = software ? message` (${say.quoted(`${software.name} ${software.version}`)})` : [];
  return message`${say.client(request.client)}${library} logged in as that user by ${mechanismName(mechanism ?? '?')}`;
}

function mechanismName(mechanism: string): Message {
  return typed('text', mechanism, mechanism);
}

function requestFieldsSentence({ details }: Failure, hasHint: boolean): Message | null {
  // Generation -1 marks a commit from outside the group, which the hint already says in words.
  const isSaidByHint = (field: string, value: string | number) => hasHint && field === 'generationIdOrMemberEpoch' && value === -1;
  const fields = details.fields
    .filter(([field, value]) => !isSaidByHint(field, value))
    .map(([field, value]) => message`${literal(field)} ${typeof value === 'number' ? value : say.quoted(value)}`);
  return fields.length > 0 ? message`the request had ${say.list(fields)}` : null;
}

function missingAclSentences(model: Model, failure: Failure): Sentences {
  const acl = missingAcl(model, failure);
  return acl ? [message`the request needs ${aclMessage(acl)}`, furtherAclSentence(failure.request.apiKey, acl)] : [];
}

/** How the failed requests differed from the client's other requests. */
function failedRequestSentences({ model, details }: ScopeFacts, failures: readonly Failure[]): Sentences {
  const requests = unique(failures, ({ request }) => details.requests.failed.get(request.sentAt)).filter((each) => each !== undefined);
  return isNonEmpty(requests) ? unusualRequestSentences(model, requests, 'errors') : [];
}
