import { groupBy } from '../../../base/collections.ts';
import type { Instant } from '../../../contract/time.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { compareTimes, isAfter, isKnownBefore } from '../../../request/instants.ts';
import { type Group, groupAt } from '../../entities/groups/groups.ts';
import { type Model, memoized } from '../../model/model.ts';

/** The joins of each group whose responses name an assignor, in order of time. */
const choicesByGroup = memoized((model) => {
  const choices = [...model.groups.participants.all()].filter(({ assignor }) => assignor);
  choices.sort((one, other) => compareTimes(one.request.answeredAt, other.request.answeredAt));
  return groupBy(choices, ({ groupId, request }) => groupAt(model, groupId, request.server));
});

/** The assignor that the coordinator had last chosen for a group by a time. A null time is the end of the capture. */
export function latestAssignor(model: Model, group: Group, until: Instant | null): string | null {
  const choices = choicesByGroup(model).get(group) ?? [];
  if (until === null) return choices.at(-1)?.assignor ?? null;

  const isTooLate = (time: PacketPosition) => isKnownBefore(until, time);
  return choices.findLast(({ request }) => !isTooLate(request.answeredAt))?.assignor ?? null;
}

/** The assignor in use at a packet. If the capture shows only later choices, this is the first of them, and `isLater` is true. */
export function assignorOf(model: Model, group: Group, at: PacketPosition): { name: string; isLater: boolean } | null {
  const choices = choicesByGroup(model).get(group) ?? [];
  const earlierChoice = choices.findLast(({ request }) => !isAfter(request.answeredAt, at));
  const name = (earlierChoice ?? choices[0])?.assignor;
  return name === undefined ? null : { name, isLater: earlierChoice === undefined };
}
