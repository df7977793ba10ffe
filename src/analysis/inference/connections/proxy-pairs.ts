import { countWhile, groupBy } from '../../../base/collections.ts';
import { isAfter } from '../../../request/instants.ts';
import type { Server } from '../../../request/server.ts';
import type { CapturedConnection } from '../../entities/connections.ts';
import type { Model } from '../../model/model.ts';
import { pathKey } from '../network/paths.ts';
import { isClosedOnFailure, mayBeAttemptFor } from './proxy-attempts.ts';

// A "connection" goes from a client to a local proxy, and an "attempt" from the proxy to a broker.

/** How often a proxy may try for one client. HAProxy retries three times by default. */
const MAX_TRIES = 4;
/** At most this many attempts are compared with one connection, to limit the running time. */
const MAX_COMPARED = 32;

/** Pairs connections with attempts twice. A trial reveals the attempts of unrelated processes, which the final pairing leaves out. */
export function pairWithProxyAttempts(
  model: Model,
  connections: readonly CapturedConnection[],
  attempts: readonly CapturedConnection[],
): Map<CapturedConnection, CapturedConnection> {
  const attemptsByPath = groupBy(attempts, pathKey);
  const attemptsOnPathOf = (attempt: CapturedConnection) => attemptsByPath.get(pathKey(attempt)) ?? [];
  const coincide = (connection: CapturedConnection, attempt: CapturedConnection) =>
    mayBeAttemptFor(model, connection, attempt) && isClosedOnFailure(connection, attempt, attemptsOnPathOf(attempt));

  const trialPairs = pairUp(connections, attempts, coincide);
  const pairedAttemptsByPath = groupBy(trialPairs.values(), pathKey);
  // If a path (source host and server) has 100 attempts and only 3 were paired, most are not from a proxy, even with retries.
  const isOnProxyPath = (attempt: CapturedConnection) => {
    const pairedCount = pairedAttemptsByPath.get(pathKey(attempt))?.length ?? 0;
    const maxProxyAttempts = pairedCount * MAX_TRIES;
    return attemptsOnPathOf(attempt).length <= maxProxyAttempts;
  };

  // A redirect by the captured host is itself evidence of a proxy.
  return pairUp(
    connections,
    attempts,
    (connection, attempt) => coincide(connection, attempt) && (connection.isRedirected || isOnProxyPath(attempt)),
  );
}

/** Gives each connection a later attempt that fits and is still free. Both lists are in order of time. */
function pairUp(
  connections: readonly CapturedConnection[],
  attempts: readonly CapturedConnection[],
  fits: (connection: CapturedConnection, attempt: CapturedConnection) => boolean,
): Map<CapturedConnection, CapturedConnection> {
  const pairs = new Map<CapturedConnection, CapturedConnection>();
  const takenAttempts = new Set<CapturedConnection | undefined>();
  let firstFreeIndex = 0;

  for (const connection of connections) {
    // Skip the attempts that began before this connection, and then those that are already paired.
    const earlierAttemptCount = countWhile(attempts, ({ first }) => !isAfter(first, connection.first));
    firstFreeIndex = Math.max(firstFreeIndex, earlierAttemptCount);
    while (takenAttempts.has(attempts[firstFreeIndex])) firstFreeIndex++;

    const nextAttempts = attempts.slice(firstFreeIndex, firstFreeIndex + MAX_COMPARED);
    const candidates = nextAttempts.filter((each) => !takenAttempts.has(each) && fits(connection, each));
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
