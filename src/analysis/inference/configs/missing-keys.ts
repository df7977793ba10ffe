import { type ConfigChange, MAX_SEARCHED_ITEMS, mayHaveEffect, type ResourceDescription } from '../../../configs/facts.ts';
import { configKey } from '../../../protocol/schema/config-keys.ts';
import { BROKER_LOGGER, TOPIC } from '../../../protocol/schema/enums.ts';
import { elapsed } from '../../../request/instants.ts';
import { PROPAGATION_MILLIS } from '../../../request/timings.ts';
import { isOneCluster } from '../../entities/brokers.ts';
import type { Model } from '../../model/model.ts';

// A description is a DescribeConfigs result, which one server returned unchanged from `first` to `last`.

/** Whether a broker accepted a value for a key, but a later description of all the resource's configs lacks that key. */
export function isKeyMissing(change: ConfigChange, model: Model): boolean {
  const { resource, key, to, evidence, next, notAfter: changedAt } = change;
  if (resource.type === BROKER_LOGGER) return false;

  const setsFinalValue = to.isSet && next === null && mayHaveEffect(change);
  if (!setsFinalValue) return false;
  if (!evidence.includes('accepted')) return false;
  if (evidence.includes('described') || mayBeUnlisted(change)) return false;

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

  // A CreateTopics response confirms the new topic's keys by listing them (KIP-525).
  const isKeyUnconfirmed = op === 'CREATE' && !madeBy?.createdConfigs?.get(key);
  return descriptions.findLast((description) => {
    const wereAllKeysRequested = description.isComplete !== null;
    if (!wereAllKeysRequested || !isOneCluster(model, description.server, server)) return false;

    // A server may omit keys even if all were requested. That doubt is ignored for an unconfirmed key.
    return description.isComplete || isKeyUnconfirmed;
  });
}
