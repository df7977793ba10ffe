import { message } from '../../../wording/message.ts';
import { otherSide } from '../../entities/connections/connections.ts';
import type { PartialFinding, Rule } from '../../findings/rule.ts';
import type { PathFault } from '../../inference/network/path-faults.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../names/say.ts';
import { idleTimeoutAdvice } from '../../wording/connections/connection-advice.ts';
import { perFault } from '../../wording/network/fault-finding.ts';
import type { Parties } from '../../wording/network/fault-parties.ts';
import { idleBefore } from '../../wording/network/fault-sentences.ts';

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
  find: (model) => perFault(model, ['reset', 'idle-reset'], (fault, parties) => findingOf(model, fault, parties)),
};

function findingOf(model: Model, { stalls, kind }: PathFault, { names, clients, clientCount }: Parties): PartialFinding {
  // Each reset is recorded as a stall of the side that received it. The stall has a duration only if data was in flight.
  const resetReceiver = stalls[0]?.sender ?? 'client';
  const interruptedCount = stalls.filter(({ millis }) => millis > 0).length;
  const allegedSender = otherSide(resetReceiver);
  const [resetTtl, usualTtl] = stalls[0]?.ttls ?? [0, 0];
  // A reset ends a connection at once, so the harm has no duration.
  const harm = { kind: 'blocked', clients: clientCount, millis: 0 } as const;

  const { client, server } = names;
  const connections = say.pluralize(stalls.length, 'connection');
  const title = message`a device on the path reset ${connections} of ${client.short} to ${server.short}`;
  const observations = [
    message`a device on the path reset ${connections} of ${client.full} to ${server.full}`,
    message`the reset has TTL ${resetTtl}, while the ${allegedSender}'s packets have TTL ${usualTtl}`,
  ];
  const interruption = interruptedCount > 0 ? message`${interruptedCount} had data in flight when the reset came` : null;

  if (kind === 'idle-reset') {
    return {
      title,
      text: [...observations, say.joined(', and ', idleBefore(model, stalls), interruption)],
      probableCause: message`a firewall's idle timeout had expired`,
      action: idleTimeoutAdvice(model, clients),
      harm: interruptedCount > 0 ? harm : null,
    };
  }
  return {
    title,
    text: [...observations, interruption],
    action: message`look for the rule or limit that resets these connections in the firewall, NAT or load balancer between ${client.short} and ${server.short}`,
    harm,
  };
}
