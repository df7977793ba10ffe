import { groupBy } from '../../../base/collections.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { elapsed, isAfter } from '../../../request/instants.ts';
import { PROPAGATION_MILLIS } from '../../../request/timings.ts';
import type { Partition } from '../../entities/topics.ts';
import type { Model } from '../../model/model.ts';
import { Intervals, interval } from '../intervals.ts';
import { adminOperations } from '../requests/operations.ts';
import { type LeaderMove, leaderMoves } from './leader-moves.ts';
import { type Outage, outageAt, outageBehind } from './outages.ts';

/** A restarted broker catches up, and then waits for the next election of preferred leaders (`leader.imbalance.check.interval.seconds`). */
const RETURN_MILLIS = 2 * 300_000;

/** All leader moves in order of time, each with the outage or the position of the admin request that explains it. */
export function causesOfMoves(model: Model): Map<LeaderMove, Outage | PacketPosition | undefined> {
  const planned = groupBy(adminOperations(model), (each) =>
    each.kind === 'reassigned' || each.kind === 'preferred-election' ? each.topic : null,
  );
  const causes = new Map<LeaderMove, Outage | PacketPosition | undefined>();
  const previous = new Map<Partition, LeaderMove>();
  const returns = new Map<LeaderMove, Outage>();
  for (const move of leaderMoves(model)) {
    const { partition, from, to } = move;
    const outage = outageBehind(model, from.leader, to);
    const requested = planned.get(partition.topic)?.findLast(({ request }) => isAfter(to.since, request.sentAt))?.request.sentAt;
    // An outage that began after the move doesn't explain it, if an operator had just asked for the move.
    const wasAskedFirst = outage && requested && isAfter(outage.first, to.since) && elapsed(requested, to.since) < PROPAGATION_MILLIS;
    const cause = wasAskedFirst ? requested : (outage ?? requested);
    causes.set(move, cause);
    const ended = cause === undefined && outageBeforeReturn(model, move, previous.get(partition));
    if (ended) returns.set(move, ended);
    previous.set(partition, move);
  }
  // A broker that loses other leaderships at the same time has a fault of its own, even if the capture doesn't show which.
  const unexplained = [...causes].flatMap(([move, cause]) => (cause === undefined && !returns.has(move) ? move : []));
  const byTime = new Intervals(unexplained, ({ first }) => interval(first, first, PROPAGATION_MILLIS, PROPAGATION_MILLIS));
  for (const [move, outage] of returns)
    if (!byTime.findLast(interval(move.first, move.first), ({ oldLeader }) => oldLeader === move.oldLeader)) causes.set(move, outage);
  return causes;
}

/** The outage of the new leader, if the move may give it back a partition that it led before. */
function outageBeforeReturn(model: Model, { to }: LeaderMove, previous: LeaderMove | undefined): Outage | undefined {
  const lost = previous?.from.leader === to.leader ? outageBehind(model, to.leader, previous.to) : undefined;
  if (lost !== undefined) return lost;
  if (to.replicas.length === 0) return outageBehind(model, to.leader, to);
  // The first replica is the preferred leader.
  if (to.replicas[0] !== to.leader) return undefined;
  const isRestart = ({ nodeId, kind }: Outage) => nodeId === to.leader && kind !== 'unresponsive';
  return outageAt(model, to.server, to.since, isRestart, RETURN_MILLIS) ?? outageBehind(model, to.leader, to);
}
