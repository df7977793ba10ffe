import { apiNames } from './api-keys.ts';
import { errorNames } from './error-codes.ts';

/**
 * The broker, topic and group configs that decide each symptom. Findings and pages show their values beside the symptom, even if they are
 * defaults. An error is listed by its name, after the name of an API if the entry holds only for that API.
 */
export const decidingConfigs = {
  MESSAGE_TOO_LARGE: ['max.message.bytes'],
  RECORD_LIST_TOO_LARGE: ['segment.bytes'],
  OFFSET_METADATA_TOO_LARGE: ['offset.metadata.max.bytes'],
  NOT_ENOUGH_REPLICAS: ['min.insync.replicas'],
  NOT_ENOUGH_REPLICAS_AFTER_APPEND: ['min.insync.replicas'],
  INVALID_SESSION_TIMEOUT: ['group.min.session.timeout.ms', 'group.max.session.timeout.ms'],
  // Brokers before 3.6 have only the last key, and those since 4.0 only the others (KIP-937).
  INVALID_TIMESTAMP: ['message.timestamp.before.max.ms', 'message.timestamp.after.max.ms', 'message.timestamp.difference.max.ms'],
  INVALID_TRANSACTION_TIMEOUT: ['transaction.max.timeout.ms'],
  LOG_DIR_NOT_FOUND: ['log.dirs'],
  TOPIC_DELETION_DISABLED: ['delete.topic.enable'],
  DUPLICATE_BROKER_REGISTRATION: ['node.id'],
  TELEMETRY_TOO_LARGE: ['telemetry.max.bytes'],
  'JoinGroup GROUP_MAX_SIZE_REACHED': ['group.max.size', 'group.consumer.max.size'],
  'ConsumerGroupHeartbeat GROUP_MAX_SIZE_REACHED': ['group.consumer.max.size'],
  'ShareGroupHeartbeat GROUP_MAX_SIZE_REACHED': ['group.share.max.size'],
  'StreamsGroupHeartbeat GROUP_MAX_SIZE_REACHED': ['group.streams.max.size'],
  'DeleteRecords POLICY_VIOLATION': ['cleanup.policy'],

  // `UnifiedLog.deleteOldSegments` deletes whole segments, and `LogSegment.shouldRoll` decides when a new one begins.
  recordsOutliveRetention: ['retention.ms', 'segment.ms', 'segment.bytes'],
  requestTooLarge: ['socket.request.max.bytes'],
  connectionLimit: ['max.connections.per.ip'],
  addressUnreachable: ['advertised.listeners'],
  fetchSessionEvicted: ['max.incremental.fetch.session.cache.slots'],
  firstRebalanceDelayed: ['group.initial.rebalance.delay.ms'],
  topicAutoCreated: ['auto.create.topics.enable'],

  // These decide so much that the page of a topic or a group always has them.
  anyTopic: ['cleanup.policy', 'retention.ms', 'retention.bytes', 'max.message.bytes', 'message.timestamp.type', 'min.insync.replicas'],
  anyGroup: ['consumer.session.timeout.ms', 'share.auto.offset.reset', 'share.record.lock.duration.ms', 'share.delivery.count.limit'],
} as const satisfies Record<string, readonly string[]>;

/** The configs that decide an error in a response of this API. */
export function configsOfError(apiKey: number, code: number): readonly string[] {
  const byName: Partial<Record<string, readonly string[]>> = decidingConfigs;
  const name = errorNames.get(code) ?? '';
  return byName[`${apiNames.get(apiKey)} ${name}`] ?? byName[name] ?? [];
}
