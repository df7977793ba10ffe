import { unique } from '../../../base/collections.ts';
import { message } from '../../../contract/message.ts';
import { isProxyHeader, peerHost, serverClosedAfter, tcpConnections } from '../../entities/connections.ts';
import type { Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { perServer } from './shared/per-server.ts';

export const proxyHeader: Rule = {
  code: 'proxy-header',
  docs: {
    title: 'PROXY protocol header rejected',
    what: 'A load balancer sends a PROXY protocol header, and the server closes the connection when it receives the header.',
    routineWhen: 'Never.',
    action: 'Turn off the PROXY protocol for this backend, unless a proxy in front of the broker expects the header.',
  },
  find(cluster) {
    // The sender of the header is at fault, not the client that the header names.
    const closed = tcpConnections(cluster)
      .filter((each) => serverClosedAfter(isProxyHeader, each))
      .map((each) => ({ ...each, host: peerHost(each) }));
    return perServer(cluster, closed, ({ server, briefServer, connections }, group) => ({
      title: message`${briefServer} closed ${connections} at a PROXY protocol header`,
      text: [
        message`${say.hosts(unique(group, ({ host }) => host))} began ${connections} with a PROXY protocol header`,
        message`${server} closed ${group.length === 1 ? 'it' : 'them'} without a reply`,
        message`Apache Kafka does not accept this header`,
      ],
    }));
  },
};
