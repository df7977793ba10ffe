// Finds unresponsive servers whose Kafka traffic can't be decoded. A "stall" is a wait on one connection, inferred from TCP packets alone.

import { groupByFields, maxOf, type NonEmpty, unique } from '../../../../base/collections.ts';
import { inOrder, spanOf } from '../../../../request/instants.ts';
import { type Message, message } from '../../../../wording/message.ts';
import type { TcpStall } from '../../../entities/connections/connections.ts';
import { aboutServers, type Finding } from '../../../findings/rule.ts';
import { MIN_OVERLAP_MILLIS, serverSilences } from '../../../inference/brokers/outages/silent-servers.ts';
import { clientsOf, pathKey } from '../../../inference/network/paths.ts';
import { splitAtGaps } from '../../../inference/statistics/episodes.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import { openStalls } from '../../../wording/network/fault-signs.ts';

export function findingsFromTcpAlone(model: Model): Finding[] {
  return simultaneousStalls(model).map((stalls) => findingOfSilence(model, stalls));
}

/** Groups the TCP stalls of silent servers. Listeners of one host that fall silent together are assumed to belong to one process. */
function simultaneousStalls(model: Model): NonEmpty<TcpStall>[] {
  const stallsByServerHost = groupByFields(inOrder(serverSilences(model).flat()), ({ server }) => server.host);
  // The pause is negative because a stall must begin before the earlier ones end.
  const maxPauseMillis = -MIN_OVERLAP_MILLIS;
  return stallsByServerHost.flatMap((stalls) => splitAtGaps(stalls, maxPauseMillis));
}

function findingOfSilence(model: Model, stalls: NonEmpty<TcpStall>): Finding {
  const [{ server }] = stalls;
  const servers = unique(stalls, (stall) => stall.server);
  const clientHosts = unique(stalls, ({ host }) => host);
  // The snapshot length may have truncated a client id, which is then null.
  const clients = clientsOf(model, stalls).filter(({ id }) => id !== null);
  const millis = maxOf(stalls, (stall) => stall.millis);
  const hasRecovered = stalls.some(({ outcome }) => outcome === 'recovered');

  const listeners = say.list(servers.map((each) => say.listener(model, each)));
  const senders = clients.length > 0 ? say.clients(clients) : say.hosts(clientHosts);
  const subject = servers.length > 1 ? message`host ${say.host(server.address)}` : say.listener(model, server, 'short');
  return {
    title: message`${subject} stopped responding for ${say.duration(millis)}`,
    seen: [
      message`${listeners} sent no data to anybody in the capture; this is inferred from TCP packets alone`,
      message`the server's kernel acknowledged data on ${say.pluralize(stalls.length, 'connection')} of ${senders}, so the network was up`,
    ],
    outcome: hasRecovered && message`the server recovered`,
    action: freezeAdvice(subject),
    followUp: freezeAdvice(subject),
    probableCause: causeOf(stalls),
    about: { ...aboutServers(model, servers), clients, hosts: clientHosts },
    count: 1,
    ...spanOf(stalls),
    course: hasRecovered ? [{ confirmedAt: spanOf(stalls).last, isOver: true }] : openStalls(stalls),
    server,
    evidence: { view: 'trace', server },
    // Not all clients are known by their id, but each host has at least one.
    harm: { kind: 'blocked', clients: Math.max(clients.length, clientHosts.length), millis },
    subjects: servers,
  };
}

function causeOf(stalls: NonEmpty<TcpStall>): Message | false {
  const serversSharingAnAddress = stalls.map(({ server }) => server).filter(({ isShared }) => isShared);
  const tlsServerNames = new Set(serversSharingAnAddress.flatMap(({ name }) => name ?? []));
  if (tlsServerNames.size > 1) return message`the process that serves all these names was frozen`;

  // A path is a pair of client host and listener. Silence on a single path doesn't suggest a freeze: all its requests may be ones that a
  // healthy broker also holds back, such as JoinGroup, or Produce with acks=all.
  const affectsSeveralPaths = unique(stalls, pathKey).length > 1;
  return affectsSeveralPaths && message`the server was frozen`;
}

export function freezeAdvice(server: Message): Message {
  return message`look for a long garbage collection, a stalled disk, or a paused VM or container on ${server}`;
}
