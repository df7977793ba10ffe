import { groupBy } from '../../../base/collections.ts';
import type { Instant } from '../../../contract/time.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { compareTimes, elapsed, isAfter } from '../../../request/instants.ts';
import { type Group, groupAt } from '../../entities/groups.ts';
import { type Model, memoized } from '../../model/model.ts';

const choices = memoized((model) => {
  const all = [...model.groups.participants.all()].filter(({ assignor }) => assignor);
  all.sort((one, other) => compareTimes(one.request.answeredAt, other.request.answeredAt));
  return groupBy(all, ({ groupId, request }) => groupAt(model, groupId, request.server));
});

/** The assignor that the coordinator had last chosen for a group by a time. A null time is the end of the capture. */
export function latestAssignor(model: Model, group: Group, until: Instant | null): string | null {
  return (
    choices(model)
      .get(group)
      ?.findLast(({ request }) => !(elapsed(until, request.answeredAt) > 0))?.assignor ?? null
  );
}

/** The assignor that the coordinator last chose for a group before `at` or, if there is none, the first that it chose afterwards. */
export function assignorOf(model: Model, group: Group, at: PacketPosition): { name: string; isLater: boolean } | null {
  const all = choices(model).get(group) ?? [];
  const earlier = all.findLast(({ request }) => !isAfter(request.answeredAt, at));
  const name = (earlier ?? all[0])?.assignor;
  return name === undefined ? null : { name, isLater: earlier === undefined };
}
