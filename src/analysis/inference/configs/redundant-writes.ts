import { groupByFields } from '../../../base/collections.ts';
import type { ConfigChange, ConfigWrite } from '../../../configs/facts.ts';
import { isAccepted, isCreation, replacesAll } from '../../../configs/writes.ts';
import { isAfter } from '../../../request/instants.ts';
import { type Model, memoized } from '../../model/model.ts';
import { type Changes, senderKeyOf } from './batches.ts';

/** Whether the capture shows which overrides a resource had before a write. */
export function hasKnownOverrides({ resource, sentAt, server }: ConfigWrite, { configs }: Model): boolean {
  const { descriptions = [], writes = [] } = configs.get(resource.type, resource.name, server) ?? {};
  const described = descriptions.find(({ isComplete }) => isComplete)?.first;
  const replaced = writes.find((write) => replacesAll(write) && isAccepted(write))?.sentAt;
  return [described, replaced].some((at) => at !== undefined && isAfter(sentAt, at));
}

/** The accepted alterations that are known to have changed nothing. */
export const redundantWrites = memoized((model): ReadonlySet<ConfigWrite | null> => {
  const changes = model.configs.changes();
  const isKnown = (by: ConfigWrite) => !isCreation(by) && (!replacesAll(by) || hasKnownOverrides(by, model));
  const writes = new Set(changes.filter(({ by, effect }) => effect === 'none' && by !== null && isKnown(by)).map(({ by }) => by));
  for (const { by, effect } of changes) if (effect !== 'none') writes.delete(by);
  return writes;
});

/** The changes whose whole request changed nothing, grouped by cluster and sender. */
export function repeatsAmong(changes: readonly ConfigChange[], model: Model): Changes[] {
  const redundant = changes.filter(({ by }) => redundantWrites(model).has(by));
  return groupByFields(redundant, (change) => [senderKeyOf(model, change), change.by?.principal]);
}
