import { message } from '../../../contract/message.ts';
import type { Rule } from '../../findings/rule.ts';
import { memoized } from '../../model/model.ts';
import { closedFor } from './shared/closings.ts';

export const loginWanted: Rule = {
  code: 'login-wanted',
  docs: {
    title: 'SASL authentication required',
    what: 'A client did not log in, and the listener closed the connection at the first request after ApiVersions.',
    causes: ['The listener requires SASL. The broker then logs "Unexpected Kafka request of type METADATA during SASL handshake".'],
    routineWhen: 'The client is a port scanner.',
    action: "Set the client's security.protocol to SASL_PLAINTEXT or SASL_SSL, and configure a mechanism and credentials.",
  },
  find: (model) =>
    closedFor(model, 'login-missing', ([{ request }]) => {
      const usesSasl = saslServers(model).has(request.server);
      return {
        occasion: message`that had not authenticated with SASL`,
        cause: [message`the client had not authenticated`, usesSasl && message`the listener requires a SASL login`],
        probableCause: !usesSasl && message`the listener requires a SASL login`,
      };
    }),
};

/** A listener that accepts a SASL login requires one on every connection. */
const saslServers = memoized(({ logins }) => new Set(Array.from(logins.all(), ({ request }) => request.server)));
