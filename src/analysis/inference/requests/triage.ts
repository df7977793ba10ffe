import { groupBy, groupByFields, type NonEmpty } from '../../../base/collections.ts';
import {
  apiKeysOf,
  DESCRIBE_CONFIGS,
  FETCH,
  PRODUCE,
  recordApis,
  SASL_AUTHENTICATE,
  SASL_HANDSHAKE,
} from '../../../protocol/schema/api-keys.ts';
import { CLUSTER_AUTHORIZATION_FAILED, errorCodesOf, isAuthorizationError } from '../../../protocol/schema/error-codes.ts';
import { errorFacts } from '../../../protocol/schema/error-table.ts';
import { requiredAcl } from '../../../protocol/schema/required-acls.ts';
import { elapsed, inOrder, isAfter } from '../../../request/instants.ts';
import { RECOVERY_MILLIS } from '../../../request/timings.ts';
import { type Failure, failuresOf, seriesOf } from '../../entities/failures.ts';
import { THROTTLED } from '../../model/errors.ts';
import { type Model, memoized } from '../../model/model.ts';
import { mayHost, type Outage, outageAt } from '../brokers/outages.ts';
import { isFrequent } from '../episodes.ts';
import { isAfterSessionTimeout } from '../groups/removals.ts';
import { isForAwaitedInternalTopic } from '../groups/streams.ts';
import { type Timeouts, timeoutsBehind } from '../producers/timeouts.ts';
import { type CausingChange, causingChanges, remedies, unknownTopicErrors } from './blame.ts';
import { creations } from './operations.ts';

/**
 * Thresholds for retriable errors. Such an error is harmful once `count` retries in a row have failed, over at least `unendedMillis`. If a
 * retry then succeeded, or if no producer or consumer depends on the request, it must have lasted `endedMillis` instead, or `recordsMillis`
 * for a Produce.
 */
const LASTING = { count: 5, unendedMillis: 5000, endedMillis: 30_000, recordsMillis: 10_000 };

/** The number of findings that the table of `summary` shows. */
const MAX_GROUPS = 20;

/** Retriable errors that a healthy cluster never returns, unlike those that redirect a client to another leader or coordinator. */
const unhealthyClusterErrors = errorCodesOf(
  ...['NOT_ENOUGH_REPLICAS', 'NOT_ENOUGH_REPLICAS_AFTER_APPEND', 'REQUEST_TIMED_OUT', 'KAFKA_STORAGE_ERROR', 'CORRUPT_MESSAGE'],
  ...['THROTTLING_QUOTA_EXCEEDED', 'LISTENER_NOT_FOUND', 'REBOOTSTRAP_REQUIRED'],
);
/** Errors that the loss of a broker can cause. */
const outageErrors = errorCodesOf(
  ...[
    'NOT_ENOUGH_REPLICAS',
    'NOT_ENOUGH_REPLICAS_AFTER_APPEND',
    'REQUEST_TIMED_OUT',
    'LEADER_NOT_AVAILABLE',
    'NOT_LEADER_OR_FOLLOWER',
    'NETWORK_EXCEPTION',
  ],
  ...[
    'COORDINATOR_NOT_AVAILABLE',
    'NOT_COORDINATOR',
    'REPLICA_NOT_AVAILABLE',
    'LISTENER_NOT_FOUND',
    'DUPLICATE_BROKER_REGISTRATION',
    'BROKER_NOT_AVAILABLE',
  ],
  // These last while replication is stalled: a transaction can't complete, and a new leader or coordinator can't start to serve.
  ...['CONCURRENT_TRANSACTIONS', 'COORDINATOR_LOAD_IN_PROGRESS', 'OFFSET_NOT_AVAILABLE', 'NOT_CONTROLLER'],
);
/** The rules about consumers report these. */
const fetchErrors = errorCodesOf('OFFSET_OUT_OF_RANGE', 'FETCH_SESSION_ID_NOT_FOUND', 'INVALID_FETCH_SESSION_EPOCH');
const notFoundErrors = new Set([...unknownTopicErrors, ...errorCodesOf('GROUP_ID_NOT_FOUND')]);
/** A producer recovers from these only by resending earlier batches or by taking a new epoch (KIP-360). Some libraries give up instead. */
const sequenceErrors = errorCodesOf('OUT_OF_ORDER_SEQUENCE_NUMBER', 'UNKNOWN_PRODUCER_ID');
/** A client goes on after these, but at a price: it loses its partitions, skips or rereads records, or sends all its partitions again. */
const costlyErrors = errorCodesOf(
  ...['UNKNOWN_MEMBER_ID', 'ILLEGAL_GENERATION', 'FENCED_MEMBER_EPOCH'],
  ...['OFFSET_OUT_OF_RANGE', 'FETCH_SESSION_ID_NOT_FOUND'],
);
/** A healthy producer gets this whenever it begins a transaction before the markers of its previous one are written. */
const waitErrors = errorCodesOf('CONCURRENT_TRANSACTIONS');
/** The APIs that producers and consumers need in order to work. */
export const dataPathApis = apiKeysOf(
  ...[
    'Produce',
    'Fetch',
    'ShareFetch',
    'ListOffsets',
    'Metadata',
    'FindCoordinator',
    'JoinGroup',
    'SyncGroup',
    'Heartbeat',
    'ConsumerGroupHeartbeat',
    'ShareGroupHeartbeat',
  ],
  ...['OffsetCommit', 'OffsetFetch', 'InitProducerId', 'AddPartitionsToTxn', 'AddOffsetsToTxn', 'TxnOffsetCommit', 'EndTxn'],
);
export const configWriteApis = apiKeysOf('CreateTopics', 'AlterConfigs', 'IncrementalAlterConfigs');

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
    const causingChange = causingChanges(model).get(failure);
    const verdict = finalVerdict(model, failure, causingChange !== undefined);
    if (verdict === 'minor' || (causingChange === undefined && isForAwaitedInternalTopic(model, failure))) return [];
    return {
      failure,
      family: familyOf(failure),
      isHarmful: verdict === 'harmful',
      cause: causingChange ?? timeoutsBehind(model, failure) ?? outageBehindFailure(model, failure),
    };
  }),
);

function finalVerdict(model: Model, failure: Failure, isCausedByChange: boolean): Verdict {
  if (failure.isResent) return 'notable';
  return isCausedByChange ? 'harmful' : verdictInContext(model, failure);
}

export const reportedFailures = memoized((model): ReadonlySet<Failure> => new Set(reportedErrors(model).map(({ failure }) => failure)));

/**
 * The only failures that `summary` and the pages don't list: the client's retry soon succeeded, and the error didn't go on. Codes that
 * are a step of the protocol, such as MEMBER_ID_REQUIRED, are no failures at all (`isProtocolStep`).
 */
export const routineFailures = memoized((model): ReadonlySet<Failure> => {
  const series = seriesOf(failuresOf(model).filter((failure) => !reportedFailures(model).has(failure)));
  const isExpected = (failure: Failure) =>
    waitErrors.has(failure.effectiveCode) || isForAwaitedInternalTopic(model, failure) || isCheckBeforeCreation(model, failure);
  return new Set(
    series.flatMap((episodes) => {
      const isRare = !isFrequent(episodes, LASTING.count);
      return episodes.filter((each) => isExpected(each) || (isRare && endedSoon(each)));
    }),
  );
});

/** Whether a client asked if a topic exists, and then created it. */
function isCheckBeforeCreation(model: Model, { code, topic, request, last }: Failure): boolean {
  if (topic === null || !unknownTopicErrors.has(code) || recordApis.has(request.apiKey)) return false;
  return (creations(model).get(topic) ?? []).some(
    ({ request: { client, sentAt } }) => client === request.client && isAfter(sentAt, last) && !(elapsed(last, sentAt) > RECOVERY_MILLIS),
  );
}

function endedSoon({ code, first, recovered }: Failure): boolean {
  return !costlyErrors.has(code) && recovered !== null && !(elapsed(first, recovered) > RECOVERY_MILLIS);
}

/** Whether a producer can't retry a Produce that failed, or didn't although the capture went on. */
export function isFatalToProducer(model: Model, failure: Failure): boolean {
  const { request, code, recovered, last, topic } = failure;
  if (request.apiKey !== PRODUCE || recovered !== null) return false;
  if (!sequenceErrors.has(code)) return errorFacts(PRODUCE, code).kind === 'failure';
  // If another error came with it, the producer may have retried at a new leader that isn't captured.
  const isAccompanied = (produceFailures(model).get(request.client) ?? []).some(
    (other) => other.topic === topic && !sequenceErrors.has(other.code) && other.recovered === null,
  );
  return !isAccompanied && elapsed(last, model.capture.end) >= LASTING.unendedMillis;
}

const produceFailures = memoized((model) =>
  groupBy(
    failuresOf(model).filter(({ request, code }) => request.apiKey === PRODUCE && code !== THROTTLED),
    ({ request }) => request.client,
  ),
);

/** A `minor` error gets no finding of its own. */
type Verdict = 'minor' | 'notable' | 'harmful';

function verdictInContext(model: Model, failure: Failure): Verdict {
  // The rule `clients-fenced` reports these.
  if ([failure.request, failure.lastRequest].every((request) => model.exclusiveIds.repeatedCommits.has(request))) return 'minor';
  if (sequenceErrors.has(failure.code) && isFatalToProducer(model, failure)) return 'harmful';
  // An error that somebody had to end by changing a config would have gone on.
  const verdict = verdictOn(remedies(model).has(failure) ? { ...failure, recovered: null } : failure);
  return verdict === 'minor' && isAfterSessionTimeout(model, failure) ? 'notable' : verdict;
}

function verdictOn({ effectiveCode: code, request, recovered, longestCount, longestMillis }: Failure): Verdict {
  const { apiKey } = request;
  if (code === THROTTLED) return 'notable';
  if (apiKey === FETCH && fetchErrors.has(code)) return 'minor';
  const isAboutConfigs = apiKey === DESCRIBE_CONFIGS || configWriteApis.has(apiKey);
  // A mistyped name, or a check whether something exists.
  if (notFoundErrors.has(code) && !dataPathApis.has(apiKey)) return isAboutConfigs || longestCount >= LASTING.count ? 'notable' : 'minor';
  const isRepeated = longestCount >= LASTING.count;
  // Brokers retry all their requests to each other, until a session or an election has timed out.
  const isInternal =
    request.client.nodeId !== null ||
    (!dataPathApis.has(apiKey) && requiredAcl(apiKey, CLUSTER_AUTHORIZATION_FAILED)?.operation === 'CLUSTER_ACTION');
  const failed = isInternal && !isRepeated && !isAuthorizationError(code) ? 'notable' : 'harmful';
  if (errorFacts(apiKey, code).kind === 'failure') return failed;
  const canWait = recovered !== null || !dataPathApis.has(apiKey) || isInternal;
  const allowedWait = apiKey === PRODUCE ? LASTING.recordsMillis : LASTING.endedMillis;
  const millis = canWait ? allowedWait : LASTING.unendedMillis;
  if (isRepeated && longestMillis >= millis) return 'harmful';
  if (unhealthyClusterErrors.has(code) || isAboutConfigs) return recovered === null ? failed : 'notable';
  return isRepeated && recovered === null && notFoundErrors.has(code) ? 'notable' : 'minor';
}

function familyOf({ code, request: { apiKey } }: Failure): ReportableError['family'] {
  if (code === THROTTLED) return 'throttle';
  if (isAuthorizationError(code)) return 'acl';
  if (apiKey === SASL_HANDSHAKE || apiKey === SASL_AUTHENTICATE) return 'login';
  return apiKey === PRODUCE ? 'records' : 'request';
}

export function outageBehindFailure(model: Model, failure: Failure): Outage | undefined {
  const { code, effectiveCode, request, topic, first, longestSince } = failure;
  if (!outageErrors.has(code)) return undefined;

  // A transaction coordinator need not host the topic.
  const isAboutReplicas = recordApis.has(request.apiKey) && effectiveCode === code;
  const isAffected = (outage: Outage) => topic === null || !isAboutReplicas || mayHost(outage, topic);
  return [longestSince, first, request.sentAt].map((at) => outageAt(model, request.server, at, isAffected)).find(Boolean);
}

/** The reportable errors of one family, grouped by cause and cluster. */
export function errorsByCause(model: Model, family: ReportableError['family']): NonEmpty<ReportableError>[] {
  const errors = reportedErrors(model).filter((each) => each.family === family);
  return [...groupBy(errors, ({ cause }) => cause).values()].flatMap((same) =>
    groupByFields(same, ({ failure }) => failure.broker.clusterId),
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
