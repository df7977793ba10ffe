import { message } from '../../../printed/message.ts';
import type { Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { faultsOf } from './shared/path-faults.ts';
import { describeFault, shortestIdle } from './shared/path-words.ts';

export const resetInTransit: Rule = {
  code: 'reset-in-transit',
  docs: {
    what: "Connections were reset by something between client and broker: the resets have another TTL than their alleged sender's packets.",
    routineWhen: 'A load balancer resets idle connections on which no request is under way.',
    action:
      'After an idle time, set connections.max.idle.ms below the timeout of the firewall, NAT or load balancer. Otherwise read its log.',
  },
  *find(cluster) {
    for (const fault of faultsOf(cluster, 'reset', 'idle-reset')) {
      const { clients, servers, blocked, members } = describeFault(cluster, fault);
      const { stalls, kind } = fault;
      const [ttl, usual] = stalls[0]?.ttls ?? [0, 0];
      const idle = kind === 'idle-reset' ? message`, idle for ${shortestIdle(cluster, stalls)}` : '';
      const what = message`${say.counted(stalls.length, 'connection')} of ${clients} to ${servers}${idle}`;
      const proof = message`the reset has TTL ${ttl}, the ${stalls[0]?.sender === 'client' ? 'server' : 'client'}'s packets ${usual}`;
      const interrupted = stalls.filter(({ millis }) => millis > 0).length;
      yield {
        ...members,
        message: say.joined(
          '; ',
          message`Something in between, such as a firewall or NAT, reset ${what}: ${proof}`,
          interrupted > 0 && message`data was under way on ${interrupted}`,
        ),
        harm: kind === 'reset' || interrupted > 0 ? { ...blocked, millis: 0 } : null,
      };
    }
  },
};
