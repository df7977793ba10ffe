import { maxOf, type NonEmpty, sumOf } from '../../../../base/collections.ts';
import { elapsed } from '../../../../request/instants.ts';
import { TIMEOUT_MILLIS } from '../../../../request/timings.ts';
import { type Message, message } from '../../../../wording/message.ts';
import type { Finding, PartialFinding } from '../../../findings/rule.ts';
import { brokerOf, type Outage } from '../../../inference/brokers/outages/outage.ts';
import { outages } from '../../../inference/brokers/outages/outages.ts';
import { longestWaitDuring } from '../../../inference/brokers/outages/rolling-restarts.ts';
import { isSeenAgain, recordsLostIn } from '../../../inference/brokers/outages/stop-impact.ts';
import type { DelayedResponse } from '../../../inference/brokers/waits.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import { underMinIsrPeriodsIn, withMinIsrAdvice } from '../../../wording/replication/min-isr-advice.ts';
import { joinSentences } from '../../../wording/sentences.ts';

/** Sums up the broker-stopped findings of one rolling restart, which are given with the worst first. */
export function findingOfRollingRestart(findings: NonEmpty<Finding>, model: Model): PartialFinding {
  const [worstFinding] = findings;
  // Each finding has its outage among its subjects. Only those outages are described, since the user's filter may have left out others.
  const subjects = new Set(findings.flatMap((finding) => finding.subjects ?? []));
  const stops = outages(model).filter((outage) => subjects.has(outage));
  // Even if the time of recovery is unknown, a later response or registration may show that the broker runs again.
  const stopsWithoutReturn = stops.filter((outage) => !isSeenAgain(model, outage));
  const longestWait = longestWaitDuring(model, stops);

  const restart = message`rolling restart of ${brokerNames(model, stops)}`;
  const advice =
    stopsWithoutReturn.length > 0
      ? message`check that ${brokerNames(model, stopsWithoutReturn)} has come back`
      : message`if the restart was not planned, find out who or what started it`;
  const periodsBelowMinIsr = stops.flatMap((outage) => underMinIsrPeriodsIn(model, outage));
  const action = withMinIsrAdvice(model, withTimeoutAdvice(advice, longestWait), periodsBelowMinIsr);

  return {
    title: longestWait ? message`${restart}, during which clients waited up to ${say.duration(longestWait.delayMillis)}` : restart,
    probableCause: null,
    seen: observationsOf(model, stops),
    impact: impactOf(model, stops, longestWait),
    outcome: joinSentences(
      downtimeSentence(model, stops),
      stopsWithoutReturn.length > 0 && message`the capture does not show ${brokerNames(model, stopsWithoutReturn)} coming back`,
    ),
    more: [message`"summary --full" lists each stop`],
    evidence: longestWait ? { view: 'trace', clients: [longestWait.request.client] } : worstFinding.evidence,
    action,
    followUp: action,
  };
}

function brokerNames(model: Model, stops: readonly Outage[]): Message {
  return say.brokers(stops.map((outage) => brokerOf(model, outage)));
}

function observationsOf(model: Model, stops: readonly Outage[]) {
  const brokersInOrder = say.list(stops.map((outage) => say.broker(brokerOf(model, outage))));
  const unexplainedStops = stops.filter(({ kind }) => kind !== 'shutdown');
  return [
    message`${brokersInOrder} stopped in this order, one at a time`,
    unexplainedStops.length > 0 &&
      message`the capture does not show whether ${brokerNames(model, unexplainedStops)} had a controlled shutdown`,
  ] as const;
}

function impactOf(model: Model, stops: readonly Outage[], wait: DelayedResponse | null) {
  const lostRecords = sumOf(stops, (outage) => recordsLostIn(model, outage));
  return joinSentences(
    wait && message`the longest wait was that of ${say.client(wait.request.client)} for a response to ${say.api(wait.request.apiKey)}`,
    lostRecords > 0 && message`the cluster lost ${say.pluralize(lostRecords, 'record')} that these brokers had acknowledged`,
  );
}

function downtimeSentence(model: Model, stops: readonly Outage[]): Message {
  const endedStops = stops.filter(({ recoveredAt }) => recoveredAt !== null);
  const downtime = say.duration(maxOf(endedStops, ({ first, recoveredAt }) => elapsed(first, recoveredAt)));
  return message`${brokerNames(model, endedStops)} ${endedStops.length > 1 ? 'each ' : ''}came back within ${downtime} of stopping`;
}

/** Adds advice on client timeouts, if the wait was long enough for a client to time out. */
export function withTimeoutAdvice(advice: Message, wait: DelayedResponse | null): Message {
  if (wait === null || wait.delayMillis < TIMEOUT_MILLIS) return advice;
  return message`${advice}. Before the next restart, check that the timeouts of the clients allow a wait of ${say.duration(wait.delayMillis)}`;
}
