// The order in which people read the notices. NDJSON keeps the order of link.ts.

import type { FindingCode } from '../../contract/findings.ts';
import { type LinkedFinding, rootCauseOf } from './link.ts';

/** What a notice costs, the highest cost first. */
const Cost = {
  /** It is a problem, or may be one. */
  harm: 0,
  /** It takes time or capacity from clients or brokers, as a flood of requests does. */
  load: 1,
  /** Nothing suffers yet, but a config or a client isn't as it should be. */
  mistake: 2,
  /** General slowness, which is common in a busy cluster. */
  slowness: 3,
  none: 4,
  routine: 5,
} as const;

const MISTAKES: ReadonlySet<FindingCode> = new Set([
  'brokers-disagree',
  'change-undone',
  'change-without-effect',
  'config-overridden',
  'configs-replaced',
  'kafka4-refuses',
  'replicas-short',
  'topic-differs',
]);
const HARMLESS_CHANGES: ReadonlySet<FindingCode> = new Set(['change-redundant', 'cluster-changed', 'config-changed']);
/** The findings that count failed requests or connections. */
const FAILURES: ReadonlySet<FindingCode> = new Set([
  'login-refused',
  'not-a-kafka-client',
  'request-refused',
  'right-missing',
  'tls-refused',
  'tls-to-plain',
  'version-refused',
]);

/** Sorts the root causes by cost. Problems keep their order, and each symptom still follows its cause. */
export function costliestFirst<Linked extends LinkedFinding>(findings: readonly Linked[]): Linked[] {
  return findings.toSorted((one, other) => costOf(rootCauseOf(one)) - costOf(rootCauseOf(other)));
}

/** Whether one request or connection failed, without blocking a producer or a consumer and without leading to anything else. */
export function isSingleFailure({ rule, finding: { count, harm }, symptoms }: LinkedFinding): boolean {
  return FAILURES.has(rule.code) && count === 1 && symptoms.length === 0 && (!harm || harm.kind === 'failed');
}

function costOf(root: LinkedFinding): number {
  const { rule, finding, symptoms } = root;
  if (finding.harm || finding.doubt) return Cost.harm;
  if (symptoms.length > 0) return Cost.load;
  if (finding.routine) return Cost.routine;
  if (HARMLESS_CHANGES.has(rule.code) || isSingleFailure(root)) return Cost.none;
  if (rule.isUnspecific) return Cost.slowness;
  return MISTAKES.has(rule.code) ? Cost.mistake : Cost.load;
}
