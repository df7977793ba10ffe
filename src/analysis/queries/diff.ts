import { groupByFields, unique } from '../../base/collections.ts';
import type { ConfigEntry } from '../../configs/config-set.ts';
import { type ConfigChange, type ConfigResource, mayHaveEffect, type ResourceDescription } from '../../configs/facts.ts';
import type { LastConfig } from '../../configs/last-values.ts';
import { justAfter } from '../../configs/level.ts';
import { isSecretEntry } from '../../configs/secret-classifier.ts';
import { ownSource } from '../../configs/values.ts';
import { allDescriptions } from '../../configs/writes.ts';
import type { DifferenceRow, SideValue } from '../../contract/rows.ts';
import { isoTime } from '../../contract/time.ts';
import { nanosSince } from '../../filters/moment.ts';
import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import type { Resource } from '../../protocol/decode/resources.ts';
import { hasChanged, isDefaultConfig } from '../../protocol/schema/config-verdicts.ts';
import { BROKER, TOPIC } from '../../protocol/schema/enums.ts';
import { compareTimes, isAfter } from '../../request/instants.ts';
import type { Server } from '../../request/server.ts';
import { serverAt } from '../entities/servers.ts';
import type { Model } from '../model/model.ts';
import { chosenChanges } from '../scope/chosen-changes.ts';
import type { Scope } from '../scope/scope.ts';
import { type ConfigOptions, resourceMembers, sourced } from './config-members.ts';
import type { DiffSide } from './diff-side.ts';

/** One side of a comparison, with the model that was built from its captures. */
export interface Side {
  readonly side: DiffSide;
  readonly model: Model;
  readonly scope: Scope;
}

/** The differences between two sides, and counts of what could and could not be compared. */
export interface Comparison {
  readonly rows: readonly DifferenceRow[];
  /** The number of configs that both sides described. */
  readonly compared: number;
  /** `onlyLeft` and `onlyRight` count resources that only one side described; `neverAsked` counts configs that are unknown on one side. */
  readonly onlyLeft: number;
  readonly onlyRight: number;
  readonly neverAsked: number;
  /** The number of configs that were altered after a side last described them, so that the side's value is out of date. */
  readonly outdated: number;
  /** Their keys, each once. */
  readonly outdatedKeys: readonly string[];
  /** Some of them were described after their change, but without its result. */
  readonly hasConflictingRead: boolean;
}

type DiffOptions = Omit<ConfigOptions, 'packets' | 'scope'>;

interface Seen {
  readonly entry: ConfigEntry;
  /** Differs from `entry` for a key in milliseconds whose value comes from a key in another unit. */
  readonly inEffect: ConfigEntry;
  readonly at: PacketPosition;
}

/** The last value of each key. */
interface Snapshot {
  readonly configs: ReadonlyMap<string, Seen>;
  readonly isComplete: boolean;
}

/** A resource as one side described it. */
interface Described {
  readonly side: Side;
  readonly resource: ConfigResource;
  readonly descriptions: readonly ResourceDescription[];
}

/** The left and the right value. */
type Pair<Value> = readonly [Value, Value];

/** A value is undefined if its side listed all keys, but not this one. */
interface Difference {
  readonly key: string;
  readonly values: Pair<Seen | undefined>;
}

interface ResourceComparison extends Pick<Comparison, 'compared' | 'neverAsked'> {
  readonly differences: readonly Difference[];
}

/** The resources that a side described. */
export function resourcesOf(side: Side): ConfigResource[] {
  return [...side.model.configs.resources()].filter(
    (resource) => side.scope.hasResource(resource) && descriptionsOf(side, resource).length > 0,
  );
}

/** Compares the resources that both sides described, in value and source. */
export function compare(left: Side, right: Side, options: DiffOptions): Comparison {
  const lefts = resourcesOf(left);
  const rights = new Set(resourcesOf(right));
  const rows: DifferenceRow[] = [];
  let shared = 0;
  let compared = 0;
  let neverAsked = 0;
  const rightName = resourceNameOf(right.side);
  for (const resource of lefts) {
    const other = right.model.configs.get(resource.type, rightName ?? resource.name);
    if (other === undefined || !rights.has(other)) continue;
    shared++;
    const names = rightName === null ? {} : { [resource.type === TOPIC ? 'topics' : 'brokers']: [resource.name, other.name] };
    const result = compareResource(describedBy(left, resource), describedBy(right, other));
    compared += result.compared;
    neverAsked += result.neverAsked;
    for (const { key, values } of result.differences) {
      if (options.onlySet && values.every((seen) => !seen || isDefaultConfig(resource.type, seen.entry))) continue;
      const [one = null, two = null] = values.map((seen) => seen && sideValue(resource, seen, options));
      rows.push({ type: 'difference', ...resourceMembers(resource), key, left: one, right: two, ...names });
    }
  }
  const outdated = [left, right].flatMap((side) => [...alteredIn(side), ...inheritedIn(side)]);
  return {
    rows: rows.sort(byName),
    compared,
    neverAsked,
    outdated: unique(outdated, ({ resource, key }) => `${resource.type} ${resource.name} ${key}`).length,
    outdatedKeys: unique(outdated, ({ key }) => key).sort(),
    hasConflictingRead: outdated.some(({ isReadAgain }) => isReadAgain),
    onlyLeft: lefts.length - shared,
    onlyRight: rights.size - shared,
  };
}

function describedBy(side: Side, resource: ConfigResource): Described {
  return { side, resource, descriptions: descriptionsOf(side, resource) };
}

function compareResource(left: Described, right: Described): ResourceComparison {
  const { scope } = left.side;
  const { configs } = left.descriptions[0] as ResourceDescription;
  const areIdentical = [...left.descriptions, ...right.descriptions].every((description) => description.configs === configs);
  if (areIdentical) return { differences: [], compared: configs.entries.filter(({ key }) => scope.hasKey(key)).length, neverAsked: 0 };

  const differences: Difference[] = [];
  let compared = 0;
  let neverAsked = 0;
  for (const [key, pairs] of comparableValues(left, right)) {
    if (pairs.length === 0) neverAsked++;
    else compared++;
    const values = pairs.find(([one, two]) => differ(one?.entry, two?.entry) && differ(one?.inEffect, two?.inEffect));
    if (values !== undefined) differences.push({ key, values });
  }
  return { differences, compared, neverAsked };
}

/** For each selected key, the pairs of values that should be equal. There are none if a side never asked for the key. */
function* comparableValues(left: Described, right: Described): Generator<[key: string, pairs: Difference['values'][]]> {
  const whole: Pair<Snapshot> = [snapshotOf(left), snapshotOf(right)];
  const ofBrokers = snapshotsOfSharedBrokers(left, right);
  const isOneCluster = clustersOf(left) === 1 && clustersOf(right) === 1;
  for (const key of new Set([whole, ...ofBrokers].flat().flatMap(({ configs }) => [...configs.keys()]))) {
    if (!left.side.scope.hasKey(key)) continue;
    // An override is the same on all brokers of a cluster. Defaults may differ between brokers, so they are compared broker by broker.
    const isOverride = isOneCluster && whole.some(({ configs }) => configs.get(key)?.entry.source === ownSource(left.resource));
    const pairs = isOverride || ofBrokers.length === 0 ? [whole] : ofBrokers;
    const known = pairs.filter((pair) => pair.every(({ isComplete, configs }) => isComplete || configs.has(key)));
    yield [key, known.map(([one, two]) => [one.configs.get(key), two.configs.get(key)])];
  }
}

function snapshotsOfSharedBrokers(left: Described, right: Described): Pair<Snapshot>[] {
  const rights = byBroker(right);
  return [...byBroker(left)].flatMap(([id, one]) => {
    const other = rights.get(id);
    return other === undefined ? [] : [[one, other] as const];
  });
}

function sideValue({ type }: Resource, { inEffect, at }: Seen, { showSecrets }: DiffOptions): SideValue {
  const isSensitive = isSecretEntry(inEffect);
  return Object.assign(sourced(type, inEffect, isSensitive && !showSecrets), { time: isoTime(at), isSensitive });
}

/** Null unless the side is one broker or one topic. */
function resourceNameOf(side: DiffSide): string | null {
  if (side.kind === 'broker') return side.broker;
  if (side.kind === 'topic') return side.topic;
  return null;
}

function includes({ side, scope }: Side, { type, name }: Resource, server: Server, at: PacketPosition): boolean {
  if (side.kind === 'time') return nanosSince(side.moment, at, scope.start) <= 0;
  if (side.kind === 'broker') return type === BROKER && name === side.broker;
  if (side.kind !== 'topic') return side.kind === 'capture' || server.address === side.server;
  if (type !== TOPIC || name !== side.topic) return false;
  const { servers } = scope.model.configs.history;
  if (side.cluster === null || side.cluster === servers.clusterIdOf(server)) return true;
  const named = serverAt(scope.model, side.cluster);
  return servers.isOneCluster(named, server) && servers.clusterOf(named) === servers.clusterOf(server);
}

/** The unambiguous names (`topic:NAME@CLUSTER`) of a side's topic, one for each cluster that has a topic of this name. */
export function qualifiedTopicNames(side: Side): string[] {
  const { configs } = side.model;
  const resource = side.side.kind === 'topic' ? configs.get(TOPIC, side.side.topic) : undefined;
  if (resource === undefined) return [];
  return unique(descriptionsOf(side, resource), ({ server }) => `topic:${resource.name}@${configs.history.servers.clusterOf(server)}`);
}

/** The descriptions of a resource that belong to a side, in the order of their last responses. */
function descriptionsOf(side: Side, resource: ConfigResource): ResourceDescription[] {
  const all = side.side.kind === 'topic' ? allDescriptions(resource) : resource.descriptions;
  const own = all.filter(({ server, last }) => side.scope.hasPacket(last) && includes(side, resource, server, last));
  return own.sort((one, other) => compareTimes(one.last, other.last));
}

interface Config extends Pick<ConfigChange, 'resource' | 'key'> {
  readonly isReadAgain: boolean;
}

/** The configs of a side whose last change none of its descriptions shows. */
function alteredIn(side: Side): Config[] {
  if (side.side.kind === 'server') return [];
  const isOfSide = ({ resource, server, notAfter }: ConfigChange) => includes(side, resource, server, notAfter);
  const altered = chosenChanges(side.scope).filter((change) => {
    const { resource, key, op, next, shownAt } = change;
    if (!mayHaveEffect(change) || op === 'CREATE' || !isOfSide(change) || (next !== null && isOfSide(next))) return false;
    // The response that showed the change may be that of a topic which inherits the value.
    const shows = ({ configs, isComplete, absentKeys, server, last }: ResourceDescription) =>
      shownAt !== null &&
      !isAfter(shownAt, last) &&
      (isComplete || configs.get(key) !== undefined || absentKeys.includes(key)) &&
      includes(side, resource, server, last) &&
      side.scope.overlaps(last);
    return !side.model.configs.get(resource.type, resource.name)?.descriptions.some(shows);
  });
  return altered.map(({ resource, key, conflictingRead }) => ({ resource, key, isReadAgain: conflictingRead !== undefined }));
}

/** The configs of one broker or topic that inherit a value which has changed since they were described. */
function inheritedIn(side: Side): Config[] {
  if (side.side.kind !== 'broker' && side.side.kind !== 'topic') return [];
  const { model, scope } = side;
  return resourcesOf(side).flatMap((whole) => {
    const descriptions = descriptionsOf(side, whole);
    const { server } = descriptions.at(-1) as ResourceDescription;
    const resource = model.configs.get(whole.type, whole.name, server) ?? whole;
    const { configs } = snapshotOf({ side, resource, descriptions });
    const isReplaced = (last: LastConfig) => {
      const entry = configs.get(last.key)?.inEffect;
      return entry !== undefined && last.isSet === false && (last.isOutdated || (last.broker === null && hasChanged(entry, last)));
    };
    const values = model.configs.history.lastConfigs({ resource, server }, (at) => scope.overlaps(at, null));
    return values
      .filter((last) => scope.hasKey(last.key) && isReplaced(last))
      .map(({ key, conflictsWith }) => ({ resource, key, isReadAgain: conflictsWith === 'change' }));
  });
}

function clustersOf({ side: { model }, descriptions }: Described): number {
  return new Set(descriptions.map(({ server }) => model.configs.history.servers.clusterOf(server))).size;
}

function byBroker({ side, resource, descriptions }: Described): Map<string, Snapshot> {
  const idOf = ({ server }: ResourceDescription) => side.model.configs.history.servers.of(server).id;
  return new Map(groupByFields(descriptions, idOf).map((group) => [idOf(group[0]), snapshotOf({ side, resource, descriptions: group })]));
}

function snapshotOf({ side, resource, descriptions }: Described): Snapshot {
  let configs = new Map<string, Seen>();
  for (const description of descriptions) {
    const before = configs;
    if (description.isComplete) configs = new Map();
    for (const entry of description.configs.entries) {
      // DescribeConfigs v0 has no config source. If it repeats the known value, keep the source from the earlier response.
      const known = entry.source === null ? before.get(entry.key)?.entry : undefined;
      const actual = known?.value === entry.value ? known : onBrokers(side, resource, description, entry);
      configs.set(entry.key, { entry: actual, inEffect: description.configs.inEffect(resource, actual), at: description.last });
    }
  }
  return { configs, isComplete: descriptions.some(({ isComplete }) => isComplete) };
}

/** An entry of a CreateTopics response gets the default of the brokers in place of the controller's, where that is known. */
function onBrokers({ model }: Side, resource: Resource, { isOfController, server, last }: ResourceDescription, entry: ConfigEntry) {
  if (!isOfController || entry.source === ownSource(resource)) return entry;
  const actual = model.configs.history.levelsAt(server).defaultOfBrokers(resource, entry.key, server, justAfter(last));
  return actual === null ? entry : { ...entry, value: actual.value, source: actual.source };
}

function differ(one: ConfigEntry | undefined, other: ConfigEntry | undefined): boolean {
  if (one === undefined || other === undefined) return one !== other;
  return one.isMasked || other.isMasked ? one.source !== other.source : hasChanged(one, other);
}

function byName(one: DifferenceRow, other: DifferenceRow): number {
  return one.resourceType - other.resourceType || compareTexts(one.resourceName, other.resourceName) || compareTexts(one.key, other.key);
}

function compareTexts(one: string, other: string): number {
  if (one === other) return 0;
  return one < other ? -1 : 1;
}
