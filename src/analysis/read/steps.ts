import type { Client } from '../../origin/origin.ts';
import { apiNames } from '../../protocol/schema/api-keys.ts';
import type { Tracer } from '../trace/tracer.ts';
import { connections } from './connections.ts';
import { groupMembers } from './groups.ts';
import { lifeCycles } from './life-cycles.ts';
import { readProduce } from './produce.ts';
import type { Read, Reader } from './reader.ts';
import { transactions } from './transactions.ts';

/** Passes exchanges and connection events to the tracer of `trace`. */
export function stepReader(tracer: Tracer): Reader {
  return {
    every: (exchange, { transactions }) => tracer.exchange(exchange.decoded, exchange.origin, transactions.abortedAt(exchange.origin)),
    call(call, connectionState, { clients }) {
      if (!apiNames.has(call.apiKey)) tracer.unknown(call, connectionState.origin(clients, call, call.first));
    },
    gap: ({ connection }) => tracer.gap(connection),
    closed: (connection, closing) => tracer.closed(connection, closing),
    tls: (facts) => tracer.tls(facts),
  };
}

/**
 * Reads the transactions of all clients, since one client may abort another's transaction. Skips a Produce that an earlier reader has read.
 */
export const transactionsOnly: Reader = {
  ...transactions,
  Produce(exchange, model) {
    if (exchange.requestOutline?.transactionalId && !model.transactions.hasRead(exchange.origin)) readProduce(exchange, model, false);
  },
};

/**
 * Reads the facts that steps state besides their own exchanges: which connections are Kafka, and the life cycles and group memberships of
 * the clients for which `isTraced` is true. `allReaders` includes all of this.
 */
export function contextReader(isTraced: (client: Client) => boolean): Reader {
  const ifTraced =
    (read: Read): Read =>
    (exchange, model) => {
      if (isTraced(exchange.origin.client)) read(exchange, model);
    };
  return {
    ...Object.fromEntries(Object.entries(groupMembers).map(([api, read]) => [api, ifTraced(read as Read)])),
    ...lifeCycles,
    every(exchange, model) {
      if (isTraced(exchange.origin.client)) lifeCycles.every(exchange, model);
    },
    // Any client may remove a member.
    LeaveGroup(exchange, model) {
      groupMembers.LeaveGroup?.(exchange, model);
      lifeCycles.LeaveGroup(exchange);
    },
    call({ apiKey, response }, { server }, { servers }) {
      if (response !== null && !servers.states.has(server)) servers.responded(server, apiKey, response.first);
    },
    watch(watched, model) {
      model.connections.watched = watched;
    },
    tls: (...given) => connections.tls?.(...given),
  };
}
