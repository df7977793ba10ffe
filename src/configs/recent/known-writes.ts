import { nanosBetween, type PacketTime } from '../../pipeline/capture/packet.ts';
import type { Resource } from '../../protocol/decode/resources.ts';
import { isSameValue, listItems } from '../../protocol/schema/config-verdicts.ts';
import { BROKER, BROKER_LOGGER } from '../../protocol/schema/enums.ts';
import { rankOf } from '../levels.ts';
import { fallbackKeys } from '../synonyms.ts';
import { ownSource } from '../values.ts';
import type { ConfigDifference } from './differences.ts';
import type { MemoryLimit } from './memory-limit.ts';
import { actualValue, type ShownEdit, type ShownValue } from './shown-config.ts';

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

type Difference = Pick<ConfigDifference, 'before' | 'after' | 'since' | 'seen' | 'isSynonym'>;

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

  /** Whether a write between two responses led from the old value to the new one: a write of the resource, or of all brokers' default. */
  explains(resource: Resource, difference: Difference): boolean {
    const key = (difference.after ?? difference.before)?.key ?? '';
    if (!difference.isSynonym && this.#wasWritten(resource, [key], difference)) return true;
    const brokerKeys = difference.isSynonym ? [key] : fallbackKeys(resource.type, key);
    return resource.type !== BROKER_LOGGER && this.#wasWritten(ALL_BROKERS, brokerKeys, difference);
  }

  #wasWritten(resource: Resource, keys: readonly string[], { before, after, since, seen }: Difference): boolean {
    const byKey = this.#edits.get(idOf(seen.cluster, resource));
    const source = ownSource(resource);
    if (byKey === undefined || source === null) return false;
    return keys.some((key) => {
      const last = byKey.get(key) ?? byKey.get(null);
      if (last === undefined) return false;
      const isBetween = nanosBetween(since.askedAt, last.answeredAt) > 0 && nanosBetween(last.sentAt, seen.answeredAt) > 0;
      if (!isBetween) return false;
      if (last.edit === null) return before?.source === source && isBelow(after, source);
      // DescribeConfigs v0 has no sources.
      return after !== null && (after.source ?? source) === source && !isAbove(before, source) && resultsIn(last.edit, after);
    });
  }
}

function idOf(cluster: number | null, { type, name }: Resource): string {
  return `${cluster ?? 0} ${type} ${name}`;
}

/** Whether a config is absent, or has its value from a lower level than `source`. */
function isBelow(config: ShownValue | null, source: number): boolean {
  return config === null || rankOf(config.source ?? source) > rankOf(source);
}

function isAbove(config: ShownValue | null, source: number): boolean {
  return config !== null && rankOf(config.source ?? source) < rankOf(source);
}

function resultsIn(edit: ShownEdit, config: ShownValue): boolean {
  const value = actualValue(config) ?? null;
  // Brokers withhold secrets, so only their source can be compared.
  if (value === null) return config.isSensitive;
  if (edit.operation === 'set') return edit.checksum === config.checksum && isSameValue(edit.value, value);
  const items = new Set(listItems(value));
  return listItems(edit.value ?? '').every((item) => items.has(item) === (edit.operation === 'append'));
}
