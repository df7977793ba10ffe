import { copyPosition, type PacketPosition } from '../../../pipeline/capture/packet.ts';
import type { Decoded } from '../../../protocol/decode/decoded.ts';
import { readSaslToken, saslBytes } from '../../../protocol/decode/sasl.ts';
import { secretFields } from '../../../protocol/decode/secret-fields.ts';
import { ENVELOPE, SASL_AUTHENTICATE } from '../../../protocol/schema/api-keys.ts';
import { apiNameOf } from '../../../protocol/schema/enums.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import type { Model } from '../../model/model.ts';
import type { Handler } from '../handler.ts';

/** Passwords and bearer tokens of logins in plaintext. */
export const exposedLogins: Handler = {
  SaslAuthenticate({ request, decoded, connectionState }, { connections }) {
    if (connectionState.connection.tls !== undefined || decoded.request === null) return;

    const token = saslBytes(decoded.request);
    const mechanism = decoded.sasl?.mechanism ?? null;
    if (token === null || !readSaslToken(mechanism, token).exposesSecret) return;

    connections.exposures.push({
      first: request.sentAt,
      apiName: 'SaslAuthenticate',
      path: 'authBytes',
      key: null,
      client: request.client,
      sender: request,
    });
  },

  secretToken(first, connectionState, { clients, connections }) {
    if (connectionState.connection.tls !== undefined) return;
    const client = connectionState.ensureClient(clients, connectionState.clientId);
    // The principal is not known until the login completes. So the connection itself is stored, and its principal is read later.
    const sender = connectionState.connection;
    connections.exposures.push({ first: copyPosition(first), apiName: 'SASL token', path: 'token', key: null, client, sender });
  },
};

/** Secrets in the fields of other messages. */
export const exposedFields: Handler = {
  anyApi({ request, decoded, isProduceOrFetch }, model) {
    // Produce and Fetch have no secret fields.
    if (isProduceOrFetch) return;
    const { connection, response: frame } = decoded.exchange;
    if (request.apiKey === SASL_AUTHENTICATE || connection.tls !== undefined) return;

    const messages = request.apiKey === ENVELOPE ? decoded.forwarded : decoded;
    if (messages?.request) recordSecrets(messages.request, request.sentAt, request, model);
    // Only fully decoded responses count: if decoding stopped early, a value may be treated as a secret though the broker didn't mark it as
    // sensitive.
    if (frame !== null && messages?.response?.error === null) recordSecrets(messages.response, frame.first, request, model);
  },
};

function recordSecrets(message: Decoded, first: PacketPosition, sender: RequestInfo, { connections }: Model): void {
  for (const { path, key } of secretFields(message)) {
    const envelopePrefix = sender.apiKey === ENVELOPE ? `${message.plan.side}Data.` : '';
    connections.exposures.push({
      first,
      apiName: apiNameOf(sender.apiKey),
      path: envelopePrefix + path,
      key,
      client: sender.client,
      sender,
    });
  }
}
