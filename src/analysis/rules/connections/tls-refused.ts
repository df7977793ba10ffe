import { message, plain } from '../../../printed/message.ts';
import { carriesKafka, closedAt, hasForeignPort, isTls, resolved, tcpConnections } from '../../entities/connections.ts';
import type { Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { perServer } from './shared/per-server.ts';
import { unexplainedTls } from './shared/short-connections.ts';

export const tlsRefused: Rule = {
  code: 'tls-refused',
  docs: {
    what: 'A TLS handshake failed. The alert says which side refused what; an encrypted alert is inferred from its size.',
    routineWhen: 'It is a scanner that tries protocol versions.',
    action: 'Check certificates, trust stores, ssl.client.auth and the enabled protocols on both sides.',
  },
  *find(cluster) {
    // A client also sends an alert when a plaintext listener closes on it.
    const plaintext = new Set(
      tcpConnections(cluster)
        .filter((each) => closedAt(isTls, each))
        .map(({ server }) => server),
    );
    for (const { facts, connections, last, hasOtherHosts } of cluster.connections.tls.values()) {
      const { client, server, version, alert, first } = resolved(cluster, facts);
      if (alert === null || (version === null && alert.from === 'client' && plaintext.has(server))) continue;
      if (hasForeignPort(server.address) && !carriesKafka(cluster, server)) continue;
      const some = message`${say.counted(connections, 'connection')} of ${hasOtherHosts ? 'several hosts' : say.host(client)}`;
      yield {
        message: message`TLS with ${say.server(server)} failed on ${some}: the ${alert.from} ${plain(alert.words)}`,
        count: connections,
        first,
        last,
        server,
        see: ['summary', '--rows', 'tls'],
        harm: { kind: 'failed', count: connections },
      };
    }
    yield* perServer(unexplainedTls(cluster, 'aborted'), ({ server, clients, some }, { length }) => {
      const seen = message`${clients} broke the handshake off with a record too short for Finished`;
      return {
        message: message`TLS with ${server} failed on ${some}: ${seen}, so it refused the certificate, most likely (inferred without keys)`,
        see: ['summary', '--rows', 'tls'],
        harm: { kind: 'failed', count: length },
      };
    });
  },
};
