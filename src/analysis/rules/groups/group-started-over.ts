import { isNonEmpty } from '../../../base/collections.ts';
import { elapsed, isAfter, isBefore, type Span, spanOf } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { type Message, message } from '../../../wording/message.ts';
import type { Group } from '../../entities/groups/groups.ts';
import { type CountedSpan, effectiveRebalances, type Membership } from '../../entities/groups/memberships.ts';
import type { Finding, Rule } from '../../findings/rule.ts';
import { isGone } from '../../inference/groups/presence.ts';
import { finalRequestOf } from '../../inference/groups/rejoin-chains.ts';
import { rejoinLoops } from '../../inference/groups/rejoins.ts';
import { burstsOf } from '../../inference/statistics/episodes.ts';
import { type Member, NO_GENERATION, POLL_INTERVAL_MILLIS } from '../../model/groups/members.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../names/say.ts';
import { groupFields, rebalanced } from '../../wording/groups/group-findings.ts';

/** A few members that start one by one cause fewer rebalances than this. */
const MANY_REBALANCES = 6;

/** A rolling deployment replaces at least this many members. */
const MIN_REPLACED = 2;

/** With a cooperative assignor, one rebalance revokes partitions and a second assigns them (KIP-429). */
const REBALANCES_PER_CHANGE = 2;

interface MemberChanges {
  readonly joined: readonly Member[];
  /** The members that left or dropped out. */
  readonly gone: readonly Member[];
  readonly joinedAndStayed: readonly Member[];
}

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

/**
 * The joins and departures that can have caused a rebalance in this span. A rebalance follows its cause with a delay, so a request shortly
 * before the span counts too.
 */
function changesDuring(model: Model, members: readonly Member[], rebalances: Span): MemberChanges {
  const mayBeCause = ({ sentAt }: RequestInfo, maxDelayMillis: number) => {
    const isTooEarly = elapsed(sentAt, rebalances.first) > maxDelayMillis;
    const isTooLate = isAfter(sentAt, rebalances.last);
    return !isTooEarly && !isTooLate;
  };

  // A JoinGroup waits for the other members for at most the rebalance timeout, which is their `max.poll.interval.ms`.
  const joined = members.filter(
    ({ isNew, generation, request: firstRequest }) => isNew && generation > NO_GENERATION && mayBeCause(firstRequest, POLL_INTERVAL_MILLIS),
  );
  // The coordinator notices that a member is gone at the latest one session timeout after the member's final request.
  const gone = members.filter((member) => isGone(model, member) && mayBeCause(finalRequestOf(member), member.assumedSessionTimeoutMillis));

  const goneSet = new Set(gone);
  return { joined, gone, joinedAndStayed: joined.filter((member) => !goneSet.has(member)) };
}

/** Whether the old members left in an orderly way, new processes took their places in turn, and that accounts for the rebalances. */
function isRollingDeployment({ joined, gone, joinedAndStayed }: MemberChanges, rebalances: CountedSpan): boolean {
  if (gone.length < MIN_REPLACED || joinedAndStayed.length < MIN_REPLACED || !gone.every(hasLeftCleanly)) return false;

  // The counts may differ by one, because the capture may begin or end between a join and a leave.
  if (Math.abs(gone.length - joinedAndStayed.length) > 1) return false;

  const explainedRebalances = REBALANCES_PER_CHANGE * (joined.length + gone.length);
  if (rebalances.count > explainedRebalances) return false;

  const joins = spanOf(joinedAndStayed.map(({ request: firstRequest }) => firstRequest.sentAt));
  const leaves = spanOf(gone.map((member) => finalRequestOf(member).sentAt));
  const areInterleaved = isBefore(joins.first, leaves.last) && isBefore(leaves.first, joins.last);
  // A member that joined after the first leave is a replacement. In a deployment, the replacements stay.
  const hasReplacementLeft = gone.some(({ isNew, request: firstRequest }) => isNew && isAfter(firstRequest.sentAt, leaves.first));
  if (!areInterleaved || hasReplacementLeft) return false;

  // A new process has a new connection. A consumer that polls too late leaves and joins again on the one that it already has.
  const oldEndpoints = new Set(gone.map((member) => finalRequestOf(member).endpoint));
  return joinedAndStayed.every(({ request: firstRequest }) => !oldEndpoints.has(firstRequest.endpoint));
}

function hasLeftCleanly({ end }: Member): boolean {
  return end?.how === 'left';
}
