import { grouped, indexed, type NonEmpty } from '../../../../base/collections.ts';
import { elapsed } from '../../../instants.ts';
import type { ConfigChange } from '../../../model/configs/facts.ts';

export type Changes = Readonly<NonEmpty<ConfigChange>>;

/** Where a client sets the same keys to more different values than this, they are one batch, which doesn't list the values. */
const MAX_VARIANTS = 5;

/** What one client did to the same keys of one or more resources. */
export interface Batch {
  readonly changes: Changes;
  /** The changes to the first resource, which the others repeat; null where the values vary too much to list. */
  readonly parts: Changes | null;
}

/** Groups the changes of each request, then the requests that are alike. In order of time. */
export function batches(changes: readonly ConfigChange[]): Batch[] {
  const requests = indexed(changes, (change) => change.by ?? change);
  const byKeys = grouped(requests.values(), (parts) => [
    parts[0].by?.client.serial,
    parts[0].by?.principal,
    parts[0].resource.type,
    parts.map(({ key }) => key),
  ]);
  return byKeys
    .flatMap((group): Batch[] => {
      const variants = grouped(group, (parts) =>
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

/** A DELETE of a key that may never have been set: a reconciler deletes all keys that it doesn't want. */
export function isBlindDelete({ op, effect }: ConfigChange): boolean {
  return op === 'DELETE' && effect === 'unknown';
}
