// What the responses tell of a change whose request is not in the capture: which level it changed, and what else would look the same.

import { type ConfigChange, isOnlyDescribed } from '../../../configs/levels/change.ts';
import { fallbackKeys } from '../../../configs/semantics/synonyms.ts';
import { isOneBroker, isSetOnBrokers } from '../../../configs/semantics/values.ts';
import { BROKER_LOGGER, DYNAMIC_BROKER_CONFIG, DYNAMIC_DEFAULT_BROKER_CONFIG } from '../../../protocol/schema/enums.ts';
import { type Broker, brokerAt, hasKnownCluster } from '../../entities/brokers/brokers.ts';
import type { Model } from '../../model/model.ts';

/** A dynamic config of brokers that was changed, and that topics, groups or single brokers may inherit. */
export interface ChangedDefault {
  /** The broker's key, such as `log.retention.ms`. */
  readonly key: string;
  readonly source: typeof DYNAMIC_BROKER_CONFIG | typeof DYNAMIC_DEFAULT_BROKER_CONFIG;
  /** Null for the default for all brokers, or if the own values of several brokers changed alike. */
  readonly broker: Broker | null;
}

/** Null if the request is known, or if the change is of another level, such as a topic's override. */
export function changedDefaultOf(model: Model, change: ConfigChange): ChangedDefault | null {
  const { resource, from, to, madeBy, server } = change;
  const isHiddenByOverride = [from, to].some((state) => state.isSet !== false && !isSetOnBrokers(state));
  if (madeBy !== null || isHiddenByOverride) return null;

  // The level that takes precedence must have changed.
  const key = brokerKeyOf(change);
  const sources = [from.source, to.source];
  if (sources.includes(DYNAMIC_BROKER_CONFIG)) {
    if (isOneBroker(resource)) return null;
    return { key, source: DYNAMIC_BROKER_CONFIG, broker: change.broker === null ? null : brokerAt(model, server) };
  }
  return sources.includes(DYNAMIC_DEFAULT_BROKER_CONFIG) ? { key, source: DYNAMIC_DEFAULT_BROKER_CONFIG, broker: null } : null;
}

/** The broker's key for a config. Of keys that differ only in their unit, it is the one in milliseconds. */
export function brokerKeyOf({ resource, key }: ConfigChange): string {
  return fallbackKeys(resource.type, key)[0] ?? key;
}

/** What may answer at one address, so that two different values are no change. */
export type OtherResponders = 'brokers' | 'clusters';

/** Null if the two values are known to be those of one broker, or of one cluster where all brokers share the value. */
export function otherRespondersOf(model: Model, change: ConfigChange): OtherResponders | null {
  if (!isOnlyDescribed(change) || change.writesToDefault.length > 0) return null;

  const { resource, server } = change;
  const { brokers, configs } = model;
  if (isSharedByBrokers(model, change)) return isAlternating(change) && !hasKnownCluster(model, server) ? 'clusters' : null;
  if (isAlternating(change)) return 'brokers';

  // An address may lead to several brokers, unless its node id is known or the cluster has only one.
  const namesBroker = isOneBroker(resource) || resource.type === BROKER_LOGGER;
  return namesBroker || configs.history.servers.of(server).nodeId !== null || brokers.nodeIds().size === 1 ? null : 'brokers';
}

/** Whether a change is of a value that the cluster stores once: the override of a topic or group, or the default for all brokers. */
function isSharedByBrokers(model: Model, change: ConfigChange): boolean {
  const changedDefault = changedDefaultOf(model, change);
  if (changedDefault !== null) return changedDefault.source === DYNAMIC_DEFAULT_BROKER_CONFIG;
  return !isOneBroker(change.resource) && (change.from.isSet === true || change.to.isSet === true);
}

/** A change and its undo are normal. A value alternates if it goes back and forth in three changes in a row, and none has a request. */
function isAlternating(change: ConfigChange): boolean {
  const { previous, next } = change;
  const neighbours = [previous?.previous, previous, change, next, next?.next];

  return [0, 1, 2].some((start) => {
    const three = neighbours.slice(start, start + 3);
    return three.every((each) => each?.madeBy === null && each.writesToDefault.length === 0) && three.some((each) => each?.isUndo);
  });
}
