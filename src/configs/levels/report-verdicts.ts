// Decides how a report relates to the known changes of a level. A "report" is what one response shows of that level. Nothing here changes
// the history: apply-reports.ts acts on these verdicts, and test/configs/level-history.test.ts has an example of each.

import type { Resource } from '../../protocol/decode/resources.ts';
import { configKey } from '../../protocol/schema/config-keys.ts';
import { isSameValue } from '../../protocol/schema/config-verdicts.ts';
import { elapsed, isAfter } from '../../request/instants.ts';
import { PROPAGATION_MILLIS } from '../../request/timings.ts';
import { MAX_LAG_MILLIS, MAX_SEARCHED_ITEMS } from '../messages/facts.ts';
import { afterEdit, agree, type ConfigValue, isPlaceholder, mayBeSameState, mayResultFrom } from '../semantics/values.ts';
import { type ConfigChange, hasPropagated, isOnlyDescribed } from './change.ts';
import type { LevelChange, LevelReport } from './level.ts';
import { type BrokerView, type LevelHistory, repeatsLastReport } from './level-history.ts';

/** Requests to two brokers may have been captured on two hosts, whose clocks NTP keeps within a few tens of milliseconds (RFC 5905). */
const CLOCK_ERROR_MILLIS = 100;

/** Whether a report has an override that was replaced a moment ago, as a lagging broker shows it. */
export function showsJustReplacedOverride(changes: readonly LevelChange[], { state, at }: LevelReport): boolean {
  const recent = changes.slice(-MAX_SEARCHED_ITEMS);
  const isJustReplaced = (index: number) => elapsed(recent[index + 1]?.notAfter ?? at, at) < PROPAGATION_MILLIS;
  return state.isSet === true && recent.slice(0, -1).some(({ key, to }, index) => isJustReplaced(index) && mayBeSameState(key, to, state));
}

/** Why a report can neither confirm nor contradict the latest change. */
type Ambiguity = 'key-may-be-hidden' | 'key-should-be-listed' | 'lagging-or-changed-again' | 'unknown-order';

export function ambiguityOf(level: LevelHistory, report: LevelReport, { applied }: BrokerView): Ambiguity | null {
  const latest = level.changes.at(-1);
  if (latest === undefined) return null;

  // If no broker has ever listed an accepted value, they may be hiding it. But Apache Kafka always lists a replication throttle that is set.
  if (report.isAbsent && latest.to.isSet && latest.firstShownAt === null) {
    const isAlwaysListed = configKey(level.resource.type, level.key)?.update === 'dynamic-only';
    return isAlwaysListed && hasPropagated(latest, report.at) ? 'key-should-be-listed' : 'key-may-be-hidden';
  }

  const mayLag = applied < level.changes.length && !rulesOutLag(level, report, latest);
  if (mayLag && mayBeUnknownOldState(report, latest)) return 'lagging-or-changed-again';

  return isOfUnknownOrder(level, report, latest) ? 'unknown-order' : null;
}

/** Whether a report may show the unknown state before a request: the change should have reached its broker, but that may still lag. */
function mayBeUnknownOldState({ state, at }: LevelReport, change: ConfigChange): boolean {
  if (change.madeBy === null || change.op === 'CREATE' || change.from.isSet !== null) return false;
  return hasPropagated(change, at) && elapsed(change.notAfter, at) <= MAX_LAG_MILLIS && !mayBeSameState(change.key, change.to, state);
}

/**
 * Whether a report and the undecided one before it can't both be of a lagging broker. Two brokers hardly lag that far behind at once, and
 * one that lags keeps its state.
 */
function rulesOutLag({ key, undecidedReport, servers }: LevelHistory, { state, server }: LevelReport, { notAfter }: ConfigChange): boolean {
  if (undecidedReport === null || !isAfter(undecidedReport.at, notAfter)) return false;

  const isSameBroker = servers.of(undecidedReport.server).id === servers.of(server).id;
  const isSameState = mayBeSameState(key, undecidedReport.state, state);
  return isSameBroker ? !isSameState : isSameState;
}

/** A state that no known change explains may precede the latest write, if the clocks of two captures put it only just after that. */
function isOfUnknownOrder({ changes }: LevelHistory, { state, at, server }: LevelReport, latest: ConfigChange): boolean {
  const hasTwoClocks = latest.madeBy !== null && latest.server !== server && latest.notAfter.capture !== at.capture;
  if (!hasTwoClocks || !(elapsed(latest.notAfter, at) <= CLOCK_ERROR_MILLIS)) return false;
  return !changes
    .slice(-MAX_SEARCHED_ITEMS)
    .some(({ from, to }) => mayBeSameState(latest.key, from, state) || mayBeSameState(latest.key, to, state));
}

/** Whether the last two requests were in flight together, and the earlier one took effect last. The order of the metadata log stands. */
export function showsReversedOrder({ changes, resource }: LevelHistory, { state, at }: LevelReport): boolean {
  const earlier = changes.at(-2);
  const later = changes.at(-1);
  if (!earlier?.madeBy || !later?.madeBy || !hasPropagated(later, at) || !mayOverlap(earlier, later)) return false;
  if (earlier.evidence.includes('metadata-log') && later.evidence.includes('metadata-log')) return false;
  if (mayBeSameState(later.key, later.to, state)) return false;
  if (mayHaveProduced(earlier, state)) return true;

  // In the other order, APPEND and SUBTRACT give another list. But once the later result was seen, that list may be a third change.
  const reversed = resultAfter(resource, earlier, resultAfter(resource, later, earlier.from));
  return !later.evidence.includes('described') && mayHaveProduced({ ...earlier, to: reversed }, state);
}

/** The result of a change if it had followed `before`. Only APPEND and SUBTRACT depend on that, and a result that was seen stands. */
export function resultAfter(resource: Resource, { edit, evidence, to }: LevelChange, before: ConfigValue): ConfigValue {
  if (edit?.op !== 'APPEND' && edit?.op !== 'SUBTRACT') return to;
  return evidence.every((each) => each === 'accepted') ? afterEdit(resource, edit, before) : to;
}

/** If the result of an APPEND or SUBTRACT is unknown, only a list that has or lacks the items of that request counts as it. */
function mayHaveProduced({ key, to, edit }: LevelChange, state: ConfigValue): boolean {
  return mayBeSameState(key, to, state) && (edit === null || to.value !== null || mayResultFrom(edit, state.value));
}

/** Whether the later of two writes may have been sent before the response to the earlier one. */
function mayOverlap(earlier: ConfigChange, later: ConfigChange): boolean {
  if (!isAfter(later.notBefore, earlier.notAfter)) return true;
  const hasTwoClocks = earlier.server !== later.server && earlier.notAfter.capture !== later.notBefore.capture;
  return hasTwoClocks && elapsed(earlier.notAfter, later.notBefore) <= CLOCK_ERROR_MILLIS;
}

type Match =
  /** The result of the change at `index`. The broker is now known to have applied `applied` changes. */
  | { readonly kind: 'result'; readonly index: number; readonly applied: number }
  /** A state that has been replaced: by the change `replacedBy`, if that is certain. */
  | { readonly kind: 'old-state'; readonly replacedBy: LevelChange | null }
  /** Not the value of a CreateTopics request. Some servers create the topic and ignore its configs. */
  | { readonly kind: 'ignored-at-creation' }
  | { readonly kind: 'new-state' };

/** What a report shows of the changes that its broker isn't known to have applied. */
export function matchOf({ key, changes }: LevelHistory, report: LevelReport, view: BrokerView, latest: LevelChange): Match {
  const isSettled = hasPropagated(latest, report.at);
  const index = indexOfResult(changes, report, view.applied, isSettled);
  if (index !== null) {
    // After changes from A to B to A in quick succession, a broker that reports A may not have applied B yet.
    const pending = changes.slice(Math.max(view.applied, index - MAX_SEARCHED_ITEMS), index + 1);
    const mayBeBefore = !isSettled && pending.some(({ from }) => from.isSet !== null && agree(key, from, report.state));
    return { kind: 'result', index, applied: mayBeBefore ? view.applied : index + 1 };
  }

  if (repeatsLastReport(key, report, view)) return { kind: 'old-state', replacedBy: null };

  const unapplied = changes.slice(Math.max(view.applied, changes.length - MAX_SEARCHED_ITEMS));
  const firstPending = unapplied.find((change) => !hasPropagated(change, report.at)) ?? latest;
  // For a moment after a creation, a broker may still describe the deleted topic of that name.
  const hadOldState = firstPending.op !== 'CREATE' || (firstPending.from.isSet === true && !isSettled);
  if (mayLagBehind(latest, report) && hadOldState && mayBeSameState(key, firstPending.from, report.state)) {
    const isOldStateKnown = firstPending.from.value !== null || firstPending.from.isSet === false;
    if (isOldStateKnown) return { kind: 'old-state', replacedBy: firstPending };

    // After several writes, an unknown override may as well be another client's, written between them at another broker.
    const mayBeInBetween = firstPending !== latest && report.state.isSet;
    if (!isSettled) return { kind: 'old-state', replacedBy: mayBeInBetween ? null : firstPending };
  }

  return { kind: isOnlyRequestedAtCreation(latest) ? 'ignored-at-creation' : 'new-state' };
}

/** The index of the newest change that may have produced the reported state, among those from `applied` on. */
function indexOfResult(changes: readonly LevelChange[], { state, at }: LevelReport, applied: number, isSettled: boolean): number | null {
  for (let index = changes.length - 1; index >= Math.max(applied, changes.length - MAX_SEARCHED_ITEMS); index--) {
    const change = changes[index] as LevelChange;
    const { from, to, notAfter } = change;
    const isOldValue = !isSettled && isPlaceholder(to.value) && isSameValue(change.key, from.value, state.value);
    if (mayHaveProduced(change, state) && !isOldValue) return index;
    if (elapsed(notAfter, at) > MAX_LAG_MILLIS) break;
  }
  return null;
}

function mayLagBehind({ firstShownAt, madeBy, notAfter }: ConfigChange, { at, isInferred }: LevelReport): boolean {
  if (firstShownAt === null) return true;

  // The first confirmation may itself come from a delayed broker, so lag behind an inherited value counts from its request.
  const lagStart = isInferred && madeBy !== null ? notAfter : firstShownAt;
  return !(elapsed(lagStart, at) > MAX_LAG_MILLIS);
}

function isOnlyRequestedAtCreation({ op, key, to, madeBy, evidence }: ConfigChange): boolean {
  if (op !== 'CREATE' || !to.isSet || evidence.length > 1) return false;
  return !isSameValue(key, madeBy?.createdConfigs?.get(key)?.value ?? null, to.value);
}

/**
 * Why a broker reports a state that the latest change replaced.
 *
 * - `lagging`: the change may still be on its way to it. The level keeps its new state.
 * - `not-applied`: the brokers have had their time, and none has shown the result of the request. A later response can revoke this.
 * - `stuck-or-undone`: another response has shown the result. The level is in doubt from then on.
 * - `undone`: a second change has restored the old state.
 */
type OldStateVerdict = 'lagging' | 'undone' | 'not-applied' | 'stuck-or-undone';

export function oldStateVerdict(level: LevelHistory, { state, at, isInferred }: LevelReport, latest: LevelChange): OldStateVerdict {
  const isSettled = hasPropagated(latest, at);
  const awaitsReadBack = latest.madeBy !== null && !latest.evidence.includes('described');
  const differs = !mayBeSameState(level.key, level.state, state);

  // No broker lags this long. Another resource's response proves the level's state, but not that the request had no effect.
  if (differs && awaitsReadBack && isInferred && elapsed(latest.notAfter, at) > MAX_LAG_MILLIS) return 'undone';
  // A request without a response explains the old state better than a stuck broker does.
  if (differs && isSettled && level.unconfirmedCauseOf(state, latest.notAfter) !== null) return 'undone';
  if (awaitsReadBack && isSettled && !isInferred) return 'not-applied';

  // What a broker showed just after a request may have been the state before it, and not a change after it.
  const previous = level.changes.at(-2);
  const mayBeSwapped = previous?.madeBy && isOnlyDescribed(latest) && elapsed(previous.notAfter, latest.notAfter) < PROPAGATION_MILLIS;
  return differs && (isSettled || mayBeSwapped) ? 'stuck-or-undone' : 'lagging';
}

/** Whether a report has just contradicted a request, so soon that its broker may yet apply it. */
export function isEarlyContradiction(level: LevelHistory, report: LevelReport, change: ConfigChange): boolean {
  if (change.contradictedAt !== report.at || rulesOutLag(level, report, change)) return false;
  return elapsed(change.notAfter, report.at) <= MAX_LAG_MILLIS;
}
