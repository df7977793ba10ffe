import { groupBy, groupByFields, type NonEmpty } from '../../../base/collections.ts';
import type { ConfigChange } from '../../../configs/levels/change.ts';
import { BROKER_LOGGER } from '../../../protocol/schema/enums.ts';
import { elapsed } from '../../../request/instants.ts';
import { clusterIdOf } from '../../entities/brokers/brokers.ts';
import type { Model } from '../../model/model.ts';
import { type ChangedDefault, changedDefaultOf } from './unseen-changes.ts';

export type Changes = Readonly<NonEmpty<ConfigChange>>;

/** If a client sets the same keys to more different values than this, the changes form a single batch that doesn't list the values. */
const MAX_VARIANTS = 5;

/** The changes that one client made to the same keys of one or more resources of a cluster. */
export interface Batch {
  readonly changes: Changes;
  /** The changes of the first request; the other requests made the same ones. Null if the values vary too much to list. */
  readonly changesOfOneRequest: Changes | null;
  /** The config of brokers that a request outside the capture changed, if `changes` only show that. */
  readonly changedDefault: ChangedDefault | null;
}

/** The cluster, the client and the type of resource of a change. Changes that differ in these never share a finding. */
export function senderKeyOf(model: Model, { server, madeBy, resource }: Pick<ConfigChange, 'server' | 'madeBy' | 'resource'>): unknown[] {
  return [clusterIdOf(model, server), madeBy?.client.serial, resource.type];
}

/** Groups changes by request, and then merges similar requests into batches. Sorted by time. */
export function batches(model: Model, changes: readonly ConfigChange[]): Batch[] {
  const changesPerRequest = groupBy(changes, requestKeyOf).values();
  const bySenderAndKeys = groupByFields(changesPerRequest, (requestChanges) => {
    const [first] = requestChanges;
    const changedDefault = changedDefaultOf(model, first);
    if (changedDefault === null) return [senderKeyOf(model, first), first.madeBy?.principal, requestChanges.map(({ key }) => key)];

    // Topics and brokers may show the same change, each under its own key.
    const { key, source, broker } = changedDefault;
    return [clusterIdOf(model, first.server), key, source, broker === null ? null : first.broker];
  });
  return bySenderAndKeys.flatMap((requests) => splitByValues(requests, changedDefaultOf(model, requests[0][0]))).sort(earliestFirst);
}

/** A change whose request was not captured stands alone. But one request changes a logger and all its descendants, which one response shows. */
function requestKeyOf(change: ConfigChange): object {
  return change.madeBy ?? (change.resource.type === BROKER_LOGGER ? change.notAfter : change);
}

/** Makes one batch for each combination of values. */
function splitByValues(changesPerRequest: NonEmpty<Changes>, changedDefault: ChangedDefault | null): Batch[] {
  const variants = groupByFields(changesPerRequest, (changes) =>
    changes.map((change) => (changedDefault === null ? valueIdentityOf(change) : [change.from.value, change.to.value])),
  );
  if (variants.length > MAX_VARIANTS) return [{ changes: concatenate(changesPerRequest), changesOfOneRequest: null, changedDefault }];
  return variants.map((variant) => ({ changes: concatenate(variant), changesOfOneRequest: variant[0], changedDefault }));
}

/** The fields that must be equal for two changes to count as the same. The values of secrets are not compared. */
function valueIdentityOf({ from, to, edit, isSecret }: ConfigChange): unknown[] {
  if (isSecret) return [to.isSet];
  // If the resulting value is unknown, as it can be after an APPEND, the requested edit stands for it.
  return [to.isSet, from.value, to.value ?? edit];
}

function concatenate([first, ...others]: NonEmpty<Changes>): Changes {
  return [...first, ...others.flat()];
}

/** `elapsed` is NaN for packets without a time, and such batches keep their order. */
function earliestFirst(one: Batch, other: Batch): number {
  return elapsed(other.changes[0].at, one.changes[0].at) || 0;
}

/** Whether a change deletes a key that may never have been set. Config management tools delete all keys that they don't want set. */
export function isBlindDelete({ op, effect }: ConfigChange): boolean {
  return op === 'DELETE' && effect === 'unknown';
}
