import { groupBy, maxOf, type NonEmpty, sumOf, unique } from '../../../base/collections.ts';
import { spanOf } from '../../../request/instants.ts';
import { type Message, message } from '../../../wording/message.ts';
import type { RecordLoss } from '../../entities/replication/losses.ts';
import { PAST_EVENT } from '../../findings/course.ts';
import { evidenceOfRequests } from '../../findings/evidence.ts';
import { type Finding, findingFromRequests, type PartialFinding, type Sentences } from '../../findings/rule.ts';
import * as say from '../../names/say.ts';

// A loss is a range of acknowledged records that a partition no longer has. Its `leadership` is the period in which one broker led the
// partition and accepted them, and its `proof` is the later exchange that shows that they are gone.

const MAX_NAMED_PARTITIONS = 3;

/** The facts and sentences that `records-lost` and `offsets-went-back` share. */
export function factsOf(losses: NonEmpty<RecordLoss>) {
  const [{ acks, acknowledgedBy }] = losses;
  const topics = unique(losses, ({ partition }) => partition.topic);
  const count = sumOf(losses, ({ records }) => records);
  const newLeaders = unique(losses, ({ laterLeader }) => laterLeader).filter((broker) => broker !== acknowledgedBy);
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
    course: PAST_EVENT,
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
