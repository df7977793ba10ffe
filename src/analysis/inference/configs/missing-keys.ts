import { type ConfigChange, mayHaveEffect } from '../../../configs/levels/change.ts';
import { MAX_SEARCHED_ITEMS, type ResourceDescription } from '../../../configs/messages/facts.ts';
import { configKey } from '../../../protocol/schema/config-keys.ts';
import { BROKER_LOGGER, TOPIC } from '../../../protocol/schema/enums.ts';
import { elapsed } from '../../../request/instants.ts';
import { PROPAGATION_MILLIS } from '../../../request/timings.ts';
import { isOneCluster } from '../../entities/brokers/brokers.ts';
import type { Model } from '../../model/model.ts';

// A description is a DescribeConfigs result, which one server returned unchanged from `first` to `last`.

/** Whether a broker accepted a value for a key, but a later description of all the resource's configs lacks that key. */
export function isKeyMissing(change: ConfigChange, model: Model): boolean {
  const { resource, key, to, evidence, next, notAfter: changedAt } = change;
  const setsFinalValue = to.isSet && next === null && mayHaveEffect(change);
  if (!setsFinalValue || resource.type === BROKER_LOGGER) return false;

  const isAcceptedButNeverDescribed = evidence.includes('accepted') && !evidence.includes('described');
  if (!isAcceptedButNeverDescribed || mayBeUnlisted(change)) return false;

  const description = lastFullDescription(change, model);
  if (description === undefined) return false;

  // A topic's description has every key that the broker knows, set or not, so the key must be there at once. Other resources list some keys
  // only once they are set, so the change first needs time to reach the broker.
  const allowedLagMillis = resource.type === TOPIC ? 0 : PROPAGATION_MILLIS;
  return elapsed(changedAt, description.last) > allowedLagMillis && description.configs.get(key) === undefined;
}

/** Whether the key is internal or dynamic-only in some release of Kafka, so that a description need not list it. */
function mayBeUnlisted({ resource, key }: ConfigChange): boolean {
  const definition = configKey(resource.type, key);
  if (!definition) return false;
  return [definition, ...definition.earlier].some(({ isInternal, update }) => isInternal || update === 'dynamic-only');
}

/** The last description of the changed resource that should have listed the key. */
function lastFullDescription({ resource, key, op, madeBy, server }: ConfigChange, model: Model): ResourceDescription | undefined {
  const descriptions = model.configs.get(resource.type, resource.name, server)?.descriptions.slice(-MAX_SEARCHED_ITEMS) ?? [];

  // Normally the description must be known to list all keys. A key that was only in a CreateTopics request, and not among the configs of
  // the response (KIP-525), was never confirmed. For such a key, it is enough that all keys were requested.
  const isOnlyInCreateRequest = op === 'CREATE' && !madeBy?.createdConfigs?.get(key);
  const shouldListKey = isOnlyInCreateRequest ? wereAllKeysRequested : isKnownToListAllKeys;
  return descriptions.findLast((description) => shouldListKey(description) && isOneCluster(model, description.server, server));
}

/** `isComplete` is null if only some keys were requested. It is false if all were, but the server may not list them all. */
export function wereAllKeysRequested({ isComplete }: ResourceDescription): boolean {
  return isComplete !== null;
}

function isKnownToListAllKeys({ isComplete }: ResourceDescription): boolean {
  return isComplete === true;
}
