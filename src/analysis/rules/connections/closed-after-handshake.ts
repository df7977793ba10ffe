import { maxOf } from '../../../printed/grouped.ts';
import { message } from '../../../printed/message.ts';
import { hasForeignPort } from '../../entities/connections.ts';
import type { Rule } from '../../findings/rule.ts';
import { serverName } from '../network/shared/path-words.ts';
import { perServer } from './shared/per-server.ts';
import { unexplainedTls } from './shared/short-connections.ts';

/** The server's flight of the handshake, and its alert. */
const HANDSHAKE_RESPONSES = 2;

export const closedAfterHandshake: Rule = {
  code: 'closed-after-handshake',
  docs: {
    what:
      'A server closed TLS connections of one host again and again, right after the handshake. Without keys the reason is inferred ' +
      'from sizes and times.',
    routineWhen: 'The server is no broker, and closes after each response.',
    action: 'Look for "Failed authentication" in the broker\'s log. Check the client\'s credentials, sasl.mechanism and certificate.',
  },
  find(cluster) {
    const dismissed = unexplainedTls(cluster, 'dismissed').filter(({ server }) => !hasForeignPort(server.address));
    return perServer(dismissed, ({ clients, some }, group) => {
      const closed = message`${some} of ${clients} to ${serverName(cluster, group[0].server)} were closed`;
      const why =
        maxOf(group, ({ responses }) => responses) > HANDSHAKE_RESPONSES
          ? 'a few small records after the TLS handshake: a refused SASL login'
          : 'right after the TLS handshake: a refused client certificate';
      return { message: message`${closed} ${why}, most likely (inferred without keys)` };
    });
  },
};
