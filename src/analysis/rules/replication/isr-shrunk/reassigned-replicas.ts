// A "period" is a time in which one replica was outside the ISR of one partition. Its `state` is the partition's state at its start.

import { groupBy } from '../../../../base/collections.ts';
import type { PacketPosition } from '../../../../pipeline/capture/packet.ts';
import { elapsed, isAfter } from '../../../../request/instants.ts';
import { PROPAGATION_MILLIS } from '../../../../request/timings.ts';
import { adminOperations } from '../../../inference/admin/operations.ts';
import type { OutOfSyncPeriod } from '../../../inference/replication/isr.ts';
import { type Model, memoized } from '../../../model/model.ts';

const reassignmentsByTopic = memoized((model) =>
  groupBy(adminOperations(model), (each) => (each.kind === 'reassigned' ? each.topic : null)),
);

/** Whether a reassignment explains why the replica is outside the ISR. */
export function isBeingReassigned(model: Model, period: OutOfSyncPeriod): boolean {
  const reassignments = reassignmentsByTopic(model).get(period.partition.topic) ?? [];
  return reassignments.some(({ request }) => isPartOfReassignment(period, request.sentAt));
}

/** Whether a reassignment that was requested at this time may have added the replica or removed it. */
function isPartOfReassignment({ state, inSyncState }: OutOfSyncPeriod, requestedAt: PacketPosition): boolean {
  const beganAfterRequest = isAfter(state.since, requestedAt);
  if (!beganAfterRequest) return false;

  // A replica that was never seen in the ISR may be a new one, which can take hours to catch up.
  if (inSyncState === null) return true;

  // Once a new replica has caught up, it replaces the old one in the ISR.
  const isReplaced = state.isr.some((nodeId) => !inSyncState.isr.includes(nodeId));
  // A reassignment that only removes replicas has no catching up to wait for.
  const leftRightAfterRequest = elapsed(requestedAt, state.since) < PROPAGATION_MILLIS;
  return isReplaced || leftRightAfterRequest;
}
