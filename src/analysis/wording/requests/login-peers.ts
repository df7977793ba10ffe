import { groupBy } from '../../../base/collections.ts';
import { message } from '../../../wording/message.ts';
import { isOneCluster } from '../../entities/brokers/brokers.ts';
import type { Failure } from '../../entities/failures.ts';
import { attemptOf, comparedWithPeer } from '../../findings/peers.ts';
import type { Sentences } from '../../findings/rule.ts';
import type { ClientAttempt } from '../../findings/similar-peer.ts';
import type { AcceptedLogin } from '../../model/access/logins.ts';
import { type Model, memoized } from '../../model/model.ts';
import type { ErrorSummary } from './error-summary.ts';
import { attemptsLikeFirst } from './failed-attempts.ts';

// Compares clients whose login failed with a peer: a client that logged in as the same user or, without a user, at the same listener.

const loginsByUser = memoized(({ logins }) => groupBy(logins.all(), ({ user }) => user));

const loginsByServer = memoized(({ logins }) => groupBy(logins.all(), ({ request }) => request.server));

export function comparedLogins(model: Model, summary: ErrorSummary): Sentences {
  const userOf = ({ details }: Failure) => details.login?.user ?? null;
  const { server } = summary.failure.request;
  const user = userOf(summary.failure);
  const failedAttempts = attemptsLikeFirst(model, summary, (other) => userOf(other) === user);

  const failingProcesses = new Set(failedAttempts.map(processKey));
  const toPeerIfComparable = (login: AcceptedLogin) => {
    if (!isOneCluster(model, login.request.server, server)) return null;

    const peer = successfulAttempt(model, login);
    return failingProcesses.has(processKey(peer)) ? null : peer;
  };

  const acceptedLogins = user === null ? loginsByServer(model).get(server) : loginsByUser(model).get(user);
  const success = user === null ? message`logged in at the same listener` : message`logged in as the same user`;
  return comparedWithPeer(failedAttempts, acceptedLogins, toPeerIfComparable, () => success);
}

function successfulAttempt(model: Model, { request, software, mechanism, last }: AcceptedLogin): ClientAttempt {
  return { ...attemptOf(model, request), span: { first: request.sentAt, last }, software, mechanism };
}

/** Processes on one host may share a client id, so their software and mechanism help to tell them apart. */
function processKey({ client, software, mechanism }: ClientAttempt): string {
  return JSON.stringify([client?.serial, software, mechanism]);
}
