import { groupBy, groupByFields, maxOf, type NonEmpty, sumOf, unique } from '../../../../base/collections.ts';
import type { PacketPosition } from '../../../../pipeline/capture/packet.ts';
import { compareTimes, elapsed, isAfter, spanOf } from '../../../../request/instants.ts';
import { RECOVERY_MILLIS } from '../../../../request/timings.ts';
import { type Message, message } from '../../../../wording/message.ts';
import type { RecordLoss } from '../../../entities/losses.ts';
import type { Partition } from '../../../entities/topics.ts';
import { evidenceOfRequests } from '../../../findings/evidence.ts';
import { type Finding, findingFromRequests, type PartialFinding, type Sentences } from '../../../findings/rule.ts';
import * as say from '../../../wording/say.ts';

// A loss is a range of acknowledged records that a partition no longer has. Its `leadership` is the period in which one broker led the
// partition and accepted them, and its `proof` is the later exchange that shows that they are gone.

const MAX_NAMED_PARTITIONS = 3;

/**
 * Groups losses into events, each of which gets a finding. An event is one failure or leader change of one broker. Its losses also have the
 * same `acks`, and the same `doubt`, which is the reason why a loss is not proven, if there is one.
 */
export function lossEvents(allLosses: readonly RecordLoss[]): NonEmpty<RecordLoss>[] {
  return [...groupBy(allLosses, ({ acknowledgedBy }) => acknowledgedBy).values()]
    .flatMap(splitByTime)
    .flatMap((losses) => groupByFields(losses, ({ acks, doubt }) => [acks, doubt]));
}

interface LossEvent {
  readonly losses: RecordLoss[];
  readonly proofTimes: Map<Partition, PacketPosition>;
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
      event = { losses: [], proofTimes: new Map(), lastProofAt: proofAt };
      events.push(event);
    }

    event.losses.push(...lossesOfLeadership);
    event.proofTimes.set(loss.partition, proofAt);
    if (isAfter(proofAt, event.lastProofAt)) event.lastProofAt = proofAt;
  }
  return events.map((event) => event.losses);
}

function beginsNewEvent({ partition, leadership }: RecordLoss, previousEvent: LossEvent): boolean {
  // If the broker began to lead the partition again after an earlier loss was proven, this loss comes from a second failure.
  const earlierProofAt = previousEvent.proofTimes.get(partition);
  const isNextLossOfPartition = earlierProofAt !== undefined && isAfter(leadership.firstRequest.answeredAt, earlierProofAt);
  const isMuchLater = elapsed(previousEvent.lastProofAt, leadership.lastRequest.sentAt) > RECOVERY_MILLIS;
  return isNextLossOfPartition || isMuchLater;
}

/** The facts and sentences that `records-lost` and `offsets-went-back` share. */
export function factsOf(losses: NonEmpty<RecordLoss>) {
  const [{ acks, acknowledgedBy }] = losses;
  const topics = unique(losses, ({ partition }) => partition.topic);
  const count = sumOf(losses, ({ records }) => records);
  // `missingAt` is the broker whose log lacks the records.
  const newLeaders = unique(losses, ({ missingAt }) => missingAt).filter((broker) => broker !== acknowledgedBy);
  const acksSetting = message`acks=${acks === -1 ? 'all' : acks}`;
  const clients = say.clients(losses.map(({ request }) => request.client));

  return {
    count,
    acksSetting,
    newLeaders,
    topics,
    /** `topic "a"`, `3 topics` */
    topicNames: topics.length > 1 ? say.pluralize(topics.length, 'topic') : say.topics(topics),
    acknowledgmentSentence: message`${say.broker(acknowledgedBy)} acknowledged ${say.pluralize(count, 'record')} that ${clients} wrote with ${acksSetting}`,
    continuationSentence:
      newLeaders.length > 0
        ? message`the leader changed, and ${say.brokers(newLeaders)} continued the log without these records`
        : message`the same broker later continued the log without these records`,
  };
}

export function lossFinding(losses: NonEmpty<RecordLoss>, fields: PartialFinding): Finding {
  const [{ acknowledgedBy, partition }] = losses;
  const { topics, newLeaders, count } = factsOf(losses);
  const requests = losses.map(({ request }) => request);
  const servers = unique(requests, ({ server }) => server);

  // The suggested command must cover all lost batches. Where the model merged batches, it kept only their last request, so the command
  // begins with the first request of the leadership.
  const earliestRequests = losses.filter(({ isMerged }) => isMerged).map(({ leadership }) => leadership.firstRequest);
  return findingFromRequests(requests, {
    about: { topics, brokers: [acknowledgedBy, ...newLeaders] },
    count,
    last: spanOf([...requests, ...losses.map(({ proof }) => proof)]).last,
    resource: partition.topic,
    evidence: {
      ...evidenceOfRequests(requests),
      view: 'lines',
      withRecords: true,
      server: servers.length === 1 ? servers[0] : undefined,
      counted: [...requests, ...earliestRequests],
    },
    ...fields,
  });
}

/** One sentence for each of the first partitions, and one for the rest. */
export function sentencesByPartition(
  losses: readonly RecordLoss[],
  sentence: (partition: Message, losses: NonEmpty<RecordLoss>) => Message,
): Sentences {
  const lossesByPartition = [...groupBy(losses, ({ partition }) => partition)];
  const unnamedCount = lossesByPartition.length - MAX_NAMED_PARTITIONS;
  return [
    ...lossesByPartition.slice(0, MAX_NAMED_PARTITIONS).map(([partition, itsLosses]) => sentence(say.partitions([partition]), itsLosses)),
    unnamedCount > 0 && message`the rest were in ${say.pluralize(unnamedCount, 'other partition')}`,
  ];
}

/** `5 records at offsets 105 to 109` */
export function recordsAtOffsets(losses: NonEmpty<RecordLoss>): Message {
  const first = losses.reduce((lowest, { firstOffset }) => Math.min(lowest, firstOffset), Number.POSITIVE_INFINITY);
  const last = maxOf(losses, ({ lastOffset }) => lastOffset);
  const count = sumOf(losses, ({ records }) => records);
  const records = say.pluralize(count, 'record');
  if (first === last) return message`${records} at offset ${first}`;

  const isContiguous = count === last - first + 1;
  return isContiguous ? message`${records} at offsets ${first} to ${last}` : message`${records} between offsets ${first} and ${last}`;
}
