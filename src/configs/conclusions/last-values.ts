import { groupBy } from '../../base/collections.ts';
import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import { configKey, configKeys } from '../../protocol/schema/config-keys.ts';
import { isSameOrNull, isSameValue, type ReportedConfig } from '../../protocol/schema/config-verdicts.ts';
import { BROKER, DYNAMIC_BROKER_CONFIG, DYNAMIC_DEFAULT_BROKER_CONFIG, STATIC_BROKER_CONFIG } from '../../protocol/schema/enums.ts';
import { isSecretConfig } from '../../protocol/schema/secret-keys.ts';
import {
  compareTimes,
  elapsed,
  type IsBeforeMoment,
  isAfter,
  justAfter,
  justBefore,
  type Span,
  THE_START,
} from '../../request/instants.ts';
import type { Server } from '../../request/server.ts';
import { PROPAGATION_MILLIS } from '../../request/timings.ts';
import { type ConfigChange, effectiveFrom, isOnlyDescribed, isUnknownListEdit, mayHaveEffect } from '../levels/change.ts';
import { CONTROLLER } from '../levels/inferred-reports.ts';
import type { InheritedLevels } from '../levels/inherited-levels.ts';
import { eventsBetween, type Level } from '../levels/level.ts';
import { mayFollowAncestor } from '../levels/loggers.ts';
import type { ConfigEntry } from '../messages/config-set.ts';
import { type ConfigResource, type ConfigWrite, MAX_SEARCHED_ITEMS, type ResourceDescription } from '../messages/facts.ts';
import { isSecretEntry } from '../messages/secret-classifier.ts';
import { allDescriptions, editOf, isAccepted, isCreation, mayBeApplied } from '../messages/writes.ts';
import { afterEdit, agree, type ConfigValue, isOneBroker, ownSource, reported } from '../semantics/values.ts';

/** The configs of a resource in one cluster, with a server of that cluster. */
export interface Configured {
  readonly resource: ConfigResource;
  readonly server: Server;
}

/** What the capture showed last of one config. */
export interface LastConfig extends ReportedConfig {
  /** Whether the resource overrides the default; null if that isn't known. */
  readonly isSet: boolean | null;
  readonly isSecret: boolean;
  readonly at: PacketPosition;
  /** The broker that described the value; null if it comes from a request, or from a change of a level. */
  readonly broker: string | null;
  /** False if it comes from a change that no later response confirms. */
  readonly isDescribed: boolean;
  /** A later change may have replaced the value, and the new one is not known. */
  readonly isOutdated: boolean;
  /** A change and a later response disagree. This value is from one of them, and conflicts with the other. */
  readonly conflictsWith?: 'change' | 'response';
  /** For a default that only a CreateTopics response described: whether this is the controller's value from there, or the brokers' own. */
  readonly defaultOf?: 'controller' | 'brokers';
}

/** `possible-overrides` leaves out the configs that are known not to be set on the resource. Those are most, and take longest to resolve. */
export type ConfigSelection = 'all' | 'possible-overrides';

/** The resource and the moment whose values are wanted. */
interface Query {
  readonly resource: ConfigResource;
  readonly levels: InheritedLevels;
  readonly isPast: IsBeforeMoment;
  readonly selection: ConfigSelection;
}

/**
 * The values of a resource at a moment. `changes` are those of the resource in its cluster. If a request led to a value that isn't known,
 * both `value` and `broker` are null.
 */
export function lastConfigsOf(query: Query, changes: readonly ConfigChange[]): LastConfig[] {
  const { resource, levels, isPast, selection } = query;
  const values = lastDescribed(query);
  addOwnChanges(query, values, changes);
  if (resource.type === BROKER) addInferredChanges(query, values);
  if (isOneBroker(resource)) addNewDefaults(query, values);

  // A listener's key that is set nowhere no longer exists. The value in effect is listed under the general key.
  const isRemovedListenerKey = ({ key, isSet, broker }: LastConfig) =>
    isSet === false && broker === null && levels.fallsBackOnGeneralKey(resource, key, isPast);
  const isSelected = ({ isSet }: LastConfig) => selection === 'all' || isSet !== false;
  const existingConfigs = [...values.values()].filter((config) => isSelected(config) && !isRemovedListenerKey(config));
  return withDoubtsMarked(query, withInheritedValues(query, existingConfigs));
}

function lastDescribed({ resource, levels, isPast }: Query): Map<string, LastConfig> {
  const values = new Map<string, LastConfig>();
  const timeOf = ({ first, last }: Span) => (isPast(last) ? last : first);
  const described = allDescriptions(resource).filter(({ first }) => isPast(first));
  for (const description of described.sort((one, other) => compareTimes(timeOf(one), timeOf(other)))) {
    const { configs, isComplete, absentKeys } = description;
    const at = timeOf(description);
    const broker = levels.brokerOf(resource, description);
    for (const key of isComplete ? values.keys() : absentKeys) if (configs.get(key) === undefined) values.delete(key);
    for (const entry of configs.entries) {
      const { key } = entry;
      const last = completedEntry(entry, values.get(key));
      if (last === null) continue;
      const { value, source, isSet } = reported(resource, last.value, last.source);
      values.set(key, { key, value, source, isSet, isSecret: isSecretEntry(entry), at, broker, isDescribed: true, isOutdated: false });
    }
  }
  return values;
}

/** Applies the last change of each key on the resource itself to the described values. */
function addOwnChanges({ resource, isPast }: Query, values: Map<string, LastConfig>, changes: readonly ConfigChange[]): void {
  const isOwn = ({ at, effect, writesToDefault }: ConfigChange) => isPast(at) && effect !== 'not-applied' && writesToDefault.length === 0;

  for (const [key, keyChanges] of groupBy(changes.filter(isOwn), (change) => change.key)) {
    const described = values.get(key);
    // Without a description, even a request that changed nothing shows the value.
    const change = keyChanges.findLast(mayHaveEffect) ?? (described ? undefined : keyChanges.at(-1));
    if (change === undefined) continue;

    if (described !== undefined) {
      values.set(key, describedAfterChange(described, change, isPast));
    } else if (!isUnlistedSince(resource, change, isPast)) {
      values.set(key, resultOf(change, isPast));
    } else if (change.firstShownAt === null) {
      // If no broker has ever listed the value, they may only be hiding it.
      values.set(key, { ...resultOf(change, isPast), isOutdated: true });
    }
  }
}

/** Chooses between a described value and the result of a change. */
function describedAfterChange(described: LastConfig, change: ConfigChange, isPast: IsBeforeMoment): LastConfig {
  const isReplaced = replaces(change, described);
  if (isReadDespite(change, described)) return { ...described, conflictsWith: 'change', isOutdated: isReplaced };
  if (!isReplaced) return described;
  return isUnknownListEdit(change) ? { ...described, isOutdated: true } : resultOf(change, isPast);
}

function resultOf(change: ConfigChange, isPast: IsBeforeMoment): LastConfig {
  const { key, to, isSecret, at } = change;
  return { key, ...to, isSecret, at, broker: null, isOutdated: false, ...readBackOf(change, isPast) };
}

/** Brings the configs without an override up to date with the levels that they inherit from. */
function withInheritedValues(query: Query, configs: readonly LastConfig[]): LastConfig[] {
  const { resource, levels, isPast } = query;
  const creation = resource.writes.findLast((write) => isCreation(write) && isAccepted(write) && isPast(write.sentAt));

  return configs.map((config) => {
    const mayInheritOtherValue = config.isSet === false && (config.source === null || levels.mayHaveChanged(resource, config.key));
    const updatedConfig = mayInheritOtherValue ? withParentChanges(query, config) : config;
    if (creation && updatedConfig.broker === CONTROLLER) return withDefaultOfBrokers(query, creation, updatedConfig);
    return updatedConfig;
  });
}

/** Marks a value as outdated if a request with an unknown outcome, or a change of a parent logger, may have replaced it. */
function withDoubtsMarked(query: Query, configs: readonly LastConfig[]): LastConfig[] {
  const { resource, isPast } = query;
  const unconfirmedWrites = resource.writes
    .filter((write) => mayBeApplied(write) && !isAccepted(write) && isPast(write.sentAt))
    .slice(-MAX_SEARCHED_ITEMS);

  return configs.map((config) => {
    const raisesDoubt = (write: ConfigWrite) => mayReplace(write, config) && !isSettledByOthers(query, write, config.key);
    const isInDoubt = unconfirmedWrites.some(raisesDoubt) || mayFollowAncestor(resource, config, isPast);
    return isInDoubt ? { ...config, isOutdated: true } : config;
  });
}

/** A value from a CreateTopics response, with the default of the brokers in place of the controller's. */
function withDefaultOfBrokers({ resource, levels, isPast }: Query, { server }: ConfigWrite, known: LastConfig): LastConfig {
  if (known.isSet !== false) return known;
  const actual = levels.defaultOfBrokers(resource, known.key, server, isPast);
  if (actual === null) return { ...known, defaultOf: 'controller' };
  return agree(known.key, actual, known) ? known : { ...known, ...actual, isDescribed: false, defaultOf: 'brokers' };
}

/** An entry, with what it lacks taken from the one before it; null if its value isn't known. */
function completedEntry(entry: ConfigEntry, before: ReportedConfig | undefined): ReportedConfig | null {
  if (entry.isMasked) {
    if (before?.source === entry.source) return before;
    return entry.value === null ? null : entry;
  }
  // DescribeConfigs v0 gives no source, so that of an earlier response is kept while the value stays.
  return !entry.source && before && isSameOrNull(entry.key, before.value, entry.value) ? before : entry;
}

/** Whether a value was described after a change whose result no response has. */
function isReadDespite({ conflictingRead, notAfter }: ConfigChange, known: LastConfig): boolean {
  return conflictingRead !== undefined && known.broker !== null && isAfter(known.at, notAfter);
}

/** What the responses say of a value that is derived from a change. */
function readBackOf(change: ConfigChange | undefined, isPast: IsBeforeMoment): Pick<LastConfig, 'isDescribed' | 'conflictsWith'> {
  const { firstShownAt = null, conflictingRead } = change ?? {};
  if (conflictingRead && isPast(conflictingRead.at)) return { isDescribed: false, conflictsWith: 'response' };
  return { isDescribed: firstShownAt !== null && isPast(firstShownAt) };
}

/** Whether a change came after a description, or so shortly before it that the broker had not applied it yet. */
function replaces(change: ConfigChange, described: LastConfig): boolean {
  if (isOnlyDescribed(change)) return false;
  const { to, at } = change;
  const isApplied = to.isSet === false ? !described.isSet : agree(change.key, to, described);
  return !isAfter(described.at, at) || (!isApplied && elapsed(at, described.at) < PROPAGATION_MILLIS);
}

/** Whether a later description lacks a key that was set. */
function isUnlistedSince({ descriptions }: ConfigResource, { key, to, at }: ConfigChange, isPast: IsBeforeMoment): boolean {
  const lacks = ({ configs, isComplete, absentKeys, last }: ResourceDescription) =>
    isPast(last) && elapsed(at, last) >= PROPAGATION_MILLIS && (isComplete ? !configs.get(key) : absentKeys.includes(key));
  return to.isSet === true && descriptions.slice(-MAX_SEARCHED_ITEMS).some(lacks);
}

/** Whether a request whose outcome is unknown may have replaced a value. */
function mayReplace(write: ConfigWrite, last: LastConfig): boolean {
  const edit = editOf(write, last.key);
  if (edit === null || (last.broker === null ? isAfter(last.at, write.sentAt) : elapsed(write.sentAt, last.at) >= PROPAGATION_MILLIS))
    return false;
  const { isSet, value } = afterEdit(write.resource, edit, last);
  return isSet ? last.isSet === false || !isSameValue(last.key, value, last.value) : last.isSet !== false;
}

/** Whether the response for another resource has shown a broker's level since a request whose outcome is unknown. */
function isSettledByOthers({ resource, levels, isPast }: Query, { sentAt }: ConfigWrite, key: string): boolean {
  if (resource.type !== BROKER) return false;
  const level = levels.level(key, ownSource(resource) ?? 0, resource.name);
  return level.isInDoubt(justAfter(sentAt)) && !level.isInDoubt(isPast);
}

/** The responses for other resources may show that the level of a broker, or of all brokers, has changed since. */
function addInferredChanges({ resource, levels, isPast }: Query, values: Map<string, LastConfig>): void {
  const writtenKeys = [...values.values()].filter(({ broker }) => broker === null).map(({ key }) => key);

  for (const key of new Set([...levels.dynamicKeys, ...writtenKeys])) {
    const config = values.get(key);
    const level = levels.level(key, ownSource(resource) ?? 0, resource.name);
    if (config && isInDoubtSince(level, config, isPast)) values.set(key, { ...config, isOutdated: true });

    const change = level.between(config ? justAfter(config.at) : THE_START, isPast).at(-1);
    const state = level.at(isPast, true);
    if (change === undefined || state.isSet === null) continue;

    // A value is replaced only if its level is known, and a new key is added only if it is set.
    const takesState = config ? config.isSet !== null : state.isSet;
    if (!takesState) continue;

    const isSecret = config?.isSecret ?? isSecretConfig(BROKER, key);
    const isDescribed = change.firstShownAt !== null;
    values.set(key, { key, ...state, isSecret, at: change.notAfter, broker: null, isDescribed, isOutdated: false });
  }
}

/** Whether a level is in doubt, unless it already was when a broker described the config. */
function isInDoubtSince(level: Level, config: LastConfig, isPast: IsBeforeMoment): boolean {
  if (!level.isInDoubt(isPast)) return false;
  return config.broker === null || !level.isInDoubt(justBefore(config.at));
}

/** A broker lists a replication throttle only while it is set, so it gains that key when it is set for all brokers. */
function addNewDefaults({ resource: { name }, levels, isPast }: Query, values: Map<string, LastConfig>): void {
  for (const key of dynamicOnlyKeys()) {
    if (values.has(key) || levels.level(key, DYNAMIC_BROKER_CONFIG, name).at(isPast).isSet !== false) continue;
    const level = levels.level(key, DYNAMIC_DEFAULT_BROKER_CONFIG, '');
    const change = level.between(THE_START, isPast).at(-1);
    const { isSet, value, source } = level.at(isPast);
    if (change === undefined || !isSet) continue;
    const at = effectiveFrom(change);
    const isDescribed = change.firstShownAt !== null;
    values.set(key, { key, value, source, isSet: false, isSecret: false, at, broker: null, isDescribed, isOutdated: false });
  }
}

function dynamicOnlyKeys(): string[] {
  return [...configKeys().keys()].filter((key) => configKey(BROKER, key)?.update === 'dynamic-only');
}

/** A value without an override, after the changes of the levels that it inherits from. */
function withParentChanges({ resource, levels, isPast }: Query, config: LastConfig): LastConfig {
  const { key, at, broker } = config;
  const preferredBrokers = levels.brokersLike(resource, broker);
  // A level below the value's own matters only once that one changes.
  const parents = preferredBrokers
    .flatMap((each) => levels.parents(resource, key, each))
    .filter(({ source }) => config.source === null || source <= config.source);

  const isApplied: IsBeforeMoment = (packet) => elapsed(packet, at) >= PROPAGATION_MILLIS;
  const lastEvent = eventsBetween(parents, isApplied, isPast).at(-1);
  const isInDoubt = parents.some((level) => level.isInDoubt(isPast));
  if (lastEvent === undefined && !isInDoubt && config.source !== null) return config;

  const [inheritedValue] = levels.candidates(resource, key, isPast, preferredBrokers);
  if (inheritedValue !== undefined && confirms(inheritedValue, config)) return config;

  const changedAt = lastEvent ? effectiveFrom(lastEvent.change) : at;
  const hasChangedSince = isAfter(changedAt, at);
  // On servers other than Apache Kafka, each topic may have a default of its own. So one that another resource showed is not taken over.
  const isInferredDefault = lastEvent?.change.madeBy === null && lastEvent.level.source >= STATIC_BROKER_CONFIG;
  if (inheritedValue === undefined || isInferredDefault) return { ...config, isOutdated: hasChangedSince || isInDoubt };

  if (lastEvent && isReadDespite(lastEvent.change, config)) return { ...config, conflictsWith: 'change', isOutdated: true };
  return { ...config, ...inheritedValue, at: hasChangedSince ? changedAt : at, broker: null, ...readBackOf(lastEvent?.change, isPast) };
}

/** Whether a config already has the inherited value. A null agrees with any value, so it confirms only a secret or another null. */
function confirms(inherited: ConfigValue, config: LastConfig): boolean {
  if (config.source === null || !agree(config.key, inherited, config)) return false;
  return inherited.value !== null || config.isSecret || config.value === null;
}
