import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { loggedConfigs } from '../../../protocol/decode/records/logged-configs.ts';
import { FETCH_SNAPSHOT } from '../../../protocol/schema/api-keys.ts';
import { TOPIC } from '../../../protocol/schema/enums.ts';
import type { Model } from '../../model/model.ts';
import type { ReadExchange } from '../handler.ts';
import { batchesOf } from '../traffic/partitions.ts';

/** Reads the config records in a response that carries KRaft's metadata log, or a snapshot of it. */
export function readMetadataLog(
  { request, requestBody, responseOutline, decoded }: ReadExchange<'Fetch' | 'FetchSnapshot'>,
  model: Model,
): void {
  const { response, context, exchange } = decoded;
  const isResponseComplete = Boolean(exchange.response?.last);
  if (response === null || context === null || !isResponseComplete) return;
  const clusterId = requestBody?.clusterId ?? null;

  // The metadata log is one partition of one topic.
  const partition = responseOutline?.topics[0]?.partitions[0];
  if (partition !== undefined && response.error === null) {
    const batches = batchesOf(decoded, 'response', partition);
    // Notes which offsets of the log the capture shows. This must precede storing their records.
    if (batches.bytes > 0 && batches.problem === null) model.configs.recordLogRange(batches, clusterId, request);
  }

  const isSnapshot = request.apiKey === FETCH_SNAPSHOT;
  for (const { key, value, isOfCreation, offset, timestamp, ...resource } of loggedConfigs(response, context)) {
    // A record without a key creates or deletes a topic. A creation matters only if the topic existed before: it clears the old configs.
    const isTopicCreation = key === null && isOfCreation;
    if (isTopicCreation && !mayShowRecreation(resource.name, isSnapshot, model)) continue;

    const at = withTime(request.answeredAt, Number(timestamp));
    const record = { key, value, isOfCreation, offset: isSnapshot ? null : Number(offset), at };
    // Name the resource before storing its record: a full store has extra room for resources that match the user's filter.
    model.configs.setCurrentResource(resource, request);
    if (clusterId) model.brokers.recordClusterId(request.server, clusterId);
    model.configs.recordLogEntry(resource, record, clusterId, request);
  }
}

function mayShowRecreation(topic: string, isSnapshot: boolean, { configs }: Model): boolean {
  // A snapshot lists all existing topics, however old.
  if (isSnapshot) return false;
  const isKnownTopic = Boolean(configs.get(TOPIC, topic));
  return isKnownTopic;
}

/**
 * The position of a packet, with a record's timestamp in place of the packet's own time. The timestamp has no sub-microsecond resolution
 * (`fine`), and was not shifted to align the clocks of captures (`shiftNanos`).
 */
function withTime(packet: PacketPosition, millis: number): PacketPosition {
  return { ...packet, seconds: Math.floor(millis / 1000), nanos: (millis % 1000) * 1e6, fine: false, shiftNanos: undefined };
}
