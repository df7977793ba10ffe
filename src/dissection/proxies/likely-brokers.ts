import { METADATA, preLoginApis } from '../../protocol/schema/api-keys.ts';
import type { ComparedRequest } from './compared-request.ts';
import { CONCLUSIVE_MATCHES } from './leg.ts';

/** Beyond this, all are forgotten. A broker is listed again with its next response. */
const MAX_LISTENERS = 4096;

/**
 * The listeners that answer requests without forwarding them, as a broker does. A proxy looks like that too where the capture lacks a
 * copy, so each forwarded request cancels one that was not.
 */
export class LikelyBrokers {
  readonly #unforwarded = new Map<string, number>();

  has(listener: string): boolean {
    return this.#unforwarded.has(listener);
  }

  answeredWithoutCopy({ apiKey, ordinal, connection, transport, route }: ComparedRequest): void {
    // TCP reassembly holds back the first request of a connection without a handshake, and those that follow a lost packet.
    const mayFollowItsCopy = (ordinal === 0 && !connection.fromStart) || transport.lacksBytes;
    if (mayBeAnsweredByProxy(apiKey) || mayFollowItsCopy) return;
    if (this.#unforwarded.size >= MAX_LISTENERS) this.#unforwarded.clear();
    const count = this.#unforwarded.get(route.listener) ?? 0;
    if (count < CONCLUSIVE_MATCHES) this.#unforwarded.set(route.listener, count + 1);
  }

  forwarded({ apiKey, route: { listener } }: ComparedRequest): void {
    if (mayBeAnsweredByProxy(apiKey)) return;
    const count = this.#unforwarded.get(listener) ?? 0;
    if (count > 1) this.#unforwarded.set(listener, count - 1);
    else this.#unforwarded.delete(listener);
  }
}

function mayBeAnsweredByProxy(apiKey: number): boolean {
  return preLoginApis.has(apiKey) || apiKey === METADATA;
}
