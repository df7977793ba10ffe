// Decides whether a state that no known change explains is a change without a captured request, or whether servers only disagree. The rest
// follows: a topic inherits such a change (conclusions/key-changes.ts), and what no change explains is a dispute (conclusions/disputes.ts).

import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import { elapsed } from '../../request/instants.ts';
import { PROPAGATION_MILLIS } from '../../request/timings.ts';
import { MAX_SEARCHED_ITEMS } from '../messages/facts.ts';
import { MAX_COMPARED_RUNS } from '../messages/server-runs.ts';
import { type ConfigValue, mayBeSameState } from '../semantics/values.ts';
import { hasPropagated } from './change.ts';
import type { LevelChange, LevelReport } from './level.ts';
import { type BrokerView, type LevelHistory, repeatsLastReport } from './level-history.ts';

type Comparison =
  | { readonly kind: 'same' | 'not-comparable' | 'changed-or-other-cluster' | 'disputed' }
  | { readonly kind: 'changed'; readonly baseline: LevelReport; readonly isInferred: boolean };

/** Compares a report that no known change explains with the last state: that of its own broker, or else that of the cluster. */
export function comparisonOf(level: LevelHistory, report: LevelReport, view: BrokerView): Comparison {
  const isFirstReport = view.lastReport === null;
  const baseline = hasOwnBaseline(level, report, view) ? view.lastReport : lastReportInCluster(level, report);
  if (baseline === null || repeatsLastReport(level.key, report, view) || mayBeSameState(level.key, baseline.state, report.state))
    return { kind: 'same' };

  // A server's first report shows a change only if it should have the earlier state too, or if a request without a response explains it.
  if (isFirstReport && level.unconfirmedCauseOf(report.state, baseline.at) === null) {
    // A value without a source may be a broker's own, unless an override of this level should have taken precedence over it.
    if (report.state.isSet === null && !baseline.state.isSet) return { kind: 'not-comparable' };
    if (!level.servers.isOneCluster(baseline.server, report.server)) return { kind: 'changed-or-other-cluster' };
    if (isKeptByOtherBroker(level, baseline.state, report) || isKeptByOwnBrokerAlone(level, report)) return { kind: 'disputed' };
  }

  // A value without a source may be that of any level.
  const lacksSource = report.state.isSet === null || baseline.state.isSet === null;
  return { kind: 'changed', baseline, isInferred: report.isInferred === true || (!isFirstReport && lacksSource) };
}

/** A broker is compared with itself if it is up to date, or if it may never have had the state that another server showed. */
function hasOwnBaseline(level: LevelHistory, report: LevelReport, { lastReport, applied }: BrokerView): boolean {
  const { changes, current, servers } = level;
  if (lastReport === null) return false;
  if (applied === changes.length) return true;
  if (current === null || mayBeSameState(level.key, current.state, report.state)) return false;
  if (!servers.isOneCluster(current.server, report.server)) return true;

  const wasStale = hasPropagated(changes.at(-1) as LevelChange, lastReport.at);
  return wasStale && isKeptByOtherBroker(level, current.state, report);
}

/** The current state, unless another cluster may have shown that, and a broker of the report's own cluster is up to date. */
function lastReportInCluster({ current, changes, viewsByBroker, servers }: LevelHistory, { server }: LevelReport): LevelReport | null {
  if (current === null || servers.isOneCluster(current.server, server) || viewsByBroker.size > MAX_SEARCHED_ITEMS) return current;

  const upToDateViews = [...viewsByBroker.values()].filter(({ applied }) => applied === changes.length);
  const reports = upToDateViews.flatMap(({ lastReport }) => lastReport ?? []).filter(({ isOfController }) => !isOfController);
  return servers.latestInCluster(reports, server) ?? current;
}

/**
 * Whether another broker goes on reporting the old state after a report of a new one, and isn't seen to follow it promptly. False if a broker
 * returns from the new state to the old one: that is an undo, and the others may only not have been asked in between.
 */
function isKeptByOtherBroker(level: LevelHistory, oldState: ConfigValue, report: LevelReport): boolean {
  const { servers } = level;
  const withOtherState = new Set([servers.of(report.server).id]);
  const lagging = new Set<string>();
  let hasOutlastedPropagation = false;

  for (const { server, state, at, isWrite, isOfController } of level.reportsAfter(report.at, MAX_COMPARED_RUNS)) {
    if (isWrite && mayBeSameState(level.key, state, oldState)) break;
    if (isWrite || isOfController) continue;

    const broker = servers.of(server).id;
    if (mayBeSameState(level.key, state, report.state) || !mayBeSameState(level.key, state, oldState)) {
      if (hasOutlastedPropagation) return true;
      withOtherState.add(broker);
      lagging.delete(broker);
      continue;
    }

    if (withOtherState.has(broker)) return false;
    hasOutlastedPropagation ||= elapsed(report.at, at) >= PROPAGATION_MILLIS;
    lagging.add(broker);
  }
  return lagging.size > 0;
}

/**
 * Whether the broker of a report keeps its state after another broker has shown a later change, and no other broker ever has that state.
 * That broker misses changes, so its state may be older than the capture.
 */
function isKeptByOwnBrokerAlone(level: LevelHistory, report: LevelReport): boolean {
  const { servers } = level;
  const ownBroker = servers.of(report.server).id;
  let otherStateAt: PacketPosition | null = null;
  let hasOutlastedPropagation = false;

  for (const { server, state, at, isWrite, isOfController } of level.reportsAfter(report.at, MAX_COMPARED_RUNS)) {
    if (isWrite) break;
    if (isOfController || !servers.isOneCluster(server, report.server)) continue;

    const isSameState = mayBeSameState(level.key, state, report.state);
    if (servers.of(server).id === ownBroker) {
      if (!isSameState) break;
      hasOutlastedPropagation ||= elapsed(otherStateAt, at) >= PROPAGATION_MILLIS;
    } else {
      if (isSameState) return false;
      otherStateAt ??= at;
    }
  }
  return hasOutlastedPropagation;
}
