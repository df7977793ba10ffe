import { message } from '../../../contract/message.ts';
import type { Rule } from '../../findings/rule.ts';
import { closedFor } from './shared/closings.ts';

export const loginWanted: Rule = {
  code: 'login-wanted',
  docs: {
    title: 'SASL authentication required',
    what: 'A listener responded to ApiVersions and closed the connection at the next request. A listener that requires SASL does this.',
    routineWhen: 'The client is a port scanner.',
    action: "Set the client's security.protocol to SASL_PLAINTEXT or SASL_SSL, and configure a mechanism and credentials.",
  },
  find: (cluster) =>
    closedFor(cluster, 'login-missing', () => ({
      occasion: message`that had not authenticated`,
      cause: [message`the client had not authenticated`, message`probably the listener requires a SASL login`],
    })),
};
