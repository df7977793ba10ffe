import { groupBy } from '../../../base/collections.ts';
import { errorNames } from '../../../protocol/schema/error-codes.ts';
import { isAfter } from '../../../request/instants.ts';
import { isOneCluster } from '../../entities/brokers/brokers.ts';
import { type Failure, failuresByClient } from '../../entities/failures.ts';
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

/** The user, the mechanism or the library's version may have been corrected. But if they were in use already, that is another process. */
function mayBeSameProcess({ request, user, mechanism, software }: AcceptedLogin, { details, last }: Failure): boolean {
  if (software?.name !== details.software?.name) return false;

  const hasSameCredentials = mechanism === details.login?.mechanism && user === details.login.user;
  const hasSameVersion = software?.version === details.software?.version;
  return (hasSameCredentials && hasSameVersion) || isAfter(request.sentAt, last);
}
