import { apiNames } from '../../protocol/schema/api-keys.ts';
import type { Tracer } from '../trace/tracer.ts';
import { connections } from './connections.ts';
import { produces } from './produce.ts';
import type { Reader } from './reader.ts';
import { transactions } from './transactions.ts';

/** Feeds a trace. */
export function stepReader(tracer: Tracer): Reader {
  return {
    every: (exchange, { transactions }) => tracer.exchange(exchange.decoded, exchange, transactions.abortedAt(exchange.origin)),
    call: (call) => apiNames.has(call.apiKey) || tracer.unknown(call),
    gap: ({ connection }) => tracer.gap(connection),
    closed: (connection, closing) => tracer.closed(connection, closing),
    tls: (facts) => tracer.tls(facts),
  };
}

/** The transactions of all clients, since one may abort that of another. It skips a Produce that an earlier reader has read. */
export const transactionsOnly: Reader = {
  ...transactions,
  Produce(exchange, cluster) {
    if (exchange.requestOutline?.transactionalId && !cluster.transactions.hasRead(exchange.origin)) produces.Produce?.(exchange, cluster);
  },
};

/** As much of {@link connections} as tells Kafka's connections from others. */
export const listeners: Reader = {
  call({ apiKey, response }, { server }, { servers }) {
    if (response !== null && !servers.states.has(server)) servers.responded(server, apiKey, response.first);
  },
  watch(watched, cluster) {
    cluster.connections.watched = watched;
  },
  tls: (...given) => connections.tls?.(...given),
};
