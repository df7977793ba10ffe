import { message } from '../../../printed/message.ts';
import type { Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { aboutGroup, isGone, rebalanced, rejoinLoops } from './shared/rejoins.ts';

/** A few members that start one by one cause fewer. */
const MANY_REBALANCES = 6;

export const groupStartedOver: Rule = {
  code: 'group-started-over',
  docs: {
    what: 'A group rebalanced many times, though no consumer kept leaving and rejoining.',
    routineWhen: 'The application was deployed or scaled at that time.',
    action:
      'If the application was not deployed or scaled, look for changing subscriptions. Static membership avoids a rebalance at a ' +
      'restart within the session timeout. Give each consumer its own group.instance.id for that: those that share one are fenced.',
  },
  *find(cluster) {
    for (const [group, loops] of rejoinLoops(cluster)) {
      const { id, rebalances } = group;
      if (rebalances === null || rebalances.count < MANY_REBALANCES || loops.length > 0) continue;
      const members = cluster.groups.membersOf(id);
      const joined = say.counted(members.filter(({ isNew }) => isNew).length, 'member');
      const clients = say.listed(members.map(({ origin }) => say.clientId(origin.client.id)));
      yield {
        message: message`${rebalanced(id, rebalances)}: ${joined} joined and ${members.filter(isGone).length} left (clients: ${clients})`,
        ...rebalances,
        ...aboutGroup(group),
      };
    }
  },
};
