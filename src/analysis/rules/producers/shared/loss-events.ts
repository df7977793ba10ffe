import { groupBy, groupByFields, maxOf, type NonEmpty, sumOf, unique } from '../../../../base/collections.ts';
import type { PacketPosition } from '../../../../pipeline/capture/packet.ts';
import { compareTimes, elapsed, isAfter, spanOf } from '../../../../request/instants.ts';
import { RECOVERY_MILLIS } from '../../../../request/timings.ts';
import { type Message, message } from '../../../../wording/message.ts';
import type { Loss } from '../../../entities/losses.ts';
import type { Partition } from '../../../entities/topics.ts';
import { requestsLike } from '../../../findings/evidence.ts';
import { type Finding, findingFrom, type OwnFields, type Sentences } from '../../../findings/rule.ts';
import * as say from '../../../wording/say.ts';

const NAMED_PARTITIONS = 3;

/** Groups the losses that one failure or leader change of a broker caused, by their `acks` and their doubt. */
export function lossEvents(all: readonly Loss[]): NonEmpty<Loss>[] {
  return [...groupBy(all, ({ acknowledgedBy }) => acknowledgedBy).values()]
    .flatMap(splitByTime)
    .flatMap((losses) => groupByFields(losses, ({ acks, doubt }) => [acks, doubt]));
}

/** The losses of several partitions are one event if they overlap in time. A partition's next loss is always another one. */
function splitByTime(losses: readonly Loss[]): Loss[][] {
  const byLeadership = [...groupBy(losses, ({ leadership }) => leadership).values()];
  const events: { readonly losses: Loss[]; readonly proofs: Map<Partition, PacketPosition>; until: PacketPosition }[] = [];
  for (const own of byLeadership.sort(([one], [other]) =>
    compareTimes(one.leadership.lastRequest.sentAt, other.leadership.lastRequest.sentAt),
  )) {
    const [{ partition, leadership }] = own;
    const proof = own[0].proof.answeredAt;
    let event = events.at(-1);
    const earlierProof = event?.proofs.get(partition);
    const isRepeated = earlierProof !== undefined && isAfter(leadership.firstRequest.answeredAt, earlierProof);
    if (event === undefined || isRepeated || elapsed(event.until, leadership.lastRequest.sentAt) > RECOVERY_MILLIS) {
      event = { losses: [], proofs: new Map(), until: proof };
      events.push(event);
    }
    event.losses.push(...own);
    event.proofs.set(partition, proof);
    if (isAfter(proof, event.until)) event.until = proof;
  }
  return events.map((event) => event.losses);
}

/** The facts and sentences that `records-lost` and `offsets-went-back` share. */
export function factsOf(losses: NonEmpty<Loss>) {
  const [{ acks, acknowledgedBy }] = losses;
  const topics = unique(losses, ({ partition }) => partition.topic);
  const count = sumOf(losses, ({ records }) => records);
  const successors = unique(losses, ({ missingAt }) => missingAt).filter((broker) => broker !== acknowledgedBy);
  const setting = message`acks=${acks === -1 ? 'all' : acks}`;
  const clients = say.clients(losses.map(({ request }) => request.client));
  return {
    count,
    setting,
    successors,
    topics,
    subject: topics.length > 1 ? say.pluralize(topics.length, 'topic') : say.topics(topics),
    acknowledged: message`${say.broker(acknowledgedBy)} acknowledged ${say.pluralize(count, 'record')} that ${clients} wrote with ${setting}`,
    continued:
      successors.length > 0
        ? message`the leader changed, and ${say.brokers(successors)} continued the log without these records`
        : message`the same broker later continued the log without these records`,
  };
}

export function lossFinding(losses: NonEmpty<Loss>, fields: OwnFields): Finding {
  const [{ acknowledgedBy, partition }] = losses;
  const { topics, successors, count } = factsOf(losses);
  const requests = losses.map(({ request }) => request);
  const servers = unique(requests, ({ server }) => server);
  // Merged batches keep only their last request. The first lost one was not sent before the leadership began.
  const counted = [...requests, ...losses.flatMap(({ isMerged, leadership }) => (isMerged ? leadership.firstRequest : []))];
  return findingFrom(requests, {
    about: { topics, brokers: [acknowledgedBy, ...successors] },
    count,
    last: spanOf([...requests, ...losses.map(({ proof }) => proof)]).last,
    resource: partition.topic,
    evidence: {
      ...requestsLike(requests),
      view: 'lines',
      withRecords: true,
      server: servers.length === 1 ? servers[0] : undefined,
      counted,
    },
    ...fields,
  });
}

/** One sentence for each of the first partitions, and one for the rest. */
export function byPartition(losses: readonly Loss[], sentence: (losses: NonEmpty<Loss>) => Message): Sentences {
  const all = [...groupBy(losses, ({ partition }) => partition).values()];
  const rest = all.length - NAMED_PARTITIONS;
  return [...all.slice(0, NAMED_PARTITIONS).map(sentence), rest > 0 && message`the rest were in ${say.pluralize(rest, 'other partition')}`];
}

/** `5 records at offsets 105 to 109` */
export function recordsAtOffsets(losses: NonEmpty<Loss>): Message {
  const first = losses.reduce((lowest, { firstOffset }) => Math.min(lowest, firstOffset), Number.POSITIVE_INFINITY);
  const last = maxOf(losses, ({ lastOffset }) => lastOffset);
  const count = sumOf(losses, ({ records }) => records);
  const range = count === last - first + 1 ? message`at offsets ${first} to ${last}` : message`between offsets ${first} and ${last}`;
  return message`${say.pluralize(count, 'record')} ${first === last ? message`at offset ${first}` : range}`;
}
