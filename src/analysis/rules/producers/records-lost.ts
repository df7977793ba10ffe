import { grouped, indexed, maxOf, type NonEmpty, sumOf, unique } from '../../../base/collections.ts';
import { type Message, message } from '../../../contract/message.ts';
import { spanOf } from '../../../origin/instants.ts';
import { type Loss, lossesOf } from '../../entities/losses.ts';
import { type Finding, findingFrom, type Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';

const NAMED_PARTITIONS = 3;
const ACTION_WITH_ACKS_ALL =
  'Send the lost records again. Check that unclean.leader.election.enable is false, and that min.insync.replicas is at least 2.';

// It has no `causedBy`: under the leader change that caused it, a loss would be only a notice.
export const recordsLost: Rule = {
  code: 'records-lost',
  docs: {
    title: 'Acknowledged records lost',
    what:
      'A broker acknowledged records, and later the log was truncated below them, or other records got their offsets. ' +
      'The count is a lower bound, and leaves out the records that a captured retry wrote again.',
    causes: [
      'The producer uses acks=1, and the leader changed before its followers had the records.',
      'A replica that was not in the ISR became the leader in an unclean election.',
      'All in-sync replicas crashed before they had flushed the records to disk.',
    ],
    routineWhen: 'The producer uses acks=1 on purpose, and its data may have gaps after a leader change.',
    action:
      'Send the lost records again. Set acks=all in the producer, and min.insync.replicas=2 on a topic with three replicas. ' +
      'Writes then fail while the ISR is smaller than that.',
  },
  *find(cluster) {
    for (const losses of indexed(lossesOf(cluster), ({ acknowledgedBy }) => acknowledgedBy).values())
      yield* grouped(losses, ({ acks }) => [acks]).map(describe);
  },
};

function describe(losses: NonEmpty<Loss>): Finding {
  const [{ acks, acknowledgedBy, partition }] = losses;
  const origins = losses.map(({ origin }) => origin);
  const topics = unique(losses, (each) => each.partition.topic);
  const others = unique(losses, ({ missingAt }) => missingAt).filter((broker) => broker !== acknowledgedBy);
  const count = sumOf(losses, ({ records }) => records);
  const byPartition = [...indexed(losses, (each) => each.partition).values()];
  const clients = say.clients(origins.map(({ client }) => client));
  const setting = message`acks=${acks === -1 ? 'all' : acks}`;
  return findingFrom(origins, {
    title: message`${topics.length > 1 ? say.counted(topics.length, 'topic') : say.topics(topics)} lost at least ${say.counted(count, 'acknowledged record')} written with ${setting}`,
    text: [
      message`${say.broker(acknowledgedBy)} acknowledged ${say.counted(count, 'record')} that ${clients} wrote with ${setting}`,
      ...byPartition.slice(0, NAMED_PARTITIONS).map(offsetsOf),
      byPartition.length > NAMED_PARTITIONS &&
        message`the rest were in ${say.counted(byPartition.length - NAMED_PARTITIONS, 'other partition')}`,
      others.length > 0
        ? message`the leader changed, and ${say.brokers(others)} continued the log without these records`
        : message`the same broker later continued the log without these records`,
      acks === 1 && message`with acks=1, a leader acknowledges records before its followers have them`,
    ],
    // With acks=all, every member of the ISR had the records, so a leader without them was not a member.
    probableCause: acks !== 1 && others.length > 0 && message`the leader election was unclean`,
    action: acks === 1 ? undefined : ACTION_WITH_ACKS_ALL,
    about: { topics, brokers: [acknowledgedBy, ...others] },
    count,
    last: spanOf([...origins, ...losses.map(({ proof }) => proof)]).last,
    resource: partition.topic,
    harm: { kind: 'records-lost', count },
  });
}

function offsetsOf(losses: NonEmpty<Loss>): Message {
  const first = losses.reduce((lowest, { firstOffset }) => Math.min(lowest, firstOffset), Number.POSITIVE_INFINITY);
  const last = maxOf(losses, ({ lastOffset }) => lastOffset);
  const count = sumOf(losses, ({ records }) => records);
  const range = count === last - first + 1 ? message`at offsets ${first} to ${last}` : message`between offsets ${first} and ${last}`;
  return message`${say.partitions([losses[0].partition])} lost ${say.counted(count, 'record')} ${first === last ? message`at offset ${first}` : range}`;
}
