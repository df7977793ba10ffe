import { handshakeMechanism, isLastToken, scramNonce } from '../../protocol/decode/sasl.ts';
import type { Reader } from './reader.ts';

/** Reads the client software of each connection, whether it uses SASL, and how long its login lasts. */
export const logins: Reader = {
  readsMalformed: true,
  ApiVersions({ request, session }) {
    const { clientSoftwareName: name, clientSoftwareVersion: version } = request ?? {};
    if (name !== undefined && version !== undefined) session.software = { name, version };
  },
  SaslHandshake({ decoded: { request, response }, session }) {
    if (request !== null) session.handshake(handshakeMechanism(request, response));
  },
  SaslAuthenticate({ origin, response, session }) {
    const lifetimeMillis = response?.sessionLifetimeMs ?? 0;
    if (response?.errorCode === 0) session.login = lifetimeMillis > 0 ? { at: origin.last, lifetimeMillis } : null;
    session.usesSasl = true;
    session.knowsLifetime ||= response?.sessionLifetimeMs !== undefined;
  },
};

/**
 * Reads the evidence that explains a rejected login: the accepted logins, and the nonces of SCRAM. Must come before the reader of errors.
 */
export const loginOutcomes: Reader = {
  SaslAuthenticate({ origin, request, response, decoded, session }, model) {
    const { mechanism = null, user = null } = decoded.sasl ?? {};
    const repeated = request && scramNonce(mechanism, request.authBytes);
    session.hasOtherNonce = repeated !== null && session.scramNonce !== null && repeated !== session.scramNonce;
    session.scramNonce = response && scramNonce(mechanism, response.authBytes);
    if (response?.errorCode === 0 && isLastToken(mechanism, response.authBytes))
      model.logins.accepted(origin, user, mechanism, session.software);
  },
};
