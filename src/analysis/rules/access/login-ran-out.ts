import { unique } from '../../../base/collections.ts';
import { message } from '../../../wording/message.ts';
import type { Rule } from '../../findings/rule.ts';
import * as say from '../../names/say.ts';
import { closedFor } from '../../wording/connections/closing-findings.ts';
import { reauthenticationAdvice } from '../../wording/connections/connection-advice.ts';

export const loginRanOut: Rule = {
  code: 'login-ran-out',
  docs: {
    title: 'SASL session expired',
    what: 'A broker closed a connection whose SASL session had expired (KIP-368). It does not process the request that arrives too late.',
    causes: ['The client library does not re-authenticate.'],
    routineWhen: 'Never, though a client that reconnects and retries only loses time.',
    action:
      'Use a client library that re-authenticates. Raising connections.max.reauth.ms instead needs a restart of each broker, keeps ' +
      'revoked logins working for longer, and cannot outlast a token.',
  },
  find: (model) =>
    closedFor(model, 'login-expired', (group, clients) => {
      const withoutLogin = group.filter(({ loginProblem }) => loginProblem === 'not-captured');
      const assumed = unique(withoutLogin, ({ request }) => request.endpoint).length;
      return {
        occasion: message`whose SASL session had expired`,
        cause: [
          message`the SASL session had expired, and the client had not re-authenticated`,
          assumed > 0 && message`that is inferred for ${say.pluralize(assumed, 'connection')} whose login was not captured`,
        ],
        action: reauthenticationAdvice(clients),
      };
    }),
};
