import { message } from '../../../wording/message.ts';
import { otherSide } from '../../entities/connections.ts';
import type { Rule } from '../../findings/rule.ts';
import { idleTimeoutAdvice } from '../../findings/wording/connection-advice.ts';
import * as say from '../../wording/say.ts';
import { idleBefore, perFault } from './shared/fault-finding.ts';

export const resetInTransit: Rule = {
  code: 'reset-in-transit',
  docs: {
    title: 'Reset by a firewall or NAT',
    what: 'A device between client and broker reset connections. The resets have another TTL than the packets of their alleged sender.',
    causes: ['A firewall, NAT or load balancer had forgotten an idle connection.', 'A firewall or proxy rejects this traffic.'],
    routineWhen: 'A load balancer resets idle connections on which no request is under way.',
    action:
      'If the connections were idle, make the client close them before the firewall, NAT or load balancer does ' +
      "(connections.max.idle.ms in Java). TCP keepalive helps only if its interval is below the device's timeout; Java uses the " +
      "kernel's (net.ipv4.tcp_keepalive_time). If they were not idle, read that device's log.",
  },
  find: (model) =>
    perFault(model, ['reset', 'idle-reset'], ({ stalls, kind }, { names, clients, clientCount }) => {
      const { client, server } = names;
      const [ttl, usualTtl] = stalls[0]?.ttls ?? [0, 0];
      const allegedSender = otherSide(stalls[0]?.sender ?? 'client');
      const connections = say.pluralize(stalls.length, 'connection');
      const interrupted = stalls.filter(({ millis }) => millis > 0).length;
      const circumstances = say.joined(
        ', and ',
        kind === 'idle-reset' && idleBefore(model, stalls),
        interrupted > 0 && message`${interrupted} had data in flight when the reset came`,
      );
      return {
        title: message`a device on the path reset ${connections} of ${client.short} to ${server.short}`,
        text: [
          message`a device on the path reset ${connections} of ${client.full} to ${server.full}`,
          message`the reset has TTL ${ttl}, while the ${allegedSender}'s packets have TTL ${usualTtl}`,
          circumstances.length > 0 && circumstances,
        ],
        probableCause: kind === 'idle-reset' && message`a firewall's idle timeout had expired`,
        action:
          kind === 'idle-reset'
            ? idleTimeoutAdvice(model, clients)
            : message`look for the rule or limit that resets these connections in the firewall, NAT or load balancer between ${client.short} and ${server.short}`,
        harm: kind === 'reset' || interrupted > 0 ? { kind: 'blocked', clients: clientCount, millis: 0 } : null,
      };
    }),
};
