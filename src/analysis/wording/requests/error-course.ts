// The course of errors, be they refused logins, missing rights or any others. A `Failure` is one episode of an error. Successes divide it
// into runs, and an error that returns after a success is a "relapse".

import { maxOf, type NonEmpty, sumOf } from '../../../base/collections.ts';
import { apiKeysOf } from '../../../protocol/schema/api-keys.ts';
import { errorCodesOf, isAuthorizationError } from '../../../protocol/schema/error-codes.ts';
import { elapsed, spanOf } from '../../../request/instants.ts';
import { REPETITION_MILLIS } from '../../../request/timings.ts';
import { type Failure, groupEpisodesByError } from '../../entities/failures.ts';
import { type Course, type FaultPart, hasEnded, interrupted, UNDECIDED } from '../../findings/course.ts';
import { laterLogins, passedHandshakes } from '../../inference/access/later-logins.ts';
import { wasAllowedLater } from '../../inference/access/needed-rights.ts';
import { causingChanges } from '../../inference/requests/blame.ts';
import { fixesOfUnblamedFailures, fixOf } from '../../inference/requests/fixes.ts';
import { intermittentSuccesses } from '../../inference/requests/successes.ts';
import type { Model } from '../../model/model.ts';
import { sizeErrors } from '../../model/requests/stored-failure.ts';
import { NO_PAUSES, type Pauses, withPause } from '../../model/statistics/pauses.ts';
import { isSizeAcceptedLater } from './topic-limit-advice.ts';

/** These depend on the records, values or offsets in a request, which we don't compare with those of a later one. */
export const contentErrors = errorCodesOf(
  ...['INVALID_RECORD', 'INVALID_TIMESTAMP', 'CORRUPT_MESSAGE', 'UNSUPPORTED_COMPRESSION_TYPE', 'OFFSET_OUT_OF_RANGE'],
  ...['INVALID_CONFIG', 'INVALID_REQUEST', 'POLICY_VIOLATION', 'OFFSET_METADATA_TOO_LARGE', 'INVALID_COMMIT_OFFSET_SIZE'],
);
/** A broker closes the connection after an error in these. */
const saslApis = apiKeysOf('SaslHandshake', 'SaslAuthenticate');
/** Once an error has returned this often after a success, it is expected to return again. This is a heuristic. */
const MIN_RELAPSES = 3;

/**
 * - `lasting`: no comparable request succeeded after one of the errors.
 * - `uncertain`: all succeeded at their last attempt, but they may fail again.
 * - `ended`: the capture proves that they are over.
 */
export type ErrorState = 'lasting' | 'uncertain' | 'ended';

export function errorStateOf(model: Model, failures: readonly Failure[]): ErrorState {
  const lastEpisodes = groupEpisodesByError(failures).map(latestOf);
  if (!lastEpisodes.every((failure) => hasSucceededSince(model, failure))) return 'lasting';
  return hasEnded(errorCourse(model, failures)) ? 'ended' : 'uncertain';
}

export function errorCourse(model: Model, failures: readonly Failure[]): Course {
  return groupEpisodesByError(failures).flatMap((episodes) => partsOfError(model, episodes));
}

/** Whether an error has returned after a success, and the client has not yet worked for long enough to show that it has stopped. */
export function mayStillRelapse(model: Model, episodes: NonEmpty<Failure>): boolean {
  return longestRelapseMillis(episodes) > 0 && !hasEnded([relapsesOf(model, episodes, true)]);
}

/** Only the last episode says how an error ended, since an earlier one may have no recovery of its own. */
export function latestOf(episodes: NonEmpty<Failure>): Failure {
  return episodes.at(-1) ?? episodes[0];
}

function partsOfError(model: Model, episodes: NonEmpty<Failure>): FaultPart[] {
  const latest = latestOf(episodes);
  if (latest.isResent) return [UNDECIDED];

  const isCauseGone = showsCauseGone(model, latest);
  if (!hasSucceededSince(model, latest)) return isCauseGone ? [UNDECIDED] : failedAttempts(episodes);
  if (latest.details.login !== null) return [loginsOf(model, episodes)];

  // Brokers apply a changed ACL one after another, so a refusal may still return.
  const cannotReturn = isCauseGone && !isAuthorizationError(latest.code);
  const isComparable = isCauseGone || !mayHaveSucceededByChance(latest);
  if (!cannotReturn && longestRelapseMillis(episodes) > 0) return [relapsesOf(model, episodes, isComparable)];
  return [{ confirmedAt: null, isOver: isComparable }];
}

function hasSucceededSince(model: Model, failure: Failure): boolean {
  if (failure.details.login !== null) return laterLogins(model).has(failure);
  if (isAuthorizationError(failure.code)) return wasAllowedLater(model, failure);
  return failure.comparableSuccess !== null && !failure.isResent;
}

/** A client in a crash loop has two paces: that of its retries, and that of its restarts, each of which begins an episode. */
function failedAttempts(episodes: NonEmpty<Failure>): FaultPart[] {
  const latest = latestOf(episodes);
  const series = latestSeries(episodes);
  // Don't spread the span below: V8 would give each part its own hidden class, which costs memory for every failing client.
  const { first, last } = spanOf(series);
  const count = sumOf(series, (each) => each.count);
  const mayBackOff = saslApis.has(latest.request.apiKey);

  return [
    { first: latest.first, last: latest.last, count: latest.count, successes: null },
    { first, last, count, pauses: pausesIn(series), mayBackOff, successes: null },
    { first, last, count: series.length, successes: null },
  ];
}

/** An error that alternates with successes. It is expected again only if it has returned several times. */
function relapsesOf(model: Model, episodes: NonEmpty<Failure>, isComparable: boolean): FaultPart {
  const series = latestSeries(episodes);
  const { first, last } = spanOf(series);
  const successes = isComparable ? intermittentSuccesses(model, latestOf(episodes).request, longestRelapseMillis(episodes)) : null;

  const failures = { first, last, count: sumOf(series, ({ count }) => count), pauses: pausesIn(series) };
  return minRelapseCount(series) < MIN_RELAPSES ? interrupted(failures, successes) : { ...failures, successes };
}

/**
 * The login that succeeded may have been that of another process with the same client id. So after repeated failures, the client must stay
 * active until the next one is overdue.
 */
function loginsOf(model: Model, episodes: NonEmpty<Failure>): FaultPart {
  const latest = latestOf(episodes);
  const loggedInAt = laterLogins(model).get(latest)?.firstAfterRefusal ?? latest.last;
  const lastRequestAt = model.profiles.of(latest.request.client)?.lifeCycle.lastRequest.answeredAt ?? loggedInAt;

  const { first, last } = spanOf(episodes);
  const count = sumOf(episodes, (each) => each.count);
  const successes = { first: loggedInAt, last: lastRequestAt, ...(count > 1 && { timeToFailMillis: 0 }) };
  return interrupted({ first, last, count, pauses: pausesIn(episodes) }, successes);
}

/** The last episodes, between which nothing suggests that the cause was gone. */
function latestSeries(episodes: readonly Failure[]): Failure[] {
  const start = episodes.findLastIndex(({ first, code }, index) => {
    const previous = episodes[index - 1];
    if (previous === undefined || elapsed(previous.last, first) > REPETITION_MILLIS) return true;
    return previous.comparableSuccess !== null && !contentErrors.has(code);
  });
  return episodes.slice(start);
}

function pausesIn(episodes: readonly Failure[]): Pauses {
  const millis = episodes.flatMap(({ pauses, first }, index) => {
    const sincePrevious = elapsed(episodes[index - 1]?.last ?? null, first);
    return [pauses.longestMillis, pauses.secondLongestMillis, sincePrevious];
  });
  return millis.reduce(withPause, NO_PAUSES);
}

/** The longest time that the error took to return after a success, within an episode or between two. It is 0 without a relapse. */
function longestRelapseMillis(episodes: NonEmpty<Failure>): number {
  const betweenEpisodes = episodes.flatMap(({ recoveredAt, last }, index) => {
    const next = episodes[index + 1];
    return recoveredAt && next ? elapsed(last, next.first) : [];
  });
  return maxOf([...episodes.map((each) => each.longestRelapseMillis), ...betweenEpisodes], (millis) => millis);
}

/** A lower bound: an episode of 10 errors, with at most 4 in a run, has at least 3 runs and so 2 relapses. */
function minRelapseCount(series: readonly Failure[]): number {
  const withinEpisodes = sumOf(series, ({ count, mostErrorsInRun }) => Math.ceil(count / mostErrorsInRun) - 1);
  const betweenEpisodes = series.slice(0, -1).filter(({ comparableSuccess }) => comparableSuccess !== null).length;
  return withinEpisodes + betweenEpisodes;
}

/** Whether a captured change, or the success of another request, shows that the cause is gone. */
function showsCauseGone(model: Model, failure: Failure): boolean {
  if (laterLogins(model).has(failure) || passedHandshakes(model).has(failure)) return true;

  const wasAllowedInOtherRequest = failure.recoveredAt === null && wasAllowedLater(model, failure);
  if (wasAllowedInOtherRequest) return true;

  const cause = causingChanges(model).get(failure);
  return cause === undefined ? fixesOfUnblamedFailures(model).has(failure) : fixOf(cause, [failure]) !== undefined;
}

/** A batch counts as comparable if it is as large as the smallest refused one, but the limit may still exclude the largest. */
function mayHaveSucceededByChance(failure: Failure): boolean {
  return contentErrors.has(failure.code) || (sizeErrors.has(failure.code) && !isSizeAcceptedLater(failure));
}
