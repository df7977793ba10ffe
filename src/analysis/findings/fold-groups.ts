// Decides which "roots", the findings without a cause, are folded into one entry of the output. Two kinds of groups are folded:
//
// - A series: the roots that a rule marks as episodes of one recurring event, however far apart they are.
// - An incident: roots of one kind that overlap in time, each about different brokers, clients, topics or groups.
//
// A finding with harm is a "problem", and one without is a "notice".

import { groupBy, groupByFields, type NonEmpty } from '../../base/collections.ts';
import { EARLY_MILLIS, RECOVERY_MILLIS } from '../../request/timings.ts';
import { messageText } from '../../wording/message.ts';
import { type EpochInterval, interval } from '../inference/intervals.ts';
import type { LinkedFinding } from './link.ts';
import { routineOf } from './render.ts';
import type { About } from './rule.ts';

/** This many notices of one kind would push those of other kinds off a terminal. */
const MANY_NOTICES = 3;

/** Groups the root findings by series or incident, and keeps their order. A finding that is in neither forms a group by itself. */
export function groupRoots(roots: readonly LinkedFinding[]): NonEmpty<LinkedFinding>[] {
  const groupOf = new Map<LinkedFinding, readonly LinkedFinding[]>();
  for (const series of seriesAmong(roots)) {
    for (const episode of series) groupOf.set(episode, series);
  }

  // Whether a root is folded depends on the size of its incident, which isn't known yet. So first leave out the roots that would not be
  // folded at any size. Then form incidents from the others, and test each root again with the actual size.
  const maxIncidentSize = roots.length;
  const candidates = roots.filter((root) => !groupOf.has(root) && isWorthFolding(root, maxIncidentSize));
  for (const incident of groupByFields(candidates, rootKindOf).flatMap(splitIntoIncidents)) {
    for (const root of incident) {
      if (isWorthFolding(root, incident.length)) groupOf.set(root, incident);
    }
  }

  return [...groupBy(roots, (root) => groupOf.get(root) ?? root).values()];
}

/** The episodes of each series that has more than one. */
function seriesAmong(roots: readonly LinkedFinding[]): LinkedFinding[][] {
  const episodes = roots.filter((root) => root.finding.series !== undefined && !isRoutine(root));
  return [...groupBy(episodes, ({ rule }) => rule).values()]
    .flatMap((episodesOfRule) => [...groupBy(episodesOfRule, ({ finding }) => finding.series).values()])
    .filter((series) => series.length > 1);
}

/** Whether a root is folded into an incident of this many findings. */
function isWorthFolding(root: LinkedFinding, incidentSize: number): boolean {
  if (isRoutine(root)) return false;

  // Findings about connections say the same of each broker or client, so little is lost by folding them.
  const { topics, groups, resources } = root.finding.about;
  const isAboutConnections = !topics?.length && !groups?.length && !resources?.length;
  if (isAboutConnections) return incidentSize > 1;

  // Findings about topics, groups or configs each have facts of their own, which folding hides.
  const isNotice = !root.finding.harm;
  return isNotice && incidentSize >= MANY_NOTICES;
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
  const { harm, probableCause, evidence } = root.finding;
  const apis = evidence?.view === 'lines' ? [...(evidence.apis ?? [])] : null;
  const isNotice = !harm;
  return [kindOf(root), apis, messageText(probableCause || []), isNotice];
}

/** Splits root findings of one kind into groups that overlap in time. */
function splitIntoIncidents(roots: readonly LinkedFinding[]): LinkedFinding[][] {
  const incidents: { readonly bySubjects: Map<string, LinkedFinding>; end: number }[] = [];

  for (const root of roots.toSorted(byStart)) {
    const [start, end] = periodOf(root);
    let incident = incidents.at(-1);
    if (incident === undefined || start > incident.end) {
      incident = { bySubjects: new Map(), end };
      incidents.push(incident);
    }

    // A second finding about the same subjects differs in something else, such as a partition, so it stays a separate entry.
    const subjects = subjectKey(root.finding.about);
    if (incident.bySubjects.has(subjects)) continue;
    incident.bySubjects.set(subjects, root);
    incident.end = Math.max(incident.end, end);
  }
  return incidents.map(({ bySubjects }) => [...bySubjects.values()]);
}

function byStart(one: LinkedFinding, other: LinkedFinding): number {
  const [oneStart] = periodOf(one);
  const [otherStart] = periodOf(other);
  // Findings without a time start at -Infinity, and the difference of two such starts is NaN.
  return oneStart - otherStart || 0;
}

/** The period in which another finding must begin to join the incident of this one. */
function periodOf({ finding: { first, last }, symptoms }: LinkedFinding): EpochInterval {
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
