import { hostOf } from '../base/text/endpoint.ts';
import type { KafkaConnection } from '../pipeline/kafka/exchange.ts';

// A client is a client id on a host, across all its connections.

/** The host of a connection's client: the source in the PROXY header, if there is one. */
export function clientHostOf({ client, proxiedFor = client }: KafkaConnection): string {
  return hostOf(proxiedFor);
}

/** A key that is equal for exactly the requests of one client. */
export function clientIdentity(id: string | null, host: string): string {
  return id === null ? host : `${host} ${id}`;
}
