import { message } from '../../../printed/message.ts';
import { closedAt, isProxyHeader, tcpConnections } from '../../entities/connections.ts';
import type { Rule } from '../../findings/rule.ts';
import { perServer } from './shared/per-server.ts';

export const proxyHeader: Rule = {
  code: 'proxy-header',
  docs: {
    what: 'A load balancer sends a PROXY protocol header, and the server closes the connection at it.',
    routineWhen: 'Never.',
    action: 'Unless a proxy in front of the broker expects the header, turn off the PROXY protocol for this backend.',
  },
  find: (cluster) =>
    perServer(
      tcpConnections(cluster).filter((each) => closedAt(isProxyHeader, each)),
      ({ server, clients, some }) => ({
        message: message`${clients} sends a PROXY protocol header to ${server}, which closed ${some} at once: Apache Kafka does not accept one`,
      }),
    ),
};
