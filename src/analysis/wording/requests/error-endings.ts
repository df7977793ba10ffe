import { elapsed, spanOf } from '../../../request/instants.ts';
import { type Message, message } from '../../../wording/message.ts';
import { type Failure, groupEpisodesByError } from '../../entities/failures.ts';
import type { Model } from '../../model/model.ts';
import { sizeErrors } from '../../model/requests/stored-failure.ts';
import { joinSentences } from '../sentences.ts';
import { isFixed } from './error-signs.ts';
import { contentErrors, latestOf } from './recoveries.ts';
import { mayStillRelapse } from './relapses.ts';
import { isSizeAcceptedLater } from './topic-limit-advice.ts';

/**
 * Whether the capture proves the end of all these errors, for a finding's `hasEnded`: each was followed by the success of a comparable
 * request. If an error depends on the content of a request, or has come back before, that also takes a change that removed its cause.
 */
export function haveErrorsEnded(model: Model, failures: readonly Failure[]): boolean {
  const episodesPerError = groupEpisodesByError(failures);
  const lastEpisodes = episodesPerError.map(latestOf);
  if (lastEpisodes.some(({ comparableSuccess, isResent }) => comparableSuccess === null || isResent)) return false;
  if (lastEpisodes.every((failure) => isFixed(model, failure))) return true;
  if (lastEpisodes.some(({ code }) => contentErrors.has(code))) return false;
  // A batch counts as comparable if it is as large as the smallest refused one, but the limit may still exclude the largest.
  if (lastEpisodes.some((failure) => sizeErrors.has(failure.code) && !isSizeAcceptedLater(failure))) return false;

  return !mayStillRelapse(episodesPerError, elapsed(spanOf(failures).last, model.capture.end));
}

/** The advice for an error that has ended. */
export function ifErrorReturns(advice: Message): Message {
  return joinSentences(message`later requests succeeded, so act only if the error keeps coming back`, advice);
}
