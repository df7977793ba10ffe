import { indexed } from '../../../printed/grouped.ts';
import { message } from '../../../printed/message.ts';
import { isProxyHeader, isTls, tcpConnections } from '../../entities/connections.ts';
import type { Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { perServer } from './shared/per-server.ts';

export const plainToTls: Rule = {
  code: 'plain-to-tls',
  docs: {
    what: 'A client spoke plaintext to a TLS listener.',
    routineWhen: 'It is a port scanner.',
    action:
      "Set the client's security.protocol to SSL or SASL_SSL. Only if records and passwords may travel unencrypted, " +
      'use a plaintext listener.',
  },
  find(cluster) {
    const wrong = tcpConnections(cluster).filter(
      ({ clientBegins, serverBegins }) =>
        isTls(serverBegins) && clientBegins.length > 0 && !isTls(clientBegins) && !isProxyHeader(clientBegins),
    );
    const requests = indexed(cluster.connections.unanswered.values(), ({ origin }) => origin.endpoint);
    return perServer(wrong, ({ server, clients, some }, group) => {
      const origins = group.flatMap(({ client }) => requests.get(client)?.[0].origin ?? []);
      const who = origins.length === 0 ? clients : message`${say.clientIds(origins)} (${clients})`;
      return {
        message: message`${server} speaks TLS, but ${who} spoke plaintext to it, on ${some}: it needs security.protocol=SSL or SASL_SSL`,
        see: ['summary', '--rows', 'tls'],
      };
    });
  },
};
