import { maxOf, sumOf } from '../../../printed/grouped.ts';
import type { Message } from '../../../printed/message.ts';
import { message } from '../../../printed/message.ts';
import type { Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import type { Cluster } from '../../model/cluster.ts';
import { isDuring, outages } from '../brokers/shared/outages.ts';
import { faultsOf, type PathFault } from './shared/path-faults.ts';
import { clientsOn, describeFault, othersServed, shortestIdle } from './shared/path-words.ts';

export const neverAcknowledged: Rule = {
  code: 'never-acknowledged',
  docs: {
    what:
      'TCP data went unacknowledged for seconds: the path was cut, dropped full-size segments, or had forgotten an idle connection. ' +
      "A slow or frozen broker's kernel would have acknowledged it.",
    routineWhen: 'A host or pod was removed without closing its connections.',
    action:
      'After an idle time, set connections.max.idle.ms below the timeout of the firewall, NAT or load balancer. For full-size ' +
      'segments, lower the MTU or clamp the MSS, and let ICMP pass. Otherwise check routes, firewalls and the silent host.',
  },
  causedBy: ['broker-stopped', 'broker-unresponsive'],
  *find(cluster) {
    for (const fault of faultsOf(cluster, 'cut', 'mtu', 'idle-drop')) {
      const { clients, servers, blocked, members } = describeFault(cluster, fault);
      const { stalls, first, kind } = fault;
      // A follower is a client too.
      const nodeIds = [cluster.brokers.nodeAt(members.server), ...clientsOn(cluster, stalls).clients.map(({ nodeId }) => nodeId)];
      yield {
        ...members,
        message: say.joined(
          '; ',
          sentence(cluster, fault, clients, servers),
          othersServed(cluster, fault),
          stalls.every(({ outcome }) => outcome === 'recovered') && message`then it recovered`,
        ),
        count: sumOf(stalls, ({ retransmissions }) => retransmissions + 1),
        harm: { ...blocked, millis: kind === 'idle-drop' ? sumOf(stalls, ({ millis }) => millis) / blocked.clients : fault.millis },
        explainedBy: outages(cluster).filter(
          (outage) => nodeIds.includes(outage.nodeId ?? -1) && isDuring(cluster, outage, members.server, first),
        ),
      };
    }
  },
};

function sentence(cluster: Cluster, fault: PathFault, clients: Message, servers: Message): Message {
  const { kind, stalls } = fault;
  const isOfServer = stalls.every(({ sender }) => sender === 'server');
  const [from, to] = isOfServer ? [servers, clients] : [clients, servers];
  const time = message`${stalls.length > 1 ? 'up to ' : ''}${say.duration(maxOf(stalls, ({ millis }) => millis))}`;
  if (kind === 'mtu') {
    const isOneWay = stalls.every(({ sender }) => sender === stalls[0]?.sender);
    const way = isOneWay ? message`from ${from} to ${to}` : message`between ${servers} and ${clients}`;
    const dropped = message`The network dropped full-size segments ${way} for ${time}`;
    return message`${dropped}, while smaller ones passed: a path MTU black hole, most likely`;
  }
  const retransmissions = sumOf(stalls, (stall) => stall.retransmissions);
  const despite = retransmissions === 0 ? '' : message`, despite ${say.counted(retransmissions, 'retransmission')}`;
  const what = message`Data from ${from} to ${to} was not acknowledged for ${time}${despite}`;
  if (kind === 'idle-drop') {
    const idle = message`${say.counted(stalls.length, 'connection')} had been idle for ${shortestIdle(cluster, stalls)}`;
    return message`${what}: ${idle}, and a firewall or NAT had forgotten ${stalls.length > 1 ? 'them' : 'it'}, most likely`;
  }
  if (stalls.every(({ passed }) => passed !== 'nothing')) return message`${what}: the network dropped it, while other connections worked`;
  const serverRetransmits = stalls.some((stall) => stall.sender === 'server' && stall.retransmissions > 0);
  if (!isOfServer && (serverRetransmits || othersServed(cluster, fault) !== null)) return message`${what}: the network path was cut`;
  return message`${what}: the network path was cut, or the ${isOfServer ? 'client' : 'server'}'s whole host was down`;
}
