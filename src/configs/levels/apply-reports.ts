// Adds a response to the history of a level. It acts on these verdicts, in this order:
//
// 1. `ambiguityOf`: can the report be used at all?
// 2. `matchOf`: if its broker isn't known to have applied all changes, does it show one of them, the state before them, or a new state?
// 3. `oldStateVerdict`: why does the broker still show an old state? It may lag, or be stuck; or the change was undone, or not applied.
// 4. `comparisonOf`: is a new state a change of its own, or do the servers disagree?

import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import { isSameValue } from '../../protocol/schema/config-verdicts.ts';
import { elapsed, isAfter } from '../../request/instants.ts';
import { PROPAGATION_MILLIS } from '../../request/timings.ts';
import { isAccepted } from '../messages/writes.ts';
import { afterEdit, type ConfigValue, completed, isPlaceholder, mayBeSameState, UNKNOWN } from '../semantics/values.ts';
import { applyRequest } from './apply-writes.ts';
import { comparisonOf } from './change-or-disagreement.ts';
import type { LevelChange, LevelReport } from './level.ts';
import { type BrokerView, type LevelHistory, operationOf, repeatsLastReport } from './level-history.ts';
import {
  ambiguityOf,
  isEarlyContradiction,
  matchOf,
  oldStateVerdict,
  resultAfter,
  showsJustReplacedOverride,
  showsReversedOrder,
} from './report-verdicts.ts';

/** Returns false if the report can't be relied on for the value in effect. */
export function applyReport(level: LevelHistory, report: LevelReport): boolean {
  const brokerId = report.isOfController ? '' : level.servers.of(report.server).id;
  detectNewTopic(level, report);
  if (report.state.isSet && !level.viewsByBroker.has(brokerId)) addRecentReset(level, report.at);

  const view = level.viewsByBroker.get(brokerId) ?? level.firstView;
  switch (ambiguityOf(level, report, view)) {
    case 'key-may-be-hidden':
      return false;
    case 'key-should-be-listed':
      level.beginDoubt(report.at);
      return false;
    case 'lagging-or-changed-again':
      leaveUndecided(level, report, report.at);
      noteLastRead(level, report);
      return true;
    case 'unknown-order':
      noteLastRead(level, report);
      return false;
    case null:
      level.viewsByBroker.set(brokerId, applyUnambiguous(level, report, view));
      return true;
  }
}

/** A broker may describe a topic for a moment after its deletion. Another state, or a later response, is of a new topic. */
function detectNewTopic(level: LevelHistory, report: LevelReport): void {
  if (level.deletedAt === null || showsJustReplacedOverride(level.changes, report)) return;

  if (!mayBeSameState(level.key, level.state, report.state))
    level.addChange(level.state, level.deletedAt, report, 'described', null).op = 'CREATE';
  else if (elapsed(level.deletedAt, report.at) >= PROPAGATION_MILLIS) level.deletedAt = null;
}

/** An override that is first seen just after AlterConfigs left it out is that of a lagging broker. So that request was a change. */
function addRecentReset(level: LevelHistory, at: PacketPosition): void {
  const cause = level.unconfirmedRequest;
  if (cause === null || level.changes.length > 0 || !isAccepted(cause.write) || operationOf(cause) !== 'RESET') return;
  if (!(elapsed(cause.write.answeredAt, at) < PROPAGATION_MILLIS)) return;

  level.current = null;
  level.doubts.length = 0;
  applyRequest(level, cause);
}

/** Updates the changes and the doubts with a report, and returns the new view of its broker. */
function applyUnambiguous(level: LevelHistory, report: LevelReport, view: BrokerView): BrokerView {
  // The time that brokers have had counts from the last request, even if the one before it took effect last.
  const latest = level.changes.at(-1);
  if (showsReversedOrder(level, report)) swapLastTwo(level, report.state);

  const mayLag = latest !== undefined && view.applied < level.changes.length;
  const applied = mayLag ? applyMatch(level, report, view, latest) : applyComparison(level, report, view);
  noteLastRead(level, report);

  if (latest !== undefined && isEarlyContradiction(level, report, latest)) leaveUndecided(level, report, latest.at);
  else if (mayBeSameState(level.key, level.state, report.state)) noteAgreement(level, report);

  const isOverrideWithoutValue = report.state.isSet === true && report.state.value === null;
  if (!view.lastReport || !isOverrideWithoutValue || !repeatsLastReport(level.key, report, view)) return { lastReport: report, applied };
  return { lastReport: { ...report, state: view.lastReport.state }, applied };
}

/** Like the next two functions, this returns how many changes the broker is now known to have applied. */
function applyMatch(level: LevelHistory, report: LevelReport, view: BrokerView, latest: LevelChange): number {
  const match = matchOf(level, report, view, latest);
  switch (match.kind) {
    case 'result':
      confirm(level, match.index, report);
      return match.index === level.changes.length - 1 ? match.applied : applyOldState(level, report, match.applied, latest);
    case 'old-state':
      if (match.replacedBy !== null) match.replacedBy.from = completed(match.replacedBy.from, report.state);
      if (match.replacedBy === latest) completeResult(level, latest);
      return applyOldState(level, report, view.applied, latest);
    case 'ignored-at-creation':
      contradict(level, latest, report);
      return level.changes.length;
    case 'new-state':
      return applyComparison(level, report, view);
  }
}

function applyOldState(level: LevelHistory, report: LevelReport, applied: number, latest: LevelChange): number {
  switch (oldStateVerdict(level, report, latest)) {
    case 'lagging':
      return applied;
    case 'undone':
      level.addChange(level.state, latest.notAfter, report, 'described', null);
      return level.changes.length;
    case 'not-applied':
      contradict(level, latest, report);
      return applied;
    case 'stuck-or-undone':
      level.beginDoubt(level.current?.at ?? report.at);
      return applied;
  }
}

function applyComparison(level: LevelHistory, report: LevelReport, view: BrokerView): number {
  const comparison = comparisonOf(level, report, view);
  switch (comparison.kind) {
    case 'same':
      if (mayBeSameState(level.key, level.state, report.state)) level.current = { ...report, state: merged(report.state, level.state) };
      break;
    case 'not-comparable':
      break;
    case 'disputed':
      level.disputedState = report.state;
      level.beginDoubt(report.at);
      break;
    case 'changed-or-other-cluster':
      level.beginDoubt(report.at);
      break;
    case 'changed':
      addDescribedChange(level, comparison.baseline, { ...report, isInferred: comparison.isInferred }, view);
  }
  return level.changes.length;
}

function addDescribedChange(level: LevelHistory, baseline: LevelReport, report: LevelReport, view: BrokerView): void {
  const { current } = level;
  const change = level.addChange(baseline.state, baseline.at, report, 'described', null);

  const isFirstResponse = view.lastReport === null && level.viewsByBroker.size > 0 && !baseline.isOfController;
  if (isFirstResponse && change.madeBy === null) change.mayBeStaleValue = true;

  // Another broker of the cluster may have shown the old state later than this one did.
  if (current === null || !level.servers.isOneCluster(current.server, report.server)) return;
  if (mayBeSameState(level.key, current.state, baseline.state) && isAfter(current.at, baseline.at)) change.oldStateAt = current.at;
}

function confirm(level: LevelHistory, index: number, report: LevelReport): void {
  const [change, next] = level.changes.slice(index, index + 2) as [LevelChange, LevelChange?];
  const isFirst = !change.evidence.includes('described');
  if (isFirst) {
    change.evidence = change.evidence.concat('described');
    change.firstShownAt = report.at;
    change.contradictedAt = null;
    change.contradiction = null;
  }

  if (change.mayBeStaleValue && level.servers.of(report.server).id !== level.servers.of(change.server).id) change.mayBeStaleValue = false;

  if (isFirst || change.to.value === null || isPlaceholder(change.to.value)) {
    change.to = merged(report.state, change.to);
    if (next !== undefined && next.from !== UNKNOWN) next.from = change.to;
  }
  if (next !== undefined) return;

  if (!report.isInferred && level.wasDirectlyKnown && change.from.isSet !== null && change.to.isSet !== null) change.isInferred = false;
  level.current = { ...report, state: change.to };
}

/** Marks an accepted change as not applied. A server that isn't known to be in its cluster is no evidence, nor is it a source of the old state. */
function contradict(level: LevelHistory, change: LevelChange, report: LevelReport): void {
  if (isSameValue(level.key, change.to.value, report.state.value)) return;

  if (level.servers.isOneCluster(change.server, report.server)) {
    change.contradictedAt = report.at;
    change.contradiction = report.state;
    level.current = report;
  } else if (mayBeSameState(level.key, change.from, report.state)) {
    change.from = UNKNOWN;
  }
}

/** Completes the new state of the latest change from its old state, on which the result of APPEND and SUBTRACT depends. */
function completeResult(level: LevelHistory, latest: LevelChange): void {
  if (latest.edit === null || level.current?.state !== latest.to) return;

  latest.to = completed(latest.to, afterEdit(level.resource, latest.edit, latest.from));
  level.current = { ...level.current, state: latest.to };
}

function noteLastRead(level: LevelHistory, report: LevelReport): void {
  const latest = level.changes.at(-1);
  const isForgotten = level.firstView.applied === level.changes.length;
  if (latest === undefined || isForgotten || report.isOfController || level.deletedAt !== null) return;
  if (isAfter(report.at, latest.notAfter)) latest.lastRead = report;
}

function noteAgreement(level: LevelHistory, { state, at, isInferred }: LevelReport): void {
  level.isDirectlyKnown ||= !isInferred;

  // A request without a response may still be on its way. That matters only if it has another result.
  const mayBePending = elapsed(level.unconfirmedRequest?.write.sentAt ?? null, at) < PROPAGATION_MILLIS;
  if (!mayBePending || (state.value !== null && level.unconfirmedCauseOf(state, at) !== null)) level.endDoubt(at);
}

function leaveUndecided(level: LevelHistory, report: LevelReport, since: PacketPosition): void {
  level.undecidedReport = report;
  level.beginDoubt(since);
}

function swapLastTwo({ changes, resource, key }: LevelHistory, reportedState: ConfigValue): void {
  const [earlier, later] = changes.splice(-2) as [LevelChange, LevelChange];
  later.from = earlier.from;
  later.to = resultAfter(resource, later, later.from);
  earlier.from = later.to;
  if (!mayBeSameState(key, earlier.to, reportedState)) earlier.to = resultAfter(resource, earlier, earlier.from);
  changes.push(later, earlier);
}

/** A reported state, completed by a known one that matches it. A resolved value is kept in place of its placeholder. */
function merged(reported: ConfigValue, known: ConfigValue): ConfigValue {
  return isPlaceholder(reported.value) ? completed(known, reported) : completed(reported, known);
}
