import type { Group } from '../../../entities/groups/groups.ts';
import { memberships } from '../../../entities/groups/memberships.ts';
import type { Model } from '../../../model/model.ts';
import { memoized } from '../../../model/model.ts';
import { type PollTimeout, pollTimeoutsOf } from '../../groups/poll-timeouts.ts';

const timeoutsByGroup = memoized(() => new Map<Group, readonly PollTimeout[]>());

/** The times at which a member of the group exceeded `max.poll.interval.ms`, or probably did. */
export function latePollsOf(model: Model, group: Group): readonly PollTimeout[] {
  return timeoutsByGroup(model).getOrInsertComputed(group, () => {
    const membership = memberships(model).get(group);
    return membership === undefined ? [] : pollTimeoutsOf(model, membership);
  });
}
