import { handshakeMechanism, isLastToken, scramNonce } from '../../protocol/decode/sasl.ts';
import type { Handler } from './handler.ts';

/** Reads the client software of each connection, whether it uses SASL, and how long its login lasts. */
export const logins: Handler = {
  readsMalformed: true,
  ApiVersions({ request, connectionState }) {
    const { clientSoftwareName: name, clientSoftwareVersion: version } = request ?? {};
    if (name !== undefined && version !== undefined) connectionState.software = { name, version };
  },
  SaslHandshake({ decoded: { request, response }, connectionState }) {
    if (request !== null) connectionState.handshake(handshakeMechanism(request, response));
  },
  SaslAuthenticate({ origin, response, connectionState }) {
    const lifetimeMillis = response?.sessionLifetimeMs ?? 0;
    if (response?.errorCode === 0) connectionState.login = lifetimeMillis > 0 ? { at: origin.last, lifetimeMillis } : null;
    connectionState.usesSasl = true;
    connectionState.knowsLifetime ||= response?.sessionLifetimeMs !== undefined;
  },
};

/**
 * Reads the evidence that explains a rejected login: the accepted logins, and the nonces of SCRAM. Must come before the handler of errors.
 */
export const loginOutcomes: Handler = {
  SaslAuthenticate({ origin, request, response, decoded, connectionState }, model) {
    const { mechanism = null, user = null } = decoded.sasl ?? {};
    const repeated = request && scramNonce(mechanism, request.authBytes);
    connectionState.hasOtherNonce = repeated !== null && connectionState.scramNonce !== null && repeated !== connectionState.scramNonce;
    connectionState.scramNonce = response && scramNonce(mechanism, response.authBytes);
    if (response?.errorCode === 0 && isLastToken(mechanism, response.authBytes))
      model.logins.accepted(origin, user, mechanism, connectionState.software);
  },
};
