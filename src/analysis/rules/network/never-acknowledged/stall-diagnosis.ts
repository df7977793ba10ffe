import { maxOf } from '../../../../base/collections.ts';
import { type Message, message } from '../../../../wording/message.ts';
import type { TcpStall } from '../../../entities/connections/connections.ts';
import type { Finding } from '../../../findings/rule.ts';
import type { SignName } from '../../../inference/network/causes.ts';
import type { PathFault } from '../../../inference/network/path-faults.ts';
import { longestOf } from '../../../inference/network/stall-cases.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import { idleTimeoutAdvice } from '../../../wording/connections/connection-advice.ts';
import { fromAndTo, type Parties } from '../../../wording/network/fault-parties.ts';
import { idleBefore, othersServed } from '../../../wording/network/fault-sentences.ts';
import { joinSentences } from '../../../wording/sentences.ts';

// Says why TCP data was not acknowledged (a stall), and what to do about it. A fault is a set of stalls with one cause.

/** A fault's `signs` are what was observed. Its `causes` are those that the signs leave possible, the most specific first. */
export function diagnoseStalls(model: Model, fault: PathFault, parties: Parties): Partial<Finding> {
  const probableCause = causeOf(fault, parties);
  return {
    probableCause,
    seen: [
      evidenceSentence(model, fault, parties),
      joinSentences(othersServed(model, fault), !probableCause && message`the capture does not show why the data did not arrive`),
    ],
    action: adviceFor(model, fault, parties),
    followUp: adviceFor(model, fault, parties),
  };
}

function causeOf(fault: PathFault, parties: Parties): Message | null {
  const { causes, stalls } = fault;
  const hostUnreachable = message`${receivingHostsWere(fault, parties)} unreachable`;

  switch (causes[0]) {
    case 'idle-timeout':
      return message`a firewall or NAT had forgotten the ${say.plural(stalls.length, 'connection')}`;
    case 'accept-queue':
      return message`the server's accept queue was full`;
    case 'mtu':
      return message`the path is an MTU black hole`;
    case 'cut':
      // If random loss fits as well as a cut, neither is named.
      if (causes.includes('loss')) return null;
      // One capture point can't tell a cut path from a host that is down.
      return causes.includes('host-down') ? hostUnreachable : message`the network path was cut`;
    case 'host-down':
      return hostUnreachable;
    case 'loss':
      return message`the network lost single segments`;
    default:
      return null;
  }
}

/** A sentence about the sign that says most about the cause. */
function evidenceSentence(model: Model, fault: PathFault, parties: Parties): Message | null {
  const { signs, causes, stalls } = fault;
  const hasSign = (sign: SignName) => signs.includes(sign);

  if (hasSign('icmpTooBig'))
    return message`a router reported a path MTU of ${reportedMtu(stalls)} by ICMP, and the lost segments were larger`;
  if (hasSign('repeatedSynAck')) return message`the server repeated its SYN-ACK, so it was reachable but had not completed the handshake`;
  if (causes.includes('mtu')) return segmentSizeSentence(fault);
  if (causes.includes('idle-timeout'))
    return message`${idleBefore(model, stalls)}${hasSign('onlyIdleFailed') ? ', and another connection worked' : ''}`;
  if (hasSign('firstDataIgnored')) return message`the stalled data was the first of a new connection, and other connections worked`;
  if (hasSign('pathDelivered')) return message`the network dropped the stalled data, while other data on that path arrived`;
  if (causes.includes('host-down')) return message`${receivingHostsWere(fault, parties)} silent in that time`;
  if (hasSign('lateRetransmission')) return message`the sender's retransmission timer took most of that time`;
  return null;
}

function segmentSizeSentence({ signs, stalls }: PathFault): Message {
  const didSmallerArrive = signs.includes('onlySmallerDelivered') || signs.includes('onlySmallerSacked');
  const fallbackBytes = maxOf(stalls, ({ evidence }) => evidence?.arrivedRetransmissionBytes ?? 0);
  return say.joined(
    ', ',
    message`the network dropped full-size segments`,
    didSmallerArrive && message`while smaller ones arrived`,
    signs.includes('fallback') && message`until the sender fell back to segments of ${fallbackBytes} bytes`,
  );
}

/** The largest MTU that a router reported by ICMP; 0 if none did. */
function reportedMtu(stalls: readonly TcpStall[]): number {
  return maxOf(stalls, ({ evidence }) => evidence?.icmpMtu ?? 0);
}

/** `the server's host was`, `the client hosts were` */
function receivingHostsWere({ stalls }: PathFault, { hosts, servers }: Parties): Message {
  if (longestOf(stalls).sender === 'client') return servers.length === 1 ? message`the server's host was` : message`the server hosts were`;
  return hosts.length === 1 ? message`the client's host was` : message`the client hosts were`;
}

function adviceFor(model: Model, { causes, stalls }: PathFault, parties: Parties): Message {
  const [from, to] = fromAndTo(parties, longestOf(stalls).sender);
  switch (causes[0]) {
    case 'idle-timeout':
      return idleTimeoutAdvice(model, parties.clients);
    case 'mtu': {
      const mtu = reportedMtu(stalls);
      return message`lower the MTU of ${from.short} to ${mtu > 0 ? mtu : 'the smallest MTU on the path'}, or clamp the TCP MSS at the tunnel or router. Let the ICMP messages of path MTU discovery reach the sender`;
    }
    case 'accept-queue':
      return message`check whether ${parties.names.server.short} is overloaded or has reached max.connections. For bursts of connections, raise net.core.somaxconn and socket.listen.backlog.size, which needs a restart`;
    case 'loss':
      return message`check the network links from ${from.short} to ${to.short} for errors and drops`;
    default:
      return message`look for a failed link, route or firewall rule between ${from.short} and ${to.short} at that time${causes.includes('host-down') ? ', and check that the silent host was up' : ''}`;
  }
}
