import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import type { Resource } from '../../protocol/decode/resources.ts';
import { isSameValue } from '../../protocol/schema/config-verdicts.ts';
import { DYNAMIC_DEFAULT_BROKER_CONFIG } from '../../protocol/schema/enums.ts';
import { elapsed, isAfter, justAfter, justBefore, THE_START } from '../../request/instants.ts';
import { effectiveFrom, isOnlyDescribed } from '../levels/change.ts';
import { eventsBetween, type Level, type LevelEvent, type LevelReport, NO_VALUE, valueIn } from '../levels/level.ts';
import { MAX_LAG_MILLIS } from '../messages/facts.ts';
import type { ConfigServers } from '../messages/servers.ts';
import { rankOf } from '../semantics/precedence.ts';
import { agree, type ConfigValue, completed, differ, isSameInEffect, reported } from '../semantics/values.ts';

/** Each step is listed for every topic that inherits it. So more changes than this between two responses count as one step. */
const MAX_STEPS = 8;

/** A change of the value in effect. */
export interface ValueStep {
  readonly from: ConfigValue;
  readonly to: ConfigValue;
  readonly cause: LevelEvent | undefined;
  readonly notBefore: PacketPosition;
  readonly notAfter: PacketPosition;
}

type UndatedStep = Pick<ValueStep, 'from' | 'to' | 'cause'>;

/** The time between two reports of one config that differ. */
interface ReportInterval {
  readonly resource: Resource;
  readonly key: string;
  readonly servers: ConfigServers;
  /** The levels of the config, in order of precedence. */
  readonly chain: readonly Level[];
  readonly earlier: LevelReport;
  readonly later: LevelReport;
  /** The topic was created between the reports, and so may not have existed when a level changed. */
  readonly isNewTopic: boolean;
}

/** The values that a config went through between two reports. If they can't be traced, one step leads from report to report. */
export function stepsBetween(interval: ReportInterval): ValueStep[] {
  const { chain, earlier, later } = interval;
  // The earlier report may be of a broker that had not applied a change yet.
  const recentEvents = eventsBetween(chain, (at) => elapsed(at, earlier.at) > MAX_LAG_MILLIS, justAfter(later.at));
  const pendingEvents = eventsPendingAt(earlier, recentEvents).filter(
    (event) => !isContradictedDefault(event) && !mayBeOfOtherCluster(interval, event),
  );

  const steps = isTraceable(interval, pendingEvents) ? tracedSteps(interval, pendingEvents) : [];
  if (steps.length === 0) steps.push(directStep(interval, recentEvents));
  return datedSteps(interval, steps, pendingEvents).flatMap((step) => asInHistoryOfDefault(interval, step) ?? []);
}

/** Whether an event is a change of the default for all brokers. */
export function isForAllBrokers(event: LevelEvent | undefined): boolean {
  return event?.level.source === DYNAMIC_DEFAULT_BROKER_CONFIG;
}

/** Whether a request wrote the default for all brokers, but the later responses had another value, and none had the written one. */
function isContradictedDefault(event: LevelEvent): boolean {
  return isForAllBrokers(event) && event.change.conflictingRead !== undefined;
}

/** Whether only a server that isn't known to be in the reporting broker's cluster showed a change of the default for all brokers. */
function mayBeOfOtherCluster({ servers, later }: ReportInterval, event: LevelEvent): boolean {
  return isForAllBrokers(event) && isOnlyDescribed(event.change) && !servers.isOneCluster(event.change.server, later.server);
}

/**
 * The default for all brokers is one value for the cluster, like a topic's override. So the history of that level says what a change
 * replaced, and not the earlier report, which may be of a stale broker. Null if the step only shows such a broker catching up.
 */
function asInHistoryOfDefault(interval: ReportInterval, step: ValueStep): ValueStep | null {
  if (step.cause === undefined || !isForAllBrokers(step.cause) || !hasSources(interval)) return step;

  const { level, change } = step.cause;
  const { from, notBefore } = change;
  if (from.isSet === null && isAfter(interval.earlier.at, change.notAfter)) return null;

  const previousChange = level.between(THE_START, justBefore(effectiveFrom(change))).at(-1);
  if (previousChange && isContradictedDefault({ level, change: previousChange })) return step;

  if (!from.isSet || from.value === null) return step;

  const oldValue = reported(interval.resource, from.value, DYNAMIC_DEFAULT_BROKER_CONFIG);
  return agree(interval.key, oldValue, step.from) ? step : { ...step, from: oldValue, notBefore };
}

/** The changes that a broker had not applied when it sent a report. */
function eventsPendingAt(report: LevelReport, events: readonly LevelEvent[]): LevelEvent[] {
  const isPendingDeletion = ({ level, change }: LevelEvent) =>
    level.source === report.state.source && change.to.isSet === false && level.at(justAfter(report.at)).isSet === false;

  // Brokers apply changes in order, so all that follow a pending one are pending too.
  const firstPending = events.findIndex((event) => isAfter(effectiveFrom(event.change), report.at) || isPendingDeletion(event));
  return firstPending < 0 ? [] : events.slice(firstPending);
}

function isTraceable(interval: ReportInterval, events: readonly LevelEvent[]): boolean {
  if (interval.isNewTopic && !interval.earlier.state.isSet) return false;
  return hasSources(interval) && events.length <= MAX_STEPS;
}

/** Whether both reports say which level their value is from. */
function hasSources({ earlier, later }: ReportInterval): boolean {
  return earlier.state.isSet !== null && later.state.isSet !== null;
}

/** One step for each event that changed the value in effect. Empty if no step leads to the value of the later report. */
function tracedSteps(interval: ReportInterval, events: readonly LevelEvent[]): UndatedStep[] {
  const { key, earlier, later } = interval;
  const steps: UndatedStep[] = [];
  // Null while the value in effect is unknown.
  let currentValue: ConfigValue | null = earlier.state;

  for (const cause of events) {
    let nextValue = valueAfter(interval, cause);
    if (cause === events.at(-1)) nextValue ??= later.state;

    if (currentValue === null) {
      currentValue = nextValue;
    } else if (nextValue === null) {
      // A change of a lower level doesn't affect the current value.
      if (rankOf(cause.level.source) <= rankOf(currentValue.source ?? 0)) currentValue = null;
    } else if (!isSameInEffect(key, currentValue, nextValue) && leadsTo(cause, currentValue, nextValue)) {
      steps.push({ from: currentValue, to: nextValue, cause });
      currentValue = nextValue;
    }
  }

  // The later report may not show the last changes yet.
  return steps.slice(0, steps.findLastIndex(({ to }) => isSameInEffect(key, to, later.state)) + 1);
}

/** The value in effect after an event; null if it is unknown. */
function valueAfter({ resource, chain }: ReportInterval, { level, change }: LevelEvent): ConfigValue | null {
  const moment = justAfter(effectiveFrom(change));
  // The only response with the new value may also be the last one before the next change, so the level itself may have moved on.
  const isDecidedByEvent =
    isOnlyDescribed(change) && change.to.isSet !== null && valueIn(chain.slice(0, chain.indexOf(level)), moment, true) === NO_VALUE;
  if (isDecidedByEvent && change.to.isSet) return reported(resource, change.to.value, level.source);

  const effective = valueIn(isDecidedByEvent ? chain.slice(chain.indexOf(level) + 1) : chain, moment, true);
  return effective && reported(resource, effective.value, effective.source);
}

/** A single step from the earlier report to the later one, with the last event that can have caused it. */
function directStep(interval: ReportInterval, recentEvents: readonly LevelEvent[]): UndatedStep {
  const { chain, earlier, later } = interval;
  const step = { from: earlier.state, to: later.state };
  if (!hasSources(interval)) return { ...step, cause: recentEvents.findLast((event) => givesValue(event, earlier, later)) };

  // A stale broker that catches up shows the last change of a level, however old that is.
  const lastEvents = chain.flatMap((level) => eventsBetween([level], THE_START, justAfter(later.at)).slice(-1));
  return { ...step, cause: [...lastEvents, ...recentEvents].findLast((event) => leadsTo(event, earlier.state, later.state)) };
}

/** Adds the time in which each step happened. The last step ends with the later report, and takes its value from there. */
function datedSteps(interval: ReportInterval, steps: readonly UndatedStep[], events: readonly LevelEvent[]): ValueStep[] {
  const { resource, key, chain, earlier, later, isNewTopic } = interval;
  const hasEventWithoutStep = events.length > steps.length;
  let previousStepAt = earlier.at;

  // A request dates a step if the broker was late in applying it, or if nothing suggests that the old value ended earlier.
  const isDatedByRequest = (sentAt: PacketPosition, oldValue: ConfigValue): boolean => {
    if (isNewTopic) return false;
    if (isAfter(previousStepAt, sentAt)) return true;

    const valueBeforeRequest = valueIn(chain, justBefore(sentAt));
    if (valueBeforeRequest === null) return !hasEventWithoutStep;
    return isSameInEffect(key, reported(resource, valueBeforeRequest.value, valueBeforeRequest.source), oldValue);
  };

  return steps.map(({ from, to, cause }, index) => {
    const isLast = index === steps.length - 1;
    const sentAt = cause?.change.madeBy?.sentAt;
    const notBefore = sentAt && isDatedByRequest(sentAt, from) ? sentAt : previousStepAt;
    const notAfter = isLast || !cause ? later.at : cause.change.notAfter;
    previousStepAt = sentAt ?? notAfter;

    const newValue = isLast && later.state.value !== null ? completed(later.state, to) : to;
    return { from, to: newValue, cause, notBefore, notAfter };
  });
}

/** Whether the change of a level can have led from one value to another. Of their two levels, it must be the one that takes precedence. */
function leadsTo({ level, change }: LevelEvent, from: ConfigValue, to: ConfigValue): boolean {
  const [rank = 0, oldRank = 0, newRank = 0] = [level.source, from.source, to.source].map((source) => rankOf(source ?? 0));
  if (rank !== Math.min(oldRank, newRank)) return false;
  return change.to.isSet === false ? newRank > rank : newRank === rank && !differ(change.key, { ...change.to, source: to.source }, to);
}

/** Loggers, and configs in DescribeConfigs v0, don't say which level their value is from. A request may have caused the value that it set. */
function givesValue({ change: { key, madeBy, to, notAfter } }: LevelEvent, earlier: LevelReport, { state }: LevelReport): boolean {
  return (
    madeBy !== null && (to.isSet === false ? isAfter(notAfter, earlier.at) : to.value === null || isSameValue(key, to.value, state.value))
  );
}
