// The only place that decides whether a problem is still going on at the end of the capture, or has ended. Silence shows neither: the
// client may have exited, or moved to a broker outside the capture. So a problem is still going on only if the fault itself was seen
// recently, or keeps recurring and its next occurrence isn't overdue. It has ended only if its rule saw a recovery.

import type { Instant } from '../../contract/time.ts';
import { elapsed } from '../../request/instants.ts';
import { type EndState, isOngoing } from '../../wording/finding-lines.ts';
import type { Fold } from './fold.ts';
import { type LinkedFinding, rootCauseOf } from './link.ts';
import type { Finding, RepeatedFailure } from './rule.ts';

/** How old the last sign of a state may be. It is twice the default interval of a consumer's commits and heartbeats (KIP-848). */
const FRESH_MILLIS = 10_000;
/** Fewer attempts, or a shorter burst, don't show that a client keeps trying. These are heuristics. */
const MIN_ATTEMPTS = 3;
const MIN_REPEATING_MILLIS = 1000;
/** The bounds on the time since the last failed attempt. The lower one is twice the default of `retry.backoff.max.ms`. */
const MIN_ALLOWED_QUIET_MILLIS = 2000;
const MAX_ALLOWED_QUIET_MILLIS = 60_000;
/** librdkafka's default `reconnect.backoff.max.ms` is 10 s, and the attempt itself takes time too. */
const MAX_BACKOFF_MILLIS = 12_000;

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

function hasEndedWithSymptoms({ finding, symptoms }: LinkedFinding): boolean {
  return finding.hasEnded === true && symptoms.filter(({ rule }) => rule.outlastsCause).every(hasEndedWithSymptoms);
}

function isStillSeenAt({ unresolved = [], doubt, harm }: Finding, end: Instant | null): boolean {
  if (doubt && !harm) return false;
  return unresolved.some((sign) => ('confirmedAt' in sign ? elapsed(sign.confirmedAt, end) <= FRESH_MILLIS : keepsFailing(sign, end)));
}

/** Whether at most one attempt is missing, at the pace of the earlier ones. */
function keepsFailing({ first, last, count, mayBackOff }: RepeatedFailure, end: Instant | null): boolean {
  const repeatingMillis = elapsed(first, last);
  if (count < MIN_ATTEMPTS || repeatingMillis < MIN_REPEATING_MILLIS) return false;

  const meanIntervalMillis = repeatingMillis / (count - 1);
  // A backoff that doubles, with jitter, may be longer than all earlier ones together.
  const backoffMillis = mayBackOff ? Math.min(2 * repeatingMillis, MAX_BACKOFF_MILLIS) : 0;
  const allowedQuietMillis = Math.min(Math.max(2 * meanIntervalMillis, backoffMillis, MIN_ALLOWED_QUIET_MILLIS), MAX_ALLOWED_QUIET_MILLIS);
  return elapsed(last, end) <= allowedQuietMillis;
}
