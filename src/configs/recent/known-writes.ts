import { nanosBetween, type PacketTime } from '../../pipeline/capture/packet.ts';
import type { Resource } from '../../protocol/decode/resources.ts';
import { isSameValue, listItems } from '../../protocol/schema/config-verdicts.ts';
import { BROKER, DYNAMIC_BROKER_CONFIG, DYNAMIC_DEFAULT_BROKER_CONFIG, STATIC_BROKER_CONFIG } from '../../protocol/schema/enums.ts';
import { rankOf } from '../levels.ts';
import { fallbackKeys } from '../synonyms.ts';
import { ownSource } from '../values.ts';
import type { ConfigDifference } from './differences.ts';
import type { MemoryLimit } from './memory-limit.ts';
import { actualValue, type ShownConfig, type ShownEdit, type ShownValue } from './shown-config.ts';

const ALL_BROKERS: Resource = { type: BROKER, name: '' };

/** A write of one resource that the cluster accepted. */
export interface ConfirmedWrite extends Resource {
  readonly edits: readonly ShownEdit[];
  /** It deletes all the keys that it doesn't set, as AlterConfigs does. */
  readonly replacesAll: boolean;
  readonly cluster: number | null;
  readonly sentAt: PacketTime;
  readonly answeredAt: PacketTime;
}

interface LastEdit extends Pick<ConfirmedWrite, 'sentAt' | 'answeredAt'> {
  /** Null for a deletion. */
  readonly edit: ShownEdit | null;
}

interface Difference extends Pick<ConfigDifference, 'since' | 'seen'> {
  readonly before: ShownConfig | null;
  readonly after: ShownConfig | null;
}

/** Remembers the last accepted write of each config, to tell a change from a disagreement of two servers. */
export class KnownWrites {
  /** By cluster and resource, and then by key. The key null stands for all other keys, after a write that replaced all configs. */
  readonly #edits = new Map<string, Map<string | null, LastEdit>>();
  readonly #limit: MemoryLimit;

  constructor(limit: MemoryLimit) {
    this.#limit = limit;
  }

  add(write: ConfirmedWrite): void {
    const { sentAt, answeredAt } = write;
    const id = idOf(write.cluster, write);
    if (!this.#edits.has(id) && this.#limit.reserve(id)) this.#edits.set(id, new Map());
    const byKey = this.#edits.get(id);
    if (byKey === undefined) return;
    const deleted = { edit: null, sentAt, answeredAt };
    if (write.replacesAll) for (const key of [null, ...byKey.keys()]) byKey.set(key, deleted);
    for (const edit of write.edits) {
      // Only growth is counted, so that a tool that writes the same keys all day doesn't use up the limit.
      const known = byKey.get(edit.key);
      const growth = Math.max(0, (edit.value?.length ?? 0) - (known?.edit?.value?.length ?? 0));
      const fits = (known !== undefined && growth === 0) || this.#limit.reserve(edit.key, 2 * growth);
      if (!fits) {
        this.#edits.delete(id);
        return;
      }
      byKey.set(edit.key, edit.operation === 'delete' ? deleted : { edit, sentAt, answeredAt });
    }
  }

  /** The keys whose described value is the one that was last written to the resource. Its configs are read only if it was written. */
  writtenKeys(cluster: number | null, resource: Resource & { readonly configs: readonly ShownConfig[] }): string[] {
    const editsByKey = this.#edits.get(idOf(cluster, resource));
    if (editsByKey === undefined) return [];

    return resource.configs.flatMap((config) => {
      const edit = editsByKey.get(config.key)?.edit;
      return edit && resultsIn(edit, config) ? config.key : [];
    });
  }

  /**
   * Whether a write between the responses of two servers led from the old value to the new one on both. It may be a write to the resource,
   * or to the defaults of all brokers.
   */
  explains(resource: Resource, difference: Difference): boolean {
    const key = (difference.after ?? difference.before)?.key ?? '';
    const ownEdit = this.#editBetween(resource, key, difference);
    if (ownEdit !== undefined && leadsTo(ownEdit, ownSource(resource), difference)) return true;

    const [brokerKey] = fallbackKeys(resource.type, key);
    if (brokerKey === undefined || isAboveAllBrokers(difference.before) || isAboveAllBrokers(difference.after)) return false;
    const inheritedEdit = this.#editBetween(ALL_BROKERS, brokerKey, difference);
    return inheritedEdit !== undefined && leadsTo(inheritedEdit, DYNAMIC_DEFAULT_BROKER_CONFIG, difference);
  }

  /** The last edit of a key, if it lies between the two responses. */
  #editBetween(resource: Resource, key: string, { since, seen }: Difference): LastEdit | undefined {
    const editsByKey = this.#edits.get(idOf(seen.cluster, resource));
    const last = editsByKey?.get(key) ?? editsByKey?.get(null);
    if (last === undefined) return undefined;

    const isBetween = nanosBetween(since.askedAt, last.answeredAt) > 0 && nanosBetween(last.sentAt, seen.answeredAt) > 0;
    return isBetween ? last : undefined;
  }
}

/** Whether an edit of the level `source` turns the old config into the new one. The written value confirms it, whatever its source. */
function leadsTo({ edit }: LastEdit, source: number | null, { before, after }: Difference): boolean {
  if (source === null) return false;

  const isDeletion = edit === null;
  if (isDeletion) return before?.source === source && isBelow(after, source) && inheritAlike(after, before);

  if (after === null || !resultsIn(edit, after)) return false;
  // Brokers withhold secrets, so only the source shows that one was written. DescribeConfigs v0 has no sources.
  if (actualValue(after) === null && (after.source ?? source) !== source) return false;
  return !isBelow(before, source) || inheritAlike(before, after);
}

/** Whether a config is set on the resource or on one broker, so that the defaults of all brokers don't affect it. */
function isAboveAllBrokers(config: ShownValue | null): boolean {
  return config !== null && config.source !== null && rankOf(config.source) < rankOf(DYNAMIC_DEFAULT_BROKER_CONFIG);
}

/**
 * Whether two brokers would have the same value without the resource's own. One broker reported `inherited`, and the other `overriding`.
 * Brokers can differ in their files and their own dynamic configs, so a value from there must be in the synonyms of both.
 */
function inheritAlike(inherited: ShownConfig | null, overriding: ShownConfig): boolean {
  const [, overridden] = overriding.synonyms;
  const [origin] = inherited?.synonyms ?? [];
  if (!isOfOneBroker(inherited) && !isOfOneBroker(overridden)) return true;
  return origin !== undefined && overridden !== undefined && origin.key === overridden.key && origin.value === overridden.value;
}

function isOfOneBroker(config: ShownValue | null | undefined): boolean {
  return config?.source === STATIC_BROKER_CONFIG || config?.source === DYNAMIC_BROKER_CONFIG;
}

function idOf(cluster: number | null, { type, name }: Resource): string {
  return `${cluster ?? 0} ${type} ${name}`;
}

/** Whether a config is absent, or has its value from a lower level than `source`. */
function isBelow(config: ShownValue | null, source: number): boolean {
  return config === null || rankOf(config.source ?? source) > rankOf(source);
}

function resultsIn(edit: ShownEdit, config: ShownValue): boolean {
  const value = actualValue(config) ?? null;
  if (value === null) return config.isSensitive;
  if (edit.operation === 'set') return edit.checksum === config.checksum && isSameValue(edit.value, value);
  const items = new Set(listItems(value));
  return listItems(edit.value ?? '').every((item) => items.has(item) === (edit.operation === 'append'));
}
