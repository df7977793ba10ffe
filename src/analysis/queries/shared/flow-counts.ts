import { getOrCreate } from '../../../base/collections.ts';
import type { Client } from '../../../request/request-info.ts';
import type { Flow } from '../../entities/topics.ts';
import { factsOf } from '../profiles/client-facts.ts';
import { total } from '../traffic.ts';
import { oncePerCapture } from './lookups.ts';
import { count, type Quantity } from './quantity.ts';
import type { ScopeFacts } from './scope-facts.ts';

/** A sum of the rows of `traffic`. Of a group's reads it is an upper bound, if a client also reads in another group. */
export function volumeOf(
  facts: ScopeFacts,
  flows: readonly Flow[],
  role: Flow['role'],
  member: 'records' | 'bytes',
  isOfGroup = false,
): Quantity | null {
  const own = flows.filter((flow) => flow.role === role);
  const sum = count(
    total(own, role, member),
    own.some((flow) => facts.isUndercounted(flow)),
  );
  if (!isOfGroup || own.every((flow) => facts.groupsOf(flow).length === 1)) return sum;
  return sum === null || sum.bound ? null : { ...sum, bound: 'upper' };
}

/** The records that a client read again, as in its profile. That covers the whole capture, so it is unknown for a time window. */
export const rereadCounter = oncePerCapture(({ model, scope }) => {
  const known = new Map<Client, ReadonlyMap<Flow, number>>();
  return (flow: Flow) => {
    const profile = scope.filter === null ? model.profiles.of(flow.request.client) : undefined;
    const countsOf = () => new Map(profile && factsOf(model, profile).reads.map((read) => [read.flow, read.recordsAgain]));
    return getOrCreate(known, flow.request.client, countsOf).get(flow);
  };
});
