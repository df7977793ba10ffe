import { maxOf } from '../../../../base/collections.ts';
import { API_VERSIONS } from '../../../../protocol/schema/api-keys.ts';
import { decidingConfigs } from '../../../../protocol/schema/deciding-configs.ts';
import { isKnownBefore, spanOf } from '../../../../request/instants.ts';
import type { Client } from '../../../../request/request-info.ts';
import type { Server } from '../../../../request/server.ts';
import { type Message, message } from '../../../../wording/message.ts';
import type { Finding } from '../../../findings/rule.ts';
import type { UnansweredClose } from '../../../inference/connections/close-reasons.ts';
import { PROMPT_MILLIS } from '../../../inference/connections/close-reasons.ts';
import { ageMillis, closesLikeExpired, fitOneLifetime, openedAt } from '../../../inference/connections/expired-sessions.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import { closedFor, type Explanation } from '../../../wording/connections/closing-findings.ts';
import { olderVersionAdvice, ROLLING_RESTART, reauthenticationAdvice, theClient } from '../../../wording/connections/connection-advice.ts';

// A "closing" is a request after which the server closed the connection instead of responding. Where a single closing shows no reason,
// what several have in common may suggest one.

/** A request is worth calling large from this size on, which is more than a default batch (`batch.size`). */
const NOTABLE_BYTES = 32 * 1024;

export type Diagnosis = Omit<Explanation, 'occasion'>;

const NO_DIAGNOSIS: Diagnosis = { cause: [] };

/** One finding for each server with closings that show no reason by themselves. */
export function closedForUnknownReason(model: Model): Finding[] {
  return closedFor(model, 'unknown', (group, clients) => {
    // Only the oldest unanswered request of a connection can have caused the close.
    const oldestRequests = group.filter(({ queuedBehind }) => queuedBehind === null);
    const diagnosis =
      diagnoseLargeRequests(model, oldestRequests, clients) ??
      diagnoseExpiredSessions(model, group) ??
      diagnoseVersion(model, oldestRequests);
    return { occasion: message`without a response`, ...diagnosis };
  });
}

function diagnoseLargeRequests(model: Model, closings: readonly UnansweredClose[], clients: readonly Client[]): Diagnosis | null {
  if (closings.length === 0 || closings.some(({ bytes }) => bytes < NOTABLE_BYTES)) return null;

  const cause = [message`the request had ${requestSizeMessage(closings)}`];
  if (!recursAfterReconnect(model, closings)) return { cause, showValuesOf: decidingConfigs.requestTooLarge };
  return {
    cause,
    probableCause: message`the request is too large for the broker (socket.request.max.bytes)`,
    action: smallerRequestsAdvice(clients, closings),
    showValuesOf: decidingConfigs.requestTooLarge,
  };
}

/** A session expires even if the client's login was of a version that is too old to be told its lifetime (`lifetime-unknown`). */
function diagnoseExpiredSessions(model: Model, closings: readonly UnansweredClose[]): Diagnosis | null {
  const oldLogins = closings.filter(({ loginProblem }) => loginProblem === 'lifetime-unknown');
  const oldestRequests = oldLogins.filter(({ queuedBehind }) => queuedBehind === null);
  if (oldestRequests.length === 0 || !recursAfterReconnect(model, oldestRequests) || !fitOneLifetime(model, oldestRequests)) return null;

  // Any other close suggests a cause that also affects clients which re-authenticate, such as a proxy's limit on a connection's age.
  const explained = new Set([...oldLogins, ...closesLikeExpired(model, closings, oldestRequests)]);
  if (explained.size < closings.length) return null;

  const agesMillis = oldestRequests.map((each) => ageMillis(model, each));
  return {
    cause: [
      message`each connection whose login was captured had been open for ${say.atLeast(agesMillis, say.duration)}`,
      message`the client logs in with a request version that is too old for re-authentication`,
    ],
    probableCause: message`the SASL sessions had expired (connections.max.reauth.ms)`,
    action: reauthenticationAdvice(oldLogins.map(({ request }) => request.client)),
  };
}

/**
 * A broker closes the connection at once on a version that it doesn't know (`RequestContext.parseRequest`). If its ApiVersions response
 * is in the capture, version-refused reports that instead.
 */
function diagnoseVersion(model: Model, closings: readonly UnansweredClose[]): Diagnosis {
  const [first] = closings;
  if (first === undefined) return NO_DIAGNOSIS;

  const { apiKey, server } = first.request;
  const isOneVersion = closings.every(({ request, apiVersion }) => request.apiKey === apiKey && apiVersion === first.apiVersion);
  if (!isOneVersion || hasAnsweredApiVersions(model, server)) return NO_DIAGNOSIS;

  // A server that served this version or a newer one to any client is not too old for the request.
  const successfulVersions = [...model.profiles.all()].flatMap((profile) => profile.served?.get(server)?.get(apiKey)?.version ?? []);
  if (successfulVersions.some((version) => version >= first.apiVersion)) return NO_DIAGNOSIS;

  const versionName = message`${say.api(apiKey)} version ${first.apiVersion}`;
  const observation = message`${closings.length === 1 ? 'the' : 'each'} request was ${versionName}`;
  if (!closings.every(isPromptCloseOfWorkingConnection) || !recursAfterReconnect(model, closings)) return { cause: [observation] };

  // A server that answered this API only with errors may support the version: the model keeps only the versions that succeeded.
  const hasAnsweredApi = model.servers.of(server).apis.has(apiKey);
  if (hasAnsweredApi && successfulVersions.length === 0) return { cause: [observation] };

  return {
    cause: [
      observation,
      message`the broker responded to other requests, but the capture has no ApiVersions response that lists its versions`,
    ],
    probableCause: message`the broker does not support ${versionName}`,
    action: olderVersionAdvice(closings.map(({ request }) => request.client)),
  };
}

function isPromptCloseOfWorkingConnection({ lastResponseAt, closedAfterMillis }: UnansweredClose): boolean {
  return lastResponseAt !== null && closedAfterMillis < PROMPT_MILLIS;
}

/** Also true if the capture truncated the response, so that the offered versions are unknown. */
function hasAnsweredApiVersions(model: Model, server: Server): boolean {
  const { offer, apis } = model.servers.of(server);
  return offer !== null || apis.has(API_VERSIONS);
}

export function smallerRequestsAdvice(clients: readonly Client[], requests: readonly Pick<UnansweredClose, 'bytes'>[]): Message {
  const largestBytes = maxOf(requests, ({ bytes }) => bytes);
  return message`make ${theClient(clients)} send smaller requests. Or raise socket.request.max.bytes to at least ${largestBytes}, which takes more of the heap, and ${ROLLING_RESTART}`;
}

export function requestSizeMessage(group: readonly UnansweredClose[]): Message {
  return say.atLeast(
    group.map(({ bytes }) => bytes),
    say.bytes,
  );
}

/** Whether the failure recurred on a new connection. Otherwise a single event may have closed all the connections. */
function recursAfterReconnect(model: Model, closings: readonly UnansweredClose[]): boolean {
  const firstFailureAt = spanOf(closings.map(({ request }) => request)).first;
  return closings.some((each) => isKnownBefore(firstFailureAt, openedAt(model, each)));
}
