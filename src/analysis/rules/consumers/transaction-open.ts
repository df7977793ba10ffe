import { grouped, indexed, sumOf } from '../../../printed/grouped.ts';
import { message } from '../../../printed/message.ts';
import { groupAt } from '../../entities/groups.ts';
import { partitionOf } from '../../entities/traffic.ts';
import { wouldShow } from '../../findings/coverage.ts';
import { countClients } from '../../findings/harm.ts';
import { type Finding, type Rule, sentBy } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { byClient, lines } from '../../findings/see.ts';
import { elapsed, isAfter } from '../../instants.ts';
import type { Cluster } from '../../model/cluster.ts';
import { type FetchPosition, type Wait, waitMillis } from '../../model/fetch-position.ts';
import type { TransactionalWriter } from '../../model/producers.ts';
import { STALL_FACTOR } from './shared/commit-rhythm.ts';
import { aboutTopic, consumer, partitionKey, partitionsIn, positionsOf, RESTART_SECONDS } from './shared/consumers.ts';

/** The `transaction.timeout.ms` of Kafka Streams: ordinary transactions are far shorter. */
const MIN_MILLIS = 10_000;
/** A producer that keeps writing may hold a transaction for a whole checkpoint interval: 60 s in Connect. */
const CHECKPOINT_MILLIS = 120_000;
const TOPIC_ID = /^[\w-]{21}[AQgw]$/;

interface Blocked {
  readonly position: FetchPosition;
  readonly wait: Wait;
  readonly owner: TransactionalWriter | undefined;
  /** No producer that can own the transaction went on writing; null where the capture would not show that. */
  readonly isAbandoned: boolean | null;
}

export const transactionOpen: Rule = {
  code: 'transaction-open',
  docs: {
    what:
      'An open transaction holds back the last stable offset of a partition. ' +
      'Consumers with isolation.level=read_committed get no records beyond that offset, whichever producer wrote them.',
    routineWhen: 'The producer commits at long intervals by design, such as at the checkpoints of a stream processor.',
    action:
      "First check that the application can send the transaction's records again. " +
      'They are aborted when transaction.timeout.ms expires or the producer restarts. ' +
      'If the transaction outlasts transaction.max.timeout.ms, run kafka-transactions.sh --bootstrap-server BROKER find-hanging --topic TOPIC. ' +
      'Abort only the transactions that this command lists.',
  },
  causedBy: ['broker-stopped', 'broker-unresponsive'],
  *find(cluster) {
    const all = [...blockedIn(cluster)].sort((one, other) => waitMillis(other.wait) - waitMillis(one.wait));
    for (const same of grouped(all, ({ position, owner, wait }) => [
      cluster.topics.name(position.topic),
      owner?.transactionalId,
      wait.isOver,
    ]))
      yield findingOf(cluster, same);
  },
};

function* blockedIn(cluster: Cluster): Generator<Blocked> {
  const writersIn = indexed(cluster.producers.writers.values(), (writer) => partitionKey(cluster, writer));
  const writersAt = indexed(cluster.producers.writers.values(), ({ origin, partition }) => `${partition} ${origin.server}`);
  const isUnnamed = ({ topic }: { topic: string }) => TOPIC_ID.test(cluster.topics.name(topic));
  const writersWith = indexed(cluster.producers.writers.values(), ({ transactionalId }) => transactionalId);
  for (const position of positionsOf(cluster)) {
    const wait = [position.wait, position.longestWait].find((each) => waitMillis(each) >= MIN_MILLIS);
    if (!wait) continue;
    const writers = writersIn.get(partitionKey(cluster, position)) ?? [];
    const beganIt = ({ starts }: TransactionalWriter) => starts.includes(wait.offset);
    // Where one side has the topic's name and the other only an id, broker, partition and offset must single out the producer.
    const guess = () => {
      const alike = (writersAt.get(`${position.partition} ${position.origin.server}`) ?? []).filter(
        (each) => isUnnamed(each) !== isUnnamed(position) && beganIt(each),
      );
      return alike.length === 1 ? alike[0] : undefined;
    };
    const owner = writers.find(beganIt) ?? guess();
    const suspects = owner ? (writersWith.get(owner.transactionalId) ?? []) : writers;
    const isIdle = suspects.every(({ origin }) => elapsed(origin.last, wait.until.last) >= MIN_MILLIS);
    const isSeen = suspects.length > 0 && suspects.every(({ origin }) => wouldShow(cluster, origin, origin.last, wait.until.last));
    const isAbandoned = isIdle && !isSeen ? null : isIdle;
    // The end may show on another connection only.
    const stable = partitionOf(cluster, position.topic, position.partition, position.origin.server)?.lastStableOffset ?? 0;
    yield { position, wait: { ...wait, isOver: wait.isOver || stable > wait.offset }, owner, isAbandoned };
  }
}

function findingOf(cluster: Cluster, same: readonly [Blocked, ...Blocked[]]): Finding {
  const [{ position, wait, owner, isAbandoned }] = same;
  const topic = cluster.topics.name(position.topic);
  const positions = same.map((each) => each.position);
  const held = grouped(same, (each) => each.position.partition).map(([each]) => each.wait);
  const count = sumOf(held, ({ highWatermark, offset }) => highWatermark - offset);
  const millis = waitMillis(wait);
  const name = owner && message`${say.quoted(owner.transactionalId)} of ${say.sender(owner.origin)}`;
  const isCertain = owner && cluster.topics.name(owner.topic) === topic;
  const transaction = name ? (isCertain ? message`Transaction ${name}` : message`A transaction, most likely ${name},`) : 'A transaction';
  const readers = say.listed(positions.map((each) => consumer(cluster, each)));
  const offsets = held.length === 1 ? message` (last stable offset ${wait.offset}, high watermark ${wait.highWatermark})` : '';
  const groups = positions.flatMap(({ origin }) => cluster.groups.groupOf(origin.client, topic) ?? []);
  const open = message`${transaction} ${wait.isOver ? 'was' : 'has been'} open for at least ${say.duration(millis)}`;
  const records = say.counted(count, 'record');
  const effect = wait.isOver ? message`could not read ${records} until it ended` : message`cannot read ${records}`;
  const isRegular = millis <= STALL_FACTOR * wait.otherMillis;
  const regular = isRegular ? message`; another took ${say.duration(wait.otherMillis)}` : '';
  const isUnusual = isAbandoned ?? (!wait.isOver && wait.otherMillis > 0 && millis >= RESTART_SECONDS * 1000);
  return {
    message: message`${open} in ${partitionsIn(topic, positions)}${offsets}: with read_committed, ${readers} ${effect}${regular}`,
    doubt: isRegular || wait.isOver ? null : message`the capture is too short to tell whether its producer commits that rarely`,
    count,
    first: wait.first,
    last: wait.until.last,
    ...(owner ? sentBy(owner.origin) : { server: position.origin.server }),
    ...aboutTopic(topic),
    proof: owner && !isAfter(owner.origin.first, wait.first) ? owner.origin.first : null,
    see: owner ? lines('Produce,EndTxn', byClient(owner.origin.client.id)) : lines('Fetch', byClient(position.origin.client.id)),
    harm:
      !isRegular && (isUnusual || millis > CHECKPOINT_MILLIS)
        ? { kind: 'blocked', clients: countClients(positions.map(({ origin }) => origin)), millis }
        : null,
    subjects: [
      ...[...(owner ? [owner] : []), ...positions].map(({ origin }) => origin.client),
      ...groups.map((group) => groupAt(cluster, group, position.origin.server)),
    ],
  };
}
