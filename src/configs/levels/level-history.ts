import type { ConfigEffect, ConfigEvidence } from '../../contract/rows.ts';
import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import type { Resource } from '../../protocol/decode/resources.ts';
import { isSameValue } from '../../protocol/schema/config-verdicts.ts';
import { elapsed, isAfter } from '../../request/instants.ts';
import { PROPAGATION_MILLIS } from '../../request/timings.ts';
import {
  type Cause,
  type ConfigChange,
  type ConfigRead,
  type ConfigWrite,
  isOnlyDescribed,
  type LogRecord,
  MAX_LAG_MILLIS,
  MAX_RECORD_DISTANCE_MILLIS,
  mayHaveEffect,
} from '../messages/facts.ts';
import type { ConfigServers } from '../messages/servers.ts';
import { isAccepted, isCreation } from '../messages/writes.ts';
import { isPlaceholder } from '../semantics/synonyms.ts';
import { afterEdit, agree, type ConfigEdit, type ConfigValue, completed, stored, UNKNOWN } from '../semantics/values.ts';
import { type Doubt, Level, type LevelChange, type LevelReport } from './level.ts';
import {
  ambiguityOf,
  type BrokerView,
  comparisonOf,
  isEarlyContradiction,
  type KnownLevel,
  matchOf,
  mayBeSameState,
  oldStateVerdict,
  repeatsLastReport,
  resultAfter,
  showsJustReplacedOverride,
  showsReversedOrder,
  stateAtOwnServer,
  stateOf,
  unconfirmedCauseOf,
} from './report-verdicts.ts';

const ONLY: Readonly<Record<ConfigEvidence, readonly ConfigEvidence[]>> = {
  accepted: ['accepted'],
  'metadata-log': ['metadata-log'],
  described: ['described'],
};
const ACCEPTED_AND_LOGGED: readonly ConfigEvidence[] = ['accepted', 'metadata-log'];
const NONE: readonly never[] = [];
const NO_VIEW: BrokerView = { lastReport: null, applied: 0 };

/**
 * Derives the changes of one level from its facts, which must be added in order. A metadata record or an accepted request is a change. A
 * response confirms a recent change to the same state, and counts as a change of its own only if there is none: report-verdicts.ts decides
 * that, and this class records it.
 */
export class LevelHistory {
  readonly #level: KnownLevel;
  readonly #source: number;
  readonly #doubts: Doubt[] = [];
  /** The view of a broker without a report. It counts the changes that later responses say nothing about as applied. */
  #firstView = NO_VIEW;
  /** The state before the first change. */
  #initial = UNKNOWN;
  /** Whether a request or the resource's own description gave the current state, and the state before the last change. */
  #isStated = false;
  #wasStated = false;
  /** The other state that a broker has reported since the last change, while another broker kept the current one. */
  #disputedState: ConfigValue | null = null;
  /** When the topic was deleted, as long as nothing is known of a new one. */
  #deletedAt: PacketPosition | null = null;

  constructor(resource: Resource, key: string, source: number, servers: ConfigServers, allReports: KnownLevel['allReports'] = () => NONE) {
    this.#level = {
      resource,
      key,
      servers,
      allReports,
      changes: [],
      viewsByBroker: new Map(),
      current: null,
      unconfirmed: null,
      undecided: null,
    };
    this.#source = source;
  }

  get state(): ConfigValue {
    return stateOf(this.#level);
  }

  /** Whether the state is unknown, or may have changed since it was last seen. */
  get isUncertain(): boolean {
    return this.#level.current === null || this.#isInDoubt;
  }

  get #isInDoubt(): boolean {
    return this.#doubts.at(-1)?.last === null;
  }

  /** Whether a request without a response may have set an override. */
  get mayHaveBeenSet(): boolean {
    const { resource, unconfirmed } = this.#level;
    return unconfirmed !== null && afterEdit(resource, unconfirmed.edit, UNKNOWN).isSet === true;
  }

  finish(): Level {
    const { changes } = this.#level;
    for (const change of changes) change.effect = effectOf(change);
    markConflictingReads(changes);
    return new Level(this.#source, this.#stateBeforeChanges(), changes, this.#doubts);
  }

  #stateBeforeChanges(): ConfigValue {
    const [first] = this.#level.changes;
    if (first === undefined) return this.state;
    return first.from === UNKNOWN ? this.#initial : first.from;
  }

  /** A request without a record for this key. */
  accepted(cause: Cause): void {
    const { edit, write } = cause;
    const view = this.#level.viewsByBroker.get(this.#level.servers.of(write.server).id) ?? NO_VIEW;
    const from = stateAtOwnServer(this.#level, view) ?? this.#stateBefore(edit);
    const state = this.#keepsPlaceholder(edit, from) ? from : afterEdit(this.#level.resource, edit, from);
    const report = { state, server: write.server, at: write.answeredAt };
    this.#add(from, write.sentAt, report, isAccepted(write) ? 'accepted' : 'metadata-log', cause);
  }

  /** A record of the metadata log, with its request if the capture has that. `time` is its place among the responses. */
  logged({ log: { server }, value, at, request: write, edit, isOfCreation }: LogRecord, time: PacketPosition): void {
    const cause = write && edit && { write, edit };
    const loggedState = stored(this.#level.resource, value);
    const earlyChange = this.#takeEarlyChange(loggedState, time, cause ? MAX_RECORD_DISTANCE_MILLIS : MAX_LAG_MILLIS);

    let from = earlyChange?.from ?? this.#stateBefore(edit);
    // An AlterConfigs has a record for a key that it leaves out only if that key was set.
    const isLeftOut = edit?.op === 'REPLACE_ALL' && value === null;
    if (isLeftOut && !from.isSet) from = { ...UNKNOWN, isSet: true };

    let state = loggedState;
    if (earlyChange !== null) state = earlyChange.to;
    else if (edit && this.#keepsPlaceholder(edit, from)) state = from;

    const isAnswered = write !== null && isAccepted(write);
    const change = this.#add(from, at, { state, server, at: isAnswered ? write.answeredAt : at }, 'metadata-log', cause);
    if (isAnswered) change.evidence = ACCEPTED_AND_LOGGED;
    if (isOfCreation) change.op = 'CREATE';
    if (earlyChange !== null) {
      change.evidence = change.evidence.concat('described');
      change.firstShownAt = earlyChange.firstShownAt;
    }
  }

  /** Sets the first known state from a snapshot of the metadata log. */
  restored(report: LevelReport): void {
    this.#level.current ??= report;
  }

  /** The server gave a new topic an override that the request didn't have. That is its first state, and nobody's change. */
  givenAtCreation(report: LevelReport): void {
    this.forget();
    this.#endDoubt(report.at);
    this.#level.current = report;
    this.#isStated = true;
    this.#deletedAt = null;
  }

  /** Drops the change in which a recreation removed the old topic's override: the server may have given the new topic one too. */
  forgetRemovalByCreation(createdAt: PacketPosition): void {
    const { changes } = this.#level;
    if (changes.at(-1)?.madeBy?.answeredAt === createdAt) changes.pop();
    this.forget();
  }

  /** The topic was deleted, and the capture doesn't show whether it was created again. */
  deleted(at: PacketPosition): void {
    this.#deletedAt = at;
    this.#beginDoubt(at);
  }

  /** The state that a write replaces. `edit` is null if its request isn't in the capture. */
  #stateBefore(edit: ConfigEdit | null): ConfigValue {
    if (this.#deletedAt !== null || (edit !== null && this.#givesDisputedState(edit))) return UNKNOWN;
    // If a request is repeated because its response was lost, one of the two made the change.
    return this.#isInDoubt && edit !== null && !this.#isRetry(edit) ? UNKNOWN : this.state;
  }

  /** If so, the edit may only repeat a change that the other brokers had not shown. */
  #givesDisputedState(edit: ConfigEdit): boolean {
    return this.#disputedState !== null && mayBeSameState(this.#disputedState, afterEdit(this.#level.resource, edit, this.state));
  }

  /** Whether an edit repeats the request without a response, and no broker has shown another state in between. */
  #isRetry({ op, value }: ConfigEdit): boolean {
    const { unconfirmed, undecided } = this.#level;
    if (unconfirmed?.edit.op !== op || unconfirmed.edit.value !== value) return false;
    return undecided === null || !isAfter(undecided.at, unconfirmed.write.sentAt);
  }

  /** Whether an edit repeats a placeholder, so that the value which a broker resolved it to still holds. */
  #keepsPlaceholder({ value }: ConfigEdit, from: ConfigValue): boolean {
    return isPlaceholder(value) && from.isSet === true && this.#level.changes.at(-1)?.edit?.value === value;
  }

  /** Removes and returns the last change, if a response showed it at most `maxMillis` before its record. Their clocks may differ. */
  #takeEarlyChange(state: ConfigValue, time: PacketPosition, maxMillis: number): LevelChange | null {
    const latest = this.#level.changes.at(-1);
    if (!latest || !isOnlyDescribed(latest) || !mayBeSameState(latest.to, state) || elapsed(latest.notAfter, time) > maxMillis) return null;
    this.#level.changes.pop();
    this.#level.current &&= { ...this.#level.current, state: latest.from };
    return latest;
  }

  /** An AlterConfigs or CreateTopics request left out this key, of which no override is known. The state before it stays uncertain. */
  cleared(report: LevelReport, cause: Cause | null): void {
    if (this.#level.current === null) this.#doubts.splice(0, this.#doubts.length, { first: null, last: report.at });
    else if (this.isUncertain && this.state.isSet === false) this.#endDoubt(report.at);
    else return;
    this.#level.current = report;
    this.#level.unconfirmed = cause;
    this.#isStated = true;
    this.#deletedAt = null;
  }

  /** The state is unknown from here on, and the next response neither confirms nor contradicts the changes so far. */
  forget(): void {
    this.#level.current = null;
    this.#firstView = { lastReport: null, applied: this.#level.changes.length };
    this.#level.viewsByBroker.clear();
  }

  /** A request that may have changed this level: it got no response, or it named the key by an alias. */
  mayHaveChanged(cause: Cause): void {
    this.#level.unconfirmed = cause;
    const before = this.state;
    const after = afterEdit(this.#level.resource, cause.edit, this.state);
    if (effectBetween(before, after) !== 'none') this.#beginDoubt(this.#level.current && cause.write.sentAt);
  }

  /** Returns false if the report can't be relied on for the value in effect. */
  described(report: LevelReport): boolean {
    const brokerId = report.isOfController ? '' : this.#level.servers.of(report.server).id;
    this.#detectNewTopic(report);
    if (report.state.isSet && !this.#level.viewsByBroker.has(brokerId)) this.#addRecentReset(report.at);

    const view = this.#level.viewsByBroker.get(brokerId) ?? this.#firstView;
    switch (ambiguityOf(this.#level, report, view)) {
      case 'key-may-be-hidden':
        return false;
      case 'key-should-be-listed':
        this.#beginDoubt(report.at);
        return false;
      case 'lagging-or-changed-again':
        this.#leaveUndecided(report, report.at);
        this.#noteLastRead(report);
        return true;
      case 'unknown-order':
        this.#noteLastRead(report);
        return false;
      case null:
        this.#level.viewsByBroker.set(brokerId, this.#applyReport(report, view));
        return true;
    }
  }

  /** A broker may describe a topic for a moment after its deletion. Another state, or a later response, is of a new topic. */
  #detectNewTopic(report: LevelReport): void {
    if (this.#deletedAt === null || showsJustReplacedOverride(this.#level.changes, report)) return;

    if (!mayBeSameState(this.state, report.state)) this.#add(this.state, this.#deletedAt, report, 'described', null).op = 'CREATE';
    else if (elapsed(this.#deletedAt, report.at) >= PROPAGATION_MILLIS) this.#deletedAt = null;
  }

  /** An override that is first seen just after AlterConfigs left it out is that of a lagging broker. So that request was a change. */
  #addRecentReset(at: PacketPosition): void {
    const cause = this.#level.unconfirmed;
    if (cause === null || this.#level.changes.length > 0 || !isAccepted(cause.write) || operationOf(cause) !== 'RESET') return;
    if (!(elapsed(cause.write.answeredAt, at) < PROPAGATION_MILLIS)) return;

    this.#level.current = null;
    this.#doubts.length = 0;
    this.accepted(cause);
  }

  /** Updates the changes and the doubts with a report, and returns the new view of its broker. */
  #applyReport(report: LevelReport, view: BrokerView): BrokerView {
    const level = this.#level;
    // The time that brokers have had counts from the last request, even if the one before it took effect last.
    const latest = level.changes.at(-1);
    if (showsReversedOrder(level, report)) swapLastTwo(level, report.state);

    const mayLag = latest !== undefined && view.applied < level.changes.length;
    const applied = mayLag ? this.#applyMatch(report, view, latest) : this.#applyComparison(report, view);
    this.#noteLastRead(report);

    if (latest !== undefined && isEarlyContradiction(level, report, latest)) this.#leaveUndecided(report, latest.at);
    else if (mayBeSameState(this.state, report.state)) this.#noteAgreement(report);

    const isOverrideWithoutValue = report.state.isSet === true && report.state.value === null;
    if (!view.lastReport || !isOverrideWithoutValue || !repeatsLastReport(report, view)) return { lastReport: report, applied };
    return { lastReport: { ...report, state: view.lastReport.state }, applied };
  }

  /** Like the next two methods, this returns how many changes the broker is now known to have applied. */
  #applyMatch(report: LevelReport, view: BrokerView, latest: LevelChange): number {
    const match = matchOf(this.#level, report, view, latest);
    switch (match.kind) {
      case 'result':
        this.#confirm(match.index, report);
        return match.index === this.#level.changes.length - 1 ? match.applied : this.#applyOldState(report, match.applied, latest);
      case 'old-state':
        if (match.replacedBy !== null) match.replacedBy.from = completed(match.replacedBy.from, report.state);
        if (match.replacedBy === latest) this.#completeResult(latest);
        return this.#applyOldState(report, view.applied, latest);
      case 'ignored-at-creation':
        this.#contradict(latest, report);
        return this.#level.changes.length;
      case 'new-state':
        return this.#applyComparison(report, view);
    }
  }

  #applyOldState(report: LevelReport, applied: number, latest: LevelChange): number {
    switch (oldStateVerdict(this.#level, report, latest)) {
      case 'lagging':
        return applied;
      case 'undone':
        this.#add(this.state, latest.notAfter, report, 'described', null);
        return this.#level.changes.length;
      case 'not-applied':
        this.#contradict(latest, report);
        return applied;
      case 'stuck-or-undone':
        this.#beginDoubt(this.#level.current?.at ?? report.at);
        return applied;
    }
  }

  #applyComparison(report: LevelReport, view: BrokerView): number {
    const comparison = comparisonOf(this.#level, report, view);
    switch (comparison.kind) {
      case 'same':
        if (mayBeSameState(this.state, report.state)) this.#level.current = { ...report, state: merged(report.state, this.state) };
        break;
      case 'not-comparable':
        break;
      case 'disputed':
        this.#disputedState = report.state;
        this.#beginDoubt(report.at);
        break;
      case 'changed-or-other-cluster':
        this.#beginDoubt(report.at);
        break;
      case 'changed':
        this.#addDescribedChange(comparison.baseline, { ...report, isInferred: comparison.isInferred });
    }
    return this.#level.changes.length;
  }

  #addDescribedChange(baseline: LevelReport, report: LevelReport): void {
    const { current } = this.#level;
    const change = this.#add(baseline.state, baseline.at, report, 'described', null);

    // Another broker may have shown the old state later than this one did.
    if (current && mayBeSameState(current.state, baseline.state) && isAfter(current.at, baseline.at)) change.oldStateAt = current.at;
  }

  #confirm(index: number, report: LevelReport): void {
    const [change, next] = this.#level.changes.slice(index, index + 2) as [LevelChange, LevelChange?];
    const isFirst = !change.evidence.includes('described');
    if (isFirst) {
      change.evidence = change.evidence.concat('described');
      change.firstShownAt = report.at;
      change.contradictedAt = null;
      change.contradiction = null;
    }

    if (isFirst || change.to.value === null || isPlaceholder(change.to.value)) {
      change.to = merged(report.state, change.to);
      if (next !== undefined && next.from !== UNKNOWN) next.from = change.to;
    }
    if (next !== undefined) return;

    if (!report.isInferred && this.#wasStated && change.from.isSet !== null && change.to.isSet !== null) change.isInferred = false;
    this.#level.current = { ...report, state: change.to };
  }

  /** Marks an accepted change as not applied. A server that isn't known to be in its cluster is no evidence, nor is it a source of the old state. */
  #contradict(change: LevelChange, report: LevelReport): void {
    if (isSameValue(change.to.value, report.state.value)) return;

    if (this.#level.servers.isOneCluster(change.server, report.server)) {
      change.contradictedAt = report.at;
      change.contradiction = report.state;
      this.#level.current = report;
    } else if (mayBeSameState(change.from, report.state)) {
      change.from = UNKNOWN;
    }
  }

  /** Completes the new state of the latest change from its old state, on which the result of APPEND and SUBTRACT depends. */
  #completeResult(latest: LevelChange): void {
    if (latest.edit === null || this.#level.current?.state !== latest.to) return;

    latest.to = completed(latest.to, afterEdit(this.#level.resource, latest.edit, latest.from));
    this.#level.current = { ...this.#level.current, state: latest.to };
  }

  #noteLastRead(report: LevelReport): void {
    const latest = this.#level.changes.at(-1);
    const isForgotten = this.#firstView.applied === this.#level.changes.length;
    if (latest === undefined || isForgotten || report.isOfController || this.#deletedAt !== null) return;
    if (isAfter(report.at, latest.notAfter)) latest.lastRead = report;
  }

  #noteAgreement({ state, at, isInferred }: LevelReport): void {
    this.#isStated ||= !isInferred;

    // A request without a response may still be on its way. That matters only if it has another result.
    const mayBePending = elapsed(this.#level.unconfirmed?.write.sentAt ?? null, at) < PROPAGATION_MILLIS;
    if (!mayBePending || (state.value !== null && unconfirmedCauseOf(this.#level, state, at) !== null)) this.#endDoubt(at);
  }

  #leaveUndecided(report: LevelReport, since: PacketPosition): void {
    this.#level.undecided = report;
    this.#beginDoubt(since);
  }

  #beginDoubt(first: PacketPosition | null): void {
    if (!this.#isInDoubt) this.#doubts.push({ first, last: null });
  }

  #endDoubt(at: PacketPosition): void {
    const doubt = this.#doubts.at(-1);
    if (doubt !== undefined) doubt.last ??= at;
  }

  /** Adds a change to the reported state. Without a `knownCause`, it is attributed to an unconfirmed request that has this result. */
  #add(from: ConfigValue, notBefore: PacketPosition, report: LevelReport, evidence: ConfigEvidence, knownCause: Cause | null): LevelChange {
    const cause = knownCause ?? unconfirmedCauseOf(this.#level, report.state, notBefore);
    const by = cause?.write ?? null;
    const isMatchedWithAcceptedRequest = knownCause === null && by?.errorCode === 0;
    const hasInferredState = report.isInferred === true || !this.#isStated;

    const change: LevelChange = {
      resource: this.#level.resource,
      key: this.#level.key,
      from,
      to: report.state,
      isSecret: false,
      op: cause && operationOf(cause),
      effect: 'unknown',
      madeBy: by,
      edit: cause?.edit ?? null,
      writesToDefault: NONE,
      ...timeAndServerOf(by, notBefore, report),
      evidence: isMatchedWithAcceptedRequest ? ['accepted', evidence] : ONLY[evidence],
      broker: null,
      contradictedAt: null,
      firstShownAt: evidence === 'described' ? report.at : null,
      isUndo: false,
      previous: null,
      next: null,
      isInferred: by === null && evidence === 'described' && hasInferredState,
      contradiction: null,
      lastRead: null,
      oldStateAt: null,
    };

    if (this.#level.changes.length === 0) this.#initial = this.state;
    this.#level.changes.push(change);
    this.#level.current = { ...report, server: change.server };
    this.#endDoubt(change.at);
    this.#deletedAt = null;
    this.#disputedState = null;
    this.#level.unconfirmed = null;
    this.#wasStated = this.#isStated;
    this.#isStated = !report.isInferred;
    return change;
  }
}

/** When and where a change happened: according to its request if it has one, and otherwise to the report that shows it. */
function timeAndServerOf(
  request: ConfigWrite | null,
  notBefore: PacketPosition,
  report: LevelReport,
): Pick<ConfigChange, 'at' | 'server' | 'notBefore' | 'notAfter'> {
  if (request === null) return { at: report.at, server: report.server, notBefore, notAfter: report.at };

  const { sentAt, answeredAt, server } = request;
  return { at: sentAt, server, notBefore: sentAt, notAfter: isAfter(sentAt, report.at) ? answeredAt : report.at };
}

function swapLastTwo({ changes, resource }: KnownLevel, reportedState: ConfigValue): void {
  const [earlier, later] = changes.splice(-2) as [LevelChange, LevelChange];
  later.from = earlier.from;
  later.to = resultAfter(resource, later, later.from);
  earlier.from = later.to;
  if (!mayBeSameState(earlier.to, reportedState)) earlier.to = resultAfter(resource, earlier, earlier.from);
  changes.push(later, earlier);
}

/** A reported state, completed by a known one that matches it. A resolved value is kept in place of its placeholder. */
function merged(reported: ConfigValue, known: ConfigValue): ConfigValue {
  return isPlaceholder(reported.value) ? completed(known, reported) : completed(reported, known);
}

function effectBetween(from: ConfigValue, to: ConfigValue): ConfigEffect {
  if (from.isSet === false && to.isSet === false) return 'none';
  if (!agree(from, to)) return 'changed';
  return isSameValue(from.value, to.value) ? 'none' : 'unknown';
}

function effectOf(change: ConfigChange): ConfigEffect {
  if (change.contradictedAt !== null) return 'not-applied';
  return isOnlyDescribed(change) ? 'changed' : effectBetween(change.from, change.to);
}

/** Sets `conflictingRead`. The responses after a write that only repeats a change count for that change. */
function markConflictingReads(changes: readonly LevelChange[]): void {
  let read: ConfigRead | null = null;
  let isShown = false;
  for (const change of changes.toReversed()) {
    read ??= change.lastRead;
    isShown ||= change.firstShownAt !== null;
    if (change.effect === 'none') continue;
    if (read !== null && !isShown && mayHaveEffect(change) && !mayBeSameState(change.to, read.state)) change.conflictingRead = read;
    // A write that was not applied leaves the previous change as the last one.
    if (change.effect === 'not-applied') continue;
    read = null;
    isShown = false;
  }
}

function operationOf({ write, edit }: Cause): ConfigChange['op'] {
  if (isCreation(write)) return 'CREATE';
  return edit.op === 'REPLACE_ALL' && edit.value === null ? 'RESET' : edit.op;
}
