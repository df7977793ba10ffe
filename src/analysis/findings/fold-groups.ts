// Decides which "roots", the findings without a cause, are folded into one entry of the output. Two kinds of groups are folded:
//
// - A series: the roots that a rule marks as episodes of one recurring event, however far apart they are.
// - An incident: roots of one kind that overlap in time, each about different brokers, clients, topics or groups.
//
// A finding with harm is a "problem", and one without is a "notice".

import { groupBy, groupByFields, type NonEmpty } from '../../base/collections.ts';
import type { Period } from '../../base/period.ts';
import { EARLY_MILLIS, RECOVERY_MILLIS } from '../../request/timings.ts';
import { messageText } from '../../wording/message.ts';
import { interval } from '../inference/statistics/intervals.ts';
import type { LinkedFinding } from './link.ts';
import { routineOf } from './render.ts';
import type { About } from './rule.ts';

/** This many notices of one kind would push those of other kinds off a terminal. */
const MANY_NOTICES = 3;

/** Groups the root findings by series or incident, and keeps their order. A finding that is in neither forms a group by itself. */
export function groupRoots(roots: readonly LinkedFinding[]): NonEmpty<LinkedFinding>[] {
  const series = seriesAmong(roots);
  const episodes = new Set(series.flat());
  const incidents = incidentsAmong(roots.filter((root) => !episodes.has(root)));

  const groupOf = new Map<LinkedFinding, readonly LinkedFinding[]>();
  for (const group of [...series, ...incidents]) {
    for (const root of group) groupOf.set(root, group);
  }
  // Grouping the roots again restores their order.
  return [...groupBy(roots, (root) => groupOf.get(root) ?? [root]).values()];
}

/** The episodes of each series that has more than one. */
function seriesAmong(roots: readonly LinkedFinding[]): LinkedFinding[][] {
  const episodes = roots.filter((root) => root.finding.series !== undefined && !isRoutine(root));
  return [...groupBy(episodes, ({ rule }) => rule).values()]
    .flatMap((episodesOfRule) => [...groupBy(episodesOfRule, ({ finding }) => finding.series).values()])
    .filter((series) => series.length > 1);
}

/**
 * The roots to fold in each incident. Findings about connections say the same of each broker or client, so folding them loses little. Other
 * findings have facts of their own, so they are folded only if they are notices, and there are many.
 */
function incidentsAmong(roots: readonly LinkedFinding[]): LinkedFinding[][] {
  const foldable = roots.filter((root) => !isRoutine(root) && (isAboutConnections(root) || isNotice(root)));
  const incidents = groupByFields(foldable, rootKindOf).flatMap(splitIntoIncidents);
  return incidents.map((incident) => (incident.length >= MANY_NOTICES ? incident : incident.filter(isAboutConnections)));
}

function isAboutConnections({ finding }: LinkedFinding): boolean {
  const { topics, groups, resources } = finding.about;
  return !topics?.length && !groups?.length && !resources?.length;
}

function isNotice({ finding }: LinkedFinding): boolean {
  return !finding.harm;
}

function isRoutine(root: LinkedFinding): boolean {
  return routineOf(root) !== null;
}

/** The values that must be equal for two findings to be folded. */
export function kindOf({ rule, finding: { clusterId, variant, about } }: LinkedFinding): unknown[] {
  return [rule.code, clusterId, variant, about.errors?.toSorted(), about.configKeys?.toSorted()];
}

/** Roots have no common cause, so they must also have the same APIs and explanation, and all be problems or all be notices. */
function rootKindOf(root: LinkedFinding): unknown[] {
  const { probableCause, evidence } = root.finding;
  const apis = evidence?.view === 'lines' ? [...(evidence.apis ?? [])] : null;
  return [kindOf(root), apis, messageText(probableCause || []), isNotice(root)];
}

/** Splits root findings of one kind into groups that overlap in time. */
function splitIntoIncidents(roots: readonly LinkedFinding[]): LinkedFinding[][] {
  const incidents: { readonly bySubjects: Map<string, LinkedFinding>; end: number }[] = [];

  for (const root of roots.toSorted(byStart)) {
    const { from: start, to: end } = periodOf(root);
    let incident = incidents.at(-1);
    if (incident === undefined || start > incident.end) {
      incident = { bySubjects: new Map(), end };
      incidents.push(incident);
    }

    // A second finding about the same subjects joins no incident: it differs in something else, such as a partition.
    const subjects = subjectKey(root.finding.about);
    if (incident.bySubjects.has(subjects)) continue;
    incident.bySubjects.set(subjects, root);
    incident.end = Math.max(incident.end, end);
  }
  return incidents.map(({ bySubjects }) => [...bySubjects.values()]);
}

function byStart(one: LinkedFinding, other: LinkedFinding): number {
  const oneStart = periodOf(one).from;
  const otherStart = periodOf(other).from;
  // Findings without a time all start at -Infinity.
  return oneStart === otherStart ? 0 : oneStart - otherStart;
}

/** The period in which another finding must begin to join the incident of this one. */
function periodOf({ finding: { first, last }, symptoms }: LinkedFinding): Period {
  const millisBefore = 0;
  // Findings with symptoms are folded only if they begin together (within 2 s), so that separate events each keep their own symptoms.
  if (symptoms.length > 0) return interval(first, first, { millisBefore, millisAfter: EARLY_MILLIS });

  // Otherwise the incident lasts until clients have had time to recover (10 s) from the end of this finding.
  return interval(first, last, { millisBefore, millisAfter: RECOVERY_MILLIS });
}

function subjectKey({ groups, topics, brokers, servers, clients, hosts }: About): string {
  return JSON.stringify([
    groups?.map(({ id }) => id),
    topics?.map(({ name }) => name),
    brokers?.map(({ nodeId }) => nodeId),
    servers?.map(String),
    clients?.map(({ id, host }) => [id, host]),
    hosts,
  ]);
}
