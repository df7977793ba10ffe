import { millisText } from '../../../../base/text/quantities.ts';
import type { Trait } from '../../../../contract/profile-row.ts';
import { PRODUCE } from '../../../../protocol/schema/api-keys.ts';
import { literal, type Message, message } from '../../../../wording/message.ts';
import type { Broker } from '../../../entities/brokers/brokers.ts';
import { onlyCapturedBrokerFor } from '../../../inference/capture/captured-broker.ts';
import { clientsWithUnknownTransit } from '../../../inference/network/transit.ts';
import type { Profile } from '../../../model/clients/profile.ts';
import type { RequestTimeBreakdown } from '../../../model/clients/time-breakdown.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import type { DeferredSentence } from './line.ts';
import { type Cycle, cycleOf, timingOf } from './request-cycle.ts';

// The sentences of a profile on where the time of each request cycle goes: to the broker, to a wait that the client asked for, or to the
// pause before its next request.

/** The mean of fewer requests is dominated by the first request, which is slow while the broker loads its state. */
const MIN_REQUESTS = 5;
/** Brokers usually respond within milliseconds. */
const SLOW_BROKER_MILLIS = 500;
/** Client libraries fetch again at once, unless the application hasn't consumed the previous records yet. */
const LONG_PAUSE_MILLIS = 1000;

export function timeLines(model: Model, { client, timeBreakdowns }: Profile): DeferredSentence[] {
  const broker = onlyCapturedBrokerFor(model, client);
  const isTransitKnown = !clientsWithUnknownTransit(model).has(client);

  return [...timeBreakdowns]
    .filter(([, breakdown]) => breakdown.connections > 0)
    .map(([apiKey, breakdown]) => timeLine(apiKey, breakdown, broker, isTransitKnown))
    .filter((line) => line !== null);
}

/** Null if no part of the cycle was measured. */
function timeLine(
  apiKey: number,
  breakdown: RequestTimeBreakdown,
  broker: Broker | null,
  isTransitKnown: boolean,
): DeferredSentence | null {
  const cycle = cycleOf(apiKey, breakdown, isTransitKnown);
  const { askedWaitMillis, brokerMillis, transitMillis, throttledMillis, pauseMillis } = cycle;
  if ([askedWaitMillis, brokerMillis, transitMillis, throttledMillis, pauseMillis].every((millis) => millis === null)) return null;

  const traits = traitsOf(apiKey, breakdown, isTransitKnown);
  return {
    traits,
    words() {
      const text = fullText(apiKey, cycle, breakdown, broker);
      // A trait marks unusual timing. Such a sentence has no brief form, so that it is always shown in full.
      return traits.length > 0 ? { text } : { text, brief: briefText(apiKey, cycle, breakdown.isMostlyPipelined) };
    },
  };
}

/**
 * `One Produce every 1.0 s (mean): 16 ms at the broker, 1.0 s until the next one`. If the capture shows the client at only one `broker`,
 * the sentence names it, since other brokers may have got requests in between.
 */
function fullText(apiKey: number, cycle: Cycle, breakdown: RequestTimeBreakdown, broker: Broker | null): Message {
  const pause = cycle.pauseMillis !== null && literal(`${millisText(cycle.pauseMillis)} until the next one`);
  const pipelining = breakdown.isMostlyPipelined && literal('most are sent before the previous response');
  const durations = say.joined(', ', ...latencyPartTexts(apiKey, cycle), pause);
  const clauses = say.joined('; ', durations, pipelining, minBytesClause(breakdown));
  return message`${cycleSubject(apiKey, cycle, breakdown.connections, broker)} (mean): ${clauses}`;
}

function traitsOf(apiKey: number, breakdown: RequestTimeBreakdown, isTransitKnown: boolean): Trait[] {
  const { brokerMs, pauseMs } = timingOf(apiKey, breakdown);
  const hasEnoughResponses = breakdown.responses >= MIN_REQUESTS;

  const traits: Trait[] = [];
  if (hasEnoughResponses && isTransitKnown && (brokerMs ?? 0) >= SLOW_BROKER_MILLIS) traits.push('slow-broker');
  if (waitsForMinBytes(breakdown)) traits.push('waits-for-min-bytes');
  if (hasEnoughResponses && apiKey !== PRODUCE && (pauseMs ?? 0) >= LONG_PAUSE_MILLIS) traits.push('long-pauses');
  return traits;
}

/** Whether most of the fetches that returned records did so only after their full `fetch.max.wait.ms`. */
function waitsForMinBytes({ heldWithRecords, withRecords }: RequestTimeBreakdown): boolean {
  return heldWithRecords > withRecords / 2;
}

/** `16 ms at the broker`, for each part of the cycle but the pause. */
function latencyPartTexts(apiKey: number, cycle: Cycle): Message[] {
  // A broker handles a connection's requests in order, so a Produce waits if the client has a long poll open on the same connection.
  const parts = [
    { millis: cycle.askedWaitMillis, label: apiKey === PRODUCE ? 'waiting behind its own Fetch' : 'waiting for records' },
    { millis: cycle.brokerMillis, label: cycle.isTransitKnown ? 'at the broker' : 'in transit or at the broker' },
    { millis: cycle.transitMillis, label: 'in transit' },
    { millis: cycle.throttledMillis, label: 'throttled' },
  ];
  return parts.flatMap(({ millis, label }) => (millis === null ? [] : [literal(`${millisText(millis)} ${label}`)]));
}

/** `One Produce every 1.0 s per connection` */
function cycleSubject(apiKey: number, cycle: Cycle, connections: number, broker: Broker | null): Message {
  if (cycle.pauseMillis === null) return message`Each ${say.api(apiKey)}`;
  return say.joined(
    ' ',
    message`One ${say.api(apiKey)} every ${literal(millisText(cycle.totalMillis))}`,
    connections > 1 && literal('per connection'),
    broker && message`to ${say.broker(broker)}`,
  );
}

function minBytesClause(breakdown: RequestTimeBreakdown): Message | null {
  if (!waitsForMinBytes(breakdown)) return null;
  const usually = breakdown.heldWithRecords < breakdown.withRecords ? 'usually ' : '';
  return message`records ${usually}come only when the wait is over, since they stay below fetch.min.bytes`;
}

/** The short form for the client's page, where a table already has the interval and the latency. */
function briefText(apiKey: number, cycle: Cycle, isMostlyPipelined: boolean): Message {
  const parts = latencyPartTexts(apiKey, cycle);
  const mayIncludeTransit = !cycle.isTransitKnown || cycle.transitMillis !== null;
  const saysMoreThanTable = parts.length > 1 || mayIncludeTransit || cycle.throttledMillis !== null;
  return say.joined(
    '; ',
    saysMoreThanTable && message`each ${say.api(apiKey)} (mean): ${say.joined(', ', ...parts)}`,
    isMostlyPipelined && message`most ${say.api(apiKey)} requests were sent before the previous response`,
  );
}
