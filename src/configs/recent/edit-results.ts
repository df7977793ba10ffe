// Compares a described config with what a write should have made of it.

import type { Resource } from '../../protocol/decode/resources.ts';
import { listenerConfig } from '../../protocol/schema/broker-configs.ts';
import { isPseudonym, mayBeDescribedAs } from '../../protocol/schema/config-verdicts.ts';
import { BROKER_LOGGER, DYNAMIC_DEFAULT_BROKER_CONFIG } from '../../protocol/schema/enums.ts';
import { rankOf } from '../semantics/precedence.ts';
import { isPlaceholder, isUnknownOperation, mayResultFrom, ownSource } from '../semantics/values.ts';
import { actualValue, type ShownConfig, type ShownEdit, type ShownValue } from './shown-config.ts';

/** Whether a config is set on the resource or on one broker, so that the defaults of all brokers don't affect it. */
export function isAboveAllBrokers(config: ShownValue | null): boolean {
  return overrides(config, DYNAMIC_DEFAULT_BROKER_CONFIG);
}

/** Whether a config has its value from a higher level than `source`. */
export function overrides(config: ShownValue | null, source: number): boolean {
  return config !== null && config.source !== null && rankOf(config.source) < rankOf(source);
}

/** Whether a config is absent, or has its value from a lower level than `source`. */
export function isBelow(config: ShownValue | null, source: number): boolean {
  return config === null || rankOf(config.source ?? source) > rankOf(source);
}

export function resultsIn(edit: ShownEdit, config: ShownValue): boolean {
  if (isUnknownOperation(edit.operation)) return false;

  const value = actualValue(config) ?? null;
  if (value === null) return config.isSensitive;
  if (edit.operation !== 'set') return mayResultFrom({ op: edit.operation === 'append' ? 'APPEND' : 'SUBTRACT', value: edit.value }, value);
  return edit.checksum === config.checksum && edit.value !== null && mayBeDescribedAs(edit.key, edit.value, value);
}

/** Whether a config is known not to have the result of an edit of the resource `written`. A null edit is a deletion. */
export function contradicts(config: ShownConfig, edit: ShownEdit | null, written: Resource): boolean {
  const source = ownSource(written);
  if (source === null) return false;
  if (edit === null) return config.source === source && sourceShowsOverride(config, written);
  if (edit.value === null || isUnknownOperation(edit.operation)) return false;
  if (areComparable(edit, config)) return !resultsIn(edit, config);

  const isWrittenValue = config.value !== null && resultsIn(edit, config);
  return !isWrittenValue && isBelow(config, source);
}

/** Loggers have one source whether they are set or not, and a listener's key has the source of the general key that it falls back on. */
function sourceShowsOverride({ key, synonyms }: ShownConfig, { type }: Resource): boolean {
  if (type === BROKER_LOGGER) return false;
  return listenerConfig(key) === null || synonyms[0]?.key === key;
}

/** Brokers withhold secrets and resolve placeholders. Two spellings of one value have different checksums and pseudonyms. */
function areComparable(edit: ShownEdit, config: ShownValue): boolean {
  const isHidden = (actualValue(config) ?? null) === null || edit.checksum !== undefined || config.checksum !== undefined;
  return !isHidden && !isPlaceholder(edit.value) && !isPseudonym(edit.value);
}
