import { handshakeMechanism, isLastToken } from '../../decode/sasl.ts';
import type { Reader } from './reader.ts';

/** Who is on a connection: its software and its principal. */
export const logins: Reader = {
  readsMisfits: true,
  ApiVersions({ request, session }) {
    const { clientSoftwareName: name, clientSoftwareVersion: version } = request ?? {};
    if (name !== undefined && version !== undefined) session.software = { name, version };
  },
  SaslHandshake({ decoded: { request, response }, session }) {
    if (request !== null) session.handshake(handshakeMechanism(request, response));
  },
  SaslAuthenticate({ origin, response, decoded, session }) {
    const { mechanism = null, user = null } = decoded.sasl ?? {};
    const isAccepted = response?.errorCode === 0;
    const lifetimeMillis = response?.sessionLifetimeMs ?? 0;
    if (isAccepted) session.login = lifetimeMillis > 0 ? { at: origin.last, lifetimeMillis } : null;
    session.authenticate(user, isAccepted && isLastToken(mechanism, response.authBytes));
  },
};
