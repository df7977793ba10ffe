import { groupBy, groupByFields } from '../../base/collections.ts';
import { textAt } from '../../protocol/decode/content.ts';
import type { Decoded } from '../../protocol/decode/decoded.ts';
import { firstError } from '../../protocol/decode/first-error.ts';
import { mentionsOf, type Result } from '../../protocol/decode/mentions.ts';
import { mayBeSecret } from '../../protocol/decode/secrets.ts';
import type { Bodies } from '../../protocol/decode/views.ts';
import { partialViewOf } from '../../protocol/decode/views.ts';
import { auxAt, bodyEntry, fieldsNamed, memberEntry, NO_ENTRY, nodeAt } from '../../protocol/decode/walk.ts';
import { DESCRIBE_CONFIGS, METADATA, PRODUCE, SASL_HANDSHAKE } from '../../protocol/schema/api-keys.ts';
import { effectiveErrorCode } from '../../protocol/schema/effective-error.ts';
import { errorCodesOf, UNSUPPORTED_VERSION } from '../../protocol/schema/error-codes.ts';
import { errorFacts, isProtocolStep } from '../../protocol/schema/error-table.ts';
import { Kind } from '../../protocol/schema/plan.ts';
import type { CountingStores } from '../model/counts.ts';
import { type ErrorDetails, THROTTLED } from '../model/errors.ts';
import type { Model } from '../model/model.ts';
import type { Handler, ReadExchange } from './handler.ts';
import { batchesOf } from './partitions.ts';

const redirects = errorCodesOf('NOT_LEADER_OR_FOLLOWER', 'FENCED_LEADER_EPOCH', 'NOT_COORDINATOR');
const [LISTENER_NOT_FOUND] = errorCodesOf('LISTENER_NOT_FOUND');
const LISTED_VALUES = 4;
/** More than any broker offers. */
const MAX_MECHANISMS = 10;
/** RFC 4422, section 3.1 */
const MECHANISM_NAME = /^[A-Z0-9_-]{1,20}$/;
const NO_DETAILS: ErrorDetails = {
  message: null,
  group: null,
  transactionalId: null,
  fields: [],
  login: null,
  offeredMechanisms: [],
  unlistedNodeIds: [],
  hasOtherNonce: false,
  apiVersion: null,
  software: null,
  mayCreate: false,
};
/** `FindCoordinatorRequest.CoordinatorType` */
export const GROUP_KEY = 0;
const TRANSACTION_KEY = 1;

/** The fields that requests of many APIs have. */
type AnyRequest = Partial<
  Pick<Bodies['JoinGroupRequest'], 'groupId'> &
    Pick<Bodies['AddPartitionsToTxnRequest'], 'transactions'> &
    Bodies['ProduceRequest'] &
    Bodies['FindCoordinatorRequest'] &
    Bodies['MetadataRequest'] &
    Bodies['SaslHandshakeRequest']
>;

/** Errors, throttles, and the successes that end them, in responses of all APIs and sizes. */
export const errors: Handler = {
  anyApi(exchange, model, counts = model) {
    const { request, decoded } = exchange;
    const { response } = decoded;
    if (response === null) return;
    // The field has one name in all APIs.
    const throttleMillis = exchange.responseOutline?.throttleTimeMs ?? partialViewOf<'MetadataResponse'>(response).throttleTimeMs ?? 0;
    if (throttleMillis > 0) readThrottle(exchange, throttleMillis, counts);
    const hasError = firstError(response) !== NO_ENTRY;
    const mayRecover =
      counts.errors.isFailing(request) ||
      (request.apiKey === PRODUCE && counts.errors.mayRepeatSize(request, decoded.exchange.request?.size ?? 0));
    if (hasError || mayRecover) readResults(exchange, response, hasError, model, counts);
  },
};

function readResults(exchange: ReadExchange, response: Decoded, hasError: boolean, model: Model, counts: CountingStores): void {
  const { results } = mentionsOf(response);
  const { request, requestBody } = exchange;
  const failed = results.filter(({ code }) => code !== 0);
  // A response can have both outcomes for one key, as DescribeLogDirs has for two directories.
  const failedKeys = new Set(failed.map(keyOf));
  const batches = request.apiKey === PRODUCE ? producedBatches(exchange) : null;
  const group = (requestBody as AnyRequest | null)?.groupId ?? null;
  for (const result of results) {
    const { resource, partition } = result;
    const key = keyOf(result);
    if (!failedKeys.has(key)) counts.errors.succeeded(request, { resource, partition, group, batchBytes: batches?.get(key)?.bytes ?? 0 });
  }
  if (hasError) readErrors(exchange, response, failed, batches, model, counts);
}

function keyOf({ partition, resource }: Result) {
  return `${partition} ${resource?.name}` as const;
}

function readThrottle({ request }: ReadExchange, millis: number, counts: CountingStores): void {
  const { throttled } = counts.requests.ofApi(request.apiKey);
  throttled.responses++;
  throttled.maxMs = Math.max(throttled.maxMs, millis);
  const failure = counts.errors.failed(request, THROTTLED, null, [], NO_DETAILS);
  failure.longestThrottleMillis = Math.max(failure.longestThrottleMillis, millis);
}

function readErrors(
  exchange: ReadExchange,
  response: Decoded,
  results: readonly Result[],
  batches: ReturnType<typeof producedBatches> | null,
  model: Model,
  counts: CountingStores,
): void {
  const { request, decoded } = exchange;
  const { apiKey } = request;
  const statistics = counts.requests.ofApi(apiKey);
  statistics.errors++;
  if (results.every(({ code }) => isProtocolStep(apiKey, code))) statistics.routineErrors++;
  let isFirst = true;
  for (const alike of groupBy(results, ({ code }) => code).values()) {
    const [{ code, struct }] = alike;
    if (redirects.has(code) && counts === model) model.servers.redirected(request);
    if (code === UNSUPPORTED_VERSION && struct === bodyEntry(response))
      counts.requests.unsupported.push({ request, apiVersion: decoded.exchange.apiVersion, outcome: 'error-35' });
    if (isProtocolStep(apiKey, code) && apiKey !== DESCRIBE_CONFIGS) continue;
    const asked = detailsOf(exchange, response, code, struct !== bodyEntry(response));
    for (const same of groupByFields(alike, (result) => failureKey(apiKey, response, result))) {
      const [{ resource, struct: holder }] = same;
      const message = messageIn(response, holder);
      const partitions = same.map(({ partition }) => partition);
      const failure = counts.errors.failed(request, code, resource, partitions, message === null ? asked : { ...asked, message });
      if (isFirst) failure.firstInResponses++;
      isFirst = false;
      for (const batch of same.flatMap((result) => batches?.get(keyOf(result)) ?? [])) counts.errors.refusedBatch(failure, batch);
    }
  }
}

/** The results of a response that have the same code and the same key are one failure. */
function failureKey(apiKey: number, response: Decoded, { code, resource, struct }: Result): unknown {
  if (apiKey === DESCRIBE_CONFIGS) return struct;
  if (apiKey === PRODUCE) return [resource, effectiveErrorCode(code, messageIn(response, struct))];
  return resource;
}

function detailsOf(
  { request: { apiKey }, requestBody, decoded, connectionState }: ReadExchange,
  response: Decoded,
  code: number,
  isOfOnePart: boolean,
): ErrorDetails {
  const {
    groupId,
    transactions,
    transactionalId = transactions?.length === 1 ? transactions[0]?.transactionalId : null,
    key,
    coordinatorKeys,
    keyType = GROUP_KEY,
    allowAutoTopicCreation,
    mechanism,
  } = (requestBody ?? {}) as AnyRequest;
  const coordinated = coordinatorKeys?.length === 1 ? coordinatorKeys[0] : key;
  return {
    message: null,
    group: (keyType === GROUP_KEY ? (groupId ?? coordinated) : null) ?? null,
    transactionalId: (keyType === TRANSACTION_KEY ? coordinated : transactionalId) ?? null,
    fields:
      decoded.request === null || mechanism !== undefined
        ? []
        : fieldValues(decoded.request, errorFacts(apiKey, code).fields, isOfOnePart ? 1 : LISTED_VALUES),
    login: mechanism === undefined ? decoded.sasl : { mechanism, user: null },
    offeredMechanisms: apiKey === SASL_HANDSHAKE ? offeredMechanisms(response) : NO_DETAILS.offeredMechanisms,
    unlistedNodeIds: apiKey === METADATA && code === LISTENER_NOT_FOUND ? unlistedNodeIds(response) : NO_DETAILS.unlistedNodeIds,
    hasOtherNonce: connectionState.hasOtherNonce,
    apiVersion: decoded.exchange.apiVersion,
    software: connectionState.software,
    // Before version 4 every request allows it.
    mayCreate: apiKey === METADATA && requestBody !== null && allowAutoTopicCreation !== false,
  };
}

function offeredMechanisms(response: Decoded): string[] {
  const { mechanisms = [] } = partialViewOf<'SaslHandshakeResponse'>(response);
  return mechanisms.filter((name) => MECHANISM_NAME.test(name)).slice(0, MAX_MECHANISMS);
}

/** Metadata lists only the brokers that have the client's listener (`KRaftMetadataCache.getAliveBrokerNodes`). */
function unlistedNodeIds(response: Decoded): number[] {
  const { brokers = [], topics = [] } = partialViewOf<'MetadataResponse'>(response);
  const listed = new Set(brokers.map(({ nodeId }) => nodeId));
  const failed = topics.flatMap(({ partitions = [] }) => partitions).filter(({ errorCode }) => errorCode === LISTENER_NOT_FOUND);
  return [...new Set(failed.flatMap(({ isrNodes = [] }) => isrNodes))].filter((nodeId) => !listed.has(nodeId));
}

/**
 * The numeric and string values of the named request fields. A field with more than `most` distinct values is left out, because some of
 * them may belong to a part of the request that didn't fail.
 */
function fieldValues(request: Decoded, names: readonly string[], most: number): ErrorDetails['fields'] {
  return names.flatMap((name) => {
    const values = Array.from(fieldsNamed(request, bodyEntry(request), [name]), (field) => {
      const { kind } = nodeAt(request, field);
      if (kind === Kind.string) return mayBeSecret(request.plan.apiKey, name) ? null : textAt(request, field);
      return kind === Kind.int16 || kind === Kind.int32 ? auxAt(request, field) : null;
    });
    const distinct = [...new Set(values)].filter((value) => value !== null);
    return distinct.length > most ? [] : distinct.map((value) => [name, value] as const);
  });
}

/** The broker's error message. For Produce, the message about the first rejected record (KIP-467), without its partition. */
function messageIn(response: Decoded, struct: number): string | null {
  const [ofRecord = NO_ENTRY] = fieldsNamed(response, memberEntry(response, struct, 'recordErrors'), ['batchIndexErrorMessage']);
  return (
    textAt(response, ofRecord)?.replace(/ in topic partition \S+$/, '') ||
    textAt(response, memberEntry(response, struct, 'errorMessage')) ||
    null
  );
}

/** The batches of a Produce request, by partition and topic. */
function producedBatches({ requestOutline, decoded }: ReadExchange) {
  return new Map(
    requestOutline?.topics.flatMap(({ topic, partitions }) =>
      partitions.map((each) => [`${each.partition} ${topic}`, batchesOf(decoded, 'request', each)] as const),
    ),
  );
}
