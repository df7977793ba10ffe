import type { Outcome } from './check.ts';
import { type Property, properties } from './properties.ts';

export function appliedCount(outcomes: readonly Outcome[], property: Property): number {
  return outcomes.filter(({ applied }) => applied.includes(property)).length;
}

/** Counts the groups that are clearly healthy, or clearly stalled, by what the product says of them. */
export function stateCounts(outcomes: readonly Outcome[], expected: 'healthy' | 'bad') {
  const verdicts = outcomes.flatMap(({ verdict }) => (verdict?.expected === expected ? [verdict.actual] : []));
  return {
    total: verdicts.length,
    right: verdicts.filter((verdict) => verdict === expected).length,
    undecided: verdicts.filter((verdict) => verdict === 'undecided').length,
  };
}

export function describeTally(outcomes: readonly Outcome[]): string {
  const lines = ['applies  fails  property'];
  for (const property of properties) {
    const failedCount = outcomes.filter(({ faults }) => faults.has(property)).length;
    lines.push(`${String(appliedCount(outcomes, property)).padStart(7)}${String(failedCount).padStart(7)}  ${property.name}`);
  }

  for (const expected of ['healthy', 'bad'] as const) {
    const { total, right, undecided } = stateCounts(outcomes, expected);
    lines.push(`${total} clearly ${expected} groups: ${right} right, ${undecided} unknown or absent, ${total - right - undecided} wrong`);
  }

  lines.push(`${outcomes.filter(({ faults }) => faults.size > 0).length} of ${outcomes.length} stories failed`);
  return lines.join('\n');
}
