import { addressOf } from '../../contract/address.ts';
import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import { ALTER_CONFIGS, CREATE_TOPICS, DELETE_TOPICS, ENVELOPE, INCREMENTAL_ALTER_CONFIGS } from '../../protocol/schema/api-keys.ts';
import { apiSet } from '../../protocol/schema/api-set.ts';

/** The APIs that write configs or delete them with their topic, or that may carry such a request to the controller. */
export const configWriteApis = apiSet([ALTER_CONFIGS, INCREMENTAL_ALTER_CONFIGS, CREATE_TOPICS, DELETE_TOPICS, ENVELOPE]);

/**
 * An exchange of {@link configWriteApis} as its client sent it, so that filters and `--redact` see that client instead of a forwarding
 * broker. Null for an Envelope with another request.
 */
export function asSentByClient(decoded: DecodedExchange): DecodedExchange | null {
  const { exchange, forwarded } = decoded;
  if (exchange.apiKey !== ENVELOPE) return decoded;
  if (forwarded === null || !configWriteApis.has(forwarded.apiKey)) return null;
  const { apiKey, apiVersion, correlationId, clientId, principal, clientAddress, request, response } = forwarded;
  const { proxiedFor, ...ofBroker } = exchange.connection;
  const connection = { ...ofBroker, client: clientAddress === null ? '' : addressOf(clientAddress), principal };
  return {
    ...decoded,
    exchange: { ...exchange, apiKey, apiVersion, correlationId, clientId, connection },
    request,
    response,
    forwarded: null,
  };
}
