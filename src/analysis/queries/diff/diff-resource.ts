// Compares the configs of one resource on the two sides of `diff`. A "description" is a DescribeConfigs result for the resource, and a
// "snapshot" has the last value of each key over several descriptions.

import { groupBy, unique } from '../../../base/collections.ts';
import type { ConfigEntry } from '../../../configs/config-set.ts';
import type { ResourceDescription } from '../../../configs/facts.ts';
import { ownSource } from '../../../configs/values.ts';
import { hasChanged } from '../../../protocol/schema/config-verdicts.ts';
import { type ConfigSnapshot, type SideResource, type SnapshotValue, snapshotOf } from './diff-snapshots.ts';

interface Pair<Value> {
  readonly left: Value;
  readonly right: Value;
}

/** A value is undefined if its side listed all keys, but not this one. */
export type ValuePair = Pair<SnapshotValue | undefined>;

interface Difference extends ValuePair {
  readonly key: string;
}

interface ResourceComparison {
  /** The number of keys that are known on both sides. */
  readonly compared: number;
  /** The number of keys that one side never asked for. */
  readonly neverAsked: number;
  readonly differences: readonly Difference[];
}

export function compareResource(left: SideResource, right: SideResource): ResourceComparison {
  // Each side has at least one description.
  const { configs } = left.descriptions[0] as ResourceDescription;

  // A shortcut that needs no snapshots: responses with equal contents share one `configs` object.
  const areIdentical = [...left.descriptions, ...right.descriptions].every((description) => description.configs === configs);
  if (areIdentical) {
    const selectedEntries = configs.entries.filter(({ key }) => left.side.scope.selectsKey(key));
    return { differences: [], compared: selectedEntries.length, neverAsked: 0 };
  }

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
  const allBrokersPair = { left: snapshotOf(left), right: snapshotOf(right) };
  const perBrokerPairs = snapshotsOfSharedBrokers(left, right);
  const keys = new Set([allBrokersPair, ...perBrokerPairs].flatMap((pair) => [...pair.left.configs.keys(), ...pair.right.configs.keys()]));
  const hasOneClusterPerSide = countClusters(left) === 1 && countClusters(right) === 1;

  const snapshotsToCompare = (key: string): Pair<ConfigSnapshot>[] => {
    // All brokers of a cluster report the same value for an override, which is set on the resource itself.
    const hasOverride = ({ configs }: ConfigSnapshot) => configs.get(key)?.entry.source === ownSource(left.resource);
    const isOverride = hasOverride(allBrokersPair.left) || hasOverride(allBrokersPair.right);
    if (isOverride && hasOneClusterPerSide) return [allBrokersPair];

    // Other values may differ between brokers, so each broker is compared with itself if possible.
    return perBrokerPairs.length > 0 ? perBrokerPairs : [allBrokersPair];
  };

  for (const key of keys) {
    if (left.side.scope.selectsKey(key)) yield { key, pairs: valuePairsOf(key, snapshotsToCompare(key)) };
  }
}

function valuePairsOf(key: string, snapshots: readonly Pair<ConfigSnapshot>[]): ValuePair[] {
  return snapshots
    .filter(({ left, right }) => coversKey(left, key) && coversKey(right, key))
    .map(({ left, right }) => ({ left: left.configs.get(key), right: right.configs.get(key) }));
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
