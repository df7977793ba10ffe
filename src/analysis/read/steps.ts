import { apiNames } from '../../protocol/schema/api-keys.ts';
import type { Client } from '../../request/request-info.ts';
import type { Tracer } from '../trace/tracer.ts';
import { lifeCycles } from './clients/life-cycles.ts';
import { connections } from './connections/connections.ts';
import { groupMembers } from './groups/groups.ts';
import type { ExchangeHook, Handler } from './handler.ts';
import { readProduce } from './producers/produce.ts';
import { transactions } from './producers/transactions.ts';

/** Passes exchanges and connection events to the tracer of `trace`. */
export function stepHandler(tracer: Tracer): Handler {
  return {
    anyApi: ({ decoded, request }, model) => tracer.recordExchange(decoded, request, model.transactions.abortRevealedBy(request)),
    requestFinished(call, connectionState, { clients }) {
      if (apiNames.has(call.apiKey)) return;

      const sentAt = call.first;
      tracer.recordUnknownApi(call, connectionState.requestInfo(clients, call, sentAt));
    },
    gap: ({ connection }) => tracer.recordGap(connection),
    closed: (connection, closing) => tracer.recordClose(connection, closing),
    tls: (facts) => tracer.recordTlsAlert(facts),
  };
}

/** Reads the transactions of all clients, since one client may abort another's transaction. */
export const transactionsOnly: Handler = {
  ...transactions,
  Produce(exchange, model) {
    if (!exchange.requestOutline?.transactionalId) return;

    const wasReadByEarlierHandler = model.transactions.isLastRecordedProduce(exchange.request);
    if (wasReadByEarlierHandler) return;

    const withVolumes = false;
    readProduce(exchange, model, withVolumes);
  },
};

/**
 * Reads the context that the steps of a trace mention: which connections are Kafka, and the life cycles and group memberships of the
 * clients for which `isTraced` is true. A command that uses `allHandlers` doesn't need this handler.
 */
export function contextHandler(isTraced: (client: Client) => boolean): Handler {
  function ifTraced(hook: ExchangeHook): ExchangeHook {
    return (exchange, model) => {
      if (isTraced(exchange.request.client)) hook(exchange, model);
    };
  }

  // Apart from `closed`, each hook of `groupMembers` reads the exchanges of one API.
  const { closed, ...groupHooksByApi } = groupMembers;
  const tracedGroupHooks = Object.entries(groupHooksByApi).map(([api, hook]) => [api, ifTraced(hook as ExchangeHook)] as const);

  return {
    ...Object.fromEntries(tracedGroupHooks),
    anyApi: ifTraced(lifeCycles.anyApi),
    gap: lifeCycles.gap,
    closed: lifeCycles.closed,

    // This is read for all clients, because any client may remove a traced member from its group.
    LeaveGroup(exchange, model) {
      groupMembers.LeaveGroup?.(exchange, model);
      lifeCycles.LeaveGroup(exchange);
    },

    // One response is enough to show that a server speaks Kafka.
    requestFinished({ apiKey, response }, { server }, { servers }) {
      if (response !== null && !servers.states.has(server)) servers.recordResponse(server, apiKey, response.first);
    },

    watchConnections(watched, model) {
      model.connections.watched = watched;
    },
    tls: (...args) => connections.tls?.(...args),
  };
}
