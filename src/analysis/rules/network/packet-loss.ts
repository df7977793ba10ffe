import { groupBy, unique } from '../../../base/collections.ts';
import { MIN_RTO_MILLIS } from '../../../request/timings.ts';
import { type Message, message } from '../../../wording/message.ts';
import type { PartialFinding, Rule } from '../../findings/rule.ts';
import { packetLossTotals } from '../../inference/network/episode-totals.ts';
import type { PathFault } from '../../inference/network/path-faults.ts';
import { bothWays, type NetworkPath } from '../../inference/network/paths.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../names/say.ts';
import { perFault } from '../../wording/network/fault-finding.ts';
import type { Parties } from '../../wording/network/fault-parties.ts';
import { otherHosts, servedMeanwhile, slowestProduce } from '../../wording/network/fault-sentences.ts';
import { joinSentences } from '../../wording/sentences.ts';

/** From this loss rate on, loss affects the 99th percentile of request latency. */
const HEAVY_LOSS_RATE = 0.01;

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
  find: (model) => perFault(model, ['loss'], (fault, parties) => findingOf(model, fault, parties)),
};

function findingOf(model: Model, fault: PathFault, parties: Parties): PartialFinding {
  const { names, clientCount } = parties;
  const { lostSegments, capturedSegments, totalDelayMillis, longestDelayMillis } = packetLossTotals(fault);
  // Segments that were lost before the capture point are not captured, so more may have been lost than captured.
  const sentSegments = Math.max(lostSegments, capturedSegments);

  const isHeavy = lostSegments / sentSegments >= HEAVY_LOSS_RATE;
  // A loss that is repaired without a retransmission timeout hardly delays a client.
  const isHarmful = isHeavy && longestDelayMillis >= MIN_RTO_MILLIS;
  const losslessPaths = pathsOfHostsWithoutLoss(model, fault);

  // The title says "at least", so this is rounded down, to one decimal.
  const percent = Math.floor((1000 * lostSegments) / sentSegments) / 10;
  // A Produce is mentioned only if it took long enough to include the longest delay or a retransmission timeout.
  const minProduceMillis = Math.min(longestDelayMillis, MIN_RTO_MILLIS);
  const produceSentence = slowestProduce(model, fault, minProduceMillis);
  return {
    title: message`packet loss of at least ${percent} % between ${names.client.short} and ${names.server.short}`,
    seen: [
      message`at least ${say.number(lostSegments)} of ${say.pluralize(sentSegments, 'segment')} had to be retransmitted in ${say.duration(fault.millis)}`,
      losslessPaths.length > 0 && message`meanwhile ${otherHosts(losslessPaths)} had no packet loss`,
    ],
    impact: joinSentences(
      // The delay counts from the first captured sign of a loss, which may come long after the lost segment was sent.
      message`the loss delayed some data of ${names.client.full} by at least ${say.duration(longestDelayMillis)}`,
      produceSentence,
    ),
    more: [message`the network lost packets between ${names.client.full} and ${names.server.full}`],
    action: message`check ${suspectLink(parties, losslessPaths.length > 0)} for errors, drops and a bandwidth limit. If a link is full, add bandwidth or send less, for example with compression`,
    count: lostSegments,
    harm: isHarmful ? { kind: 'blocked', clients: clientCount, millis: totalDelayMillis / clientCount } : null,
    // A finding can explain other findings about its `subjects`. Light loss must not explain a lag, so its subjects omit the clients.
    ...(!isHeavy && { subjects: [fault] }),
  };
}

/** The paths of the other client hosts that the same servers served during the fault without losing a segment. */
function pathsOfHostsWithoutLoss(model: Model, fault: PathFault): NetworkPath[] {
  const pathsByHost = groupBy(servedMeanwhile(model, fault, fault.millis), ({ host }) => host);
  return [...pathsByHost.values()].filter((paths) => paths.every((path) => bothWays(path, 'lost') === 0)).flat();
}

/** The link that the lossy paths share, and that the paths without loss don't use. */
function suspectLink({ hosts, servers, names }: Parties, areOtherHostsFine: boolean): Message {
  const serverHostCount = unique(servers, ({ host }) => host).length;
  const pointsToClient = hosts.length === 1 && (serverHostCount > 1 || areOtherHostsFine);
  if (pointsToClient) return message`the network link of ${names.client.short}`;

  const pointsToServer = servers.length === 1 && hosts.length > 1 && !areOtherHostsFine;
  if (pointsToServer) return message`the network link of ${names.server.short}`;

  return message`the network links between these hosts`;
}
