import { sumOf } from '../../../base/collections.ts';
import { millisText } from '../../../base/text/quantities.ts';
import type { RequestTiming } from '../../../contract/profile-row.ts';
import { apiNames, PRODUCE } from '../../../protocol/schema/api-keys.ts';
import { codeName } from '../../../protocol/schema/enums.ts';
import { literal, message } from '../../../wording/message.ts';
import type { Broker } from '../../entities/brokers.ts';
import { onlyBrokerOf } from '../../inference/capture-point.ts';
import { clientsWithUnknownTransit } from '../../inference/network/transit.ts';
import type { Model } from '../../model/model.ts';
import type { Profile } from '../../model/profiles.ts';
import type { RequestTimeBreakdown } from '../../model/time-breakdown.ts';
import * as say from '../../wording/say.ts';
import { type Line, line } from './line.ts';

// The sentences of a profile on where the time of each request cycle goes: to the broker, to a wait that the client asked for, or to the
// pause before its next request.

/** A part of the request cycle with a smaller share is left out, except for the broker's time and the pause. */
const NOTABLE_SHARE = 0.1;
/** The mean of fewer requests is dominated by the first request, which is slow while the broker loads its state. */
const MIN_REQUESTS = 5;
/** Brokers usually respond within milliseconds. */
const SLOW_BROKER_MILLIS = 500;
/** Client libraries fetch again at once, unless the application hasn't consumed the previous records yet. */
const LONG_PAUSE_MILLIS = 1000;

export function timingOf(apiKey: number, breakdown: RequestTimeBreakdown): RequestTiming {
  const mean = (sum: number, count: number) => (count === 0 ? null : Number((sum / count).toFixed(3)));
  return {
    apiName: codeName(apiNames, apiKey),
    brokerMs: mean(breakdown.brokerMillis, breakdown.responses),
    askedWaitMs: mean(breakdown.askedMillis, breakdown.responses),
    transitMs: mean(breakdown.transitMillis, breakdown.responses),
    pauseMs: mean(breakdown.pauseMillis, breakdown.successors),
    throttledMs: mean(breakdown.throttledMillis, breakdown.successors),
  };
}

export function timeLines(model: Model, { client, timeBreakdowns }: Profile): Line[] {
  const broker = onlyBrokerOf(model, client);
  const isTransitKnown = !clientsWithUnknownTransit(model).has(client);
  return [...timeBreakdowns].flatMap(([apiKey, breakdown]) =>
    breakdown.connections === 0 ? [] : timeLine(apiKey, breakdown, broker, isTransitKnown),
  );
}

/** `One Produce every 1.0 s (mean): 16 ms at the broker, 1.0 s until the next one`. With `broker`, others may have got requests in between. */
function timeLine(apiKey: number, breakdown: RequestTimeBreakdown, broker: Broker | null, isTransitKnown: boolean): Line | [] {
  const { brokerMs, askedWaitMs, transitMs, pauseMs, throttledMs } = timingOf(apiKey, breakdown);
  const isFetch = apiKey !== PRODUCE;
  const cycle = sumOf([brokerMs, askedWaitMs, transitMs, pauseMs, throttledMs], (millis) => millis ?? 0);
  const ifNotable = (millis: number | null) => (millis !== null && millis > cycle * NOTABLE_SHARE ? millis : null);
  const asked = ifNotable(askedWaitMs);
  const unasked = isTransitKnown || brokerMs === null ? brokerMs : brokerMs + (transitMs ?? 0);
  const transit = isTransitKnown || brokerMs === null ? ifNotable(transitMs) : null;
  const parts: [number | null, string][] = [
    [asked, isFetch ? 'waiting for records' : 'waiting behind its own Fetch'],
    // If a Fetch waited for records, the broker's processing time can't be separated from that wait.
    [isFetch && askedWaitMs ? ifNotable(unasked) : unasked, isTransitKnown ? 'at the broker' : 'in transit or at the broker'],
    [transit, 'in transit'],
    [ifNotable(throttledMs), 'throttled'],
  ];
  const shown = parts.flatMap(([millis, what]) => (millis === null ? [] : [literal(`${millisText(millis)} ${what}`)]));
  const pause = pauseMs !== null && literal(`${millisText(pauseMs)} until the next one`);
  if (shown.length === 0 && !pause) return [];
  const where = message`${breakdown.connections > 1 ? ' per connection' : ''}${broker ? message` to ${say.broker(broker)}` : []}`;
  const subject =
    pauseMs === null ? message`Each ${say.api(apiKey)}` : message`One ${say.api(apiKey)} every ${literal(millisText(cycle))}${where}`;
  const pipelined = breakdown.isMostlyPipelined && literal('most are sent before the previous response');
  const isEnough = breakdown.responses >= MIN_REQUESTS;
  const isHeld = breakdown.heldWithRecords > breakdown.withRecords / 2;
  const usually = breakdown.heldWithRecords < breakdown.withRecords ? 'usually ' : '';
  const held = isHeld && message`records ${usually}come only when the wait is over, since they stay below fetch.min.bytes`;
  const whole = line(
    message`${subject} (mean): ${say.joined('; ', say.joined(', ', ...shown, pause), pipelined, held)}`,
    isEnough && isTransitKnown && (brokerMs ?? 0) >= SLOW_BROKER_MILLIS && 'slow-broker',
    isHeld && 'waits-for-min-bytes',
    isEnough && isFetch && (pauseMs ?? 0) >= LONG_PAUSE_MILLIS && 'long-pauses',
  );
  if (whole.traits.length > 0) return whole;
  // A page's table of requests has the interval and the latency.
  const isDivided = shown.length > 1 || !isTransitKnown || transit !== null || ifNotable(throttledMs) !== null;
  const brief = say.joined(
    '; ',
    isDivided && message`each ${say.api(apiKey)} (mean): ${say.joined(', ', ...shown)}`,
    pipelined && message`most ${say.api(apiKey)} requests were sent before the previous response`,
  );
  return { ...whole, brief };
}
