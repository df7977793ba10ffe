import { apiNames } from '../../schema/api-keys.ts';
import type { Tracer } from '../trace/tracer.ts';
import { connections } from './connections.ts';
import type { Reader } from './reader.ts';

/** Feeds a trace. */
export function stepReader(tracer: Tracer): Reader {
  return {
    every: (exchange) => tracer.exchange(exchange.decoded, exchange),
    call: (call) => apiNames.has(call.apiKey) || tracer.unknown(call),
    gap: ({ connection }) => tracer.gap(connection),
    closed: (connection, closing) => tracer.closed(connection, closing),
    tls: (facts) => tracer.tls(facts),
  };
}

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
