import { groupBy, groupByFields, type NonEmpty } from '../../../base/collections.ts';
import type { Instant } from '../../../contract/time.ts';
import { PRODUCE, recordApis, SASL_AUTHENTICATE, SASL_HANDSHAKE } from '../../../protocol/schema/api-keys.ts';
import { errorCodesOf, isAuthorizationError } from '../../../protocol/schema/error-codes.ts';
import { elapsed, inOrder, isAfter } from '../../../request/instants.ts';
import { RECOVERY_MILLIS } from '../../../request/timings.ts';
import { type Failure, failuresOf, groupEpisodesByError } from '../../entities/failures.ts';
import { THROTTLED } from '../../model/errors.ts';
import { type Model, memoized } from '../../model/model.ts';
import type { Outage } from '../brokers/outage.ts';
import { mayHost, outageAt } from '../brokers/outages.ts';
import { isFrequent } from '../episodes.ts';
import { isForAwaitedInternalTopic } from '../groups/streams.ts';
import { type Timeouts, timeoutsBehind } from '../producers/timeouts.ts';
import { causingChanges } from './blame.ts';
import { unknownTopicErrors } from './change-effects.ts';
import { MIN_FAILED_RETRIES, verdictOf } from './error-verdicts.ts';
import { creations } from './operations.ts';
import type { CausingChange } from './suspects.ts';

// Sorts failures into those that get a finding (reported), those that are not even listed (routine), and the rest, which are only listed. A
// `Failure` is one episode of an error: the same error code, repeated to one client by one API for one resource.

/** The number of findings that the table of `summary` shows. */
const MAX_GROUPS = 20;

/** Errors that the loss of a broker can cause. */
const outageErrors = errorCodesOf(
  ...['NOT_ENOUGH_REPLICAS', 'NOT_ENOUGH_REPLICAS_AFTER_APPEND', 'REQUEST_TIMED_OUT', 'NETWORK_EXCEPTION'],
  ...['LEADER_NOT_AVAILABLE', 'NOT_LEADER_OR_FOLLOWER', 'COORDINATOR_NOT_AVAILABLE', 'NOT_COORDINATOR'],
  ...['REPLICA_NOT_AVAILABLE', 'LISTENER_NOT_FOUND', 'DUPLICATE_BROKER_REGISTRATION', 'BROKER_NOT_AVAILABLE'],
  // These last while replication is stalled: a transaction can't complete, and a new leader or coordinator can't start to serve.
  ...['CONCURRENT_TRANSACTIONS', 'COORDINATOR_LOAD_IN_PROGRESS', 'OFFSET_NOT_AVAILABLE', 'NOT_CONTROLLER'],
);
/** A client goes on after these, but at a price: it loses its partitions, skips or rereads records, or sends all its partitions again. */
const costlyErrors = errorCodesOf(
  ...['UNKNOWN_MEMBER_ID', 'ILLEGAL_GENERATION', 'FENCED_MEMBER_EPOCH'],
  ...['OFFSET_OUT_OF_RANGE', 'FETCH_SESSION_ID_NOT_FOUND'],
);
/** A healthy producer gets this whenever it begins a transaction before the markers of its previous one are written. */
const waitErrors = errorCodesOf('CONCURRENT_TRANSACTIONS');

/** A failure that is worth a finding. */
export interface ReportableError {
  readonly failure: Failure;
  readonly family: 'throttle' | 'acl' | 'login' | 'records' | 'request';
  readonly isHarmful: boolean;
  readonly cause: CausingChange | Outage | Timeouts | undefined;
}

/** The failures that are worth a finding, sorted by time. */
export const reportedErrors = memoized((model): ReportableError[] =>
  inOrder([...failuresOf(model)]).flatMap((failure) => {
    const verdict = verdictOf(model, failure);
    if (verdict === 'minor') return [];

    const causingChange = causingChanges(model).get(failure);
    if (causingChange === undefined && isForAwaitedInternalTopic(model, failure)) return [];

    return {
      failure,
      family: familyOf(failure),
      isHarmful: verdict === 'harmful',
      cause: causingChange ?? timeoutsBehind(model, failure) ?? outageBehindFailure(model, failure),
    };
  }),
);

export const reportedFailures = memoized((model): ReadonlySet<Failure> => new Set(reportedErrors(model).map(({ failure }) => failure)));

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

function recoveredEasily({ code, first, recovered }: Failure): boolean {
  if (recovered === null) return false;

  const tookLong = elapsed(first, recovered) > RECOVERY_MILLIS;
  return !tookLong && !costlyErrors.has(code);
}

function familyOf({ code, request: { apiKey } }: Failure): ReportableError['family'] {
  if (code === THROTTLED) return 'throttle';
  if (isAuthorizationError(code)) return 'acl';
  if (apiKey === SASL_HANDSHAKE || apiKey === SASL_AUTHENTICATE) return 'login';
  return apiKey === PRODUCE ? 'records' : 'request';
}

/** The broker outage that may explain a failure. */
export function outageBehindFailure(model: Model, failure: Failure): Outage | undefined {
  const { code, effectiveCode, request, topic, first, longestSince } = failure;
  if (!outageErrors.has(code)) return undefined;

  // An error for a topic's records is explained only by the outage of a broker that hosts the topic. The exception is an error that the
  // leader passed on from the transaction coordinator, which can be any broker. For such an error, `effectiveCode` differs from `code`.
  const isAboutReplicas = topic !== null && recordApis.has(request.apiKey) && effectiveCode === code;
  const mayBeCause = (outage: Outage) => !isAboutReplicas || mayHost(outage, topic);
  const causeAt = (at: Instant) => outageAt(model, request.server, at, mayBeCause);

  // Prefer an outage at the start of the longest unbroken series of errors, then at the first error, then at the first failed request.
  return causeAt(longestSince) ?? causeAt(first) ?? causeAt(request.sentAt);
}

/** The reportable errors of one family, grouped by cause and cluster. */
export function errorsByCause(model: Model, family: ReportableError['family']): NonEmpty<ReportableError>[] {
  const errors = reportedErrors(model).filter((each) => each.family === family);
  return [...groupBy(errors, ({ cause }) => cause).values()].flatMap((errorsOfCause) =>
    groupByFields(errorsOfCause, ({ failure }) => failure.broker.clusterId),
  );
}

/**
 * The groups of {@link errorsByCause}, split further by `identity`. If that would give too many findings, they are split only by API and
 * error code.
 */
export function errorGroups(
  model: Model,
  family: ReportableError['family'],
  identity: (failure: Failure) => unknown,
): NonEmpty<ReportableError>[] {
  return errorsByCause(model, family).flatMap((errors) => {
    const groups = groupByFields(errors, ({ failure }) => identity(failure));
    return groups.length <= MAX_GROUPS ? groups : groupByFields(errors, ({ failure }) => [failure.request.apiKey, failure.effectiveCode]);
  });
}
