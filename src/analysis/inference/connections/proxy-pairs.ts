import { countWhile, groupBy } from '../../../base/collections.ts';
import { isAfter } from '../../../request/instants.ts';
import type { Server } from '../../../request/server.ts';
import type { CapturedConnection } from '../../entities/connections/connections.ts';
import type { Model } from '../../model/model.ts';
import { skipWhile } from '../brokers/listener-state.ts';
import { pathKey } from '../network/paths.ts';
import { isClosedOnFailure, mayBeAttemptFor } from './proxy-attempts.ts';

// A "connection" goes from a client to a local proxy, and an "attempt" from the proxy to a broker.

/** How often a proxy may try for one client. HAProxy retries three times by default. */
const MAX_TRIES = 4;
/** At most this many attempts are compared with one connection, to limit the running time. */
const MAX_COMPARED = 32;

/** Maps each connection to the attempt that the proxy made for it. */
export function pairWithProxyAttempts(
  model: Model,
  connections: readonly CapturedConnection[],
  attempts: readonly CapturedConnection[],
): Map<CapturedConnection, CapturedConnection> {
  const attemptsByPath = groupBy(attempts, pathKey);
  const attemptsOnPathOf = (attempt: CapturedConnection) => attemptsByPath.get(pathKey(attempt)) ?? [];
  const coincide = (connection: CapturedConnection, attempt: CapturedConnection) =>
    mayBeAttemptFor(model, connection, attempt) && isClosedOnFailure(connection, attempt, attemptsOnPathOf(attempt));

  // Attempts of other processes may coincide by chance. A trial pairing shows which paths (source host and server) are a proxy's: those
  // on which the paired attempts and their retries can account for all attempts.
  const trialPairs = pairUp(connections, attempts, coincide);
  const proxyPaths = new Set<string>();
  for (const [path, pairedAttempts] of groupBy(trialPairs.values(), pathKey)) {
    const allAttempts = attemptsByPath.get(path) ?? [];
    if (allAttempts.length <= pairedAttempts.length * MAX_TRIES) proxyPaths.add(path);
  }

  return pairUp(connections, attempts, (connection, attempt) => {
    const hasEvidenceOfProxy = connection.isRedirected || proxyPaths.has(pathKey(attempt));
    return hasEvidenceOfProxy && coincide(connection, attempt);
  });
}

/** Gives each connection a later attempt that fits and is still free. Both lists are in order of time. */
function pairUp(
  connections: readonly CapturedConnection[],
  attempts: readonly CapturedConnection[],
  fits: (connection: CapturedConnection, attempt: CapturedConnection) => boolean,
): Map<CapturedConnection, CapturedConnection> {
  const pairs = new Map<CapturedConnection, CapturedConnection>();
  const takenAttempts = new Set<CapturedConnection>();
  const isTaken = (attempt: CapturedConnection) => takenAttempts.has(attempt);
  let firstFreeIndex = 0;

  for (const connection of connections) {
    // Skip the attempts that began before this connection, and then those that are already paired.
    const earlierAttemptCount = countWhile(attempts, ({ first }) => !isAfter(first, connection.first));
    firstFreeIndex = skipWhile(attempts, Math.max(firstFreeIndex, earlierAttemptCount), isTaken);

    const nextAttempts = attempts.slice(firstFreeIndex, firstFreeIndex + MAX_COMPARED);
    const candidates = nextAttempts.filter((each) => !isTaken(each) && fits(connection, each));
    const attempt = bestCandidate(candidates, connection.server);
    if (attempt === undefined) continue;

    pairs.set(connection, attempt);
    takenAttempts.add(attempt);
  }
  return pairs;
}

/** Prefers an attempt to the address that the client used, then one to its port. */
function bestCandidate(candidates: readonly CapturedConnection[], { address, port }: Server): CapturedConnection | undefined {
  return (
    candidates.find(({ server }) => server.address === address) ?? candidates.find(({ server }) => server.port === port) ?? candidates[0]
  );
}
