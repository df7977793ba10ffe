// Gives a finding its mark, from its own course (course.ts) and from those of its symptoms.

import type { Instant } from '../../contract/time.ts';
import { type EndState, isOngoing } from '../../wording/finding-lines.ts';
import { hasEnded, isOngoingAt } from './course.ts';
import type { Fold } from './fold.ts';
import { type LinkedFinding, rootCauseOf } from './link.ts';
import type { Finding } from './rule.ts';

/** Null if the capture can't tell, and for most notices that are no symptom of a problem. */
export function endStateOf(linked: LinkedFinding | Fold, end: Instant | null): EndState | null {
  // The members of a fold have all their symptoms, including those that people are not shown.
  const members = 'members' in linked ? linked.members : [linked];
  const marked = members.filter(canHaveEndState);

  if (marked.some(({ finding }) => isStillSeenAt(finding, end))) return 'ongoing';

  const symptoms = marked.flatMap((member) => member.symptoms);
  if (symptoms.some((symptom) => isOngoing(endStateOf(symptom, end)))) return 'symptom-ongoing';

  return marked.length > 0 && members.every(hasEndedWithSymptoms) ? 'ended' : null;
}

function canHaveEndState(linked: LinkedFinding): boolean {
  const { rule, finding } = rootCauseOf(linked);
  return Boolean(finding.harm || rule.isMarkedAsNotice);
}

function hasEndedWithSymptoms({ finding: { course = [] }, symptoms }: LinkedFinding): boolean {
  return hasEnded(course) && symptoms.filter(({ rule }) => rule.outlastsCause).every(hasEndedWithSymptoms);
}

function isStillSeenAt({ course = [], doubt, harm }: Finding, end: Instant | null): boolean {
  if (doubt && !harm) return false;
  return isOngoingAt(course, end);
}
