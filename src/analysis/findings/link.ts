import { type Interval, Intervals, interval } from '../inference/intervals.ts';
import { EARLY_MILLIS, RECOVERY_MILLIS } from '../timings.ts';
import { compareHarm, type Harm } from './harm.ts';
import type { Finding, Rule, Subject } from './rule.ts';

export interface Linked {
  readonly rule: Rule;
  finding: Finding;
  cause: Linked | null;
  readonly symptoms: Linked[];
}

/**
 * Links each finding to its cause, and returns all findings with each cause followed by its symptoms. A cause inherits the worst harm of
 * its symptoms, and findings are sorted by that harm.
 */
export function link(found: readonly Pick<Linked, 'rule' | 'finding'>[]): Linked[] {
  const all = found.map((each): Linked => ({ ...each, cause: null, symptoms: [] }));
  const causeCodes = new Set(all.flatMap(({ rule }) => rule.causedBy ?? []));
  const bySubject = new Map<Subject, Linked[]>();
  for (const cause of all.filter(({ rule }) => causeCodes.has(rule.code))) {
    for (const subject of new Set(cause.finding.subjects)) {
      if (!bySubject.has(subject)) bySubject.set(subject, []);
      bySubject.get(subject)?.push(cause);
    }
  }
  const indexes = new Map<Subject, Intervals<Linked>>();
  const causesAbout = (subject: Subject) => {
    if (bySubject.has(subject) && !indexes.has(subject)) indexes.set(subject, new Intervals(bySubject.get(subject) ?? [], symptomWindow));
    return indexes.get(subject);
  };
  for (const symptom of all) {
    symptom.cause = causeOf(symptom, causesAbout);
    symptom.cause?.symptoms.push(symptom);
  }
  return sortedByHarm(all.filter(({ cause }) => cause === null));
}

/** The period in which a symptom of this finding may begin. */
function symptomWindow({ finding: { first, last, until = last } }: Linked): Interval {
  return interval(first, until, EARLY_MILLIS, RECOVERY_MILLIS);
}

/**
 * Finds the cause of a symptom: a finding that shares a subject with it and was in progress when it began. The codes in `causedBy` are
 * tried in order, and the latest match wins. With `explainedBy`, the time doesn't matter.
 */
function causeOf({ rule, finding }: Linked, causesAbout: (subject: Subject) => Intervals<Linked> | undefined): Linked | null {
  const began = finding.explainedBy ? interval(null, null) : interval(finding.first, finding.beganBy ?? finding.first);
  // In a capture without timestamps, findings are linked only through `explainedBy`.
  if (!finding.explainedBy && !Number.isFinite(began[0])) return null;
  for (const code of rule.causedBy ?? []) {
    for (const subject of finding.explainedBy ?? finding.subjects ?? []) {
      const cause = causesAbout(subject)?.findLast(began, (other) => other.rule.code === code);
      if (cause !== undefined) return cause;
    }
  }
  return null;
}

function sortedByHarm(siblings: readonly Linked[]): Linked[] {
  const chains = siblings.map((linked): [Linked, ...Linked[]] => {
    const symptoms = sortedByHarm(linked.symptoms);
    linked.finding = withHarm(linked.finding, symptoms[0]?.finding.harm);
    return [linked, ...symptoms];
  });
  return chains.sort(([one], [other]) => compareHarm(one.finding.harm, other.finding.harm)).flat();
}

function withHarm(cause: Finding, harm: Harm | null | undefined): Finding {
  if (!harm || compareHarm(cause.harm, harm) <= 0) return cause;
  return { ...cause, harm, text: [...cause.text, !cause.harm && harm.effect] };
}
