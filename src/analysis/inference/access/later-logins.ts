import { groupBy, groupByFields } from '../../../base/collections.ts';
import { SASL_HANDSHAKE } from '../../../protocol/schema/api-keys.ts';
import { errorNames } from '../../../protocol/schema/error-codes.ts';
import { isAfter, spanOf } from '../../../request/instants.ts';
import { isOneCluster } from '../../entities/brokers/brokers.ts';
import { type Failure, failuresByClient, failuresOf } from '../../entities/failures.ts';
import type { AcceptedLogin } from '../../model/access/logins.ts';
import { type Model, memoized } from '../../model/model.ts';

// Decides whether a client whose login failed has logged in since. Processes on one host may share a client id, so a success may also be
// that of another process, which has the right credentials.

const loginsByClient = memoized(({ logins }) => groupBy(logins.all(), ({ request }) => request.client));

/** For each failed login, the client's login that followed all its failures with that error and those credentials. */
export const laterLogins = memoized((model) => {
  const loginByFailure = new Map<Failure, AcceptedLogin>();
  for (const [client, logins] of loginsByClient(model)) {
    const failedLogins = (failuresByClient(model).get(client) ?? []).filter(({ details }) => details.login !== null);

    for (const failures of groupBy(failedLogins, ({ code, details }) => JSON.stringify([code, details.login])).values()) {
      const login = logins.find((each) => endsFailures(model, each, failures));
      if (login === undefined) continue;
      for (const failure of failures) loginByFailure.set(failure, login);
    }
  }
  return loginByFailure;
});

/**
 * The login must be the first success since the failures, or else they only alternate with it. One server that refused is enough, since a
 * client that has logged in doesn't return to each bootstrap server.
 */
function endsFailures(model: Model, login: AcceptedLogin, failures: readonly Failure[]): boolean {
  const { firstAfterRefusal } = login;
  if (firstAfterRefusal === null || !failures.every(({ last }) => isAfter(firstAfterRefusal, last))) return false;
  return failures.some((failure) => isAtSameListener(model, login, failure) && mayBeSameProcess(login, failure));
}

function isAtSameListener(model: Model, { request: { server } }: AcceptedLogin, { request, code }: Failure): boolean {
  if (server === request.server) return true;
  // The remedy for a listener without SASL is another listener.
  return errorNames.get(code) === 'ILLEGAL_SASL_STATE' && isOneCluster(model, server, request.server);
}

/** The user or the mechanism may have been corrected. But if they were in use already, that is another process. */
function mayBeSameProcess({ request, user, mechanism, software }: AcceptedLogin, { details, last }: Failure): boolean {
  if (software?.name !== details.software?.name) return false;

  const isNew = isAfter(request.sentAt, last);
  // An upgrade is the remedy only for a wrong nonce.
  if (software?.version !== details.software?.version) return isNew && details.hasOtherNonce;
  return isNew || (mechanism === details.login?.mechanism && user === details.login.user);
}

/** The refused SaslHandshakes of clients that have since got past the handshake, and were then refused for their credentials. */
export const passedHandshakes = memoized((model): ReadonlySet<Failure> => {
  const failedLogins = failuresOf(model).filter(({ details }) => details.login !== null);
  const byClientAndServer = groupByFields(failedLogins, ({ request }) => [request.client.serial, request.server]);

  const passed = byClientAndServer.flatMap((failures) => {
    const handshakes = failures.filter(({ request }) => request.apiKey === SASL_HANDSHAKE);
    const authentications = failures.filter(({ request }) => request.apiKey !== SASL_HANDSHAKE);
    if (handshakes.length === 0 || authentications.length === 0) return [];
    return isAfter(spanOf(authentications).first, spanOf(handshakes).last) ? handshakes : [];
  });
  return new Set(passed);
});
