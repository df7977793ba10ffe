import type { ConfigChange } from '../../../configs/facts.ts';
import { isClusterDefault } from '../../../configs/values.ts';
import type { Resource } from '../../../protocol/decode/resources.ts';
import { topicKeyOf } from '../../../protocol/schema/config-keys.ts';
import { isSameValue } from '../../../protocol/schema/config-verdicts.ts';
import { BROKER, TOPIC } from '../../../protocol/schema/enums.ts';
import type { Server } from '../../../request/server.ts';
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
 * The values that hid a write to a broker default when it was made, and still do at the end of the capture: one list for the brokers, and
 * one for the topics. Empty lists are left out.
 */
export function overridesOf(change: ConfigChange, { configs }: Model): Override[][] {
  const { resource, to, op, by, effect, next, isSecret, isUndo, notAfter, server } = change;
  if (resource.type !== BROKER || change.inherited.length > 0 || next || isSecret || isUndo || effect === 'not-applied') return [];
  if (op !== 'DELETE' && !(to.isSet && to.value)) return [];
  // A reconciler deletes all keys that are not in its desired state, and doesn't mean to change any topic by that.
  const isCleanUp = op === 'DELETE' && effect !== 'changed' && by?.edits.length !== 1;
  const levels = [
    [BROKER, isClusterDefault(resource) ? change.key : null],
    [TOPIC, isCleanUp ? null : topicKeyOf(change.key)],
  ] as const;
  const overridesAt = (type: number, key: string) =>
    [...configs.resources(type)].flatMap((other) => {
      if (isClusterDefault(other) || KAFKA_TOPICS.has(other.name)) return [];
      const last = configs.valueAt(other, key, undefined, server);
      const hides = last?.isSet && !isSameValue(last.value, to.value) && configs.valueAt(other, key, notAfter, server)?.isSet;
      return hides ? { resource: other, server, key, value: last.value } : [];
    });
  return levels.map(([type, key]) => (key === null ? [] : overridesAt(type, key))).filter(({ length }) => length > 0);
}
