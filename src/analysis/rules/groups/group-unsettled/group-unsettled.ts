import { groupBy, isNonEmpty, maxOf, type NonEmpty } from '../../../../base/collections.ts';
import type { PacketPosition } from '../../../../pipeline/capture/packet.ts';
import { compareTimes, elapsed, isAfter, isBefore, spanOf } from '../../../../request/instants.ts';
import { message } from '../../../../wording/message.ts';
import { type CountedSpan, countedSpan, type Membership, memberships } from '../../../entities/groups/memberships.ts';
import { hasEnded } from '../../../findings/course.ts';
import { pausesBetween } from '../../../findings/repetitions.ts';
import type { Finding, Rule } from '../../../findings/rule.ts';
import { wouldShowTraffic } from '../../../inference/capture/coverage.ts';
import { pollTimeoutsOf } from '../../../inference/groups/poll-timeouts.ts';
import { isGone } from '../../../inference/groups/presence.ts';
import { type Rebalance, rebalancesOf } from '../../../inference/groups/rebalances.ts';
import { finalRequestOf, type Rejoin } from '../../../inference/groups/rejoin-chains.ts';
import { mostly, type RejoinLoop, rejoinLoops } from '../../../inference/groups/rejoins.ts';
import { removalsIn } from '../../../inference/groups/removals.ts';
import { networkFindingCodes } from '../../../inference/network/path-faults.ts';
import type { Member } from '../../../model/groups/members.ts';
import { PENDING_GENERATION } from '../../../model/groups/participants.ts';
import { type Model, memoized } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import { findingOfPollTimeouts } from './poll-timeout-finding.ts';
import { linkToRefusals } from './refused-members.ts';
import { findingOfLoops } from './rejoin-loop-finding.ts';
import { findingOfRemovals } from './session-timeout-finding.ts';
import type { LoopRebalances } from './timeout-findings.ts';
import { unsyncedLeaderFinding } from './unsynced-leaders.ts';

export const groupUnsettled: Rule = {
  code: 'group-unsettled',
  docs: {
    title: 'Rebalance loop or removed members',
    what:
      "A member's session expired, a consumer exceeded max.poll.interval.ms, or a consumer drops out of its group and rejoins again and again. " +
      'When the group then rebalances, uncommitted records are read again. ' +
      "Also reported if a group's leader goes away before it has sent the assignment in its SyncGroup.",
    causes: [
      'The application hangs, or takes longer than max.poll.interval.ms to process the records of one poll.',
      'The process keeps crashing and restarting.',
      'The process was paused, for example by garbage collection, or its host went down or could not reach the coordinator.',
      'The client library sends no heartbeats while a handler runs, as in KafkaJS, or a handler blocks the event loop.',
      'A member did not rejoin within the rebalance timeout.',
      "The leader's assignor failed, for example because an internal topic of Kafka Streams has the wrong number of partitions.",
    ],
    routineWhen: 'The consumer is meant to start and stop. A job that reads all available records and then stays away is not reported.',
    action:
      'If the consumer exceeds max.poll.interval.ms, take a thread dump to see whether it hangs. If it is only slow, process fewer records ' +
      'for each poll, or raise that limit; a longer session does not help. If it restarts or its session expires, read its log.',
  },
  causedBy: ['clients-fenced', 'broker-unresponsive', ...networkFindingCodes, 'right-missing'],
  causedOnlyIfNamed: ['right-missing'],
  *find(model) {
    for (const membership of memberships(model).values()) yield* findingsOfGroup(model, membership);
  },
};

/**
 * Up to four findings: about removals (expired sessions), about poll timeouts, about the loops that neither explains, and about leaders
 * that sent no SyncGroup. A loop is one consumer that rejoined repeatedly. Each time, it becomes a new member.
 */
function* findingsOfGroup(model: Model, membership: Membership): Generator<Finding> {
  // A scheduled job leaves and rejoins by design.
  const loops = (rejoinLoops(model).get(membership) ?? []).filter(({ isJob }) => !isJob);

  const pollTimeouts = pollTimeoutsOf(model, membership);
  const pollLoops = loopsCausedBy(pollTimeouts, loops);

  // A longer session would not help a member that stopped its heartbeats because the application did not poll.
  const latePollers = new Set(pollTimeouts.map(({ state }) => state));
  const removals = removalsIn(model, membership).filter(({ member }) => !latePollers.has(member));
  const removalLoops = loopsCausedBy(removals, loops);

  if (isNonEmpty(removals)) yield findingOfRemovals(model, membership, removals, rebalancesIn(model, membership, removalLoops));
  if (isNonEmpty(pollTimeouts)) yield findingOfPollTimeouts(model, membership, pollTimeouts, rebalancesIn(model, membership, pollLoops));

  const explainedLoops = new Set([...removalLoops, ...pollLoops]);
  const otherLoops = loops.filter((loop) => !explainedLoops.has(loop));
  const rebalances = rebalancesIn(model, membership, otherLoops);
  if (isNonEmpty(otherLoops) && rebalances !== null)
    yield { ...findingOfLoops(membership, otherLoops, rebalances), ...linkToRefusals(model, otherLoops) };

  const unsyncedLeaders = unsyncedLeaderFinding(model, membership);
  if (unsyncedLeaders !== null) yield unsyncedLeaders;
}

/** The loops in which at least half of the old members ended with one of these timeouts. */
function loopsCausedBy(timeouts: readonly { readonly member: Member }[], loops: readonly RejoinLoop[]): RejoinLoop[] {
  const members = new Set(timeouts.map(({ member }) => member));
  return loops.filter(({ rejoins }) => mostly(rejoins, ({ oldMember }) => members.has(oldMember)));
}

/** The rebalances of some loops; null if there were none. */
function rebalancesIn(model: Model, membership: Membership, loops: readonly RejoinLoop[]): LoopRebalances | null {
  const rejoins = loops.flatMap((loop) => loop.rejoins);
  const span = isNonEmpty(rejoins) ? rebalancesDuring(rebalanceTimes(model, membership), rejoins) : null;
  if (span === null) return null;

  const stableUntil = stableUntilAfter(model, membership, span.last);
  const successes = stableUntil && { first: span.last, last: stableUntil, timeToFailMillis: 0 };
  const joins = rejoins.map(({ newMember }) => newMember.request.sentAt).sort(compareTimes);
  const loop = { ...span, pauses: pausesBetween(joins), successes };
  const outcome = hasEnded([loop]) ? message`the group was then stable for ${say.duration(elapsed(span.last, stableUntil))}` : null;
  return { span, loop, outcome };
}

const rebalancesByGroup = memoized((model) => groupBy(rebalancesOf(model), ({ group }) => group));

/** For each rebalance that `describe` and the report list, when its first JoinGroup was answered, or else when it began. In order. */
function rebalanceTimes(model: Model, { group }: Membership): PacketPosition[] {
  const timeOf = ({ participants, first }: Rebalance) => participants.find(({ join }) => join)?.request.answeredAt ?? first;
  return (rebalancesByGroup(model).get(group) ?? []).map(timeOf).sort(compareTimes);
}

/**
 * The rebalances from the first request of the earliest member, up to and including the one that admitted the latest member. If that member
 * soon ended too, the rebalances until its successor was due count as well, even one that the capture ends in.
 */
function rebalancesDuring(times: readonly PacketPosition[], rejoins: NonEmpty<Rejoin>): CountedSpan | null {
  const firstSeenAt = spanOf(rejoins.map(({ oldMember }) => oldMember.request.sentAt)).first;
  const latest = rejoins
    .map(({ newMember }) => newMember)
    .reduce((one, other) => (isAfter(other.request.sentAt, one.request.sentAt) ? other : one));
  const lastJoinAt = latest.request.sentAt;
  const lastAdmittedAt = times.find((at) => !isBefore(at, lastJoinAt)) ?? lastJoinAt;

  const longestCycleMillis = maxOf(rejoins, ({ oldMember, newMember }) => elapsed(oldMember.request.sentAt, newMember.request.sentAt));
  const isInNextCycle = (at: PacketPosition) => elapsed(lastJoinAt, at) <= 2 * longestCycleMillis;
  const hasLatestEnded = latest.end !== null && isInNextCycle(latest.end.request.sentAt);

  const isDuringLoop = (at: PacketPosition) => !isAfter(at, lastAdmittedAt) || (hasLatestEnded && isInNextCycle(at));
  return countedSpan(times.filter((at) => !isBefore(at, firstSeenAt) && isDuringLoop(at)));
}

/**
 * Until when the group is known to have been stable after `at`. That period ends with the next rebalance, unanswered JoinGroup or
 * departure of a member, or else with the group's last request. Null if the coordinator was not captured throughout.
 */
function stableUntilAfter(
  model: Model,
  { members, participants, rebalancedAt, lastRequest }: Membership,
  at: PacketPosition,
): PacketPosition | null {
  const pendingJoins = participants.filter(({ generation }) => generation === PENDING_GENERATION).map(({ request }) => request.sentAt);
  const departures = members.filter((member) => isGone(model, member)).map((member) => finalRequestOf(member).sentAt);
  const laterChanges = [...rebalancedAt, ...pendingJoins, ...departures].filter((change) => isAfter(change, at));

  const possibleEnds = [...laterChanges, lastRequest.answeredAt];
  const stableUntil = spanOf(possibleEnds).first;
  return wouldShowTraffic(model, { server: lastRequest.server }, at, stableUntil) ? stableUntil : null;
}
