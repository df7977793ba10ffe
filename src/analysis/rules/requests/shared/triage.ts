import { grouped, indexed, maxOf, type NonEmpty, sumOf, unique } from '../../../../printed/grouped.ts';
import { type Message, message, plain } from '../../../../printed/message.ts';
import {
  apiKeysOf,
  apiNames,
  DESCRIBE_CONFIGS,
  FETCH,
  PRODUCE,
  recordApis,
  SASL_AUTHENTICATE,
  SASL_HANDSHAKE,
} from '../../../../schema/api-keys.ts';
import { codeName } from '../../../../schema/enums.ts';
import { CLUSTER_AUTHORIZATION_FAILED, errorCodesOf, errorNames, isAuthorizationError } from '../../../../schema/error-codes.ts';
import { errorFacts } from '../../../../schema/error-table.ts';
import { requiredAcl } from '../../../../schema/required-acls.ts';
import { countClients, type Harm } from '../../../findings/harm.ts';
import { type Finding, sentBy } from '../../../findings/rule.ts';
import * as say from '../../../findings/say.ts';
import * as see from '../../../findings/see.ts';
import { elapsed, inOrder, spanOf } from '../../../instants.ts';
import { type Cluster, derived } from '../../../model/cluster.ts';
import { type Failure, THROTTLED } from '../../../model/errors.ts';
import { mayHost, type Outage, outageAt } from '../../brokers/shared/outages.ts';
import { type CausingChange, culprits, unknownTopicErrors } from './blame.ts';

/** A retriable error is trouble once retries have failed so often, and for so long. */
const LASTING = { count: 5, unendedMillis: 5000, endedMillis: 30_000, recordsMillis: 10_000 };

const SCREENFUL = 20;

/** Retriable errors that no healthy cluster gives, unlike those that send a client to another leader or coordinator. */
const distressErrors = errorCodesOf(
  ...['NOT_ENOUGH_REPLICAS', 'NOT_ENOUGH_REPLICAS_AFTER_APPEND', 'REQUEST_TIMED_OUT', 'KAFKA_STORAGE_ERROR', 'CORRUPT_MESSAGE'],
  ...['THROTTLING_QUOTA_EXCEEDED', 'LISTENER_NOT_FOUND', 'REBOOTSTRAP_REQUIRED'],
);
/** Errors that the loss of a broker gives. */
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
  // A transaction completes, and a new leader or coordinator starts to serve, only once a log is replicated.
  ...['CONCURRENT_TRANSACTIONS', 'COORDINATOR_LOAD_IN_PROGRESS', 'OFFSET_NOT_AVAILABLE', 'NOT_CONTROLLER'],
);
/** The rules about consumers report these. */
const fetchErrors = errorCodesOf('OFFSET_OUT_OF_RANGE', 'FETCH_SESSION_ID_NOT_FOUND', 'INVALID_FETCH_SESSION_EPOCH');
/** The rules about groups and exclusive ids may explain these. */
const membershipErrors = errorCodesOf(
  'UNKNOWN_MEMBER_ID',
  'ILLEGAL_GENERATION',
  'FENCED_MEMBER_EPOCH',
  'REBALANCE_IN_PROGRESS',
  'PRODUCER_FENCED',
  'INVALID_PRODUCER_EPOCH',
  'FENCED_INSTANCE_ID',
  'UNRELEASED_INSTANCE_ID',
);
const notFoundErrors = new Set([...unknownTopicErrors, ...errorCodesOf('GROUP_ID_NOT_FOUND')]);
/** Without these, producers and consumers can't work. */
const dataPathApis = apiKeysOf(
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
/** Failures of these are dated by their requests, as their rows are. */
const writeApis = apiKeysOf('CreateTopics', 'AlterConfigs', 'IncrementalAlterConfigs');

/** A failure that is worth a finding. */
export interface ReportableError {
  readonly failure: Failure;
  readonly family: 'throttle' | 'acl' | 'login' | 'records' | 'request';
  readonly isHarmful: boolean;
  readonly cause: CausingChange | Outage | undefined;
}

/** All failures but the routine ones, in order of time. */
export const reportableErrors = derived((cluster): ReportableError[] =>
  inOrder(cluster.errors.all()).flatMap((failure) => {
    const causingChange = culprits(cluster).get(failure);
    const verdict = failure.isResent ? 'notable' : causingChange === undefined ? verdictOn(failure) : 'harmful';
    if (verdict === 'routine') return [];
    return {
      failure,
      family: familyOf(failure),
      isHarmful: verdict === 'harmful',
      cause: causingChange ?? outageBehindFailure(cluster, failure),
    };
  }),
);

function verdictOn({ code, origin, recovered, longestCount, longestMillis }: Failure): 'routine' | 'notable' | 'harmful' {
  const { apiKey } = origin;
  if (code === THROTTLED) return 'notable';
  if (apiKey === FETCH && fetchErrors.has(code)) return 'routine';
  const isAboutConfigs = apiKey === DESCRIBE_CONFIGS || writeApis.has(apiKey);
  // A mistyped name, or a check whether something exists.
  if (notFoundErrors.has(code) && !dataPathApis.has(apiKey)) return isAboutConfigs || longestCount >= LASTING.count ? 'notable' : 'routine';
  const isRepeated = longestCount >= LASTING.count;
  // Brokers retry everything among themselves, until a session or an election has timed out.
  const isInternal =
    origin.client.nodeId !== null ||
    (!dataPathApis.has(apiKey) && requiredAcl(apiKey, CLUSTER_AUTHORIZATION_FAILED)?.operation === 'CLUSTER_ACTION');
  const failed = isInternal && !isRepeated && !isAuthorizationError(code) ? 'notable' : 'harmful';
  if (errorFacts(apiKey, code).kind === 'failure') return failed;
  const isPatient = recovered !== null || !dataPathApis.has(apiKey) || isInternal;
  const millis = !isPatient ? LASTING.unendedMillis : apiKey === PRODUCE ? LASTING.recordsMillis : LASTING.endedMillis;
  if (isRepeated && longestMillis >= millis) return 'harmful';
  if (distressErrors.has(code) || isAboutConfigs) return recovered === null ? failed : 'notable';
  return isRepeated && recovered === null && notFoundErrors.has(code) ? 'notable' : 'routine';
}

function familyOf({ code, origin: { apiKey } }: Failure): ReportableError['family'] {
  if (code === THROTTLED) return 'throttle';
  if (isAuthorizationError(code)) return 'acl';
  if (apiKey === SASL_HANDSHAKE || apiKey === SASL_AUTHENTICATE) return 'login';
  return apiKey === PRODUCE ? 'records' : 'request';
}

function outageBehindFailure(cluster: Cluster, { code, origin, resource, first, longestSince }: Failure): Outage | undefined {
  if (!outageErrors.has(code)) return undefined;
  const isAffected = (outage: Outage) => resource === null || !recordApis.has(origin.apiKey) || mayHost(cluster, outage, resource.name);
  return [longestSince, first, origin.first].map((at) => outageAt(cluster, origin.server, at, isAffected)).find(Boolean);
}

/** The reportable errors of one family, grouped by their cause and by `identity`; only by API and error where that would make too many findings. */
export function reportableErrorsOf(
  cluster: Cluster,
  family: ReportableError['family'],
  identity: (failure: Failure) => unknown,
  maxGroups = SCREENFUL,
): NonEmpty<ReportableError>[] {
  const byCause = indexed(
    reportableErrors(cluster).filter((each) => each.family === family),
    ({ cause }) => cause,
  );
  return [...byCause.values()].flatMap((all) => {
    const groups = grouped(all, ({ failure }) => identity(failure));
    return groups.length <= maxGroups ? groups : grouped(all, ({ failure }) => [failure.origin.apiKey, failure.code]);
  });
}

/** Troubles in a sentence, and the members of its finding. */
export function describeErrors({ topics }: Cluster, group: NonEmpty<ReportableError>) {
  const [
    {
      failure: { origin },
      cause,
    },
  ] = group;
  const failures = group.map(({ failure }) => failure);
  const origins = failures.map((each) => each.origin);
  const count = sumOf(failures, (each) => each.count);
  const span = spanOf(
    failures.map((each) => (writeApis.has(each.origin.apiKey) ? { first: each.origin.first, last: each.latest.first } : each)),
  );
  const millis = elapsed(span.first, span.last);
  const errors = failures.filter(({ code }) => code !== THROTTLED);
  const words = {
    clients: say.listed(origins.map(say.sender)),
    apis: say.listed(origins.map(({ apiKey }) => (apiKey === SASL_AUTHENTICATE ? plain('the login') : say.api(apiKey)))),
    errors: say.listed(errors.map(({ code }) => say.error(code))),
    resources: say.listed(
      failures.flatMap(({ resource }) => (resource === null ? [] : [say.resource(resource.typeName, topics.name(resource.name))])),
    ),
    often: message`${say.times(count)}${millis >= 1000 ? message` in ${say.duration(millis)}` : ''}`,
    ending: message`${failures.every(({ recovered }) => recovered !== null) ? '; later requests succeeded' : ''}`,
  };
  // A producer sends a batch again after a retriable error, which would count its records again.
  const records = sumOf(errors, (each) => (errorFacts(PRODUCE, each.code).kind === 'failure' ? each.records : 0));
  const throttle = say.duration(maxOf(failures, (each) => each.longestThrottleMillis));
  const lasting = millis >= 1000 ? message` for ${say.duration(millis)}` : '';
  const refused = message`${records === 1 ? 'was' : 'were'} refused (${words.errors})${lasting}`;
  let effect = message`${words.apis} of ${words.clients} failed ${words.often} (${words.errors})`;
  if (errors.length === 0) effect = message`brokers throttled ${words.clients} ${words.often}, for up to ${throttle}`;
  else if (records > 0) effect = message`${say.counted(records, 'record')} of ${words.clients} ${refused}`;
  else if (errors.every(({ isResent }) => isResent))
    effect = message`${words.clients} split ${say.counted(count, 'batch')} (${words.errors}) and sent all the records again`;
  const kind = errors.some((each) => each.origin.apiKey === PRODUCE)
    ? 'records-refused'
    : origins.some(({ apiKey }) => dataPathApis.has(apiKey))
      ? 'blocked'
      : 'failed';
  const harm: Harm = kind === 'failed' ? { kind, count, effect } : { kind, clients: countClients(origins), millis, effect };
  const apiNamesSeen = unique(origins, ({ apiKey }) => codeName(apiNames, apiKey)).join();
  const errorFilter = errors.length === 0 ? [] : [`--error=${unique(errors, ({ code }) => errorNames.get(code) ?? String(code)).join()}`];
  const members = {
    count,
    ...span,
    ...sentBy(origin),
    see: see.lines(apiNamesSeen, errorFilter, see.byClient(origins.map(({ client }) => client.id))),
    harm: group.some(({ isHarmful }) => isHarmful) ? harm : null,
    subjects: origins.map(({ client }) => client),
    ...(!errors.some(({ code }) => membershipErrors.has(code)) && { explainedBy: cause === undefined ? failures : [cause] }),
  } satisfies Omit<Finding, 'message'>;
  return { ...words, effect, members };
}

/** What a broker said in place of a reason (`Errors.INVALID_REQUEST`). */
const UNEXPLAINED = 'This most likely occurs because of a request being malformed by the client library';

/** Why a request failed: the broker's own words, else what the error means; then the request fields that explain it. */
export function reasonMessage({ origin: { apiKey }, code, details }: Failure, hint: Message | null = null): Message {
  const said = details.message !== null && !details.message.startsWith(UNEXPLAINED) && say.quoted(details.message);
  const fields = details.fields.map(([name, value]) => message`${plain(name)} ${typeof value === 'number' ? value : say.quoted(value)}`);
  const reason = said && hint ? message`${said} (${hint})` : said || hint || plain(errorFacts(apiKey, code).meaning);
  return say.joined('; ', reason, fields.length > 0 && message`the request has ${say.listed(fields)}`);
}
