import { message } from '../../../wording/message.ts';
import type { Rule } from '../../findings/rule.ts';
import { closedFor } from '../../wording/connections/closing-findings.ts';
import { reauthenticationAdvice } from '../../wording/connections/connection-advice.ts';

export const loginRanOut: Rule = {
  code: 'login-ran-out',
  docs: {
    title: 'SASL session expired',
    what: 'A broker closed a connection whose SASL session had expired (KIP-368). It does not process the request that arrives too late.',
    causes: ['The client library does not re-authenticate.'],
    routineWhen: 'The client reconnects and retries.',
    action:
      'Use a client library that re-authenticates. Raising connections.max.reauth.ms instead needs a restart of each broker, keeps ' +
      'revoked logins working for longer, and cannot outlast a token.',
  },
  find: (model) =>
    closedFor(model, 'login-expired', (_, clients) => ({
      occasion: message`whose SASL session had expired`,
      cause: [message`the SASL session had expired, and the client had not re-authenticated`],
      action: reauthenticationAdvice(clients),
    })),
};
