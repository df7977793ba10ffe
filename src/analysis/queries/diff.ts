import { groupBy, unique } from '../../base/collections.ts';
import type { ConfigEntry } from '../../configs/config-set.ts';
import type { ConfigResource, ResourceDescription } from '../../configs/facts.ts';
import { isSecretEntry } from '../../configs/secret-classifier.ts';
import { ownSource } from '../../configs/values.ts';
import type { DifferenceRow, SideValue } from '../../contract/rows.ts';
import { isoTime } from '../../contract/time.ts';
import type { Resource } from '../../protocol/decode/resources.ts';
import { hasChanged, isDefaultConfig } from '../../protocol/schema/config-verdicts.ts';
import { TOPIC } from '../../protocol/schema/enums.ts';
import { type ConfigOptions, resourceMembers, sourcedValue } from './config-members.ts';
import { outdatedConfigs } from './diff-outdated.ts';
import type { DiffSide } from './diff-side.ts';
import {
  type ComparedSide,
  type ConfigSnapshot,
  descriptionsOf,
  type SideResource,
  type SnapshotValue,
  snapshotOf,
} from './diff-snapshots.ts';

// `diff` compares the configs of two "sides", such as two captures, times, brokers or topics. A "description" is a DescribeConfigs result
// for one resource, and a "snapshot" has the last value of each key over several descriptions.

/** The differences between two sides, and counts of what could and could not be compared. */
export interface ConfigComparison {
  readonly rows: readonly DifferenceRow[];
  /** The number of configs that both sides described. */
  readonly compared: number;
  /** The numbers of resources that only one side described. */
  readonly onlyLeft: number;
  readonly onlyRight: number;
  /** The number of configs that are unknown on one side. */
  readonly neverAsked: number;
  /** The number of configs that were altered after a side last described them, so that the side's value is out of date. */
  readonly outdated: number;
  /** Their keys, each once. */
  readonly outdatedKeys: readonly string[];
  /** An outdated config was described again after its change, but the response did not show the new value. */
  readonly hasConflictingRead: boolean;
}

type DiffOptions = Omit<ConfigOptions, 'packets' | 'scope'>;

interface Pair<Value> {
  readonly left: Value;
  readonly right: Value;
}

/** A value is undefined if its side listed all keys, but not this one. */
type ValuePair = Pair<SnapshotValue | undefined>;

interface Difference extends ValuePair {
  readonly key: string;
}

interface ResourceComparison extends Pick<ConfigComparison, 'compared' | 'neverAsked'> {
  readonly differences: readonly Difference[];
}

/** The resources that a side described. */
export function resourcesOf(side: ComparedSide): ConfigResource[] {
  return [...side.model.configs.resources()].filter(
    (resource) => side.scope.selectsResource(resource) && descriptionsOf(side, resource).length > 0,
  );
}

/** The unambiguous names (`topic:NAME@CLUSTER`) of a side's topic, one for each cluster that has a topic of this name. */
export function qualifiedTopicNames(side: ComparedSide): string[] {
  if (side.selector.kind !== 'topic') return [];

  const { configs } = side.model;
  const resource = configs.get(TOPIC, side.selector.topic);
  if (resource === undefined) return [];
  return unique(descriptionsOf(side, resource), ({ server }) => `topic:${resource.name}@${configs.history.servers.clusterOf(server)}`);
}

/** Compares the resources that both sides described, in value and source. */
export function compare(left: ComparedSide, right: ComparedSide, options: DiffOptions): ConfigComparison {
  const leftResources = resourcesOf(left);
  const rightResources = new Set(resourcesOf(right));
  // Resources are paired by name, unless each side names its own, as in `broker:1` against `broker:2`.
  const rightName = resourceNameOf(right.selector);

  const rows: DifferenceRow[] = [];
  let pairedCount = 0;
  let compared = 0;
  let neverAsked = 0;
  for (const resource of leftResources) {
    const counterpart = right.model.configs.get(resource.type, rightName ?? resource.name);
    if (counterpart === undefined || !rightResources.has(counterpart)) continue;

    const result = compareResource(describedBy(left, resource), describedBy(right, counterpart));
    pairedCount++;
    compared += result.compared;
    neverAsked += result.neverAsked;

    const names = rightName === null ? {} : bothNames(resource, counterpart);
    for (const difference of result.differences) {
      if (options.onlySet && hasOnlyDefaults(resource, difference)) continue;
      rows.push({
        type: 'difference',
        ...resourceMembers(resource),
        key: difference.key,
        left: sideValue(resource, difference.left, options),
        right: sideValue(resource, difference.right, options),
        ...names,
      });
    }
  }

  const outdated = [...outdatedConfigs(left, leftResources), ...outdatedConfigs(right, [...rightResources])];
  return {
    rows: rows.sort(byName),
    compared,
    neverAsked,
    outdated: unique(outdated, ({ resource, key }) => `${resource.type} ${resource.name} ${key}`).length,
    outdatedKeys: unique(outdated, ({ key }) => key).sort(),
    hasConflictingRead: outdated.some(({ hasConflictingRead }) => hasConflictingRead),
    onlyLeft: leftResources.length - pairedCount,
    onlyRight: rightResources.size - pairedCount,
  };
}

/** Null unless the side is one broker or one topic. */
function resourceNameOf(side: DiffSide): string | null {
  if (side.kind === 'broker') return side.broker;
  if (side.kind === 'topic') return side.topic;
  return null;
}

function describedBy(side: ComparedSide, resource: ConfigResource): SideResource {
  return { side, resource, descriptions: descriptionsOf(side, resource) };
}

function compareResource(left: SideResource, right: SideResource): ResourceComparison {
  // Responses with equal contents share one `configs` object. If all have the same object, nothing can differ, and no snapshots are needed.
  // Each side has at least one description, since `resourcesOf` selected the resource.
  const { scope } = left.side;
  const { configs } = left.descriptions[0] as ResourceDescription;
  const areIdentical = [...left.descriptions, ...right.descriptions].every((description) => description.configs === configs);
  if (areIdentical) return { differences: [], compared: configs.entries.filter(({ key }) => scope.selectsKey(key)).length, neverAsked: 0 };

  const differences: Difference[] = [];
  let compared = 0;
  let neverAsked = 0;
  for (const { key, pairs } of comparableValues(left, right)) {
    if (pairs.length === 0) neverAsked++;
    else compared++;

    const differingPair = pairs.find(valuesDiffer);
    if (differingPair !== undefined) differences.push({ key, ...differingPair });
  }
  return { differences, compared, neverAsked };
}

/** For each selected key, the pairs of values that should be equal. There are none if a side never asked for the key. */
function* comparableValues(left: SideResource, right: SideResource): Generator<{ key: string; pairs: ValuePair[] }> {
  // The overall pair merges the responses of all brokers on each side. A broker pair has the responses of just one broker.
  const overallPair = { left: snapshotOf(left), right: snapshotOf(right) };
  const brokerPairs = snapshotsOfSharedBrokers(left, right);
  const keys = new Set([overallPair, ...brokerPairs].flatMap((pair) => [...pair.left.configs.keys(), ...pair.right.configs.keys()]));
  const hasOneClusterPerSide = countClusters(left) === 1 && countClusters(right) === 1;

  for (const key of keys) {
    if (!left.side.scope.selectsKey(key)) continue;

    // An override, which is set on the resource itself, is the same whichever broker of a cluster reports it. Defaults may differ between
    // brokers, so each broker is compared with itself. If no broker answered on both sides, only the overall pair is left.
    const isOverride = [overallPair.left, overallPair.right].some(
      ({ configs }) => configs.get(key)?.entry.source === ownSource(left.resource),
    );
    const isSameOnAllBrokers = isOverride && hasOneClusterPerSide;
    const snapshotPairs = isSameOnAllBrokers || brokerPairs.length === 0 ? [overallPair] : brokerPairs;

    const pairs = snapshotPairs
      .filter((pair) => coversKey(pair.left, key) && coversKey(pair.right, key))
      .map((pair) => ({ left: pair.left.configs.get(key), right: pair.right.configs.get(key) }));
    yield { key, pairs };
  }
}

/** A pair for each broker that answered on both sides. */
function snapshotsOfSharedBrokers(left: SideResource, right: SideResource): Pair<ConfigSnapshot>[] {
  const rightSnapshots = snapshotsByBroker(right);
  return [...snapshotsByBroker(left)].flatMap(([brokerId, leftSnapshot]) => {
    const rightSnapshot = rightSnapshots.get(brokerId);
    return rightSnapshot === undefined ? [] : { left: leftSnapshot, right: rightSnapshot };
  });
}

function snapshotsByBroker({ side, resource, descriptions }: SideResource): Map<string, ConfigSnapshot> {
  const byBroker = groupBy(descriptions, ({ server }) => side.model.configs.history.servers.of(server).id);
  return new Map(Array.from(byBroker, ([brokerId, group]) => [brokerId, snapshotOf({ side, resource, descriptions: group })]));
}

function countClusters({ side: { model }, descriptions }: SideResource): number {
  return unique(descriptions, ({ server }) => model.configs.history.servers.clusterOf(server)).length;
}

function coversKey({ isComplete, configs }: ConfigSnapshot, key: string): boolean {
  return isComplete || configs.has(key);
}

/**
 * The values must differ both as listed and in effect. For example, `log.retention.ms` is listed as null while `log.retention.hours`
 * applies. If only the hours differ, the difference is reported for that key, and not again for `log.retention.ms`.
 */
function valuesDiffer({ left, right }: ValuePair): boolean {
  return entriesDiffer(left?.entry, right?.entry) && entriesDiffer(left?.inEffect, right?.inEffect);
}

function entriesDiffer(one: ConfigEntry | undefined, other: ConfigEntry | undefined): boolean {
  if (one === undefined || other === undefined) return one !== other;
  // While `log.retention.ms` is set dynamically, a broker reports Kafka's default for `log.retention.hours` instead of the value in its
  // file. Such a value is "masked", and only its source can be compared.
  if (one.isMasked || other.isMasked) return one.source !== other.source;
  return hasChanged(one, other);
}

function bothNames(left: Resource, right: Resource): Pick<DifferenceRow, 'topics' | 'brokers'> {
  return left.type === TOPIC ? { topics: [left.name, right.name] } : { brokers: [left.name, right.name] };
}

function hasOnlyDefaults({ type }: Resource, { left, right }: ValuePair): boolean {
  return [left, right].every((value) => value === undefined || isDefaultConfig(type, value.entry));
}

function sideValue({ type }: Resource, value: SnapshotValue | undefined, { showSecrets }: DiffOptions): SideValue | null {
  if (value === undefined) return null;

  const isSensitive = isSecretEntry(value.inEffect);
  return Object.assign(sourcedValue(type, value.inEffect, isSensitive && !showSecrets), { time: isoTime(value.at), isSensitive });
}

function byName(one: DifferenceRow, other: DifferenceRow): number {
  return one.resourceType - other.resourceType || compareTexts(one.resourceName, other.resourceName) || compareTexts(one.key, other.key);
}

function compareTexts(one: string, other: string): number {
  if (one === other) return 0;
  return one < other ? -1 : 1;
}
