// The fields that the findings about throttling share: how it ended, whether it is harmful, and what to do.

import { isNonEmpty, maxBy, type NonEmpty, sumOf, unique } from '../../../base/collections.ts';
import { lengthOf } from '../../../base/period.ts';
import { quotaMessage, quotaValueMessage } from '../../../wording/access.ts';
import { type Message, message } from '../../../wording/message.ts';
import { connectionOf } from '../../entities/connections/connections.ts';
import type { Failure } from '../../entities/failures.ts';
import { type Course, type FaultPart, UNDECIDED } from '../../findings/course.ts';
import { countClients, type Harm } from '../../findings/harm.ts';
import type { QuotaChange } from '../../inference/access/quota-changes.ts';
import { WINDOW_SECONDS } from '../../inference/access/quota-usage.ts';
import { slowdownOf } from '../../inference/access/throttled-rates.ts';
import { finalOutcomeOf, mayBeCured, type ThrottlingOutcome } from '../../inference/access/throttling-outcomes.ts';
import { type Throttling, throttlingsOf } from '../../inference/access/throttlings.ts';
import type { Model } from '../../model/model.ts';
import { instantAt, secondsAt } from '../../model/statistics/series.ts';
import * as say from '../../names/say.ts';
import { clientsOf, quotaAdvice } from './quota-advice.ts';

export interface ThrottlingFields {
  readonly outcome: Message | null;
  readonly action: Message;
  readonly course: Course;
  /** A client was throttled until its last requests, or nearly so. */
  readonly lastsToLastRequest: boolean;
  /** The changes that `outcome` names. */
  readonly raises: readonly QuotaChange[];
}

/** Null if none of the failures is a throttled response. */
export function throttlingFields(model: Model, failures: readonly Failure[]): ThrottlingFields | null {
  const throttlings = throttlingsOf(model, failures);
  const outcomes = unique(throttlings, (throttling) => finalOutcomeOf(model, throttling));
  if (!isNonEmpty(outcomes)) return null;

  // Of the findings about one client, the one with its last throttled response has the advice.
  const ownFailures = new Set(failures);
  const uncured = outcomes.filter((outcome) => !mayBeCured(outcome));
  const ownUncured = uncured.filter(({ throttling }) => ownFailures.has(throttling.latest));
  if (isNonEmpty(ownUncured)) return uncuredFields(model, ownUncured);

  const who = clientsOf(throttlings);
  const settled = { course: [UNDECIDED], lastsToLastRequest: false, raises: [] };
  if (uncured.length > 0)
    return { ...settled, outcome: null, action: message`follow the advice of the later finding about the throttling of ${who}` };

  const changed = outcomes.find(({ state }) => state === 'changed');
  if (changed?.raise)
    return {
      ...settled,
      outcome: message`${changeClause(changed.raise)}, but too little traffic followed to show that the throttling is over`,
      action: message`capture again while ${who} is busy, to see whether the throttling is over`,
      raises: [changed.raise],
    };
  return endedFields(outcomes);
}

function endedFields(outcomes: NonEmpty<ThrottlingOutcome>): ThrottlingFields {
  const { raise, unthrottledSeconds } = maxBy(outcomes, (each) => -each.unthrottledSeconds);
  const isCommonRaise = raise !== null && outcomes.every((each) => each.raise?.request === raise.request);
  const ended = isCommonRaise ? message`the throttling ended after ${changeClause(raise)}` : message`the throttling ended`;
  const isDefaultRaised = isCommonRaise && raise.target.entity.some(({ name }) => name === null);
  const subject = outcomes.length === 1 ? 'The client' : 'The clients';

  return {
    outcome: message`${ended}. ${subject} then went on for ${say.duration(unthrottledSeconds * 1000)} without being throttled`,
    action: isDefaultRaised
      ? message`check that the higher default suits all other clients that it applies to`
      : message`no quota needs to change`,
    course: outcomes.map(({ throttling }) => ({ confirmedAt: throttling.latest.last, isOver: true })),
    lastsToLastRequest: false,
    raises: isCommonRaise ? [raise] : [],
  };
}

function uncuredFields(model: Model, outcomes: NonEmpty<ThrottlingOutcome>): ThrottlingFields {
  const fields = {
    action: quotaAdvice(model, outcomes),
    course: outcomes.map(({ state, throttling }) => (state === 'unresolved' ? lastingThrottling(model, throttling) : UNDECIDED)),
    lastsToLastRequest: outcomes.some(({ state }) => state === 'unresolved'),
  };

  const [{ state, raise, unthrottledSeconds }] = outcomes;
  if (outcomes.length > 1) return { ...fields, outcome: null, raises: [] };

  const duration = say.duration(unthrottledSeconds * 1000);
  if (state === 'slowed')
    return { ...fields, outcome: message`the client then had less traffic for ${duration}, which was not throttled`, raises: [] };
  if (state === 'unmeasured')
    return {
      ...fields,
      outcome: message`the client was then not throttled for ${duration}. It is not known whether it was as busy as before`,
      raises: [],
    };
  if (raise === null) return { ...fields, outcome: null, raises: [] };
  return { ...fields, outcome: message`the throttling went on after ${changeClause(raise)}`, raises: [raise] };
}

/** A client sends nothing during a throttle time, so the throttling is known to last until that is over or the connection is closed. */
function lastingThrottling(model: Model, throttling: Throttling): FaultPart {
  const { failures, latest, to } = throttling;
  const isClosed = Boolean(connectionOf(model, latest.lastRequest)?.ended);
  const last = isClosed ? latest.last : instantAt(to);
  const repetitions = { first: failures[0].first, last, count: sumOf(failures, ({ count }) => count), successes: null };

  const isHeldAtEnd = !isClosed && to >= secondsAt(model.capture.end) && lengthOf(throttling) >= WINDOW_SECONDS;
  return isHeldAtEnd ? { confirmedAt: last, isOver: false } : repetitions;
}

/** `the quota producer_byte_rate of user "ann" was raised to 1024 bytes per second` */
function changeClause({ target, entry, oldEntry }: QuotaChange): Message {
  if (entry === null) return message`${quotaMessage(target)} was removed`;
  return message`${quotaMessage(target)} was ${oldEntry ? 'raised' : 'set'} to ${quotaValueMessage(entry)}`;
}

/** The harm to clients that a quota held far below their demand; null if the capture shows none. */
export function harmOfSlowdown(model: Model, failures: readonly Failure[]): Harm | null {
  const slowdowns = throttlingsOf(model, failures).flatMap((throttling) => {
    const slowdown = slowdownOf(model, throttling);
    return slowdown?.verdict === 'far-below-demand' ? { ...slowdown, throttling } : [];
  });
  if (!isNonEmpty(slowdowns)) return null;

  const { throttling, before, during } = maxBy(slowdowns, (each) => lengthOf(each.throttling));
  const requests = slowdowns.flatMap((each) => each.throttling.failures.map(({ request }) => request));
  return {
    kind: 'blocked',
    clients: countClients(requests),
    millis: observedSeconds(model, throttling) * 1000,
    effect: message`the rate of ${clientsOf([throttling])} fell from about ${roughly(before)} to ${roughly(during)} records per second`,
  };
}

/** Whether the capture shows that all these clients kept most of their earlier rate. */
export function isNearDemand(model: Model, failures: readonly Failure[]): boolean {
  return throttlingsOf(model, failures).every((throttling) => slowdownOf(model, throttling)?.verdict === 'near-demand');
}

function roughly(rate: number): Message {
  return say.number(Number(rate.toPrecision(2)));
}

function observedSeconds(model: Model, { from, to }: Throttling): number {
  return Math.min(to, secondsAt(model.capture.end)) - from;
}
