import { groupBy, groupByFields, type NonEmpty, sumOf } from '../../../base/collections.ts';
import { apiKeysOf, FETCH } from '../../../protocol/schema/api-keys.ts';
import { elapsed, isAfter } from '../../../request/instants.ts';
import { type Message, message } from '../../../wording/message.ts';
import { type FetchPosition, positionsOf } from '../../entities/positions.ts';
import { type Writer, writersOf } from '../../entities/producers.ts';
import { guessByTopic } from '../../entities/topics.ts';
import { countClients, type Harm } from '../../findings/harm.ts';
import { aboutResource, type Finding, type Rule, sentBy } from '../../findings/rule.ts';
import { tooShortToTell } from '../../findings/wording/doubts.ts';
import { RARE_SHARE, STALL_FACTOR } from '../../inference/consumers/commit-rhythm.ts';
import { RESTART_SECONDS } from '../../inference/consumers/consumers.ts';
import { wouldShow } from '../../inference/coverage.ts';
import { type StableOffsetWait, waitMillis } from '../../model/fetch-position.ts';
import { type Model, memoized } from '../../model/model.ts';
import * as say from '../../wording/say.ts';
import { aboutConsumers, fullNames } from './shared/wording.ts';

/** The `transaction.timeout.ms` of Kafka Streams: ordinary transactions are far shorter. */
const MIN_MILLIS = 10_000;
/** A producer that keeps writing may hold a transaction for a whole checkpoint interval: 60 s in Connect. */
const CHECKPOINT_MILLIS = 120_000;

const MAY_COMMIT_RARELY = tooShortToTell(
  message`whether the producer just commits that rarely`,
  say.duration(CHECKPOINT_MILLIS),
  message`check with kafka-transactions describe-producers whether the transaction is still open`,
);

interface Blocked {
  readonly position: FetchPosition;
  readonly wait: StableOffsetWait;
  /** The producer that began a transaction at the last stable offset. */
  readonly owner: Writer | undefined;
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
    const all = [...blockedIn(model)].sort((one, other) => waitMillis(other.wait) - waitMillis(one.wait));
    const keyOf = ({ position, owner, wait }: Blocked) => [position.topic, owner?.transactionalId, wait.isOver];
    for (const same of groupByFields(all, keyOf)) yield describe(model, same);
  },
};

const writersByNumberAndServer = memoized((model) =>
  groupBy(writersOf(model), ({ partition, request }) => `${partition.index} ${request.server}`),
);
const writersByPartition = memoized((model) => groupBy(writersOf(model), ({ partition }) => partition));
const writersById = memoized((model) => groupBy(writersOf(model), ({ transactionalId }) => transactionalId));

function* blockedIn(model: Model): Generator<Blocked> {
  for (const position of positionsOf(model)) {
    for (const wait of longWaitsOf(position)) {
      const owner = writerAt(model, position, wait.offset);
      const suspects = (owner ? writersById(model).get(owner.transactionalId) : writersByPartition(model).get(position.partition)) ?? [];
      // The end of the transaction may be visible only on another connection.
      const stable = position.partition.log?.lastStableOffset ?? 0;
      const isOver = wait.isOver || stable > wait.offset;
      yield { position, wait: { ...wait, isOver }, owner, isAbandoned: haveStoppedWriting(model, suspects, wait) };
    }
  }
}

/** The current wait, and the longest earlier one unless the two are alike. */
function longWaitsOf({ wait, longestWait }: FetchPosition): StableOffsetWait[] {
  const waits = [wait ?? [], longestWait ?? []].flat().filter((each) => waitMillis(each) >= MIN_MILLIS);
  return waitMillis(longestWait) > STALL_FACTOR * waitMillis(wait) ? waits : waits.slice(0, 1);
}

/** The producer that began a transaction at an offset of a consumer's partition. */
function writerAt(model: Model, { partition, request }: FetchPosition, offset: number): Writer | undefined {
  const beganThere = ({ starts, longestStart }: Writer) => longestStart === offset || starts.includes(offset);
  const alike = writersByNumberAndServer(model).get(`${partition.index} ${request.server}`) ?? [];
  return writersByPartition(model).get(partition)?.find(beganThere) ?? guessByTopic(partition.topic, alike.filter(beganThere));
}

/** Null if the writers seem to have stopped, but the capture would not show their requests. */
function haveStoppedWriting(model: Model, writers: readonly Writer[], { until }: StableOffsetWait): boolean | null {
  if (!writers.every(({ request }) => elapsed(request.answeredAt, until.last) >= MIN_MILLIS)) return false;
  return writers.length > 0 && writers.every(({ request }) => wouldShow(model, request, request.answeredAt, until.last)) ? true : null;
}

/** Whether another transaction in the partition took about as long. */
function isRepeated(wait: StableOffsetWait): boolean {
  return waitMillis(wait) <= STALL_FACTOR * wait.otherMillis;
}

/** Whether such waits are normal. They are a recurring fault if the consumer nearly always got its records much sooner. */
function isRegular({ wait, position: { waitedMillis, pastWaits, catchUps } }: Blocked): boolean {
  return isRepeated(wait) && waitedMillis / (pastWaits + catchUps) >= RARE_SHARE * waitMillis(wait);
}

function harmOf(same: NonEmpty<Blocked>): Harm | null {
  const [{ wait, isAbandoned }] = same;
  const millis = waitMillis(wait);
  const isUnusual = isAbandoned ?? (!wait.isOver && wait.otherMillis > 0 && millis >= RESTART_SECONDS * 1000);
  if (isRegular(same[0]) || !(isUnusual || millis > CHECKPOINT_MILLIS)) return null;
  return { kind: 'blocked', clients: countClients(same.map(({ position }) => position.request)), millis };
}

/** `same` are the consumers that one transaction blocks in one topic, with the longest wait first. */
function describe(model: Model, same: NonEmpty<Blocked>): Finding {
  const [{ position, wait, owner }] = same;
  const { topic } = position;
  const positions = same.map((each) => each.position);
  const byPartition = groupBy(same, (each) => each.position.partition);
  const records = sumOf([...byPartition.values()], ([longest]) => longest.wait.highWatermark - longest.wait.offset);
  const { clients: consumers, groups } = aboutConsumers(positions);
  const clients = owner ? [owner.request.client, ...consumers] : consumers;
  const isOwnerCertain = owner !== undefined && owner.topic === topic;

  const name = owner && message`transaction ${say.quoted(owner.transactionalId)} of ${say.client(owner.request.client)}`;
  const duration = say.duration(waitMillis(wait));
  // A consumer that stops fetching the partition doesn't learn when the transaction ends.
  const isPast = wait.isOver || elapsed(wait.until.last, model.capture.end) >= MIN_MILLIS;
  const isUndecided = !isPast && !isRepeated(wait);
  const isOpen = message`${isPast ? 'was' : 'has been'} open for at least ${duration} in ${say.partitions([...byPartition.keys()])}`;
  const is = isPast ? 'was' : 'is';
  // Offsets also count transaction markers.
  const unread = message`up to ${say.pluralize(records, 'record')}`;
  return {
    title: message`an open transaction ${isPast ? 'blocked' : 'has blocked'} consumers of ${say.topic(topic)} for ${duration}`,
    text: [
      message`${name && isOwnerCertain ? name : 'a transaction'} ${isOpen}`,
      byPartition.size === 1 && message`the last stable offset ${is} ${wait.offset}, and the log end ${is} ${wait.highWatermark}`,
      message`with read_committed, the broker ${isPast ? 'withheld' : 'withholds'} ${unread} from ${fullNames(positions)}${wait.isOver ? ' until the transaction ended' : ''}`,
      isPast && !wait.isOver && message`the capture does not show when the transaction ended`,
      isRepeated(wait) &&
        message`${isRegular(same[0]) ? 'this may be normal, because ' : ''}another transaction there was open for at least ${say.duration(wait.otherMillis)}`,
    ],
    probableCause: name && !isOwnerCertain && message`it ${is} ${name}`,
    ...(isUndecided && MAY_COMMIT_RARELY),
    action: adviceFor(same[0]),
    about: { topics: [topic], clients, groups },
    count: records,
    first: wait.first,
    last: wait.until.last,
    ...(owner ? sentBy(owner.request) : { server: position.request.server }),
    ...aboutResource(topic),
    proof: owner && !isAfter(owner.request.sentAt, wait.first) ? owner.request.sentAt : null,
    evidence: { view: 'lines', apis: owner ? apiKeysOf('Produce', 'EndTxn') : [FETCH], clients: [(owner ?? position).request.client] },
    harm: harmOf(same),
    subjects: [...clients, ...groups],
  };
}

function adviceFor({ position, wait, owner, isAbandoned }: Blocked): Message {
  const producer = owner?.topic === position.topic ? say.client(owner.request.client) : null;
  if (wait.isOver || (producer && isAbandoned === false))
    return message`make ${producer ?? 'the producer'} end its transactions sooner. A lower transaction timeout limits the wait after a crash, but aborts any transaction that takes longer`;
  const restart = message`If it hangs or has crashed, restart it with the same transactional.id; that aborts the transaction, whose records must be sent again`;
  return producer
    ? message`check why ${producer} does not commit. ${restart}`
    : message`find the producer with kafka-transactions describe-producers. ${restart}`;
}
