import { message } from '../../../contract/message.ts';
import { isGone } from '../../entities/memberships.ts';
import type { Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { rejoinLoops } from '../../inference/groups/rejoins.ts';
import { groupFields, rebalanced } from './shared/group-findings.ts';

/** A few members that start one by one cause fewer rebalances than this. */
const MANY_REBALANCES = 6;

export const groupStartedOver: Rule = {
  code: 'group-started-over',
  docs: {
    title: 'Many rebalances',
    what: 'A group rebalanced many times, although no consumer kept leaving and rejoining.',
    routineWhen: 'The application was deployed or scaled at that time.',
    action:
      'If the application was not deployed or scaled, look for subscriptions that change. With static membership, a restart within the ' +
      'session timeout causes no rebalance. For that, give each consumer its own group.instance.id. Consumers that share one are fenced.',
  },
  *find(cluster) {
    for (const [membership, loops] of rejoinLoops(cluster)) {
      const { group, members, rebalances } = membership;
      if (rebalances === null || rebalances.count < MANY_REBALANCES || loops.length > 0) continue;
      const joined = members.filter(({ isNew }) => isNew).length;
      const left = members.filter((member) => isGone(cluster, member)).length;
      const clients = members.map(({ origin }) => origin.client);
      yield {
        title: rebalanced(group, rebalances),
        text: [
          message`${rebalanced(group, rebalances)}, while ${say.counted(joined, 'member')} joined and ${left} left`,
          message`its members were ${say.clients(clients)}`,
        ],
        about: { groups: [group], clients },
        ...rebalances,
        ...groupFields(membership),
      };
    }
  },
};
