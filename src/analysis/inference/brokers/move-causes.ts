import { groupBy } from '../../../base/collections.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { elapsed, isAfter, isBefore } from '../../../request/instants.ts';
import { PROPAGATION_MILLIS } from '../../../request/timings.ts';
import type { Partition } from '../../entities/topics.ts';
import { type Model, memoized } from '../../model/model.ts';
import { IntervalIndex, interval } from '../intervals.ts';
import { adminOperations } from '../requests/operations.ts';
import { type LeaderMove, leaderMoves } from './leader-moves.ts';
import type { Outage } from './outage.ts';
import { outageAt, outageAtStateChange } from './outages.ts';

// A move's `from` and `to` are the partition's states (leader and replicas) before and after it. `first` is the time of the move.

/**
 * How long after a restart a broker may get its partitions back. Preferred leaders are elected every 300 s
 * (`leader.imbalance.check.interval.seconds`), and a broker that is still catching up may miss one election.
 */
const RETURN_MILLIS = 2 * 300_000;

/** The outage that explains a leader move, or the packet of the admin request that asked for it. Undefined if nothing explains it. */
export type MoveCause = Outage | PacketPosition | undefined;

/** All leader moves in order of time, each with its cause. */
export function causesOfMoves(model: Model): Map<LeaderMove, MoveCause> {
  const causes = new Map<LeaderMove, MoveCause>();
  // A failback gives a partition back to a broker that has recovered from an outage.
  const possibleFailbacks = new Map<LeaderMove, Outage>();
  const unexplainedMoves: LeaderMove[] = [];
  const previousMoves = new Map<Partition, LeaderMove>();

  for (const move of leaderMoves(model)) {
    const cause = directCauseOf(model, move);
    causes.set(move, cause);
    if (cause === undefined) {
      const outage = outageBeforeFailback(model, move, previousMoves.get(move.partition));
      if (outage === undefined) unexplainedMoves.push(move);
      else possibleFailbacks.set(move, outage);
    }
    previousMoves.set(move.partition, move);
  }

  const unexplainedByTime = new IntervalIndex(unexplainedMoves, timeAround);
  for (const [move, outage] of possibleFailbacks) {
    if (!isOldLeaderFailing(move, unexplainedByTime)) causes.set(move, outage);
  }
  return causes;
}

function timeAround({ first: movedAt }: LeaderMove) {
  return interval(movedAt, movedAt, { millisBefore: PROPAGATION_MILLIS, millisAfter: PROPAGATION_MILLIS });
}

/** Whether the old leader lost another partition for no known reason at about the same time. */
function isOldLeaderFailing({ oldLeader, first: movedAt }: LeaderMove, unexplainedMoves: IntervalIndex<LeaderMove>): boolean {
  return unexplainedMoves.findLast(interval(movedAt, movedAt), (other) => other.oldLeader === oldLeader) !== undefined;
}

/** The reassignments and preferred elections of each topic. All other operations are under null. */
const moveRequestsByTopic = memoized((model) =>
  groupBy(adminOperations(model), (operation) =>
    operation.kind === 'reassigned' || operation.kind === 'preferred-election' ? operation.topic : null,
  ),
);

/** An outage of the old leader, or else the latest admin request for the topic. */
function directCauseOf(model: Model, { partition, from, to, first: movedAt }: LeaderMove): MoveCause {
  const outage = outageAtStateChange(model, from.leader, to);
  const operations = moveRequestsByTopic(model).get(partition.topic) ?? [];
  const requestedAt = operations.findLast(({ request }) => isBefore(request.sentAt, movedAt))?.request.sentAt;
  if (outage === undefined) return requestedAt;
  if (requestedAt === undefined) return outage;

  // Outages are matched with some tolerance. A recent request is a better explanation than an outage that began only after the move.
  const outageBeganAfterMove = isAfter(outage.first, movedAt);
  const wasJustRequested = elapsed(requestedAt, movedAt) < PROPAGATION_MILLIS;
  return outageBeganAfterMove && wasJustRequested ? requestedAt : outage;
}

/** The outage of the new leader, if the move may give it back a partition that it led before. */
function outageBeforeFailback(model: Model, { to }: LeaderMove, previousMove: LeaderMove | undefined): Outage | undefined {
  const newLeader = to.leader;
  const reversesPreviousMove = previousMove !== undefined && previousMove.from.leader === newLeader;
  if (reversesPreviousMove) {
    const outageAtPreviousMove = outageAtStateChange(model, newLeader, previousMove.to);
    if (outageAtPreviousMove !== undefined) return outageAtPreviousMove;
  }

  // Kafka fails back only to the preferred leader, which is the first replica. The replicas may be unknown.
  const preferredLeader = to.replicas[0];
  if (preferredLeader !== undefined) {
    if (newLeader !== preferredLeader) return undefined;

    const isRestart = ({ nodeId, kind }: Outage) => nodeId === newLeader && kind !== 'unresponsive';
    const recentRestart = outageAt(model, to.server, to.since, isRestart, RETURN_MILLIS);
    if (recentRestart !== undefined) return recentRestart;
  }
  return outageAtStateChange(model, newLeader, to);
}
