import { message } from '../../../printed/message.ts';
import type { Rule } from '../../findings/rule.ts';
import { closedFor } from './shared/closings.ts';

export const loginRanOut: Rule = {
  code: 'login-ran-out',
  docs: {
    what: 'A broker closed a connection whose SASL session had expired (KIP-368).',
    routineWhen: 'The client reconnects and retries.',
    action: 'Use a client that re-authenticates, or raise connections.max.reauth.ms.',
  },
  find: (cluster) => closedFor(cluster, 'login-expired', () => message`: its login had expired, and it had not re-authenticated`),
};
