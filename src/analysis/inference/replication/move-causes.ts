import { groupBy } from '../../../base/collections.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { elapsed, isAfter, isBefore } from '../../../request/instants.ts';
import { PROPAGATION_MILLIS } from '../../../request/timings.ts';
import type { Partition } from '../../entities/topics/topics.ts';
import { type Model, memoized } from '../../model/model.ts';
import { adminOperations } from '../admin/operations.ts';
import type { Outage } from '../brokers/outages/outage.ts';
import { outageAt, outageAtStateChange } from '../brokers/outages/outages.ts';
import { IntervalIndex, interval } from '../statistics/intervals.ts';
import { type LeaderMove, leaderMoves } from './leader-moves.ts';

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

  // A move is no failback if its old leader lost other partitions for no known reason at the same time. That broker has a fault of its own.
  // "At the same time" means up to PROPAGATION_MILLIS earlier or later.
  const unexplainedByTime = new IntervalIndex(unexplainedMoves, ({ first }) =>
    interval(first, first, { millisBefore: PROPAGATION_MILLIS, millisAfter: PROPAGATION_MILLIS }),
  );
  for (const [move, outage] of possibleFailbacks) {
    const simultaneousLoss = unexplainedByTime.findLast(interval(move.first, move.first), ({ oldLeader }) => oldLeader === move.oldLeader);
    if (simultaneousLoss === undefined) causes.set(move, outage);
  }
  return causes;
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
  if (outage === undefined || requestedAt === undefined) return outage ?? requestedAt;

  // Both could explain the move. Outages are matched with some tolerance, so this one may have begun only after the move. In that case a
  // recent request takes precedence.
  const outageBeganAfterMove = isAfter(outage.first, movedAt);
  const wasJustRequested = elapsed(requestedAt, movedAt) < PROPAGATION_MILLIS;
  return outageBeganAfterMove && wasJustRequested ? requestedAt : outage;
}

/** The outage of the new leader, if the move may give it back a partition that it led before. */
function outageBeforeFailback(model: Model, { to }: LeaderMove, previousMove: LeaderMove | undefined): Outage | undefined {
  // The move reverses the previous one, in which the broker may have lost the partition because it was down.
  if (previousMove?.from.leader === to.leader) {
    const outageAtPreviousMove = outageAtStateChange(model, to.leader, previousMove.to);
    if (outageAtPreviousMove !== undefined) return outageAtPreviousMove;
  }

  const areReplicasKnown = to.replicas.length > 0;
  if (!areReplicasKnown) return outageAtStateChange(model, to.leader, to);

  // Kafka fails back only to the preferred leader, which is the first replica.
  if (to.leader !== to.replicas[0]) return undefined;

  const isRestart = ({ nodeId, kind }: Outage) => nodeId === to.leader && kind !== 'unresponsive';
  return outageAt(model, to.server, to.since, isRestart, RETURN_MILLIS) ?? outageAtStateChange(model, to.leader, to);
}
