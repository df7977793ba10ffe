import { message } from '../../../printed/message.ts';
import { closedAt, isForKafka, isTls, speaksPlaintextKafka, tcpConnections } from '../../entities/connections.ts';
import type { Rule } from '../../findings/rule.ts';
import type { Server } from '../../model/server.ts';
import { outageConnections } from '../brokers/shared/outages.ts';
import { perServer } from './shared/per-server.ts';
import { shortConnections } from './shared/short-connections.ts';

export const tlsToPlain: Rule = {
  code: 'tls-to-plain',
  docs: {
    what: 'A client began a TLS handshake with a plaintext listener, which takes it for a request of 369 MB and closes.',
    routineWhen: 'It is a port scanner.',
    action: "Use the TLS listener's port, or correct the client's security.protocol.",
  },
  find(cluster) {
    const rejected = new Set(shortConnections(cluster, 'rejected').map(([{ server }]) => server));
    const isLimited = (server: Server) => rejected.has(server) && !speaksPlaintextKafka(cluster, server);
    const closed = tcpConnections(cluster).filter(
      (each) =>
        closedAt(isTls, each) && !isLimited(each.server) && isForKafka(cluster, each.server) && !outageConnections(cluster).has(each),
    );
    return perServer(closed, ({ server, clients, some }, group) => ({
      // A proxy that routes by server name may close without an alert too.
      message: message`${clients} spoke TLS to ${server}, which closed ${some} without a reply: the listener has no TLS, ${speaksPlaintextKafka(cluster, group[0].server) ? 'others speak plaintext to it' : 'most likely'}`,
      see: ['summary', '--rows', 'tls'],
      harm: { kind: 'failed', count: group.length },
    }));
  },
};
