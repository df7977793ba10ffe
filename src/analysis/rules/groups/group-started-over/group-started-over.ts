import { isNonEmpty } from '../../../../base/collections.ts';
import { spanOf } from '../../../../request/instants.ts';
import { type Message, message } from '../../../../wording/message.ts';
import type { Group } from '../../../entities/groups/groups.ts';
import { type CountedSpan, effectiveRebalances, type Membership } from '../../../entities/groups/memberships.ts';
import type { Finding, Rule } from '../../../findings/rule.ts';
import { rejoinLoops } from '../../../inference/groups/rejoins.ts';
import { burstsOf } from '../../../inference/statistics/episodes.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import { groupFields, rebalanced } from '../../../wording/groups/group-findings.ts';
import { changesDuring, hasLeftCleanly, isRollingDeployment, type MemberChanges } from './member-changes.ts';

/** A few members that start one by one cause fewer rebalances than this. */
const MANY_REBALANCES = 6;

export const groupStartedOver: Rule = {
  code: 'group-started-over',
  docs: {
    title: 'Many rebalances',
    what: 'A group rebalanced at least six times within ten minutes, although no consumer kept leaving and rejoining.',
    routineWhen: 'The application was deployed or scaled at that time, or connectors of Kafka Connect were changed.',
    action:
      'If the application was not deployed or scaled, look for subscriptions that change. With static membership, a restart within the ' +
      'session timeout causes no rebalance. For that, give each consumer its own group.instance.id. Consumers that share one are fenced.',
  },
  *find(model) {
    for (const [membership, loops] of rejoinLoops(model)) {
      // A loop is one consumer that left and rejoined repeatedly. Groups with loops are left to the rule `group-unsettled`.
      if (loops.length > 0) continue;

      // A burst is a list of the times of rebalances that came close together. The largest burst is reported first.
      const bursts = burstsOf(effectiveRebalances(membership), MANY_REBALANCES).sort((one, other) => other.length - one.length);
      for (const burst of bursts) yield findingOf(model, membership, { count: burst.length, ...spanOf(burst) });
    }
  },
};

function findingOf(model: Model, membership: Membership, rebalances: CountedSpan): Finding {
  const { group, members } = membership;
  const clients = members.map(({ request: firstRequest }) => firstRequest.client);
  const changes = changesDuring(model, members, rebalances);
  const { events, ...diagnosis } = isRollingDeployment(changes, rebalances) ? deploymentWording(group, changes) : otherWording(changes);
  const title = rebalanced(group, rebalances);

  return {
    title,
    text: [
      events.length > 0 ? message`${title}, while ${say.list(events)}` : title,
      message`its members in the capture were ${say.clients(clients)}`,
    ],
    ...diagnosis,
    about: { groups: [group], clients },
    ...rebalances,
    ...groupFields(membership),
    series: group,
  };
}

interface Wording extends Pick<Finding, 'probableCause' | 'routine' | 'action'> {
  /** Clauses that say what happened during the rebalances. */
  readonly events: readonly Message[];
}

function deploymentWording(group: Group, { joinedAndStayed, gone }: MemberChanges): Wording {
  const replacement = message`${say.number(joinedAndStayed.length)} new members replaced ${say.number(gone.length)} old ones`;
  return {
    events: [replacement],
    probableCause: message`this was a rolling deployment or restart`,
    routine: message`a rolling deployment or restart of ${say.group(group)} (${replacement})`,
    action:
      'To avoid these rebalances, give each consumer its own stable group.instance.id. Its partitions then stay unread while it restarts.',
  };
}

/** `members joined 3 times`, `left once`. This counts events, because one consumer can be several members in a row. */
function otherWording({ joined, gone }: MemberChanges): Wording {
  const leaveCount = gone.filter(hasLeftCleanly).length;
  const dropOutCount = gone.length - leaveCount;

  const events: Message[] = [];
  if (joined.length > 0) events.push(message`joined ${say.times(joined.length)}`);
  if (leaveCount > 0) events.push(message`left ${say.times(leaveCount)}`);
  if (dropOutCount > 0) events.push(message`dropped out ${say.times(dropOutCount)}`);
  if (isNonEmpty(events)) events[0] = message`members ${events[0]}`;

  const suspect = events.length > 0 ? 'why members come and go' : 'subscriptions that change';
  return { events, action: `Unless the application was deployed or scaled at that time, look in its log for ${suspect}.` };
}
