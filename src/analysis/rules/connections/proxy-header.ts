import { unique } from '../../../base/collections.ts';
import { message } from '../../../wording/message.ts';
import { peerHost, serverClosedAfter, tcpConnections } from '../../entities/connections/connections.ts';
import { isProxyHeader } from '../../entities/connections/first-bytes.ts';
import type { Rule } from '../../findings/rule.ts';
import * as say from '../../names/say.ts';
import { perServer } from '../../wording/connections/per-server.ts';

export const proxyHeader: Rule = {
  code: 'proxy-header',
  docs: {
    title: 'PROXY protocol header rejected',
    what: 'A load balancer sends a PROXY protocol header, and the server closes the connection when it receives the header.',
    causes: [
      'The load balancer sends the header straight to a broker (send-proxy in HAProxy). The broker logs an InvalidReceiveException.',
      'The server is a proxy that expects the header, but cannot reach its own backend.',
    ],
    routineWhen: 'Never.',
    action: 'Turn off the PROXY protocol for this backend, unless a proxy in front of the broker expects the header.',
  },
  find(model) {
    // The sender of the header is at fault, not the client that the header names.
    const rejections = tcpConnections(model)
      .filter((each) => serverClosedAfter(isProxyHeader, each))
      .map((each) => ({ ...each, host: peerHost(each) }));
    const successes = tcpConnections(model).filter(
      ({ clientFirstBytes, serverBytes }) => isProxyHeader(clientFirstBytes) && serverBytes > 0,
    );
    const serversAcceptingHeader = new Set(successes.map(({ server }) => server));

    return perServer(model, rejections, ({ server, briefServer, connections }, group) => {
      const proxies = unique(group, ({ host }) => host);
      const acceptsHeader = serversAcceptingHeader.has(group[0].server);
      return {
        title: message`${briefServer} closed ${connections} on receiving a PROXY protocol header`,
        text: [
          message`${say.hosts(proxies)} began ${connections} with a PROXY protocol header`,
          message`${server} closed ${group.length === 1 ? 'it' : 'them'} without a reply`,
        ],
        probableCause: !acceptsHeader && message`the listener does not expect this header, which Apache Kafka does not support`,
        action: acceptsHeader
          ? message`check that the proxy at ${say.server(group[0].server)} can reach its broker, since it accepted the header on other connections`
          : message`unless a proxy in front of the broker expects the header, turn off the PROXY protocol for this backend on ${say.hosts(proxies)} (send-proxy in HAProxy)`,
        // After a rejection, the proxy closes its own client's connection, which causes a finding about a listener on the proxy's host.
        // Findings are linked through shared subjects, so naming those listeners makes this finding the cause of that other finding.
        subjects: [...model.servers.states.keys()].filter(({ host }) => proxies.includes(host)),
      };
    });
  },
};
