import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { elapsed, isAfter, type Span, spanOf } from '../../../request/instants.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import type { Membership } from '../../entities/memberships.ts';
import { type CountedSpan, effectiveRebalances, isGone } from '../../entities/memberships.ts';
import type { Finding, Rule } from '../../findings/rule.ts';
import { burstsOf } from '../../inference/episodes.ts';
import { endOf, rejoinLoops } from '../../inference/groups/rejoins.ts';
import type { Member } from '../../model/members.ts';
import { POLL_INTERVAL_MILLIS } from '../../model/members.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../wording/say.ts';
import { groupFields, rebalanced } from './shared/group-findings.ts';

/** A few members that start one by one cause fewer rebalances than this. */
const MANY_REBALANCES = 6;
const MIN_REPLACED = 2;
/** With a cooperative assignor, one rebalance revokes partitions and a second assigns them (KIP-429). */
const REBALANCES_PER_CHANGE = 2;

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
      if (loops.length > 0) continue;

      const bursts = burstsOf(effectiveRebalances(membership), MANY_REBALANCES).sort((one, other) => other.length - one.length);
      for (const burst of bursts) yield describe(model, membership, { count: burst.length, ...spanOf(burst) });
    }
  },
};

function describe(model: Model, membership: Membership, rebalances: CountedSpan): Finding {
  const { group, members } = membership;
  const clients = members.map(({ request }) => request.client);
  const changes = changesDuring(model, members, rebalances);
  const replaced = replacementText(changes, rebalances);
  const events = replaced ? [replaced] : changeTexts(changes);
  return {
    title: rebalanced(group, rebalances),
    text: [
      message`${rebalanced(group, rebalances)}${events.length > 0 ? message`, while ${say.list(events)}` : ''}`,
      message`its members in the capture were ${say.clients(clients)}`,
    ],
    probableCause: replaced && literal('this was a rolling deployment or restart'),
    routine: replaced && message`a rolling deployment or restart of ${say.group(group)} (${replaced})`,
    action: replaced
      ? 'To avoid these rebalances, give each consumer its own stable group.instance.id. Its partitions then stay unread while it restarts.'
      : `Unless the application was deployed or scaled at that time, look in its log for ${events.length > 0 ? 'why members come and go' : 'subscriptions that change'}.`,
    about: { groups: [group], clients },
    ...rebalances,
    ...groupFields(membership),
    series: group,
  };
}

/** The members that joined, and those that left or dropped out. */
interface Changes {
  readonly joined: readonly Member[];
  readonly gone: readonly Member[];
}

/** Only the changes that can have caused a rebalance in this span. */
function changesDuring(model: Model, members: readonly Member[], { first, last }: Span): Changes {
  const isInTime = (member: Member, at: PacketPosition) => !isAfter(at, last) && !(elapsed(at, first) > member.sessionTimeoutMillis);
  // A JoinGroup waits for the other members for at most the rebalance timeout, which is their `max.poll.interval.ms`.
  const isJoinInTime = (at: PacketPosition) => !isAfter(at, last) && !(elapsed(at, first) > POLL_INTERVAL_MILLIS);
  return {
    joined: members.filter(({ isNew, generation, request }) => isNew && generation > 0 && isJoinInTime(request.sentAt)),
    gone: members.filter((member) => isGone(model, member) && isInTime(member, endOf(member).sentAt)),
  };
}

const hasLeft = ({ end }: Member) => end?.how === 'left';

/** `members joined 3 times`, `left once`. They count events, because one consumer can be several members in a row. */
function changeTexts({ joined, gone }: Changes): Message[] {
  const left = gone.filter(hasLeft).length;
  return Object.entries({ joined: joined.length, left, 'dropped out': gone.length - left })
    .filter(([, count]) => count > 0)
    .map(([what, count], index) => message`${index === 0 ? 'members ' : ''}${literal(what)} ${say.times(count)}`);
}

/**
 * `3 new members replaced 3 old ones`, if the changes are those of a rolling deployment and account for the rebalances. The old members
 * leave in an orderly way, and new processes take their places in turn and stay. The capture may begin or end between a join and a leave.
 */
function replacementText({ joined, gone }: Changes, rebalances: CountedSpan): Message | null {
  const old = new Set(gone);
  const added = joined.filter((member) => !old.has(member));
  if (Math.min(gone.length, added.length) < MIN_REPLACED || Math.abs(gone.length - added.length) > 1 || !gone.every(hasLeft)) return null;
  if (rebalances.count > REBALANCES_PER_CHANGE * (joined.length + gone.length)) return null;
  const joins = spanOf(added.map(({ request }) => request.sentAt));
  const leaves = spanOf(gone.map((member) => endOf(member).sentAt));
  const isInTurn = isAfter(leaves.last, joins.first) && isAfter(joins.last, leaves.first);
  const hasNewOneLeft = gone.some(({ isNew, request }) => isNew && isAfter(request.sentAt, leaves.first));
  // A consumer that polls too late leaves and joins again, on the connection that it already has.
  const endpoints = new Set(gone.map((member) => endOf(member).endpoint));
  if (!isInTurn || hasNewOneLeft || added.some(({ request }) => endpoints.has(request.endpoint))) return null;
  return message`${say.number(added.length)} new members replaced ${say.number(gone.length)} old ones`;
}
