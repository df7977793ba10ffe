// A broker builds an entry of a DescribeConfigs response in two steps (`ConfigHelper.describeConfigs`). It reads the value first. Then it
// looks up the source and the synonyms, which waits while it applies a change of its dynamic configs (`DynamicBrokerConfig.lock`). Such an
// entry is half applied: it has the old value with the new source. No level ever had that combination.

import { configKey } from '../../protocol/schema/config-keys.ts';
import { isSameOrNull, isSameValue } from '../../protocol/schema/config-verdicts.ts';
import { BROKER, DEFAULT_CONFIG } from '../../protocol/schema/enums.ts';
import { inMillis, type Synonym } from './synonyms.ts';
import { isPlaceholder, isSetOnBrokers, isStaticOrDefault } from './values.ts';

/** A config in a response. */
export interface DescribedConfig extends Synonym {
  readonly isSensitive: boolean;
  /** Empty unless the request asked for them. */
  readonly synonyms: readonly Synonym[];
}

/** Whether two responses of one broker prove that the config in the later one is half applied. */
export function isHalfApplied(before: DescribedConfig, config: DescribedConfig): boolean {
  return mayBeHalfApplied(before, config) && fitsSource(before, config) === false;
}

/** Whether a config has kept its value, and is or was set dynamically on the brokers. */
export function mayBeHalfApplied(before: DescribedConfig, config: DescribedConfig): boolean {
  if (config.isSensitive || !before.source || !config.source) return false;
  return (isSetOnBrokers(before) || isSetOnBrokers(config)) && isSameOrNull(config.key, before.value, config.value);
}

/** Whether the source of `config` really has its value. Null if neither response shows that. */
export function fitsSource(before: DescribedConfig, config: DescribedConfig): boolean | null {
  const { key, value, source } = config;
  // A broker lists a replication throttle only while it is set.
  if (source === DEFAULT_CONFIG && configKey(BROKER, key)?.update === 'dynamic-only') return false;

  // A broker lists `log.retention.hours` only while `log.retention.ms` is set. So only the earlier response shows what a deletion uncovers.
  const uncovered = isStaticOrDefault(config) ? before.synonyms.find(isStaticOrDefault) : undefined;
  const synonym = config.synonyms.find((each) => each.source === source) ?? uncovered;
  if (synonym === undefined || synonym.value === null || isPlaceholder(synonym.value)) return null;

  return isSameValue(key, synonym.key === key ? synonym.value : inMillis(synonym), value);
}
