import { groupBy, maxOf, sumOf, unique } from '../../../base/collections.ts';
import { MIN_RTO_MILLIS } from '../../../request/timings.ts';
import { type Message, message } from '../../../wording/message.ts';
import type { OwnFields, Rule } from '../../findings/rule.ts';
import { inSentences } from '../../findings/wording/sentences.ts';
import type { PathFault } from '../../inference/network/path-faults.ts';
import { bothWays } from '../../inference/network/paths.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../wording/say.ts';
import { otherHosts, type Parties, perFault, servedMeanwhile, slowestProduce } from './shared/fault-finding.ts';

/** From this loss rate on, loss affects the 99th percentile of request latency. */
const HARMFUL_LOSS = 0.01;

export const packetLoss: Rule = {
  code: 'packet-loss',
  docs: {
    title: 'Packet loss',
    what:
      'The network lost TCP segments. They were retransmitted, and the receiver needed the retransmissions. ' +
      'One capture point sees only a part of the loss.',
    routineWhen: 'The loss stays below 1 %, or every repair is quick, as on a link that a bulk transfer fills.',
    action:
      'Compare the paths, and look for a link or device that only the lossy ones share. ' +
      'Check its error and drop counters, and its bandwidth limits.',
  },
  find: (model) => perFault(model, ['loss'], (fault, parties) => describe(model, fault, parties)),
};

function describe(model: Model, fault: PathFault, parties: Parties): OwnFields {
  const { names, clientCount } = parties;
  const total = (name: 'amount' | 'chances' | 'millis') => sumOf(fault.episodes, (episode) => episode[name]);
  const lost = total('amount');
  const sent = Math.max(lost, total('chances'));
  const longestMillis = maxOf(fault.episodes, (episode) => episode.longestMillis);
  const isHeavy = lost / sent >= HARMFUL_LOSS;
  const percent = Math.floor((1000 * lost) / sent) / 10;
  const produce = slowestProduce(model, fault, Math.min(longestMillis, MIN_RTO_MILLIS));
  const others = groupBy(servedMeanwhile(model, fault, fault.millis), ({ host }) => host);
  const withoutLoss = [...others.values()].filter((ofHost) => ofHost.every((path) => bothWays(path, 'lost') === 0)).flat();
  return {
    title: message`packet loss of at least ${percent} % between ${names.client.short} and ${names.server.short}`,
    seen: [
      message`at least ${say.number(lost)} of ${say.pluralize(sent, 'segment')} had to be retransmitted in ${say.duration(fault.millis)}`,
      withoutLoss.length > 0 && message`meanwhile ${otherHosts(withoutLoss)} had no packet loss`,
    ],
    impact: inSentences(message`the loss delayed the data of ${names.client.full} by up to ${say.duration(longestMillis)}`, produce),
    more: [message`the network lost packets between ${names.client.full} and ${names.server.full}`],
    action: message`check ${suspectLink(parties, withoutLoss.length > 0)} for errors, drops and a bandwidth limit. If a link is full, add bandwidth or send less, for example with compression`,
    count: lost,
    harm:
      isHeavy && longestMillis >= MIN_RTO_MILLIS ? { kind: 'blocked', clients: clientCount, millis: total('millis') / clientCount } : null,
    // Light loss must not be linked as the cause of a client's lag.
    ...(!isHeavy && { subjects: [fault] }),
  };
}

/** What the lossy paths have in common. */
function suspectLink({ hosts, servers, names }: Parties, areOthersFine: boolean): Message {
  const serverHosts = unique(servers, ({ host }) => host).length;
  if (hosts.length === 1 && (serverHosts > 1 || areOthersFine)) return message`the network link of ${names.client.short}`;
  if (hosts.length > 1 && servers.length === 1 && !areOthersFine) return message`the network link of ${names.server.short}`;
  return message`the network links between these hosts`;
}
