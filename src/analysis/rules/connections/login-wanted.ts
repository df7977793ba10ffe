import { message } from '../../../printed/message.ts';
import type { Rule } from '../../findings/rule.ts';
import { closedFor } from './shared/closings.ts';

export const loginWanted: Rule = {
  code: 'login-wanted',
  docs: {
    what: 'A listener responded to ApiVersions and closed at the next request, as one does that requires SASL.',
    routineWhen: 'It is a port scanner.',
    action: "Set the client's security.protocol to SASL_PLAINTEXT or SASL_SSL, with a mechanism and credentials.",
  },
  find: (cluster) => closedFor(cluster, 'login-missing', () => message`: the listener requires a login (SASL), most likely`),
};
