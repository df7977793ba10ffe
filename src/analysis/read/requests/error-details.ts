import { textAt } from '../../../protocol/decode/content.ts';
import type { Decoded } from '../../../protocol/decode/decoded.ts';
import { hasPartialBatch } from '../../../protocol/decode/records/batch-headers.ts';
import { mayBeSecret } from '../../../protocol/decode/secrets.ts';
import type { Bodies } from '../../../protocol/decode/views.ts';
import { partialViewOf } from '../../../protocol/decode/views.ts';
import { auxAt, bodyEntry, fieldsNamed, memberEntry, NO_ENTRY, nodeAt } from '../../../protocol/decode/walk.ts';
import { METADATA, PRODUCE, SASL_HANDSHAKE } from '../../../protocol/schema/api-keys.ts';
import { errorCodesOf } from '../../../protocol/schema/error-codes.ts';
import { errorFacts } from '../../../protocol/schema/error-table.ts';
import { Kind } from '../../../protocol/schema/plan.ts';
import type { ErrorDetails } from '../../model/requests/stored-failure.ts';
import type { ReadExchange } from '../handler.ts';
import { producedBatches } from './produced-batches.ts';

const [LISTENER_NOT_FOUND] = errorCodesOf('LISTENER_NOT_FOUND');
/** The most values that are listed for one field of a request. */
const LISTED_VALUES = 4;
/** More than any broker offers. */
const MAX_MECHANISMS = 10;
/** RFC 4422, section 3.1 */
const MECHANISM_NAME = /^[A-Z0-9_-]{1,20}$/;
/** `FindCoordinatorRequest.CoordinatorType` */
export const GROUP_KEY = 0;
const TRANSACTION_KEY = 1;

export const NO_DETAILS: ErrorDetails = {
  message: null,
  group: null,
  transactionalId: null,
  fields: [],
  login: null,
  offeredMechanisms: [],
  unlistedNodeIds: [],
  hasOtherNonce: false,
  hasIamToken: false,
  hasPartialBatch: false,
  apiVersion: null,
  software: null,
  mayCreate: false,
};

/** A request of any API. The fields that its API doesn't have are undefined. */
export type AnyRequest = Partial<
  Pick<Bodies['JoinGroupRequest'], 'groupId'> &
    Pick<Bodies['AddPartitionsToTxnRequest'], 'transactions'> &
    Bodies['ProduceRequest'] &
    Bodies['FindCoordinatorRequest'] &
    Bodies['MetadataRequest'] &
    Bodies['SaslHandshakeRequest']
>;

/**
 * What an exchange says about an error, apart from the broker's message. A top-level error applies to the whole request, and not just to
 * one of its resources.
 */
export function errorDetailsOf(exchange: ReadExchange, response: Decoded, code: number, isTopLevel: boolean): ErrorDetails {
  const { request, requestBody, decoded, connectionState } = exchange;
  const { apiKey } = request;
  const body = (requestBody ?? {}) as AnyRequest;
  const { mechanism, allowAutoTopicCreation } = body;
  const hasMechanism = mechanism !== undefined;
  // If only a part of the request failed, list only the fields with a single value: of several, we can't tell which is that part's.
  const maxValues = isTopLevel ? LISTED_VALUES : 1;

  return {
    message: null,
    group: groupOf(body),
    transactionalId: transactionalIdOf(body),
    fields: decoded.request === null || hasMechanism ? [] : fieldValues(decoded.request, errorFacts(apiKey, code).fields, maxValues),
    login: hasMechanism ? { mechanism, user: null } : decoded.sasl,
    offeredMechanisms: apiKey === SASL_HANDSHAKE ? offeredMechanisms(response) : NO_DETAILS.offeredMechanisms,
    unlistedNodeIds: apiKey === METADATA && code === LISTENER_NOT_FOUND ? unlistedNodeIds(response) : NO_DETAILS.unlistedNodeIds,
    hasPartialBatch:
      request.apiKey === PRODUCE && decoded.request?.error === null && [...producedBatches(exchange).values()].some(hasPartialBatch),
    hasOtherNonce: connectionState.hasOtherNonce,
    hasIamToken: connectionState.hasIamToken,
    apiVersion: decoded.exchange.apiVersion,
    software: connectionState.software,
    // Before version 4 the field is missing, and every request allows the creation of topics.
    mayCreate: apiKey === METADATA && requestBody !== null && allowAutoTopicCreation !== false,
  };
}

function groupOf(body: AnyRequest): string | null {
  const { keyType = GROUP_KEY, groupId } = body;
  if (keyType !== GROUP_KEY) return null;
  return groupId ?? coordinatorKeyOf(body);
}

function transactionalIdOf(body: AnyRequest): string | null {
  const { keyType, transactionalId, transactions } = body;
  if (keyType === TRANSACTION_KEY) return coordinatorKeyOf(body);
  if (transactionalId !== undefined) return transactionalId;

  // AddPartitionsToTxn may list several transactions.
  if (transactions?.length !== 1) return null;
  return transactions[0]?.transactionalId ?? null;
}

/** The group or transactional id in a FindCoordinator request; null unless it has exactly one. */
function coordinatorKeyOf({ key, coordinatorKeys }: AnyRequest): string | null {
  const onlyKey = coordinatorKeys?.length === 1 ? coordinatorKeys[0] : key;
  return onlyKey ?? null;
}

function offeredMechanisms(response: Decoded): string[] {
  const { mechanisms = [] } = partialViewOf<'SaslHandshakeResponse'>(response);
  return mechanisms.filter((name) => MECHANISM_NAME.test(name)).slice(0, MAX_MECHANISMS);
}

/**
 * The brokers that lack the client's listener, among the in-sync replicas of the failed partitions. They are missing from the response's
 * `brokers`, because Metadata lists only the brokers that have the listener (`KRaftMetadataCache.getAliveBrokerNodes`).
 */
function unlistedNodeIds(response: Decoded): number[] {
  const { brokers = [], topics = [] } = partialViewOf<'MetadataResponse'>(response);
  const listedNodeIds = new Set(brokers.map(({ nodeId }) => nodeId));
  const failedPartitions = topics.flatMap(({ partitions = [] }) => partitions).filter(({ errorCode }) => errorCode === LISTENER_NOT_FOUND);
  return [...new Set(failedPartitions.flatMap(({ isrNodes = [] }) => isrNodes))].filter((nodeId) => !listedNodeIds.has(nodeId));
}

/** The distinct values of the named request fields. A field with more than `maxValues` of them is left out. */
function fieldValues(request: Decoded, names: readonly string[], maxValues: number): ErrorDetails['fields'] {
  return names.flatMap((name) => {
    const fields = fieldsNamed(request, bodyEntry(request), [name]);
    const values = Array.from(fields, (field) => printableValue(request, field, name));
    const distinctValues = [...new Set(values)].filter((value) => value !== null);
    return distinctValues.length > maxValues ? [] : distinctValues.map((value) => [name, value] as const);
  });
}

/** The value of a string or integer field; null for other types, and if it may be a secret. */
function printableValue(request: Decoded, field: number, name: string): string | number | null {
  const { kind } = nodeAt(request, field);
  // `field` is a position in the decoder's index of fields. That index keeps a small integer as the field's auxiliary value.
  if (kind === Kind.int16 || kind === Kind.int32) return auxAt(request, field);
  if (kind === Kind.string && !mayBeSecret(request.plan.apiKey, name)) return textAt(request, field);
  return null;
}

/**
 * The error message in the result that is at the position `struct` of a response. For Produce, the message about the first rejected record
 * (KIP-467) is preferred, without its partition.
 */
export function brokerMessageOf(response: Decoded, struct: number): string | null {
  const recordErrors = memberEntry(response, struct, 'recordErrors');
  const [firstRecordError = NO_ENTRY] = fieldsNamed(response, recordErrors, ['batchIndexErrorMessage']);
  const recordMessage = textAt(response, firstRecordError);
  const withoutPartition = recordMessage?.replace(/ in topic partition \S+$/, '');
  if (withoutPartition) return withoutPartition;

  return textAt(response, memberEntry(response, struct, 'errorMessage')) || null;
}
