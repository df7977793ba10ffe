import { groupBy, groupByFields, type NonEmpty } from '../../../base/collections.ts';
import type { ConfigChange } from '../../../configs/facts.ts';
import { elapsed } from '../../../request/instants.ts';
import { clusterIdOf } from '../../entities/brokers.ts';
import type { Model } from '../../model/model.ts';

export type Changes = Readonly<NonEmpty<ConfigChange>>;

/** If a client sets the same keys to more different values than this, the changes form a single batch that doesn't list the values. */
const MAX_VARIANTS = 5;

/** The changes that one client made to the same keys of one or more resources of a cluster. */
export interface Batch {
  readonly changes: Changes;
  /** The changes to the first resource; the other resources got the same. Null if the values vary too much to list. */
  readonly parts: Changes | null;
}

/** The cluster, the client and the type of resource of a change. Changes that differ in these never share a finding. */
export function senderKeyOf(model: Model, { server, by, resource }: Pick<ConfigChange, 'server' | 'by' | 'resource'>): unknown[] {
  return [clusterIdOf(model, server), by?.client.serial, resource.type];
}

/** Groups changes by request, and then merges similar requests into batches. Sorted by time. */
export function batches(model: Model, changes: readonly ConfigChange[]): Batch[] {
  const requests = groupBy(changes, (change) => change.by ?? change);
  const byKeys = groupByFields(requests.values(), (parts) => [
    senderKeyOf(model, parts[0]),
    parts[0].by?.principal,
    parts.map(({ key }) => key),
  ]);
  return byKeys
    .flatMap((group): Batch[] => {
      const variants = groupByFields(group, (parts) =>
        parts.map(({ from, to, edit, isSecret }) => [isSecret || [from.value, to.value ?? edit], to.isSet]),
      );
      const batchOf = (some: typeof group, isAlike: boolean) => ({
        changes: some.flat() as unknown as Changes,
        parts: isAlike ? some[0] : null,
      });
      return variants.length > MAX_VARIANTS ? [batchOf(group, false)] : variants.map((variant) => batchOf(variant, true));
    })
    .sort((one, other) => elapsed(other.changes[0].at, one.changes[0].at) || 0);
}

/** Whether a change deletes a key that may never have been set. A reconciler deletes all keys that are not in its desired state. */
export function isBlindDelete({ op, effect }: ConfigChange): boolean {
  return op === 'DELETE' && effect === 'unknown';
}
