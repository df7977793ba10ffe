import { grouped, sumOf, unique } from '../../../printed/grouped.ts';
import { message } from '../../../printed/message.ts';
import { wouldShow } from '../../findings/coverage.ts';
import { type Rule, sentBy } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { elapsed, isAfter } from '../../instants.ts';
import type { Member } from '../../model/members.ts';
import { memberName } from '../consumers/shared/consumers.ts';
import { aboutGroup } from './shared/rejoins.ts';

/** In an incremental rebalance a new member waits until the others have revoked its partitions: two heartbeat intervals of 5 s (KIP-429, KIP-848). */
const HANDOVER_MILLIS = 12_000;

export const assignmentEmpty: Rule = {
  code: 'assignment-empty',
  docs: {
    what: 'A member of a consumer group was assigned no partition, so it receives no records and no error.',
    routineWhen: 'It is meant as a standby.',
    action:
      'A partition goes to one member only: run fewer members. Add partitions only if the order within a key does not matter and no ' +
      'Kafka Streams application keeps state for the topic; that cannot be undone. If each member should get all records, choose its ' +
      'auto.offset.reset, then give it its own group.id.',
  },
  *find(cluster) {
    const { groups, topics } = cluster;
    for (const subscriptions of grouped(groups.subscriptions(), ({ group }) => group?.id)) {
      const [{ group }] = subscriptions;
      if (group === null) continue;
      const members = groups.membersOf(group.id).filter(({ generation }) => generation > 0);
      const empty = members.filter(
        ({ assignment, latest }) => assignment?.partitions === 0 && wouldShow(cluster, latest, assignment.since, latest.last),
      );
      const since = empty.at(-1)?.assignment?.since;
      if (since === undefined) continue;
      const names = unique(subscriptions, ({ topic }) => topics.name(topic));
      const partitions = sumOf(names, (name) => topics.partitionCount(name, group.latest.server) ?? Number.NaN);
      const present = members.filter(({ origin, latest }) => !isAfter(origin.first, since) && isAfter(latest.last, since)).length;
      const idle = empty.filter((member) => idleMillis(member) > (present > partitions ? 0 : HANDOVER_MILLIS));
      const [member] = idle;
      if (member === undefined) continue;
      const who = say.listed(idle.map((each) => memberName(cluster, each)));
      const subscribed = message`${say.plural(names.length, 'topic')} ${say.listed(names.map(say.topicName))}`;
      const why =
        present > partitions
          ? message`: the group has ${present} members for ${say.counted(partitions, 'partition')} of ${subscribed}`
          : message`, which subscribes to ${subscribed}`;
      yield {
        message: message`No partition was assigned to ${who} in group ${say.groupName(group.id)}${why}`,
        count: idle.length,
        first: member.assignment?.since ?? since,
        last: member.latest.last,
        ...sentBy(member.origin),
        ...aboutGroup(group),
      };
    }
  },
};

function idleMillis({ assignment, latest }: Member): number {
  return elapsed(assignment?.since ?? null, latest.last);
}
