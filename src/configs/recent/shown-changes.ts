import { type ConfigDifference, differ, mayDifferByBroker, type ResponseRef } from './differences.ts';
import type { MemoryLimit } from './memory-limit.ts';
import type { ShownValue } from './shown-config.ts';

/** Remembers the last change that was shown for each config of a cluster, so that it isn't shown again for each broker or listener. */
export class ShownChanges {
  readonly #last = new Map<string, { readonly after: ShownValue | null; readonly number: number }>();
  readonly #limit: MemoryLimit;

  constructor(limit: MemoryLimit) {
    this.#limit = limit;
  }

  add(difference: ConfigDifference): void {
    if (difference.kind !== 'change') return;

    const { after, seen } = difference;
    const id = idOf(difference);
    // Only growth is counted, so that a config that changes all day doesn't use up the limit.
    const known = this.#last.get(id);
    const growth = Math.max(0, (after?.value?.length ?? 0) - (known?.after?.value?.length ?? 0));
    const fits = (known !== undefined && growth === 0) || this.#limit.reserve(id, 2 * growth);
    if (fits) this.#last.set(id, { after, number: seen.number });
    else this.#last.delete(id);
  }

  /**
   * Whether another server has already shown the change to this value. `lastWithOldValue` is a response of the server that shows it now.
   * If that came after the other server's, this one lagged, and its change is news.
   */
  has(difference: ConfigDifference, lastWithOldValue: ResponseRef): boolean {
    if (difference.kind !== 'change') return false;

    const shown = this.#last.get(idOf(difference));
    return shown !== undefined && shown.number > lastWithOldValue.number && !differ(shown.after, difference.after);
  }
}

function idOf(difference: ConfigDifference): string {
  const { seen, resource, key, isSynonym, before, after } = difference;
  const broker = mayDifferByBroker(difference) ? (seen.nodeId ?? seen.serverId) : null;
  const synonym = isSynonym ? (after ?? before) : null;
  return JSON.stringify([seen.cluster ?? 0, broker, resource, key, synonym?.key, synonym?.source]);
}
