import type { TrafficObserver } from '../dissection/contract.ts';
import type { DecodedExchange } from '../kafka/decoded-exchange.ts';
import { metadataLogApis } from '../schema/api-keys.ts';

/** Hands traffic to two observers, to each what it asks for. */
export function both(one: TrafficObserver, other: TrafficObserver): TrafficObserver {
  const each = [one, other];
  const tell = (say: (observer: TrafficObserver) => void) => each.forEach(say);
  return {
    apis: new Set([...one.apis, ...other.apis]),
    followsMetadataLog: each.some(({ followsMetadataLog }) => followsMetadataLog),
    begins: (start) => tell((observer) => observer.begins?.(start)),
    exchange: (exchange) => tell((observer) => takes(observer, exchange) && observer.exchange(exchange)),
    tls: (facts) => tell((observer) => observer.tls?.(facts)),
    tlsExpected: (...found) => tell((observer) => observer.tlsExpected?.(...found)),
    request: (...request) => tell((observer) => observer.request(...request)),
    call: (call) => tell((observer) => observer.call(call)),
    gap: (connection) => tell((observer) => observer.gap(connection)),
    token: (...token) => tell((observer) => observer.token(...token)),
    notKafka: (...found) => tell((observer) => observer.notKafka(...found)),
  };
}

/** Those of other APIs are the ones by which the metadata log is fetched. */
function takes({ apis, followsMetadataLog = false }: TrafficObserver, { exchange }: DecodedExchange): boolean {
  return apis.has(exchange.apiKey) || (followsMetadataLog && metadataLogApis.has(exchange.apiKey));
}
