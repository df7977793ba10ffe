// The handlers see a request only when it is answered, or when its connection or the capture ends. A live view can't wait for that. So
// this file records, for one query, who is waiting for which server. The pending requests don't count as traffic yet.

import { utf8Text } from '../../../base/wire/text.ts';
import { withoutMalformed } from '../../../contract/exchange-status.ts';
import type { PendingExchange } from '../../../dissection/interfaces.ts';
import { FETCH } from '../../../protocol/schema/api-keys.ts';
import type { Unanswered } from '../../model/connections/connections.ts';
import type { TemporaryChanges } from '../../model/memory/temporary-changes.ts';
import type { Model } from '../../model/model.ts';
import type { ConnectionState, ConnectionStates } from '../connection-state.ts';
import { previewMemberRequest } from '../groups/pending-members.ts';
import { followerIdOf, ReadExchange } from '../handler.ts';
import { completeUnanswered, unansweredOf, wrongIdOf } from './unanswered.ts';

/** Records requests as if the capture had ended before their responses. Everything that it changes goes through `changes`. */
export function previewPendingRequests(
  pending: Iterable<PendingExchange>,
  connectionStates: ConnectionStates,
  model: Model,
  changes: TemporaryChanges,
): void {
  const latestUnanswered = new Map<ConnectionState, Unanswered>();

  for (const { call, decoded } of pending) {
    // A connection has no state while it is unknown whether it is a proxy's copy, or to which server it was redirected.
    const connectionState = connectionStates.find(call.connection);
    if (connectionState === undefined) continue;

    const client = model.clients.preview(call.clientId && utf8Text(call.clientId), connectionState.clientHost, changes);
    const request = connectionState.requestInfoOf(client, call, call.first);
    model.servers.preview(request.server, changes);
    model.network.previewConnection(call.connection.stream, request, changes);

    const wrongId = wrongIdOf(call, request);
    if (wrongId !== null) {
      changes.push(model.connections.wrongIds, wrongId);
      continue;
    }

    const previous = latestUnanswered.get(connectionState) ?? connectionState.unanswered;
    const unanswered = unansweredOf(call, request, previous, connectionState, model);
    latestUnanswered.set(connectionState, unanswered);
    changes.push(model.connections.unanswered, unanswered);
    if (decoded === null) continue;

    const exchange = new ReadExchange(request, withoutMalformed(decoded), connectionState);
    completeUnanswered(exchange, unanswered);
    previewMemberRequest(exchange, model.groups, changes);

    const followerId = request.apiKey === FETCH && !decoded.isOfMetadataLog ? followerIdOf(exchange.requestOutline) : null;
    if (followerId !== null) model.servers.previewFollowerFetch(followerId, request, changes);
  }
}
