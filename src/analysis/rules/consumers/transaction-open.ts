import { groupBy, groupByFields, type NonEmpty, sumOf, unique } from '../../../base/collections.ts';
import { apiKeysOf, FETCH } from '../../../protocol/schema/api-keys.ts';
import { elapsed, isAfter } from '../../../request/instants.ts';
import { type Message, message } from '../../../wording/message.ts';
import { type FetchPosition, positionsOf } from '../../entities/positions.ts';
import { type PartitionWriter, writersOf } from '../../entities/producers.ts';
import { guessByTopic } from '../../entities/topics.ts';
import { countClients, type Harm } from '../../findings/harm.ts';
import { type Finding, type Rule, resourceFields, type Sentences, senderFields } from '../../findings/rule.ts';
import { tooShortToTell } from '../../findings/wording/doubts.ts';
import { STALL_FACTOR } from '../../inference/consumers/commit-rhythm.ts';
import { RESTART_SECONDS } from '../../inference/consumers/consumers.ts';
import { RARE_SHARE } from '../../inference/consumers/usual-wait.ts';
import { wouldShowTraffic } from '../../inference/coverage.ts';
import { type StableOffsetWait, waitMillis } from '../../model/fetch-position.ts';
import { type Model, memoized } from '../../model/model.ts';
import * as say from '../../wording/say.ts';
import { aboutConsumers, fullNames } from './shared/wording.ts';

// A wait is a period, from `first` to `until.last`, in which a read_committed consumer stood at the last stable offset of a partition that
// had further records. That offset is where the oldest open transaction began, which identifies the transaction's producer: its owner.

/**
 * From this length on, a wait or a client's silence counts as long. It is the `transaction.timeout.ms` of Kafka Streams, and ordinary
 * transactions are far shorter.
 */
const LONG_MILLIS = 10_000;
/** A producer that keeps writing may hold a transaction for a whole checkpoint interval: 60 s in Connect. */
const CHECKPOINT_MILLIS = 120_000;

const MAY_COMMIT_RARELY = tooShortToTell(
  message`whether the producer just commits that rarely`,
  say.duration(CHECKPOINT_MILLIS),
  message`check with kafka-transactions describe-producers whether the transaction is still open`,
);

const PRESENT_VERBS = { is: 'is', hasBeen: 'has been', hasBlocked: 'has blocked', withholds: 'withholds' } as const;
const PAST_VERBS = { is: 'was', hasBeen: 'was', hasBlocked: 'blocked', withholds: 'withheld' } as const;
type Verbs = typeof PRESENT_VERBS | typeof PAST_VERBS;

/** A read_committed consumer that waited at the last stable offset of one partition. */
interface BlockedConsumer {
  readonly position: FetchPosition;
  readonly wait: StableOffsetWait;
  /** The producer that began a transaction at the last stable offset. */
  readonly owner: PartitionWriter | undefined;
  /** True if every producer that may own the transaction has stopped writing. Null if the capture would not show their requests. */
  readonly isAbandoned: boolean | null;
}

export const transactionOpen: Rule = {
  code: 'transaction-open',
  docs: {
    title: 'Long open transaction',
    what:
      'An open transaction holds back the last stable offset of a partition. ' +
      'Consumers with isolation.level=read_committed get no records beyond that offset, whichever producer wrote them.',
    causes: [
      'The producer hangs or has crashed, and transaction.timeout.ms has not expired yet.',
      'The producer commits rarely.',
      'The transaction is hanging: the partition has records of a transaction that the coordinator does not know (KIP-664).',
    ],
    routineWhen: 'The producer commits at long intervals by design, such as at the checkpoints of a stream processor.',
    action:
      "First check that the application can send the transaction's records again. " +
      'They are aborted when transaction.timeout.ms expires or the producer restarts. ' +
      'If the transaction outlasts transaction.max.timeout.ms, run kafka-transactions.sh --bootstrap-server BROKER find-hanging --topic TOPIC. ' +
      'Abort only the transactions that this command lists.',
  },
  causedBy: ['broker-stopped', 'broker-unresponsive'],
  *find(model) {
    const consumers = [...blockedConsumers(model)].sort((one, other) => waitMillis(other.wait) - waitMillis(one.wait));
    const keyOf = ({ position, owner, wait }: BlockedConsumer) => [position.topic, owner?.transactionalId, wait.isOver];
    for (const consumersOfTransaction of groupByFields(consumers, keyOf)) yield describe(model, consumersOfTransaction);
  },
};

const writersByIndexAndServer = memoized((model) =>
  groupBy(writersOf(model), ({ partition, request }) => `${partition.index} ${request.server}`),
);
const writersByPartition = memoized((model) => groupBy(writersOf(model), ({ partition }) => partition));
const writersById = memoized((model) => groupBy(writersOf(model), ({ transactionalId }) => transactionalId));

function* blockedConsumers(model: Model): Generator<BlockedConsumer> {
  for (const position of positionsOf(model)) {
    for (const wait of longWaitsOf(position)) {
      const owner = writerAt(model, position, wait.offset);
      const possibleOwners = owner ? writersById(model).get(owner.transactionalId) : writersByPartition(model).get(position.partition);
      const isAbandoned = haveStoppedWriting(model, possibleOwners ?? [], wait);

      // The end of the transaction may be visible only on another connection.
      const lastStableOffset = position.partition.log?.lastStableOffset ?? 0;
      const isOver = wait.isOver || lastStableOffset > wait.offset;
      yield { position, wait: { ...wait, isOver }, owner, isAbandoned };
    }
  }
}

/**
 * The long ones among the current wait and the longest earlier wait. If both are long, the earlier wait is included only if it lasted more
 * than STALL_FACTOR times as long as the current one.
 */
function longWaitsOf({ wait, longestWait }: FetchPosition): StableOffsetWait[] {
  const longWaits = [wait, longestWait].filter((each) => each !== null).filter((each) => waitMillis(each) >= LONG_MILLIS);
  const isEarlierMuchLonger = waitMillis(longestWait) > STALL_FACTOR * waitMillis(wait);
  return isEarlierMuchLonger ? longWaits : longWaits.slice(0, 1);
}

/** The producer that began a transaction at an offset of a consumer's partition. */
function writerAt(model: Model, { partition, request }: FetchPosition, offset: number): PartitionWriter | undefined {
  // The model keeps some offsets at which a writer's transactions began, and separately the one with the longest time until the next.
  const beganThere = ({ starts, longestStart }: PartitionWriter) => longestStart === offset || starts.includes(offset);
  const writer = writersByPartition(model).get(partition)?.find(beganThere);
  if (writer !== undefined) return writer;

  // Produce may give the topic by name and Fetch by id, or the reverse, so that one topic appears as two. So guess among the writers of
  // this partition number at this broker.
  const candidates = writersByIndexAndServer(model).get(`${partition.index} ${request.server}`) ?? [];
  return guessByTopic(partition.topic, candidates.filter(beganThere));
}

/** Null if no writer is known, or if they seem to have stopped but the capture would not show their requests. */
function haveStoppedWriting(model: Model, writers: readonly PartitionWriter[], { until }: StableOffsetWait): boolean | null {
  if (writers.length === 0) return null;

  const areAllSilent = writers.every(({ request }) => elapsed(request.answeredAt, until.last) >= LONG_MILLIS);
  if (!areAllSilent) return false;

  const wouldShowWrites = writers.every(({ request }) => wouldShowTraffic(model, request, request.answeredAt, until.last));
  return wouldShowWrites ? true : null;
}

/** `consumers` are those that one transaction blocks in one topic, with the longest wait first. */
function describe(model: Model, consumers: NonEmpty<BlockedConsumer>): Finding {
  const [longest] = consumers;
  const { position, wait, owner } = longest;
  const { topic } = position;
  const { clients: consumerClients, groups } = aboutConsumers(consumers.map((each) => each.position));
  const clients = owner ? [owner.request.client, ...consumerClients] : consumerClients;

  // A consumer that stops fetching the partition doesn't learn when the transaction ends.
  const isPast = wait.isOver || elapsed(wait.until.last, model.capture.end) >= LONG_MILLIS;
  const verbs = isPast ? PAST_VERBS : PRESENT_VERBS;
  const isUndecided = !isPast && !hasComparableWait(wait);
  const isOwnerGuessed = owner !== undefined && certainOwnerOf(longest) === null;

  return {
    title: message`an open transaction ${verbs.hasBlocked} consumers of ${say.topic(topic)} for ${say.duration(waitMillis(wait))}`,
    text: [
      ...blockingSentences(consumers, verbs),
      isPast && !wait.isOver && message`the capture does not show when the transaction ended`,
      repetitionSentence(longest),
    ],
    probableCause: isOwnerGuessed && message`it ${verbs.is} ${transactionName(owner)}`,
    ...(isUndecided && MAY_COMMIT_RARELY),
    action: adviceFor(longest),
    about: { topics: [topic], clients, groups },
    count: countWithheldOffsets(consumers),
    first: wait.first,
    last: wait.until.last,
    ...senderAndEvidence(longest),
    ...resourceFields(topic),
    harm: harmOf(consumers),
    subjects: [...clients, ...groups],
  };
}

/** Null if the owner is unknown, or if {@link writerAt} only guessed it. */
function certainOwnerOf({ owner, position }: BlockedConsumer): PartitionWriter | null {
  return owner?.topic === position.topic ? owner : null;
}

function transactionName({ transactionalId, request }: PartitionWriter): Message {
  return message`transaction ${say.quoted(transactionalId)} of ${say.client(request.client)}`;
}

function blockingSentences(consumers: NonEmpty<BlockedConsumer>, verbs: Verbs): Sentences {
  const [{ wait }] = consumers;
  const positions = consumers.map(({ position }) => position);
  const partitions = unique(positions, ({ partition }) => partition);
  const owner = certainOwnerOf(consumers[0]);

  const transaction = owner ? transactionName(owner) : 'a transaction';
  // Offsets also count transaction markers.
  const records = message`up to ${say.pluralize(countWithheldOffsets(consumers), 'record')}`;
  const untilEnd = wait.isOver ? ' until the transaction ended' : '';
  return [
    message`${transaction} ${verbs.hasBeen} open for at least ${say.duration(waitMillis(wait))} in ${say.partitions(partitions)}`,
    partitions.length === 1 &&
      message`the last stable offset ${verbs.is} ${wait.offset}, and the log end ${verbs.is} ${wait.highWatermark}`,
    message`with read_committed, the broker ${verbs.withholds} ${records} from ${fullNames(positions)}${untilEnd}`,
  ];
}

/** Each partition counts once, with its longest wait. */
function countWithheldOffsets(consumers: readonly BlockedConsumer[]): number {
  const byPartition = groupBy(consumers, ({ position }) => position.partition);
  return sumOf([...byPartition.values()], ([{ wait }]) => wait.highWatermark - wait.offset);
}

function repetitionSentence(consumer: BlockedConsumer): Message | null {
  if (!hasComparableWait(consumer.wait)) return null;

  const otherTransaction = message`another transaction there was open for at least ${say.duration(consumer.wait.longestOtherMillis)}`;
  return isUsualWait(consumer) ? message`this may be normal, because ${otherTransaction}` : otherTransaction;
}

/** Whether the consumer had another wait of comparable length in the partition: at least a third as long, as STALL_FACTOR is 3. */
function hasComparableWait(wait: StableOffsetWait): boolean {
  return waitMillis(wait) <= STALL_FACTOR * wait.longestOtherMillis;
}

/**
 * Whether waits of this length are normal for the consumer: they repeat, and its mean wait is at least RARE_SHARE (2%) of this wait. For a
 * wait of 30 s, that is 0.6 s. A lower mean shows that records nearly always came much sooner, so the long waits are a recurring fault.
 */
function isUsualWait({ wait, position: { waitedMillis, pastWaits, catchUps } }: BlockedConsumer): boolean {
  // `waitedMillis` is the total length of the `pastWaits`. Each response that reached the log end (`catchUps`) counts as a wait of 0 ms.
  const meanWaitMillis = waitedMillis / (pastWaits + catchUps);
  return hasComparableWait(wait) && meanWaitMillis >= RARE_SHARE * waitMillis(wait);
}

/** Points to the producer's requests if it is known, and otherwise to the consumer's. */
function senderAndEvidence({ position, wait, owner }: BlockedConsumer): Pick<Finding, 'server' | 'proof' | 'evidence'> {
  if (owner === undefined) {
    const { server, client } = position.request;
    return { server, proof: null, evidence: { view: 'lines', apis: [FETCH], clients: [client] } };
  }

  const { request } = owner;
  // The evidence begins with the wait, unless `proof` names another packet. So name the producer's request if it came before the wait.
  const proof = isAfter(request.sentAt, wait.first) ? null : request.sentAt;
  return { ...senderFields(request), proof, evidence: { view: 'lines', apis: apiKeysOf('Produce', 'EndTxn'), clients: [request.client] } };
}

function harmOf(consumers: NonEmpty<BlockedConsumer>): Harm | null {
  const [longest] = consumers;
  if (!isProblem(longest)) return null;
  return { kind: 'blocked', clients: countClients(consumers.map(({ position }) => position.request)), millis: waitMillis(longest.wait) };
}

function isProblem(consumer: BlockedConsumer): boolean {
  const { wait, isAbandoned } = consumer;
  if (isUsualWait(consumer)) return false;
  if (waitMillis(wait) > CHECKPOINT_MILLIS) return true;
  if (isAbandoned !== null) return isAbandoned;

  // The capture doesn't show whether the producer still writes. Then the wait is a problem only if it is still going on, has lasted longer
  // than a restart of the producer would, and there was another wait against which `isUsualWait` could judge it.
  return !wait.isOver && wait.longestOtherMillis > 0 && waitMillis(wait) >= RESTART_SECONDS * 1000;
}

function adviceFor(consumer: BlockedConsumer): Message {
  const owner = certainOwnerOf(consumer);
  const producer = owner ? say.client(owner.request.client) : null;
  const isOwnerStillWriting = owner !== null && consumer.isAbandoned === false;
  if (consumer.wait.isOver || isOwnerStillWriting)
    return message`make ${producer ?? 'the producer'} end its transactions sooner. A lower transaction timeout limits the wait after a crash, but aborts any transaction that takes longer`;

  const restart = message`If it hangs or has crashed, restart it with the same transactional.id; that aborts the transaction, whose records must be sent again`;
  return producer
    ? message`check why ${producer} does not commit. ${restart}`
    : message`find the producer with kafka-transactions describe-producers. ${restart}`;
}
