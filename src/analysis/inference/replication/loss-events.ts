import { groupBy, groupByFields, type NonEmpty } from '../../../base/collections.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { compareTimes, elapsed, isAfter } from '../../../request/instants.ts';
import { RECOVERY_MILLIS } from '../../../request/timings.ts';
import type { RecordLoss } from '../../entities/replication/losses.ts';
import type { Partition } from '../../entities/topics/topics.ts';

// A loss is a range of acknowledged records that a partition no longer has. Its `leadership` is the period in which one broker led the
// partition and accepted them, and its `proof` is the later exchange that shows that they are gone.

/**
 * Groups losses into events, each of which gets a finding. An event is one failure or leader change of one broker. Its losses also have the
 * same `acks`, and the same `doubt`, which is the reason why a loss is not proven, if there is one.
 */
export function lossEvents(allLosses: readonly RecordLoss[]): NonEmpty<RecordLoss>[] {
  const byBroker = [...groupBy(allLosses, ({ acknowledgedBy }) => acknowledgedBy).values()];
  const byBrokerAndTime = byBroker.flatMap(splitByTime);
  return byBrokerAndTime.flatMap((losses) => groupByFields(losses, ({ acks, doubt }) => [acks, doubt]));
}

interface LossEvent {
  readonly losses: RecordLoss[];
  readonly proofTimeByPartition: Map<Partition, PacketPosition>;
  lastProofAt: PacketPosition;
}

/**
 * Splits the losses of one broker into events. A loss happened at some time between the last write of its leadership and its proof. Losses
 * are one event if these intervals overlap, such as 10 to 14 s and 12 to 20 s, or are at most `RECOVERY_MILLIS` apart.
 */
function splitByTime(losses: readonly RecordLoss[]): RecordLoss[][] {
  const lossesByLeadership = [...groupBy(losses, ({ leadership }) => leadership).values()];
  lossesByLeadership.sort(([one], [other]) => compareTimes(one.leadership.lastRequest.sentAt, other.leadership.lastRequest.sentAt));

  const events: LossEvent[] = [];
  for (const lossesOfLeadership of lossesByLeadership) {
    const [loss] = lossesOfLeadership;
    const proofAt = loss.proof.answeredAt;

    let event = events.at(-1);
    if (event === undefined || beginsNewEvent(loss, event)) {
      event = { losses: [], proofTimeByPartition: new Map(), lastProofAt: proofAt };
      events.push(event);
    }

    event.losses.push(...lossesOfLeadership);
    event.proofTimeByPartition.set(loss.partition, proofAt);
    if (isAfter(proofAt, event.lastProofAt)) event.lastProofAt = proofAt;
  }
  return events.map((event) => event.losses);
}

function beginsNewEvent({ partition, leadership }: RecordLoss, previousEvent: LossEvent): boolean {
  // If the broker began to lead the partition again after an earlier loss was proven, this loss comes from a second failure.
  const earlierProofAt = previousEvent.proofTimeByPartition.get(partition);
  const isNextLossOfPartition = earlierProofAt !== undefined && isAfter(leadership.firstRequest.answeredAt, earlierProofAt);
  const isMuchLater = elapsed(previousEvent.lastProofAt, leadership.lastRequest.sentAt) > RECOVERY_MILLIS;
  return isNextLossOfPartition || isMuchLater;
}
