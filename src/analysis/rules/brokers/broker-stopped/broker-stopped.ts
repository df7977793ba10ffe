// An outage is a period in which a broker did not work. It has one entry in `stops` for each listener that closed all its connections.

import { START_LAST_LEADER_FIRST } from '../../../../protocol/schema/error-table.ts';
import { type Message, message } from '../../../../wording/message.ts';
import { connectionCount } from '../../../entities/connections/connection-counts.ts';
import type { Finding, Rule } from '../../../findings/rule.ts';
import type { Outage } from '../../../inference/brokers/outages/outage.ts';
import { outageConnections } from '../../../inference/brokers/outages/outage-connections.ts';
import { outages } from '../../../inference/brokers/outages/outages.ts';
import { longestWaitDuring, rollingRestarts } from '../../../inference/brokers/outages/rolling-restarts.ts';
import { isSeenAgain, mayHaveFailedOver, mayHaveFailedOverUnseen, recordsLostIn } from '../../../inference/brokers/outages/stop-impact.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import { describeOutage, type OutageDescription } from '../../../wording/brokers/outage-finding.ts';
import { underMinIsrPeriodsIn, withMinIsrAdvice } from '../../../wording/replication/min-isr-advice.ts';
import { withStartOrder } from '../../../wording/replication/start-order.ts';
import { joinSentences } from '../../../wording/sentences.ts';
import { findingOfRollingRestart, withTimeoutAdvice } from './rolling-restart.ts';
import { describeStop } from './stop-wording.ts';

export const brokerStopped: Rule = {
  code: 'broker-stopped',
  docs: {
    title: 'Broker stopped',
    what:
      'A broker closed all its connections, or asked for a controlled shutdown. ' +
      'Even a controlled shutdown can lose records that were written with acks=1, because the new leader need not have them.',
    causes: [
      'The broker was shut down, as in a rolling restart.',
      'The broker was killed, or it crashed.',
      'A proxy in front of the broker failed.',
    ],
    routineWhen: 'It is a controlled shutdown, as in a rolling restart, and clients reach the new leaders within seconds.',
    action: message`If the stop was not planned, read the broker's log at that time. Also check its host's kernel log for the OOM killer. ${START_LAST_LEADER_FIRST}.`,
  },
  *find(model) {
    for (const outage of outages(model)) {
      if (outage.kind !== 'unresponsive') yield findingOf(model, outage);
    }
  },
  sumUpSeries: findingOfRollingRestart,
};

function findingOf(model: Model, outage: Outage): Finding {
  const description = describeOutage(model, outage);
  const { advice: specificAdvice, ...stopFields } = describeStop(model, outage, description);
  const closedConnections = outage.stops.flatMap((stop) => stop.closedConnections);
  // A broker that only announced a shutdown may still be running.
  const hasStopped = outage.kind === 'stopped' || closedConnections.length > 0;
  const isGone = hasStopped && !isSeenAgain(model, outage);
  const advice = specificAdvice ?? generalAdvice(model, outage, description.broker, isGone);
  const orderedAdvice = isGone ? withStartOrder(model, description.fields.about.brokers, advice) : advice;
  const action = withMinIsrAdvice(model, orderedAdvice, underMinIsrPeriodsIn(model, outage));

  return {
    ...description.fields,
    ...stopFields,
    ...impactOf(model, outage, description),
    outcome: joinSentences(returnSentence(outage, description, isGone), description.newAddressSentence, description.successorSentence),
    action,
    followUp: action,
    // The finding counts the closed connections. A stop that shows none counts as one event.
    count: Math.max(connectionCount(closedConnections), 1),
    ...(closedConnections[0] && { client: closedConnections[0].client }),
    evidence: { view: 'trace', server: outage.observedServer },
    series: rollingRestarts(model).get(outage),
  };
}

function impactOf(
  model: Model,
  outage: Outage,
  { delayHarm, clientCount, millis }: OutageDescription,
): Pick<Finding, 'impact' | 'harm' | 'doubt'> {
  const lostRecords = recordsLostIn(model, outage);
  const lossSentence =
    lostRecords > 0 ? message`the cluster lost ${say.pluralize(lostRecords, 'record')} that this broker had acknowledged` : null;
  if (delayHarm !== null) return { impact: joinSentences(delayHarm.effect, lossSentence), harm: delayHarm };

  const failedAttempts = attemptsFailedDuring(model, outage);
  const mayBeHarmless = mayHaveFailedOver(model, outage, failedAttempts.length);
  if (mayBeHarmless) return { impact: joinSentences(lossSentence), harm: null };

  const attemptSentence = failedAttempts.length > 0 ? message`${say.connections(failedAttempts, 'connection attempt')} failed` : null;
  const impact = joinSentences(attemptSentence, lossSentence);
  if (mayHaveFailedOverUnseen(model, outage)) {
    return { impact, doubt: message`the capture does not show whether the clients went on at other brokers` };
  }
  return { impact, harm: { kind: 'blocked', clients: clientCount, millis } };
}

/** Leaves out the connection attempts that kept failing after the broker was back, which the stop doesn't explain. */
function attemptsFailedDuring(model: Model, outage: Outage) {
  const attempts = new Set(outage.stops.flatMap((stop) => stop.failedAttempts));
  return [...attempts].filter((attempt) => outageConnections(model).has(attempt));
}

function returnSentence(outage: Outage, { theNode, millis }: OutageDescription, isGone: boolean): Message | null {
  if (outage.recoveredAt !== null) return message`${theNode} was back within ${say.duration(millis)}`;
  return isGone ? message`the capture does not show ${theNode} coming back` : null;
}

function generalAdvice(model: Model, outage: Outage, broker: Message, isGone: boolean): Message {
  if (outage.kind === 'shutdown') {
    const advice = isGone
      ? message`start ${broker} again, unless it is meant to stay down`
      : message`if the shutdown of ${broker} was not planned, find out who or what stopped it`;
    return withTimeoutAdvice(advice, longestWaitDuring(model, [outage]));
  }

  const isBehindProxy = outage.observedServer.isShared;
  const whereToLook = isBehindProxy
    ? message`its log, and in that of the proxy at its address`
    : message`its log, and for the OOM killer in its host's kernel log`;
  if (isGone) return message`start ${broker} if it is still down. Look for the reason in ${whereToLook}`;
  return message`find out why ${broker} stopped: look for an error in ${whereToLook}`;
}
