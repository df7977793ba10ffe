import { groupBy, groupByFields, type NonEmpty } from '../../../base/collections.ts';
import type { Instant } from '../../../contract/time.ts';
import { PRODUCE, recordApis, SASL_AUTHENTICATE, SASL_HANDSHAKE } from '../../../protocol/schema/api-keys.ts';
import { errorCodesOf, isAuthorizationError } from '../../../protocol/schema/error-codes.ts';
import { inOrder } from '../../../request/instants.ts';
import { type Failure, failuresOf } from '../../entities/failures.ts';
import { type Model, memoized } from '../../model/model.ts';
import { THROTTLED } from '../../model/requests/errors.ts';
import type { Outage } from '../brokers/outages/outage.ts';
import { mayHost, outageAt } from '../brokers/outages/outages.ts';
import { isForAwaitedInternalTopic } from '../groups/streams.ts';
import { type Takeover, takeoverBehind } from '../groups/takeovers.ts';
import { type Timeouts, timeoutsBehind } from '../producers/timeouts.ts';
import { causingChanges } from './blame.ts';
import { verdictOf } from './error-verdicts.ts';
import type { SuspectChange } from './suspects.ts';

// Selects the failures that get a finding, and groups them by cause. A `Failure` is one episode of an error: the same error code, repeated
// to one client by one API for one resource.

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

/** A failure that is worth a finding. */
export interface ReportableError {
  readonly failure: Failure;
  readonly family: 'throttle' | 'acl' | 'login' | 'records' | 'request';
  readonly isHarmful: boolean;
  readonly cause: SuspectChange | Outage | Timeouts | Takeover | undefined;
}

/** The failures that are worth a finding, sorted by time. */
export const reportedErrors = memoized((model): ReportableError[] =>
  inOrder([...failuresOf(model)]).flatMap((failure) => {
    const verdict = verdictOf(model, failure);
    if (verdict === 'minor') return [];

    const causingChange = causingChanges(model).get(failure);
    // It is routine for Kafka Streams to ask for an internal topic that the coordinator has yet to create.
    if (causingChange === undefined && isForAwaitedInternalTopic(model, failure)) return [];

    return {
      failure,
      family: familyOf(failure),
      isHarmful: verdict === 'harmful',
      cause: causingChange ?? timeoutsBehind(model, failure) ?? takeoverBehind(model, failure) ?? outageBehindFailure(model, failure),
    };
  }),
);

export const reportedFailures = memoized((model): ReadonlySet<Failure> => new Set(reportedErrors(model).map(({ failure }) => failure)));

function familyOf({ code, request: { apiKey } }: Failure): ReportableError['family'] {
  if (code === THROTTLED) return 'throttle';
  if (isAuthorizationError(code)) return 'acl';
  if (apiKey === SASL_HANDSHAKE || apiKey === SASL_AUTHENTICATE) return 'login';
  return apiKey === PRODUCE ? 'records' : 'request';
}

/** The broker outage that may explain a failure. */
export function outageBehindFailure(model: Model, failure: Failure): Outage | undefined {
  const { code, effectiveCode, request, topic, first, longestRunStart } = failure;
  if (!outageErrors.has(code)) return undefined;

  // A leader passes on an error of the transaction coordinator under another code. That coordinator need not host the topic.
  const isLeadersOwnError = effectiveCode === code;
  const isAboutReplicas = topic !== null && recordApis.has(request.apiKey) && isLeadersOwnError;
  const mayBeCause = (outage: Outage) => (isAboutReplicas ? mayHost(outage, topic) : true);
  const causeAt = (at: Instant) => outageAt(model, request.server, at, mayBeCause);

  // Prefer an outage at the start of the longest unbroken series of errors, then at the first error, then at the first failed request.
  return causeAt(longestRunStart) ?? causeAt(first) ?? causeAt(request.sentAt);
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
