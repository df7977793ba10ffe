import { apiNames } from '../../protocol/schema/api-keys.ts';
import type { Tracer } from '../trace/tracer.ts';
import { connections } from './connections.ts';
import { readProduce } from './produce.ts';
import type { Reader } from './reader.ts';
import { transactions } from './transactions.ts';

/** Passes exchanges and connection events to the tracer of `trace`. */
export function stepReader(tracer: Tracer): Reader {
  return {
    every: (exchange, { transactions }) => tracer.exchange(exchange.decoded, exchange, transactions.abortedAt(exchange.origin)),
    call: (call) => apiNames.has(call.apiKey) || tracer.unknown(call),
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

/** The part of {@link connections} that is needed to distinguish Kafka connections from others. */
export const listeners: Reader = {
  call({ apiKey, response }, { server }, { servers }) {
    if (response !== null && !servers.states.has(server)) servers.responded(server, apiKey, response.first);
  },
  watch(watched, cluster) {
    cluster.connections.watched = watched;
  },
  tls: (...given) => connections.tls?.(...given),
};
