import { groupBy, groupByFields } from '../../../base/collections.ts';
import type { ConfigChange } from '../../../configs/levels/change.ts';
import type { ConfigWrite } from '../../../configs/messages/facts.ts';
import { isAccepted, isCreation, replacesAll } from '../../../configs/messages/writes.ts';
import { isBefore } from '../../../request/instants.ts';
import { type Model, memoized } from '../../model/model.ts';
import type { Changes } from './batches.ts';
import { senderKeyOf } from './change-events.ts';

/** Whether the capture shows which overrides a resource had before a write: all its configs were described or replaced earlier. */
export function hasKnownOverrides({ resource, sentAt, server }: ConfigWrite, { configs }: Model): boolean {
  const facts = configs.get(resource.type, resource.name, server);
  if (facts === undefined) return false;

  const describedAt = facts.descriptions.find(({ isComplete }) => isComplete)?.first;
  const replacedAt = facts.writes.find((write) => replacesAll(write) && isAccepted(write))?.sentAt;
  return [describedAt, replacedAt].some((at) => at !== undefined && isBefore(at, sentAt));
}

/**
 * The accepted requests to alter configs that are known to have changed nothing. The set never contains null. Its type allows null so that
 * callers can look up a change's request, which is null if it was not captured.
 */
export const redundantWrites = memoized((model): ReadonlySet<ConfigWrite | null> => {
  const writes = new Set<ConfigWrite>();
  for (const [write, changes] of groupBy(model.configs.changes(), ({ madeBy }) => madeBy)) {
    const changedNoKey = changes.every(({ effect }) => effect === 'none');
    if (write !== null && changedNoKey && hasNoOtherEffects(write, model)) writes.add(write);
  }
  return writes;
});

/** Whether a write did nothing besides its known changes. One that replaces all configs may have removed overrides that we never saw. */
function hasNoOtherEffects(write: ConfigWrite, model: Model): boolean {
  if (isCreation(write)) return false;
  return !replacesAll(write) || hasKnownOverrides(write, model);
}

/** The changes whose whole request changed nothing, grouped by cluster and sender. */
export function repeatsAmong(changes: readonly ConfigChange[], model: Model): Changes[] {
  const redundant = changes.filter(({ madeBy }) => redundantWrites(model).has(madeBy));
  return groupByFields(redundant, (change) => senderKeyOf(model, change));
}
