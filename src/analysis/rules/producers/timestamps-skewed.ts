import { groupByFields, sumOf, unique } from '../../../base/collections.ts';
import { message } from '../../../wording/message.ts';
import { skewedRecordsOf } from '../../entities/producers.ts';
import { findingFrom, type Rule } from '../../findings/rule.ts';
import { ageWhenSentMillis, isSkewed, type SkewedRecords } from '../../model/producers.ts';
import * as say from '../../wording/say.ts';

const WRONG_UNITS = [
  ['seconds', 1e3],
  ['microseconds', 1e-3],
  ['nanoseconds', 1e-6],
] as const;

export const timestampsSkewed: Rule = {
  code: 'timestamps-skewed',
  docs: {
    title: 'Skewed record timestamps',
    what:
      "Records have timestamps more than a day before the capture's clock, or more than an hour after it. Retention is measured from " +
      'these timestamps.',
    causes: [
      'The producer sets timestamps in another unit than milliseconds.',
      "The producer's clock is wrong.",
      'The producer copies the timestamps of old events.',
    ],
    routineWhen: "Old events are replayed or mirrored, the topic uses LogAppendTime, or the capturing host's clock is wrong.",
    action: "Check the producer's clock, and check that the producer sets timestamps in milliseconds.",
  },
  *find(model) {
    for (const group of groupByFields(skewedRecordsOf(model), (each) => [
      each.topic.clusterId,
      each.request.client.id,
      unitOf(each),
      isAhead(each),
    ])) {
      const [first] = group;
      const { request, timestamp } = first;
      const unit = unitOf(first);
      const records = sumOf(group, (each) => each.records);
      const topics = unique(group, (each) => each.topic);
      const requests = group.flatMap((each) => [each.request, each.lastRequest]);
      const clients = requests.map(({ client }) => client);
      const wrote = message`${say.clients(clients)} wrote ${say.pluralize(records, 'record')} to ${say.topics(topics)}`;
      const skew = say.duration(Math.abs(ageWhenSentMillis(request, timestamp)));
      const wrongDate = isAhead(first) ? 'far in the future' : 'in 1970';
      const skewedDate = message`${skew} in the ${isAhead(first) ? 'future' : 'past'}`;
      const relation = isAhead(first) ? 'after' : 'before';
      // Only timestamps in seconds count as loss, since Kafka Streams deletes old events from its repartition topics on purpose.
      const isLost = unit === 'seconds' && group.some(({ isDeleted }) => isDeleted);
      yield findingFrom(requests, {
        title: message`${say.client(request.client)} wrote records with timestamps ${unit ? wrongDate : skewedDate}`,
        text: [
          unit
            ? message`${wrote} with timestamps such as ${timestamp}, which is ${wrongDate}`
            : message`${wrote} with skewed timestamps, the first of them ${skew} ${relation} the capture's clock`,
          isLost &&
            message`retention counts from the timestamp, and the log start offset shows that some of these records are already deleted`,
        ],
        probableCause: unit && message`the timestamps are in ${unit} instead of milliseconds`,
        action: unit
          ? message`make ${say.clientsInBrief(clients)} set timestamps in milliseconds instead of ${unit}, or leave them to its library`
          : message`unless these timestamps are intended, check the clocks of ${say.clientsInBrief(clients)} and of the capturing host`,
        about: { topics },
        count: records,
        resource: first.topic,
        harm: isLost ? { kind: 'records-lost', count: records } : null,
      });
    }
  },
};

const isAhead = ({ request, timestamp }: Pick<SkewedRecords, 'request' | 'timestamp'>) => ageWhenSentMillis(request, timestamp) < 0;

/** The time unit in which the timestamp would be plausible, if there is one. */
function unitOf({ request, timestamp }: Pick<SkewedRecords, 'request' | 'timestamp'>) {
  return WRONG_UNITS.find(([, millis]) => !isSkewed(request, timestamp * millis))?.[0];
}
