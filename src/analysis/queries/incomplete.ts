import { type Unread, undecryptedConnections } from '../../contract/unread.ts';
import { unreadTexts } from '../../wording/unread.ts';
import { unreadData, withCorrectSides } from '../entities/connections.ts';
import type { Scope } from '../scope/scope.ts';

/** Why a summary may miss a problem, as sentences without full stops or names; empty if it is complete. */
export function incompleteReasons(scope: Scope): string[] {
  return [...unreadTexts(relevantUnreadData(scope)), ...noRequestReasons(scope)];
}

/**
 * Unread data may concern any topic or client, and findings use the whole capture, so a filter normally excludes none of it. The exception
 * is a filter that leaves out every undecrypted TLS listener, which also removes their `tls` rows.
 */
function relevantUnreadData(scope: Scope): readonly Unread[] {
  const unread = unreadData(scope.model);
  if (scope.filter === null || matchesUndecryptedListener(scope)) return unread;

  const undecrypted = undecryptedConnections(unread);
  return unread.filter((each) => !undecrypted.includes(each));
}

function matchesUndecryptedListener(scope: Scope): boolean {
  const listeners = Array.from(scope.model.connections.tls.values(), ({ facts }) => withCorrectSides(scope.model, facts));
  return listeners.some(({ reason, server, first }) => reason !== null && scope.selectsNetworkEvent({ server, first, last: null }));
}

function noRequestReasons({ model, filteredCounts }: Scope): string[] {
  if (model.requests.apis.size === 0) return ['No Kafka request was read'];
  return filteredCounts.requests.requests.apis.size === 0 ? ['No Kafka request matches the filter'] : [];
}
