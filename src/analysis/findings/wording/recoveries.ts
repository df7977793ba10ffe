// The only place that says what became of errors. A success is a recovery only if the errors had stopped, and a comparable request to the
// same broker succeeded.

import { maxOf, type NonEmpty, unique } from '../../../base/collections.ts';
import type { Instant } from '../../../contract/time.ts';
import { errorCodesOf } from '../../../protocol/schema/error-codes.ts';
import { elapsed, spanOf } from '../../../request/instants.ts';
import { RECOVERY_MILLIS } from '../../../request/timings.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import { brokerAt } from '../../entities/brokers.ts';
import { brokersOf, type Failure, seriesOf } from '../../entities/failures.ts';
import { dataPathApis } from '../../inference/requests/triage.ts';
import { sizeErrors } from '../../model/errors.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../wording/say.ts';

/** These depend on the records, values or offsets in a request, which we don't compare with those of a later one. */
const contentErrors = errorCodesOf(
  ...['INVALID_RECORD', 'INVALID_TIMESTAMP', 'CORRUPT_MESSAGE', 'UNSUPPORTED_COMPRESSION_TYPE', 'OFFSET_OUT_OF_RANGE'],
  ...['INVALID_CONFIG', 'INVALID_REQUEST', 'POLICY_VIOLATION', 'OFFSET_METADATA_TOO_LARGE', 'INVALID_COMMIT_OFFSET_SIZE'],
);
/** A member doesn't retry after these: it joins its group again (`AbstractCoordinator`). */
const rejoinErrors = errorCodesOf('UNKNOWN_MEMBER_ID', 'ILLEGAL_GENERATION');
/** An error that came back after successes has stopped once it stays away this many times as long as it ever did. */
const QUIET_FACTOR = 2;

/** What the successes after some errors show; null unless each of the errors was followed by one. `end` is that of the observation. */
export function successSentence(model: Model, failures: readonly Failure[], end = model.capture.end): Message | null {
  const series = seriesOf(failures);
  const latest = series.map(latestOf);
  if (latest.some(({ recovered, isResent }) => recovered === null || isResent)) return null;
  const successes = latest.flatMap(({ comparableSuccess }) => comparableSuccess ?? []);
  if (successes.length < latest.length) {
    const which = latest.every(({ smallestBatchBytes }) => smallestBatchBytes > 0) ? 'smaller' : 'other';
    return message`${which} batches were accepted, but that does not show that the limit was raised`;
  }
  const { last } = spanOf(failures);
  const relapseMillis = maxOf(series, longestRelapse);
  if (relapseMillis > 0 && elapsed(last, end) < QUIET_FACTOR * relapseMillis)
    return message`the errors alternated with successes and may not have stopped: the last came ${beforeEnd(model, last, end)}`;
  if (latest.some(({ code }) => contentErrors.has(code)))
    return literal('other requests were accepted, but their content may have differed');
  const refusing = brokersOf(model, failures);
  const otherBrokers = latest.flatMap((failure) => {
    const broker = failure.comparableSuccess && brokerAt(model, failure.comparableSuccess.server);
    return broker && !refusing.includes(broker) ? broker : [];
  });
  const clients = say.plural(unique(failures, ({ request }) => request.client).length, 'client');
  if (otherBrokers.length > 0) {
    // Only the first large batch is kept, so the broker that refused may have accepted later ones.
    const isOnlyElsewhere = otherBrokers.length === latest.length && !latest.some(({ code }) => sizeErrors.has(code));
    return isOnlyElsewhere
      ? message`the ${clients} then succeeded at ${say.brokers(otherBrokers)} instead`
      : message`the ${clients} then succeeded, for example at ${say.brokers(otherBrokers)}`;
  }
  const millis = Math.max(0, elapsed(last, spanOf(successes).last));
  return message`the errors stopped, and a comparable request succeeded ${Number.isNaN(millis) ? [] : message`${say.duration(millis)} `}later`;
}

/** Like {@link successSentence}, but also says what is known of errors that no success followed. */
export function outcomeSentence(model: Model, failures: NonEmpty<Failure>, end: Instant | null): Message | null {
  if (failures.every(({ isResent }) => isResent)) return literal('the producer sent the records again in smaller batches');
  const series = seriesOf(failures);
  const latest = series.map(latestOf);
  const unrecovered = latest.filter(({ recovered }) => recovered === null);
  if (unrecovered.length === 0) return successSentence(model, failures, end);
  if (unrecovered.length < latest.length) return literal('only some of these requests are known to have succeeded later');
  const { last } = spanOf(failures);
  // Admin requests aren't repeated until they succeed.
  const isRetried = dataPathApis.has(failures[0].request.apiKey);
  // A client that retries, but not here, may have succeeded at a broker that isn't captured, or with a new topic id.
  const mayHaveMovedOn = isRetried && elapsed(last, end) > RECOVERY_MILLIS;
  const needsRejoin = rejoinErrors.has(failures[0].code);
  if (series.every(hasFailedAgain)) {
    const when = beforeEnd(model, last, end);
    if (mayHaveMovedOn && needsRejoin) return message`the last of these errors came ${when}`;
    return mayHaveMovedOn
      ? message`the last of these errors came ${when}, and it is unknown whether a later retry succeeded`
      : message`the error was still there at the last attempt, ${when}`;
  }
  return isRetried && !needsRejoin ? literal('the capture does not show whether a later retry succeeded') : null;
}

/** An earlier episode of the same error may have no recovery of its own. */
function latestOf(episodes: NonEmpty<Failure>): Failure {
  return episodes.at(-1) ?? episodes[0];
}

/** Whether the last two attempts both failed. */
function hasFailedAgain(episodes: NonEmpty<Failure>): boolean {
  return latestOf(episodes).runCount > 1 || episodes.at(-2)?.recovered === null;
}

function longestRelapse(episodes: NonEmpty<Failure>): number {
  const between = episodes.map(({ recovered, last }, index) => (recovered && elapsed(last, episodes[index + 1]?.first ?? null)) || 0);
  return Math.max(
    maxOf(between, (millis) => millis),
    maxOf(episodes, ({ longestRelapseMillis }) => longestRelapseMillis),
  );
}

function beforeEnd({ capture }: Model, last: Instant, end: Instant | null): Message {
  const what = elapsed(end, capture.end) > 0 ? 'the time range' : 'the capture';
  return message`${say.duration(Math.max(0, elapsed(last, end)))} before ${what} ended`;
}
