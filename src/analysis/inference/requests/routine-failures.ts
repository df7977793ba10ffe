import { recordApis } from '../../../protocol/schema/api-keys.ts';
import { errorCodesOf } from '../../../protocol/schema/error-codes.ts';
import { elapsed, isAfter } from '../../../request/instants.ts';
import { RECOVERY_MILLIS } from '../../../request/timings.ts';
import { type Failure, failuresOf, groupEpisodesByError } from '../../entities/failures.ts';
import { type Model, memoized } from '../../model/model.ts';
import { creations } from '../admin/operations.ts';
import { isForAwaitedInternalTopic } from '../groups/streams.ts';
import { isFrequent } from '../statistics/episodes.ts';
import { unknownTopicErrors } from './change-effects.ts';
import { MIN_FAILED_RETRIES } from './error-verdicts.ts';
import { reportedFailures } from './triage.ts';

/** A client goes on after these, but at a price: it loses its partitions, skips or rereads records, or sends all its partitions again. */
const costlyErrors = errorCodesOf(
  ...['UNKNOWN_MEMBER_ID', 'ILLEGAL_GENERATION', 'FENCED_MEMBER_EPOCH'],
  ...['OFFSET_OUT_OF_RANGE', 'FETCH_SESSION_ID_NOT_FOUND'],
);
/** A healthy producer gets this whenever it begins a transaction before the markers of its previous one are written. */
const waitErrors = errorCodesOf('CONCURRENT_TRANSACTIONS');

/**
 * The failures that `summary` and the pages don't list. Either the error is expected in normal operation, or it was rare and a retry soon
 * succeeded. Codes that are a step of the protocol, such as MEMBER_ID_REQUIRED, are no failures at all (`isProtocolStep`).
 */
export const routineFailures = memoized((model): ReadonlySet<Failure> => {
  const unreportedFailures = failuresOf(model).filter((failure) => !reportedFailures(model).has(failure));
  return new Set(
    groupEpisodesByError(unreportedFailures).flatMap((recurrences) => {
      // An error is frequent if this many of its episodes began within one window of `REPETITION_MILLIS`.
      const isRare = !isFrequent(recurrences, MIN_FAILED_RETRIES);
      return recurrences.filter((failure) => isExpected(model, failure) || (isRare && recoveredEasily(failure)));
    }),
  );
});

function isExpected(model: Model, failure: Failure): boolean {
  return waitErrors.has(failure.effectiveCode) || isForAwaitedInternalTopic(model, failure) || isCheckBeforeCreation(model, failure);
}

/** Whether a client asked if a topic exists, and then created it. */
function isCheckBeforeCreation(model: Model, { code, topic, request, last }: Failure): boolean {
  if (topic === null || !unknownTopicErrors.has(code) || recordApis.has(request.apiKey)) return false;

  return (creations(model).get(topic) ?? []).some(({ request: creation }) => {
    const isMuchLater = elapsed(last, creation.sentAt) > RECOVERY_MILLIS;
    return creation.client === request.client && isAfter(creation.sentAt, last) && !isMuchLater;
  });
}

function recoveredEasily({ code, first, recoveredAt }: Failure): boolean {
  if (recoveredAt === null) return false;

  const tookLong = elapsed(first, recoveredAt) > RECOVERY_MILLIS;
  return !tookLong && !costlyErrors.has(code);
}
