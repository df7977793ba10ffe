import { isNonEmpty, type NonEmpty } from '../../../base/collections.ts';
import { type ConfigChange, followsDefault } from '../../../configs/levels/change.ts';
import { isClusterDefault } from '../../../configs/semantics/values.ts';
import type { Resource } from '../../../protocol/decode/resources.ts';
import { topicKeyOf } from '../../../protocol/schema/config-keys.ts';
import { isSameValue } from '../../../protocol/schema/config-verdicts.ts';
import { BROKER, TOPIC } from '../../../protocol/schema/enums.ts';
import type { Server } from '../../../request/server.ts';
import { CAPTURE_END } from '../../model/configs/configs.ts';
import type { Model } from '../../model/model.ts';

/**
 * Kafka's internal topics. Brokers create them with the overrides that they need, such as the compaction that keeps committed offsets
 * (`GroupCoordinatorService`).
 */
const KAFKA_TOPICS: ReadonlySet<string> = new Set([
  '__consumer_offsets',
  '__transaction_state',
  '__share_group_state',
  '__remote_log_metadata',
]);

/** A broker's or topic's own value, which takes precedence over a default. */
export interface Override {
  readonly resource: Resource;
  readonly server: Server;
  readonly key: string;
  readonly value: string;
}

/**
 * The overrides that keep a change of a broker default from applying, as a topic's own `retention.ms` hides a new `log.retention.ms`. An
 * override must exist both at the change and at the end of the capture. The result has one list for the brokers and one for the topics, and
 * leaves out empty lists.
 */
export function overridesOf(change: ConfigChange, model: Model): NonEmpty<Override>[] {
  if (!isLastingBrokerWrite(change)) return [];

  // A broker's own value can hide only a cluster-wide default. A topic's own value can hide any broker value.
  const brokerOverrides = isClusterDefault(change.resource) ? overridesHiding(change, BROKER, change.key, model) : [];
  const topicKey = topicKeyOf(change.key);
  const topicOverrides = topicKey !== null && !isCleanUp(change) ? overridesHiding(change, TOPIC, topicKey, model) : [];
  return [brokerOverrides, topicOverrides].filter(isNonEmpty);
}

/** Whether a change deleted or set a broker config, and is still in effect. Secrets, and undos of the previous change, don't count. */
function isLastingBrokerWrite(change: ConfigChange): boolean {
  if (change.resource.type !== BROKER || change.isSecret || change.isUndo) return false;

  const wasChangedAgain = change.next !== null;
  if (followsDefault(change) || wasChangedAgain || change.effect === 'not-applied') return false;

  const setsValue = Boolean(change.to.isSet && change.to.value);
  return setsValue || change.op === 'DELETE';
}

/**
 * Whether a deletion looks routine: its request has other keys too, and it is not known to have changed a value. Config management tools
 * delete all keys that are not in their desired state, and don't mean to change any topic by that.
 */
function isCleanUp({ op, effect, madeBy }: ConfigChange): boolean {
  const isOnlyKeyOfRequest = madeBy?.edits.length === 1;
  return op === 'DELETE' && effect !== 'changed' && !isOnlyKeyOfRequest;
}

/** `key` is the name that resources of this type have for the changed config. */
function overridesHiding(change: ConfigChange, resourceType: number, key: string, { configs }: Model): Override[] {
  const { to, notAfter: changedAt, server } = change;
  const overrides: Override[] = [];
  for (const resource of configs.resources(resourceType)) {
    if (isClusterDefault(resource) || KAFKA_TOPICS.has(resource.name)) continue;

    const stateAtEnd = configs.valueAt(resource, key, CAPTURE_END, server);
    if (!stateAtEnd?.isSet || isSameValue(key, stateAtEnd.value, to.value)) continue;

    const stateAtChange = configs.valueAt(resource, key, changedAt, server);
    if (stateAtChange?.isSet) overrides.push({ resource, server, key, value: stateAtEnd.value });
  }
  return overrides;
}
