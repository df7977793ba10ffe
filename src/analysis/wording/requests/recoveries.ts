// The only place that says what became of errors. A success is a recovery only if the errors had stopped, and a comparable request to the
// same broker succeeded.
//
// A `Failure` is one episode of an error. Its `recoveredAt` is set by any later success. Its `comparableSuccess` is set only if that
// request could have failed too: for a size error, that takes a batch that is large enough.

import { type NonEmpty, unique } from '../../../base/collections.ts';
import type { Instant } from '../../../contract/time.ts';
import { errorCodesOf } from '../../../protocol/schema/error-codes.ts';
import { elapsed, isKnownBefore, spanOf } from '../../../request/instants.ts';
import { RECOVERY_MILLIS } from '../../../request/timings.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import { brokerAt } from '../../entities/brokers/brokers.ts';
import { brokersThatReturned, type Failure, groupEpisodesByError } from '../../entities/failures.ts';
import { dataPathApis } from '../../inference/requests/error-verdicts.ts';
import type { Model } from '../../model/model.ts';
import { sizeErrors } from '../../model/requests/stored-failure.ts';
import * as say from '../../names/say.ts';
import { contentErrors, latestOf, mayStillRelapse } from './error-course.ts';

/** A member doesn't retry after these: it joins its group again (`AbstractCoordinator`). */
const rejoinErrors = errorCodesOf('UNKNOWN_MEMBER_ID', 'ILLEGAL_GENERATION');

/**
 * What the successes after some errors show. Null if an error had no later success, or if the producer split the refused batches and sent
 * them again (`isResent`). `end` is the end of the capture, or of the selected time range.
 */
export function successSentence(model: Model, failures: readonly Failure[], end = model.capture.end): Message | null {
  const episodesPerError = groupEpisodesByError(failures);
  const lastEpisodes = episodesPerError.map(latestOf);
  if (lastEpisodes.some(({ recoveredAt, isResent }) => recoveredAt === null || isResent)) return null;

  if (lastEpisodes.some(({ comparableSuccess }) => comparableSuccess === null)) {
    // Only a size error can be followed by a success that is not comparable.
    const areRefusedSizesKnown = lastEpisodes.every(({ smallestBatchBytes }) => smallestBatchBytes > 0);
    const which = areRefusedSizesKnown ? 'smaller' : 'other';
    return message`${which} batches were accepted, but that does not show that the limit was raised`;
  }

  const { last } = spanOf(failures);
  if (episodesPerError.some((episodes) => mayStillRelapse(model, episodes)))
    return message`the errors alternated with successes and may not have stopped: the last came ${beforeEnd(model, last, end)}`;

  if (lastEpisodes.some(({ code }) => contentErrors.has(code)))
    return literal('other requests were accepted, but their content may have differed');

  const elsewhereSentence = successElsewhereSentence(model, failures, lastEpisodes);
  if (elsewhereSentence !== null) return elsewhereSentence;

  const comparableSuccesses = lastEpisodes.flatMap(({ comparableSuccess }) => comparableSuccess ?? []);
  const millis = Math.max(0, elapsed(last, spanOf(comparableSuccesses).last));
  const delay = Number.isNaN(millis) ? message`later` : message`${say.duration(millis)} later`;
  return message`the errors stopped, and a comparable request succeeded ${delay}`;
}

/** Null if all successes were at brokers that had returned the errors. */
function successElsewhereSentence(model: Model, failures: readonly Failure[], lastEpisodes: readonly Failure[]): Message | null {
  const refusingBrokers = brokersThatReturned(model, failures);
  const acceptingBrokers = lastEpisodes
    .flatMap(({ comparableSuccess }) => comparableSuccess ?? [])
    .map(({ server }) => brokerAt(model, server));
  const otherBrokers = acceptingBrokers.filter((broker) => !refusingBrokers.includes(broker));
  if (otherBrokers.length === 0) return null;

  const hasRefusingBrokerAccepted = acceptingBrokers.some((broker) => refusingBrokers.includes(broker));
  // After a size error, "instead" could be wrong: only the first accepted large batch is recorded, and later ones may have gone anywhere.
  const hasSizeError = lastEpisodes.some(({ code }) => sizeErrors.has(code));
  const clients = say.plural(unique(failures, ({ request }) => request.client).length, 'client');
  if (hasRefusingBrokerAccepted || hasSizeError) return message`the ${clients} then succeeded, for example at ${say.brokers(otherBrokers)}`;
  return message`the ${clients} then succeeded at ${say.brokers(otherBrokers)} instead`;
}

/** Like {@link successSentence}, but also says what is known of errors that no success followed. */
export function outcomeSentence(model: Model, failures: NonEmpty<Failure>, end: Instant | null): Message | null {
  if (failures.every(({ isResent }) => isResent)) return literal('the producer sent the records again in smaller batches');

  const episodesPerError = groupEpisodesByError(failures);
  const lastEpisodes = episodesPerError.map(latestOf);
  const unrecovered = lastEpisodes.filter(({ recoveredAt }) => recoveredAt === null);
  if (unrecovered.length === 0) return successSentence(model, failures, end);
  if (unrecovered.length < lastEpisodes.length) return literal('only some of these requests are known to have succeeded later');

  if (episodesPerError.every(hasFailedAgain)) return persistentErrorSentence(model, failures, end);

  const expectsRetry = isApiRetried(failures[0]) && !rejoinErrors.has(failures[0].code);
  return expectsRetry ? literal('the capture does not show whether a later retry succeeded') : null;
}

function persistentErrorSentence(model: Model, failures: NonEmpty<Failure>, end: Instant | null): Message {
  const { last } = spanOf(failures);
  const when = beforeEnd(model, last, end);

  // If a client's retries stop, it may have succeeded at a broker that isn't captured, or with a new topic id.
  const haveRetriesStopped = isApiRetried(failures[0]) && elapsed(last, end) > RECOVERY_MILLIS;
  if (haveRetriesStopped) {
    if (rejoinErrors.has(failures[0].code)) return message`the last of these errors came ${when}`;
    return message`the last of these errors came ${when}, and it is unknown whether a later retry succeeded`;
  }
  return message`the error was still there at the last attempt, ${when}`;
}

/** Producers and consumers repeat their requests until they succeed, but admin clients don't. */
function isApiRetried({ request }: Failure): boolean {
  return dataPathApis.has(request.apiKey);
}

/** Whether the last two attempts both failed: within the last episode, or in two episodes without a success between them. */
function hasFailedAgain(episodes: NonEmpty<Failure>): boolean {
  const endsWithRepeatedError = latestOf(episodes).consecutiveCount > 1;
  const previousEpisode = episodes.at(-2);
  return endsWithRepeatedError || previousEpisode?.recoveredAt === null;
}

function beforeEnd({ capture }: Model, last: Instant, end: Instant | null): Message {
  const what = isKnownBefore(end, capture.end) ? 'the time range' : 'the capture';
  return message`${say.duration(Math.max(0, elapsed(last, end)))} before ${what} ended`;
}
