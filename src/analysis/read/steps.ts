import type { Filter } from '../../filters/filter.ts';
import { apiNames } from '../../protocol/schema/api-keys.ts';
import type { Tracer } from '../trace/tracer.ts';
import { connections } from './connections.ts';
import { groupMembers } from './groups.ts';
import { lifeCycles } from './life-cycles.ts';
import { readProduce } from './produce.ts';
import type { Reader } from './reader.ts';
import { transactions } from './transactions.ts';

/** Passes exchanges and connection events to the tracer of `trace`. */
export function stepReader(tracer: Tracer): Reader {
  return {
    every: (exchange, { transactions }) =>
      tracer.exchange(exchange.decoded, exchange.origin, exchange, transactions.abortedAt(exchange.origin)),
    call(call, session, { clients }) {
      const { apiKey, clientId, first, response } = call;
      if (!apiNames.has(apiKey)) tracer.unknown(call, session.origin(clients, clientId, apiKey, first, response?.last ?? first));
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
  Produce(exchange, cluster) {
    if (exchange.requestOutline?.transactionalId && !cluster.transactions.hasRead(exchange.origin)) readProduce(exchange, cluster, false);
  },
};

/**
 * Reads the facts that steps state besides their own exchanges: which connections are Kafka, the members of groups, and the life cycles of
 * the clients whose ids the filter matches. `allReaders` includes all of this.
 */
export function contextReader(filter: Filter | null): Reader {
  const isWanted = filter?.head.clientId;
  return {
    ...groupMembers,
    ...lifeCycles,
    every(exchange, cluster) {
      if (isWanted?.(exchange.origin.client.id) !== false) lifeCycles.every(exchange, cluster);
    },
    LeaveGroup(exchange, cluster) {
      groupMembers.LeaveGroup?.(exchange, cluster);
      lifeCycles.LeaveGroup(exchange);
    },
    call({ apiKey, response }, { server }, { servers }) {
      if (response !== null && !servers.states.has(server)) servers.responded(server, apiKey, response.first);
    },
    watch(watched, cluster) {
      cluster.connections.watched = watched;
    },
    tls: (...given) => connections.tls?.(...given),
  };
}

export const listeners = contextReader(null);
