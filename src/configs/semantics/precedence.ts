// Kafka stores a config on several levels, and a broker uses the highest one that is set (KIP-226):
//
//   a topic or group  >  one broker  >  all brokers  >  the broker's file  >  the default
//
// A level is identified by a key and a code of `configSources`. A request writes one level. This file says what a response shows of them.

import type { Resource } from '../../protocol/decode/resources.ts';
import {
  BROKER,
  DEFAULT_CONFIG,
  DYNAMIC_BROKER_CONFIG,
  DYNAMIC_DEFAULT_BROKER_CONFIG,
  STATIC_BROKER_CONFIG,
} from '../../protocol/schema/enums.ts';
import { fallbackKeys, inMillis, type Synonym } from './synonyms.ts';
import { isClusterDefault, ownSource } from './values.ts';

/** The levels of a broker's key, highest first. */
export const BROKER_SOURCES = [DYNAMIC_BROKER_CONFIG, DYNAMIC_DEFAULT_BROKER_CONFIG, STATIC_BROKER_CONFIG, DEFAULT_CONFIG] as const;

/** The state of one level. The value of a secret is null even if the level is set. */
export interface ShownLevel extends Synonym {
  readonly source: number;
  readonly isSet: boolean;
}

/** The position of a level, from 1 for the highest. It is the source's code, except for groups and client metrics, whose codes came later. */
export function rankOf(source: number): number {
  return source > DEFAULT_CONFIG ? 1 : source;
}

/**
 * What one entry of a response shows of the levels of `brokerKey`, the broker's key that it is or inherits from. The levels above the
 * entry's source are not set. Those below it are known only from the synonyms, which are null if the response has none.
 *
 * Kafka calls a value that comes from a key in another unit a default: with `log.retention.hours` in its file, a broker describes a topic's
 * `retention.ms` as DEFAULT_CONFIG (`ConfigHelper.configSynonyms`). So the default of `log.retention.ms` may differ between brokers.
 */
export function levelsShownBy(resource: Resource, brokerKey: string, entry: Synonym, synonyms: readonly Synonym[] | null): ShownLevel[] {
  if (!entry.source) return [];

  const resourceRank = rankOf(ownSource(resource) ?? 0);
  const entryRank = rankOf(entry.source);
  const sources = BROKER_SOURCES.filter((source) => source >= resourceRank);
  const levels = sources
    .filter((source) => source <= entryRank)
    .map((source) => shownLevel(brokerKey, source, source === entryRank ? entry : undefined));

  // The synonyms of a default for all brokers leave out the lower levels (`ConfigHelper.createBrokerConfigEntry`).
  if (synonyms === null || isClusterDefault(resource)) return levels;

  const lowerSources = sources.filter((source) => source > entryRank);
  return [...levels, ...levelsInSynonyms(brokerKey, lowerSources, synonyms)];
}

/** What synonyms show of the given levels of `brokerKey`, and of the keys that it falls back on. */
function levelsInSynonyms(brokerKey: string, sources: readonly number[], synonyms: readonly Synonym[]): ShownLevel[] {
  const otherKeys = fallbackKeys(BROKER, brokerKey).filter((key) => key !== brokerKey);
  const isDefault = ({ key, source }: Synonym) => (otherKeys.includes(key) ? hasUnits(brokerKey) : source === DEFAULT_CONFIG);
  const levels: ShownLevel[] = [];

  for (const source of sources) {
    if (source === DEFAULT_CONFIG) {
      const synonym = synonyms.find(isDefault);
      // Brokers list the keys in other units only while `brokerKey` is set, so a missing default shows nothing.
      if (synonym === undefined) continue;
      levels.push(shownLevel(brokerKey, source, { value: synonym.key === brokerKey ? synonym.value : inMillis(synonym) }));
    } else {
      const synonym = synonyms.find((each) => each.source === source && !otherKeys.includes(each.key));
      levels.push(shownLevel(brokerKey, source, synonym));
    }
  }

  for (const synonym of synonyms) {
    if (synonym.source && otherKeys.includes(synonym.key)) levels.push(shownLevel(synonym.key, synonym.source, synonym));
  }
  return levels;
}

/** A level without a `setting` is not set. */
function shownLevel(key: string, source: number, setting: Pick<Synonym, 'value'> | undefined): ShownLevel {
  return { key, source, value: setting?.value ?? null, isSet: setting !== undefined };
}

/** Whether a broker's key is in milliseconds, and falls back on other keys: `log.retention.ms` on `log.retention.hours`. */
export function hasUnits(brokerKey: string): boolean {
  const keys = fallbackKeys(BROKER, brokerKey);
  return keys.length > 1 && keys[0] === brokerKey && brokerKey.startsWith('log.');
}
