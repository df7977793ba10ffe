import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { participantsByGroup } from '../../entities/assignments.ts';
import type { Group } from '../../entities/groups.ts';
import { interned } from '../../entities/interned.ts';
import { compareTimes, isAfter } from '../../instants.ts';
import { type Cluster, derived } from '../../model/cluster.ts';
import type { Participant } from '../../model/participants.ts';

const choices = derived(() => new Map<Group, Participant[]>());

/** The assignor that the coordinator last chose for a group before `at` or, if there is none, the first that it chose afterwards. */
export function assignorOf(
  cluster: Cluster,
  group: Group,
  at: PacketPosition,
): { readonly name: string; readonly isLater: boolean } | null {
  const all = interned(choices(cluster), group, () =>
    (participantsByGroup(cluster).get(group) ?? [])
      .filter(({ assignor }) => assignor)
      .sort((one, other) => compareTimes(one.origin.last, other.origin.last)),
  );
  const earlier = all.findLast(({ origin }) => !isAfter(origin.last, at));
  const name = (earlier ?? all[0])?.assignor;
  return name === undefined ? null : { name, isLater: earlier === undefined };
}
