import { handshakeMechanism, isIamToken, isLastToken, scramNonce } from '../../../protocol/decode/sasl.ts';
import type { Handler } from '../handler.ts';

/** Reads the client software of each connection, whether it uses SASL, and how long its login lasts. */
export const logins: Handler = {
  readsMalformed: true,

  ApiVersions({ requestBody, connectionState }) {
    const { clientSoftwareName: name, clientSoftwareVersion: version } = requestBody ?? {};
    if (name !== undefined && version !== undefined) connectionState.software = { name, version };
  },

  SaslHandshake({ decoded: { request, response }, connectionState }) {
    if (request !== null) connectionState.recordSaslHandshake(handshakeMechanism(request, response));
  },

  SaslAuthenticate({ request, responseBody, connectionState }) {
    const lifetimeMillis = responseBody?.sessionLifetimeMs ?? 0;
    if (responseBody?.errorCode === 0) connectionState.login = lifetimeMillis > 0 ? { at: request.answeredAt, lifetimeMillis } : null;
    connectionState.usesSasl = true;
    connectionState.knowsLifetime ||= responseBody?.sessionLifetimeMs !== undefined;
  },
};

/**
 * Reads the evidence that explains a rejected login: the accepted logins, and the nonces of SCRAM. Must come before the handler of errors.
 */
export const loginOutcomes: Handler = {
  SaslHandshake({ request, responseBody }, model) {
    if (responseBody?.errorCode) model.logins.recordRefusal(request.client);
  },

  SaslAuthenticate({ request, requestBody, responseBody, decoded, connectionState }, model) {
    const { mechanism = null, user = null } = decoded.sasl ?? {};

    // In SCRAM, the client's final message must repeat the nonce of the broker's previous response.
    const expectedNonce = connectionState.scramNonce;
    const clientNonce = requestBody && scramNonce(mechanism, requestBody.authBytes);
    connectionState.hasOtherNonce = clientNonce !== null && expectedNonce !== null && clientNonce !== expectedNonce;
    connectionState.scramNonce = responseBody && scramNonce(mechanism, responseBody.authBytes);

    // After an error in OAUTHBEARER, the client sends one more message, which has no token (RFC 7628, section 3.2.3).
    connectionState.hasIamToken ||= requestBody !== null && isIamToken(mechanism, requestBody.authBytes);

    if (responseBody?.errorCode) model.logins.recordRefusal(request.client);
    if (responseBody?.errorCode !== 0 || !isLastToken(mechanism, responseBody.authBytes)) return;

    model.logins.recordLogin(request, user, mechanism, connectionState.software);
    if (connectionState.hasIamToken) model.servers.ensure(request.server).hasIamLogins = true;
  },
};
