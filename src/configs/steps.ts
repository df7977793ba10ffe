import type { PacketPosition } from '../pipeline/capture/packet.ts';
import type { Resource } from '../protocol/decode/resources.ts';
import { isSameValue } from '../protocol/schema/config-verdicts.ts';
import { elapsed, isAfter } from '../request/instants.ts';
import { MAX_LAG_MILLIS } from './facts.ts';
import { effectiveFrom, eventsBetween, justAfter, justBefore, type Level, type LevelEvent, type Moment, valueIn } from './level.ts';
import type { Report } from './level-history.ts';
import { rankOf } from './levels.ts';
import { type ConfigValue, completed, isOfFile, reported } from './values.ts';

/** Each step is listed for every topic that inherits it. So more changes than this between two responses count as one step. */
const MAX_STEPS = 8;

/** A change of the value in effect. */
export interface Step {
  readonly from: ConfigValue;
  readonly to: ConfigValue;
  readonly cause: LevelEvent | undefined;
  readonly notBefore: PacketPosition;
  readonly notAfter: PacketPosition;
}

/**
 * The values that a config went through between two reports that differ. `chain` has its levels in order of precedence. `isNewTopic`: the
 * topic was created in between, and so may not have existed when a level changed.
 */
export function stepsBetween(resource: Resource, chain: readonly Level[], earlier: Report, later: Report, isNewTopic: boolean): Step[] {
  const valueAt = (isPast: Moment, prefersNew: boolean) => {
    const found = valueIn(chain, isPast, prefersNew);
    return found && reported(resource, found.value, found.source);
  };
  // The earlier report may be of a broker that had not applied a change yet.
  const recent = eventsBetween(chain, (at) => elapsed(at, earlier.at) > MAX_LAG_MILLIS, justAfter(later.at));
  const isPendingDeletion = ({ level, change }: LevelEvent) =>
    level.source === earlier.state.source && change.to.isSet === false && level.at(justAfter(earlier.at)).isSet === false;
  // Brokers apply changes in order, so all that follow a pending one are pending too.
  const firstPending = recent.findIndex((event) => isAfter(effectiveFrom(event.change), earlier.at) || isPendingDeletion(event));
  const events = firstPending < 0 ? [] : recent.slice(firstPending);
  const hasSources = earlier.state.isSet !== null && later.state.isSet !== null;

  let steps: Pick<Step, 'from' | 'to' | 'cause'>[] = [];
  let current: ConfigValue | null = earlier.state;
  const isTraceable = hasSources && (!isNewTopic || earlier.state.isSet) && events.length <= MAX_STEPS;
  for (const cause of isTraceable ? events : []) {
    const to = valueAt(justAfter(effectiveFrom(cause.change)), true) ?? (cause === events.at(-1) ? later.state : null);
    const isStep: boolean = current !== null && to !== null && !isSameInEffect(current, to) && leadsTo(cause, current, to);
    if (current && to && isStep) steps.push({ from: current, to, cause });
    const makesUnknown: boolean = to === null && rankOf(cause.level.source) <= rankOf(current?.source ?? 0);
    if (isStep || makesUnknown || current === null) current = to;
  }
  // The later report may not show the last changes yet.
  steps = steps.slice(0, steps.findLastIndex(({ to }) => isSameInEffect(to, later.state)) + 1);
  if (steps.length === 0) {
    const isCause = (event: LevelEvent) => (hasSources ? leadsTo(event, earlier.state, later.state) : givesValue(event, earlier, later));
    steps.push({ from: earlier.state, to: later.state, cause: recent.findLast(isCause) });
  }

  let since = earlier.at;
  return steps.map(({ from, to, cause }, index) => {
    const isLast = index === steps.length - 1;
    const sent = cause?.change.by?.sentAt;
    // A request dates a step if the broker was late in applying it, or if nothing suggests that the old value ended earlier.
    const before = sent && (valueAt(justBefore(sent), false) ?? (events.length > steps.length ? null : from));
    const isDated = sent && !isNewTopic && (isAfter(since, sent) || (before && isSameInEffect(before, from)));
    const span = { notBefore: isDated ? sent : since, notAfter: isLast || !cause ? later.at : cause.change.notAfter };
    since = sent ?? span.notAfter;
    return { from, to: isLast && later.state.value !== null ? completed(later.state, to) : to, cause, ...span };
  });
}

/** Whether two reported values are known to differ. Within one source a null may hide any value, as it does for a secret. */
export function differ(one: ConfigValue, other: ConfigValue): boolean {
  if (one.source && other.source && one.source !== other.source) return true;
  if (one.value === null || other.value === null) return !one.source && !other.source && one.value !== other.value;
  return !isSameValue(one.value, other.value);
}

/** Servers don't agree on whether a value from the broker's file is static or a default, so that alone is no difference. */
export function isSameInEffect(one: ConfigValue, other: ConfigValue): boolean {
  return !differ(isOfFile(one) && isOfFile(other) ? { ...one, source: other.source } : one, other);
}

/** Whether the change of a level can have led from one value to another. Of their two levels, it must be the one that takes precedence. */
function leadsTo({ level, change }: LevelEvent, from: ConfigValue, to: ConfigValue): boolean {
  const [rank = 0, oldRank = 0, newRank = 0] = [level.source, from.source, to.source].map((source) => rankOf(source ?? 0));
  if (rank !== Math.min(oldRank, newRank)) return false;
  return change.to.isSet === false ? newRank > rank : newRank === rank && !differ({ ...change.to, source: to.source }, to);
}

/** Loggers, and configs in DescribeConfigs v0, don't say which level their value is from. A request may have caused the value that it set. */
function givesValue({ change: { by, to, notAfter } }: LevelEvent, earlier: Report, { state }: Report): boolean {
  return by !== null && (to.isSet === false ? isAfter(notAfter, earlier.at) : to.value === null || isSameValue(to.value, state.value));
}
