import { type Message, message } from '../../../../wording/message.ts';
import type { Finding, PartialFinding, Rule } from '../../../findings/rule.ts';
import type { Outage } from '../../../inference/brokers/outages/outage.ts';
import { keptResponding, outages } from '../../../inference/brokers/outages/outages.ts';
import { lacksTcpEvidence, NO_TCP_EVIDENCE } from '../../../inference/capture/tcp-coverage.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import { describeOutage, type OutageDescription } from '../../../wording/brokers/outage-finding.ts';
import { underMinIsrPeriodsIn, withMinIsrAdvice } from '../../../wording/replication/min-isr-advice.ts';
import { joinSentences } from '../../../wording/sentences.ts';
import { findingsFromTcpAlone, freezeAdvice } from './tcp-silences.ts';

export const brokerUnresponsive: Rule = {
  code: 'broker-unresponsive',
  docs: {
    title: 'Unresponsive broker',
    what:
      'A broker kept its connections open, but sent no responses or stopped fetching as a follower. Other brokers delay their responses ' +
      'to acks=all requests until it leaves the ISR.',
    causes: [
      'The broker was frozen by a long garbage collection, a stalled disk, a lack of CPU, or a paused VM or container.',
      'The broker was cut off from its leaders, or from a proxy in front of it.',
      'If only TCP could be read, the server may have been waiting for a follower or a rebalance.',
    ],
    routineWhen: 'Never.',
    action: 'Look for a long garbage collection, a stalled disk, or a paused VM or container on that broker.',
  },
  *find(model) {
    yield* findingsFromTcpAlone(model);
    for (const outage of outages(model)) {
      if (outage.kind === 'unresponsive') yield unresponsiveBroker(model, outage);
    }
  },
};

function unresponsiveBroker(model: Model, outage: Outage): Finding {
  const description = describeOutage(model, outage);
  const isSeenOnlyAsFollower = outage.servers.length === 0;
  const fields = isSeenOnlyAsFollower ? silentFollower(model, outage, description) : silentListener(model, outage, description);
  return {
    ...description.fields,
    count: 1,
    impact: description.delayHarm?.effect,
    harm: { kind: 'blocked', clients: description.clientCount, millis: description.millis },
    followUp: fields.action,
    ...fields,
  };
}

type SilenceFields = PartialFinding & Pick<Finding, 'evidence'>;

function silentFollower(model: Model, outage: Outage, { broker, listener, theNode, millis }: OutageDescription): SilenceFields {
  const periodsBelowMinIsr = underMinIsrPeriodsIn(model, outage);
  return {
    title: message`${broker} did not replicate ${durationClause(outage, millis)}`,
    seen: [message`${listener} was silent, and did not fetch from its leader`],
    outcome: outage.recoveredAt === null ? null : message`${theNode} then fetched again`,
    action: withMinIsrAdvice(model, message`check whether ${broker} is frozen or cut off from its leaders`, periodsBelowMinIsr),
    followUp: withMinIsrAdvice(model, message`check whether ${broker} was frozen or cut off from its leaders`, periodsBelowMinIsr),
    evidence: { view: 'lines', outcome: 'late' },
  };
}

function silentListener(model: Model, outage: Outage, description: OutageDescription): SilenceFields {
  const { broker, listener, theNode, successorSentence, newAddressSentence, millis } = description;
  const server = outage.observedServer;
  const areAllListenersSilent = !keptResponding(model, outage);
  const mayBeNetwork = lacksTcpEvidence(model, server);
  const hasMoved = newAddressSentence !== null;
  // A shared address is that of a proxy, whose connection to the broker the capture doesn't show.
  const seemsFrozen = areAllListenersSilent && !mayBeNetwork && !hasMoved && !server.isShared;

  const recoverySentence = outage.recoveredAt === null ? null : message`${theNode} recovered`;
  const advice = seemsFrozen
    ? freezeAdvice(broker)
    : message`read the log of ${broker} at that time, and check the network and any proxy in front of it`;

  return {
    title: message`no response came from ${areAllListenersSilent ? broker : listener} ${durationClause(outage, millis)}`,
    seen: mayBeNetwork
      ? [message`${listener} was not heard from, although requests were waiting`, NO_TCP_EVIDENCE]
      : [message`${listener} sent no response, although requests were waiting`],
    outcome: joinSentences(successorSentence, newAddressSentence ?? recoverySentence),
    probableCause: seemsFrozen && message`${theNode} was frozen`,
    action: withMinIsrAdvice(model, advice, underMinIsrPeriodsIn(model, outage)),
    evidence: { view: 'trace', server },
  };
}

function durationClause({ recoveredAt }: Outage, millis: number): Message {
  return recoveredAt === null ? message`for the last ${say.duration(millis)} of the capture` : message`for ${say.duration(millis)}`;
}
