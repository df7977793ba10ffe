import { undecryptedConnections } from '../../contract/unread.ts';
import { unreadTexts } from '../../wording/unread.ts';
import { oriented, unreadData } from '../entities/connections.ts';
import type { Scope } from '../scope/scope.ts';

/**
 * Why a summary may miss a problem, as sentences without full stops or names; empty if it is complete. Unread data may concern any topic
 * or client, and findings use the whole capture. So a filter can exclude only what it also removes from the `tls` rows: whole listeners.
 */
export function incompleteReasons(scope: Scope): string[] {
  const unread = unreadData(scope.model);
  const excluded = scope.filter === null || hasUndecryptedListener(scope) ? [] : undecryptedConnections(unread);
  return [...unreadTexts(unread.filter((each) => !excluded.includes(each))), ...noRequestReasons(scope)];
}

function hasUndecryptedListener(scope: Scope): boolean {
  const listeners = Array.from(scope.model.connections.tls.values(), ({ facts }) => oriented(scope.model, facts));
  return listeners.some(({ reason, server, first }) => reason !== null && scope.hasOccurrence({ server, first, last: null }));
}

function noRequestReasons({ model, filteredCounts }: Scope): string[] {
  if (model.requests.apis.size === 0) return ['No Kafka request was read'];
  return filteredCounts.requests.requests.apis.size === 0 ? ['No Kafka request matches the filter'] : [];
}
