import { groupByFields, unique } from '../../../base/collections.ts';
import type { ConfigChange } from '../../../configs/facts.ts';
import { fallbackKeys } from '../../../configs/synonyms.ts';
import { isOneBroker, isStaticChange } from '../../../configs/values.ts';
import { isSameValue } from '../../../protocol/schema/config-verdicts.ts';
import { BROKER } from '../../../protocol/schema/enums.ts';
import { type Broker, brokerAt, clusterIdOf } from '../../entities/brokers.ts';
import { type Model, memoized } from '../../model/model.ts';
import type { Changes } from './batches.ts';
import { alternates } from './config-harm.ts';

/** A new value in the properties files of some brokers. */
export interface StaticChange {
  readonly brokers: readonly Broker[];
  /** The configs that showed it: first those of the brokers themselves, then those of the topics and groups that inherit it. */
  readonly changes: Changes;
}

export const staticChanges = memoized((model): StaticChange[] => {
  const all = model.configs.changes().filter((change) => isNewStaticValue(change, model));
  const ofKeys = groupByFields(all, (change) => [clusterIdOf(model, change.server), brokerKeyOf(change)]);
  return ofKeys.flatMap((changes) => {
    // A key in hours changes together with the key in milliseconds that it gives its value to.
    const inMillis = changes.filter(({ resource, key }) => resource.type !== BROKER || key === brokerKeyOf(changes[0]));
    const ofBrokersFirst = (inMillis.length > 0 ? inMillis : changes).toSorted(
      (one, other) => Number(isOneBroker(other.resource)) - Number(isOneBroker(one.resource)),
    );
    return groupByFields(ofBrokersFirst, ({ from, to }) => [from.value, to.value]).map((same) => ({
      brokers: unique(same, ({ server }) => brokerAt(model, server)),
      changes: same,
    }));
  });
});

function isNewStaticValue(change: ConfigChange, { configs }: Model): boolean {
  const { resource, from, to, server, isSecret, by, inherited } = change;
  if (by !== null || inherited.length > 0) return false;
  if (!isStaticChange(change) || isSecret || from.value === null || to.value === null || isSameValue(from.value, to.value)) return false;
  // An address without a known node may lead to several brokers, each with its own file.
  return !alternates(change) && (isOneBroker(resource) || configs.history.servers.of(server).nodeId !== null);
}

/** The broker's key for a config. Of keys that differ only in their unit, it is the one in milliseconds. */
export function brokerKeyOf({ resource, key }: ConfigChange): string {
  return fallbackKeys(resource.type, key)[0] ?? key;
}
