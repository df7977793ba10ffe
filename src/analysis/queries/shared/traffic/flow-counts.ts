import type { Flow } from '../../../entities/topics/topics.ts';
import type { ScopeFacts } from '../scope-facts.ts';
import { countOrLowerBound, type Quantity } from '../tables/quantity.ts';
import { totalOfRole } from './flow-totals.ts';

// A flow is what one client wrote to one topic, or read from it. Its role says whether the client is a producer, consumer or follower.

/**
 * The total records or bytes of the flows with the given role, as `traffic` counts them. The total is a lower bound if the capture lacks
 * some records.
 */
export function volumeOf(
  facts: ScopeFacts,
  flows: readonly Flow[],
  role: Flow['role'],
  unit: 'records' | 'bytes',
  isTotalOfOneGroup = false,
): Quantity | null {
  const flowsInRole = flows.filter((flow) => flow.role === role);
  const isUndercounted = flowsInRole.some((flow) => facts.isUndercounted(flow));
  const sum = countOrLowerBound(totalOfRole(flowsInRole, role, unit), isUndercounted);

  // A Fetch names no group, so the sum for a group is too high if one of its clients also reads in another group.
  const mayBeOvercounted = isTotalOfOneGroup && flowsInRole.some((flow) => facts.groupsOf(flow).length !== 1);
  if (!mayBeOvercounted) return sum;

  // A sum that may be both too low and too high says nothing.
  return sum === null || isUndercounted ? null : { ...sum, bound: 'upper' };
}
