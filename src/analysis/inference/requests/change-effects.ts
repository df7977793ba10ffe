import type { ConfigChange } from '../../../configs/levels/change.ts';
import { isPseudonym } from '../../../contract/pseudonym.ts';
import { apiKeysOf, DELETE_TOPICS } from '../../../protocol/schema/api-keys.ts';
import { configKey, topicKeyOf } from '../../../protocol/schema/config-keys.ts';
import { BROKER, DYNAMIC_TOPIC_CONFIG, TOPIC } from '../../../protocol/schema/enums.ts';
import { errorCodesOf } from '../../../protocol/schema/error-codes.ts';
import { elapsed } from '../../../request/instants.ts';
import type { Failure } from '../../entities/failures.ts';
import type { AdminOperation } from '../../entities/operations.ts';
import type { Model } from '../../model/model.ts';
import { aclEffect } from '../access/acl-effects.ts';
import { loweredQuota } from '../access/lowered-quotas.ts';

/**
 * Errors must begin within this time after a change to count as immediate. It allows for a lowered quota, which may take 11 s to show,
 * because brokers measure rates over that time (`quota.window.num`).
 */
export const ONSET_MILLIS = 15_000;
/** Fewer errors after the deletion of a topic may be those of a client that was about to stop anyway. */
const MIN_UNKNOWN_TOPIC_ERRORS = 3;
const DEFAULT_MIN_ISR = 1;

export const DECOMPRESSED_LIMIT_KEY = 'max.decompressed.message.bytes';

export const minIsrErrors = errorCodesOf('NOT_ENOUGH_REPLICAS', 'NOT_ENOUGH_REPLICAS_AFTER_APPEND');
const [LIST_OFFSETS] = apiKeysOf('ListOffsets');
const loginErrors = errorCodesOf('SASL_AUTHENTICATION_FAILED');
export const unknownTopicErrors = errorCodesOf('UNKNOWN_TOPIC_OR_PARTITION', 'UNKNOWN_TOPIC_ID', 'INCONSISTENT_TOPIC_ID');

/** How a change of one topic config makes requests fail. */
interface Mechanism {
  readonly errors: ReadonlySet<number>;
  /** Whether the new value refuses a request that the old one accepted. `oldValue` is null if it is unknown. */
  breaks(oldValue: string | null, newValue: string, failure: Failure): boolean;
}

const timestampLimit: Mechanism = { errors: errorCodesOf('INVALID_TIMESTAMP'), breaks: mayBeLowered };

/** By the key of the topic config. Kafka makes these checks in its classes `UnifiedLog`, `LogValidator` and `Partition`. */
const mechanisms = new Map<string, Mechanism>([
  ['max.message.bytes', { errors: errorCodesOf('MESSAGE_TOO_LARGE'), breaks: newLimitExcludesBatch }],
  [DECOMPRESSED_LIMIT_KEY, { errors: errorCodesOf('INVALID_RECORD'), breaks: decompressedLimitRefusesRecord }],
  ['segment.bytes', { errors: errorCodesOf('RECORD_LIST_TOO_LARGE'), breaks: newLimitExcludesBatch }],
  ['min.insync.replicas', { errors: minIsrErrors, breaks: (oldValue, newValue) => Number(newValue) > Number(oldValue ?? DEFAULT_MIN_ISR) }],
  ['cleanup.policy', { errors: errorCodesOf('INVALID_RECORD'), breaks: compactionRefusesRecord }],
  ['message.timestamp.before.max.ms', timestampLimit],
  ['message.timestamp.after.max.ms', timestampLimit],
  ['message.timestamp.difference.max.ms', timestampLimit],
]);

function mayBeLowered(oldValue: string | null, newValue: string): boolean {
  return oldValue === null || Number(newValue) < Number(oldValue);
}

function newLimitExcludesBatch(oldLimit: string | null, newLimit: string, { smallestBatchBytes }: Failure): boolean {
  const isSizeUnknown = smallestBatchBytes === 0;
  const mayFitOldLimit = oldLimit === null || smallestBatchBytes <= Number(oldLimit);
  const mayExceedNewLimit = isSizeUnknown || smallestBatchBytes > Number(newLimit);
  return mayBeLowered(oldLimit, newLimit) && mayFitOldLimit && mayExceedNewLimit;
}

function decompressedLimitRefusesRecord(oldLimit: string | null, newLimit: string, failure: Failure): boolean {
  return mayBeLowered(oldLimit, newLimit) && mayExceedDecompressedLimit(newLimit, failure);
}

/**
 * Whether an INVALID_RECORD may be for a record that is too large once decompressed. Kafka 4.4 gives no message for that, unlike for its
 * other checks of a record. The size of the record is unknown, since the analysis doesn't decompress batches.
 */
export function mayExceedDecompressedLimit(limit: string, { request, details, hasCompressedBatch }: Failure): boolean {
  const isHighestLimit = limit === configKey(TOPIC, DECOMPRESSED_LIMIT_KEY)?.default;
  if (isHighestLimit || details.hasPartialBatch) return false;
  if (details.message !== null && !/decompress/i.test(details.message)) return false;

  // A lookup by timestamp decompresses stored batches (`UnifiedLog.fetchOffsetByTimestamp`).
  return hasCompressedBatch || request.apiKey === LIST_OFFSETS;
}

/** A compacted topic refuses records without a key. */
function compactionRefusesRecord(oldPolicy: string | null, newPolicy: string, { details }: Failure): boolean {
  const wasCompacted = oldPolicy?.includes('compact') ?? false;
  const isNewlyCompacted = newPolicy.includes('compact') && !wasCompacted;
  const mayBeAboutKey = details.message === null || /key/i.test(details.message);
  return isNewlyCompacted && mayBeAboutKey;
}

/** Whether some value of the changed config makes requests fail. */
export function canBreakRequests(change: ConfigChange): boolean {
  const key = topicKeyIn(change);
  return key !== null && mechanisms.has(key);
}

/** The topic config that a change sets, or gives a default to. */
function topicKeyIn({ resource, key }: ConfigChange): string | null {
  return resource.type === BROKER ? (topicKeyOf(key) ?? null) : key;
}

/** Whether a config change produces the error of a failure. The caller checks that they concern the same topic and time. */
export function configCauses(model: Model, change: ConfigChange, failure: Failure): boolean {
  const key = topicKeyIn(change);
  return key !== null && newValueCauses(change, key, failure) && configApplies(model, change, key, failure);
}

function newValueCauses({ from, to, at, isUndo }: ConfigChange, key: string, failure: Failure): boolean {
  const mechanism = mechanisms.get(key);
  if (mechanism === undefined || to.value === null) return false;
  if (!mechanism.errors.has(failure.effectiveCode)) return false;

  // A redacted capture has pseudonyms instead of values, so it doesn't show whether a limit went up or down. The change is then blamed if
  // the errors began right after it, unless it only restored an earlier value.
  if (isPseudonym(to.value, 'value')) return !isUndo && elapsed(at, failure.first) < ONSET_MILLIS;
  return mechanism.breaks(from.value, to.value, failure);
}

/** Whether a change is of the config `topicKey`, on a level that governed the failed request. */
export function configApplies(model: Model, change: ConfigChange, topicKey: string, failure: Failure): boolean {
  if (topicKeyIn(change) !== topicKey) return false;

  const { type, name } = change.resource;
  if (type === BROKER) return brokerValueApplies(model, name, topicKey, failure);
  return type === TOPIC;
}

/** Whether a broker config governed the failed request. `brokerName` is a node id, or empty for the default of all brokers. */
function brokerValueApplies(model: Model, brokerName: string, key: string, failure: Failure): boolean {
  const { nodeId } = failure.broker;
  const mayBeRefusingBroker = brokerName === '' || nodeId === null || brokerName === String(nodeId);
  if (!mayBeRefusingBroker) return false;

  const topic = { type: TOPIC, name: failure.topic?.name ?? '' };
  const topicConfig = model.configs.valueAt(topic, key, failure.first, failure.request.server);
  const isOverriddenByTopic = topicConfig?.source === DYNAMIC_TOPIC_CONFIG;
  return !isOverriddenByTopic;
}

/** The same as {@link configCauses}, for a change of an ACL, a password or a quota, or the deletion of a topic. */
export function operationCauses(model: Model, operation: AdminOperation, failure: Failure): boolean {
  const { code, details } = failure;
  if ('acl' in operation) return aclEffect(model, operation, failure) !== null;
  if ('user' in operation)
    return loginErrors.has(code) && details.login?.user === operation.user && details.login.mechanism === operation.mechanism;
  if (operation.kind === 'quota') return loweredQuota(model, operation, failure) !== null;
  if (operation.kind === 'topic-deleted') return topicDeletionCauses(operation, failure);
  return false;
}

function topicDeletionCauses(deletion: AdminOperation, { code, count, request }: Failure): boolean {
  // Another deletion has got what it asked for.
  if (request.apiKey === DELETE_TOPICS) return false;

  // Ignore the client that deleted the topic, which checks that it is gone, and followers, which fetch until they learn of the deletion.
  const isDeleter = request.client === deletion.request.client;
  const isBroker = request.client.nodeId !== null;
  if (isDeleter || isBroker) return false;
  return unknownTopicErrors.has(code) && count >= MIN_UNKNOWN_TOPIC_ERRORS;
}
