import type { ClientTopicTraffic } from '../../../entities/topics/topics.ts';
import type { ScopeFacts } from '../scope-facts.ts';
import { countOrLowerBound, type Quantity } from '../tables/quantity.ts';
import { totalOfRole } from './traffic-totals.ts';

/**
 * The total records or bytes of the clients with the given role, as `traffic` counts them. The total is a lower bound if the capture lacks
 * some records.
 */
export function volumeOf(
  facts: ScopeFacts,
  traffic: readonly ClientTopicTraffic[],
  role: ClientTopicTraffic['role'],
  unit: 'records' | 'bytes',
  isTotalOfOneGroup = false,
): Quantity | null {
  const trafficInRole = traffic.filter((each) => each.role === role);
  const isUndercounted = trafficInRole.some((each) => facts.isUndercounted(each));
  const sum = countOrLowerBound(totalOfRole(trafficInRole, role, unit), isUndercounted);

  // A Fetch names no group, so the sum for a group is too high if one of its clients also reads in another group.
  const mayBeOvercounted = isTotalOfOneGroup && trafficInRole.some((each) => facts.groupsOf(each).length !== 1);
  if (!mayBeOvercounted) return sum;

  // A sum that may be both too low and too high says nothing.
  return sum === null || isUndercounted ? null : { ...sum, bound: 'upper' };
}
