import { type Unread, undecryptedConnections } from '../../../contract/unread.ts';
import { unreadTexts } from '../../../wording/unread.ts';
import { withCorrectSides } from '../../entities/connections/connection-sides.ts';
import { unreadData } from '../../entities/connections/connections.ts';
import type { Scope } from '../../scope/scope.ts';

/** Why a summary may miss a problem, as sentences without full stops or names; empty if it is complete. */
export function incompleteReasons(scope: Scope): string[] {
  return [...unreadTexts(relevantUnreadData(scope)), ...noRequestReasons(scope)];
}

/**
 * The data that could not be decoded, and that may matter under the filter. Such data may concern any topic or client, so normally all of
 * it matters. Undecrypted TLS connections are the exception: they are left out if the filter matches none of their listeners.
 */
function relevantUnreadData(scope: Scope): readonly Unread[] {
  const unread = unreadData(scope.model);
  if (scope.filter === null || matchesUndecryptedListener(scope)) return unread;

  const undecrypted = undecryptedConnections(unread);
  return unread.filter((each) => !undecrypted.includes(each));
}

function matchesUndecryptedListener(scope: Scope): boolean {
  const listeners = Array.from(scope.model.connections.tls.values(), ({ facts }) => withCorrectSides(scope.model, facts));
  // `reason` says why a listener's traffic was not decrypted. `last: null` is an open end.
  return listeners.some(({ reason, server, first }) => reason !== null && scope.selectsNetworkEvent({ server, first, last: null }));
}

function noRequestReasons({ model, filteredCounts }: Scope): string[] {
  if (model.requests.apis.size === 0) return ['No Kafka request was read'];
  return filteredCounts.requests.requests.apis.size === 0 ? ['No Kafka request matches the filter'] : [];
}
