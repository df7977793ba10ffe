// The last signs of errors, for a finding's `unresolved`. A `Failure` is one episode of an error, and successes divide it into runs.

import { type NonEmpty, sumOf } from '../../../base/collections.ts';
import { apiKeysOf } from '../../../protocol/schema/api-keys.ts';
import { elapsed, spanOf } from '../../../request/instants.ts';
import { REPETITION_MILLIS } from '../../../request/timings.ts';
import { type Failure, groupEpisodesByError } from '../../entities/failures.ts';
import type { RepeatedFailure } from '../../findings/rule.ts';
import { laterLogins, passedHandshakes } from '../../inference/access/later-logins.ts';
import { wasAllowedLater } from '../../inference/access/needed-rights.ts';
import { causingChanges } from '../../inference/requests/blame.ts';
import { fixesOfUnblamedFailures, fixOf } from '../../inference/requests/fixes.ts';
import type { Model } from '../../model/model.ts';
import { contentErrors, latestOf } from './recoveries.ts';
import { mayStillRelapse } from './relapses.ts';

/** A broker closes the connection after an error in these. */
const saslApis = apiKeysOf('SaslHandshake', 'SaslAuthenticate');
/** Once an error has returned this often after a success, another success doesn't show that it is over. This is a heuristic. */
const MIN_RELAPSES = 3;

/** The latest repetitions of each error, unless a success or a captured change shows that its cause is gone. */
export function unresolvedFailures(model: Model, failures: readonly Failure[]): RepeatedFailure[] {
  return groupEpisodesByError(failures).flatMap((episodes) => signsOfError(model, episodes));
}

function signsOfError(model: Model, episodes: NonEmpty<Failure>): RepeatedFailure[] {
  const latest = latestOf(episodes);
  if (latest.isResent || isFixed(model, latest)) return [];

  const series = latestSeries(episodes);
  const alternates = minRelapseCount(series) >= MIN_RELAPSES && mayStillRelapse([episodes], elapsed(latest.last, model.capture.end));
  if (latest.comparableSuccess !== null && !alternates) return [];

  // Don't spread the span below: V8 would give each sign its own hidden class, which costs memory for every failing client.
  const { first, last } = spanOf(series);
  const mayBackOff = saslApis.has(latest.request.apiKey);
  // A client in a crash loop has two paces: that of its retries, and that of its restarts, each of which begins an episode.
  return [latest, { first, last, count: sumOf(series, ({ count }) => count), mayBackOff }, { first, last, count: series.length }];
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

/** A lower bound: an episode of 10 errors, with at most 4 in a run, has at least 3 runs and so 2 relapses. */
function minRelapseCount(series: readonly Failure[]): number {
  const withinEpisodes = sumOf(series, ({ count, mostErrorsInRun }) => Math.ceil(count / mostErrorsInRun) - 1);
  const betweenEpisodes = series.slice(0, -1).filter(({ comparableSuccess }) => comparableSuccess !== null).length;
  return withinEpisodes + betweenEpisodes;
}

export function isFixed(model: Model, failure: Failure): boolean {
  if (laterLogins(model).has(failure) || passedHandshakes(model).has(failure)) return true;

  const wasAllowedInOtherRequest = failure.recoveredAt === null && wasAllowedLater(model, failure);
  if (wasAllowedInOtherRequest) return true;

  const cause = causingChanges(model).get(failure);
  return cause === undefined ? fixesOfUnblamedFailures(model).has(failure) : fixOf(cause, [failure]) !== undefined;
}
